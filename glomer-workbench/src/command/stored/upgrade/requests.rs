//! Guesses which operation sent each request: an operation sends its first request at the time of its
//! invocation, and a client belongs to one thread.

use std::collections::HashMap;
use std::sync::Arc;

use glomer_checkers_core::history::Process;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::EventKind;
use glomer_engine::workloads::Setting;
use glomer_runtime::driver::is_client;
use glomer_test::internal::explanation::index::journal_body::JournalBody;

struct Request {
    id: u64,
    time: i64,
    client: Arc<str>,
    node: Arc<str>,
}

/// Returns the numbers of requests, each with the index of its invocation. A concurrency of 0 says that
/// the threads are not known.
pub(super) fn operations(run: &Run, setting: &Setting) -> Vec<(u64, usize)> {
    let requests: Vec<Request> = (run.journal.all())
        .filter(|event| event.kind == EventKind::Send && is_client(&event.src))
        .filter(|event| JournalBody::parse(&event.body).kind != "init")
        .map(|event| Request {
            id: event.id,
            time: event.time,
            client: event.src.clone(),
            node: event.dest.clone(),
        })
        .collect();
    let cast = setting.cast();
    let mut threads: HashMap<&str, Option<u64>> = HashMap::new();
    // The index and the end of each operation, by the position of its first request.
    let mut firsts: HashMap<usize, (usize, i64)> = HashMap::new();
    let mut later = requests.len();
    // The search goes backwards, since the set-up of nodes may have the time of the first operation.
    for (op, ended) in run.pairs().into_iter().rev() {
        let Process::Client(process) = op.process else {
            continue;
        };
        let thread = process.checked_rem(setting.concurrency as u64);
        let end = requests[..later].partition_point(|request| request.time <= op.time);
        let mut at_once = (0..end)
            .rev()
            .take_while(|index| requests[*index].time == op.time);
        let Some(last) = at_once.find(|index| {
            let Request { client, node, .. } = &requests[*index];
            cast.node(process)
                .is_none_or(|assigned| assigned == &**node)
                && threads.get(&**client).is_none_or(|owner| *owner == thread)
        }) else {
            continue;
        };
        // An operation may start with several requests.
        let client = &requests[last].client;
        later = last
            - at_once
                .take_while(|index| requests[*index].client == *client)
                .count();
        threads.insert(client, thread);
        firsts.insert(
            later,
            (
                op.index,
                ended.map_or(i64::MAX, |completion| completion.time),
            ),
        );
    }
    let mut current: HashMap<&str, (usize, i64)> = HashMap::new();
    let found = requests.iter().enumerate().filter_map(|(index, request)| {
        current.extend(firsts.get(&index).map(|op| (&*request.client, *op)));
        let (index, end) = *current.get(&*request.client)?;
        (request.time <= end).then_some((request.id, index))
    });
    found.collect()
}
