//! A history without messages is a run, such as one that Maelstrom stored.

use std::fs;

use glomer_test_support::Sandbox;

use super::stores::{WHOLE, unpack};

const RUN: &str = "store/txn-rw-register/20260101T000000.000Z";

/// The second transaction misses the write of the first. That is not strict serializable.
const STALE: &str = "\
{:index 0, :time 1000, :type :invoke, :process 0, :f :txn, :value [[:w 1 1]]}
{:index 1, :time 2000, :type :ok, :process 0, :f :txn, :value [[:w 1 1]]}
{:index 2, :time 3000, :type :invoke, :process 1, :f :txn, :value [[:r 1 nil]]}
{:index 3, :time 4000, :type :ok, :process 1, :f :txn, :value [[:r 1 nil]]}
{:index 4, :time 5000, :type :invoke, :process 1, :f :txn, :value [[:r 1 nil]]}
{:index 5, :time 6000, :type :fail, :process 1, :f :txn, :value [[:r 1 nil]]}
";

/// Returns a store with a run of Maelstrom that had these options and this verdict.
fn maelstrom_store(options: &str, is_valid: bool) -> Sandbox {
    let sandbox = unpack(WHOLE[1]);
    let dir = sandbox.path(RUN);
    fs::create_dir_all(&dir).unwrap();
    let log = format!(
        "2026-01-01 00:00:00,037{{GMT}}\tINFO\t[jepsen test runner] jepsen.core: Command line:\n\
         lein run test -w txn-rw-register --bin node.py {options}\n"
    );
    let results = format!("{{:stats {{:valid? true}},\n :valid? {is_valid}}}");
    for (file, text) in [
        ("history.edn", STALE),
        ("jepsen.log", &log),
        ("results.edn", &results),
    ] {
        fs::write(dir.join(file), text).unwrap();
    }
    sandbox
}

#[test]
fn a_run_of_maelstrom_is_explained_with_its_options() {
    let sandbox = maelstrom_store("", false);
    sandbox.expect(&format!("explain {RUN}"), 1, "Why: ");
    assert!(
        sandbox
            .read(&format!("{RUN}/explained/index.html"))
            .contains("txn-rw-register: invalid")
    );
    let weak = "--consistency-models read-committed";
    maelstrom_store(weak, true).expect(&format!("explain {RUN}"), 0, "looks good");
    let sandbox = maelstrom_store(&format!("{weak} --availability total"), true);
    sandbox.expect(&format!("explain {RUN}"), 1, "was valid when it was stored");
}

#[test]
fn a_run_without_its_messages_has_no_figures_on_messages() {
    let sandbox = maelstrom_store("", false);
    let (_, results) = sandbox.glomer(&format!("explain {RUN} --json"));
    assert!(results.contains("ok-count"), "{results}");
    assert!(!results.contains("msgs-per-op"), "{results}");
    sandbox.expect(&format!("explain {RUN}"), 1, "Why: ");
    let page = sandbox.read(&format!("{RUN}/explained/index.html"));
    for figure in ["msgs-per-op", "messages per op", "<dt>messages"] {
        assert!(!page.contains(figure), "{figure}");
    }
}

#[test]
fn check_uses_the_options_of_the_run_unless_the_user_gives_others() {
    let weak = "--consistency-models read-committed";
    let check = format!("check {RUN}");
    let sandbox = maelstrom_store(weak, true);
    sandbox.expect(&check, 0, &format!("Checking with {weak}, from "));
    let strict = format!("{check} --consistency-models strict-serializable");
    sandbox.expect(&strict, 1, "Why: ");
    maelstrom_store("", false).expect(&check, 1, "Why: ");
    let sandbox = maelstrom_store(&format!("{weak} --availability total"), false);
    sandbox.expect(&check, 1, "--availability total");
    sandbox.expect(&format!("{check} --availability 0.5"), 0, weak);
}

#[test]
fn serve_lists_and_shows_a_run_of_maelstrom() {
    let sandbox = maelstrom_store("", false);
    let server = sandbox.serve("store");
    let page = format!("{}/index.html", &RUN["store".len()..]);
    let list = server.get("/?workload=txn-rw-register&verdict=invalid");
    assert!(
        list.contains(&page) && list.contains("2026-01-01 00:00:00"),
        "{list}"
    );
    assert!(server.get(&page).contains("txn-rw-register: invalid"));
}

#[test]
fn explain_names_a_mistake_of_its_arguments_and_the_way_out() {
    let sandbox = maelstrom_store("", false);
    let other = "explain store/broadcast/lost -w lin-kv";
    sandbox.expect(other, 1, "-w lin-kv has no effect");
    let advice = format!("use `glomer explain {RUN}`");
    sandbox.expect(&format!("explain {RUN}/results.edn"), 255, &advice);
    std::os::unix::fs::symlink(sandbox.path(RUN), sandbox.path("latest")).unwrap();
    sandbox.expect("explain .", 255, "Its newest run is ./latest");
    fs::write(sandbox.path(RUN).join("history.edn"), "").unwrap();
    let empty = "history.edn: the history has no entries";
    sandbox.expect(&format!("explain {RUN}"), 255, empty);
}
