//! Follows a value to the node that got it last.

use std::collections::HashMap;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::Carried;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;

use super::Messages;
use crate::checks::Arrival;
use crate::explanation::index::fields::ValueFields;

/// Returns the first arrival of the value at each node on that path. The first node got it from a
/// client. Returns `None` unless messages show the value on its way to every node.
pub fn hops(run: &Run, plan: &Plan, value: &Edn) -> Option<Vec<Arrival>> {
    let journal = &run.journal;
    let fields = ValueFields::new(plan.workload.value_fields(), journal);
    let wanted = Carried {
        value: value.clone(),
        node: String::new(),
        until: Duration::MAX,
    };
    let messages = Messages::new(journal, &fields, &[], vec![wanted]);

    let carrying = messages.carrying[0].1.iter();
    let arrivals = carrying.filter_map(|message| Some((*message.received.first()?, message)));
    let mut arrivals = Vec::from_iter(arrivals);
    arrivals.sort_by_key(|(time, _)| *time);

    let mut paths: HashMap<&str, Vec<Arrival>> = HashMap::new();
    for (time, message) in arrivals {
        let dest = &*message.sent.dest;
        if paths.contains_key(dest) {
            continue;
        }
        let mut path = if message.is_request() {
            Vec::new()
        } else {
            paths.get(&*message.sent.src)?.clone()
        };
        path.push(Arrival {
            value: value.to_string(),
            node: dest.to_owned(),
            time,
            message: Some(message.sent.id),
        });
        paths.insert(dest, path);
    }

    let of_nodes = plan.setting.nodes.iter().map(|node| paths.remove(&**node));
    let of_nodes: Vec<_> = of_nodes.collect::<Option<_>>()?;
    of_nodes
        .into_iter()
        .max_by_key(|path| path[path.len() - 1].time)
}
