//! Each seed produces the same operations in every version, so a seed that failed fails again.

use glomer_engine::internal::Workloads;

use super::*;

/// Nodes that share one memory and do not reply to every 17th client request.
pub(super) fn forgetful() -> impl FnMut(usize, &str, &Value) -> Vec<(String, Value)> {
    let mut requests = 0;
    let mut registers: BTreeMap<String, Value> = BTreeMap::new();
    let mut logs: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    let mut committed = json!({});
    move |_, src, body| {
        let kind = body["type"].as_str().unwrap();
        if !matches!(kind, "init" | "topology") {
            requests += 1;
            if requests % 17 == 0 {
                return Vec::new();
            }
        }
        let key = body["key"].to_string();
        let error = |code: u64| {
            let error = json!({"type": "error", "code": code, "in_reply_to": body["msg_id"]});
            vec![(src.to_owned(), error)]
        };
        let fields = match kind {
            "echo" => json!({"echo": body["echo"]}),
            "generate" => json!({"id": requests}),
            "read" if body.get("key").is_none() => return error(11),
            "read" => match registers.get(&key) {
                Some(value) => json!({"value": value}),
                None => return error(20),
            },
            "write" => {
                registers.insert(key, body["value"].clone());
                json!({})
            }
            "cas" if registers.get(&key) != Some(&body["from"]) => return error(22),
            "cas" => {
                registers.insert(key, body["to"].clone());
                json!({})
            }
            "send" => {
                let log = logs.entry(key).or_default();
                log.push(body["msg"].clone());
                json!({"offset": log.len() - 1})
            }
            "poll" => {
                let offsets = body["offsets"].as_object().unwrap().iter();
                let polled = offsets.map(|(key, from)| {
                    let log = logs.get(&json!(key).to_string());
                    let log = log.into_iter().flatten().enumerate();
                    let from = from.as_u64().unwrap() as usize;
                    let messages: Vec<Value> = log
                        .skip(from)
                        .take(5)
                        .map(|(offset, message)| json!([offset, message]))
                        .collect();
                    (key.clone(), json!(messages))
                });
                json!({"msgs": polled.collect::<serde_json::Map<_, _>>()})
            }
            "commit_offsets" => {
                for (key, offset) in body["offsets"].as_object().unwrap() {
                    committed[key] = offset.clone();
                }
                json!({})
            }
            "list_committed_offsets" => json!({"offsets": committed}),
            "txn" => json!({"txn": body["txn"]}),
            _ => json!({}),
        };
        vec![ok(src, body, fields)]
    }
}

/// Returns all operations of a run with this seed: time, process, function and value.
fn requests(workload: &AnyWorkload, seed: u64) -> Vec<String> {
    let mut plan = plan_of(workload, 3);
    plan.seed = seed;
    plan.interval = Some(ms(25));
    plan.setting.concurrency = 6;
    let ran = run(plan, &mut forgetful());
    assert_eq!(ran.problem, None);
    let invocations = ran.ops(OpType::Invoke);
    invocations
        .map(|op| format!("{} {} {} {}\n", op.time, op.process, op.f, op.value))
        .collect()
}

/// Fowler, Noll and Vo's hash, FNV-1a.
fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

#[test]
fn each_seed_produces_the_same_operations_as_earlier_versions() {
    // The number of operations of the seeds 1 to 3, and their digest. Users store seeds, so change
    // these figures only if a workload asks something new.
    let drawn: [(&str, usize, u64); 10] = [
        ("echo", 612, 0xcb6e_8750_386c_1b4e),
        ("unique-ids", 612, 0x9d9b_fd46_e20f_1a78),
        ("broadcast", 630, 0x0b9a_f1d4_36ca_3c68),
        ("g-set", 630, 0x439f_dcbc_ffbc_f7bc),
        ("g-counter", 630, 0x620a_9267_5a06_ef31),
        ("pn-counter", 630, 0x9d2b_bbd9_4b48_b530),
        ("lin-kv", 1221, 0xa99c_ef4f_afdb_4f26),
        ("kafka", 695, 0x3b28_10c2_342f_bc17),
        ("txn-list-append", 612, 0xff6a_ad09_9abc_9c34),
        ("txn-rw-register", 612, 0x91fe_c76b_0dec_a471),
    ];
    let workloads = Workloads::default();
    let found = drawn.map(|(name, ..)| {
        let workload = workloads.get(name).unwrap();
        let requests: Vec<String> = (1..=3).flat_map(|seed| requests(workload, seed)).collect();
        (name, requests.len(), digest(&requests.concat()))
    });
    assert_eq!(found, drawn, "{found:#x?}");
}
