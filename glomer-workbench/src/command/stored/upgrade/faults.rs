//! Reads the periods of faults from the operations of the nemesis in a history.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, Process};
use glomer_engine::faults::{Fault, Faults, Loss};
use glomer_engine::internal::period::{Amount, Change, Condition, FaultPeriod, stop_active};
use serde_json::json;

enum Boundary<'a> {
    Begin(&'a str),
    End(&'a str),
}

/// Reads the name of an operation: the fault, and whether it begins or ends. Faults that are not in
/// `nemesis` have the names `start-X` and `stop-X`.
fn boundary<'a>(f: &'a str, nemesis: &'a Faults) -> Option<Boundary<'a>> {
    let known = nemesis.iter().find_map(|fault| {
        let (begin, end) = fault.functions();
        if f == begin {
            Some(Boundary::Begin(fault.name()))
        } else {
            (f == end).then(|| Boundary::End(fault.name()))
        }
    });
    known
        .or_else(|| f.strip_prefix("start-").map(Boundary::Begin))
        .or_else(|| f.strip_prefix("stop-").map(Boundary::End))
}

/// Returns the faults of a history, in the order in which they began.
///
/// The nemesis performs one operation at a time. Each has two entries in the history: its
/// invocation and its completion. A fault may have an effect from the invocation of its beginning
/// to the completion of its end.
pub(super) fn periods<'a>(
    entries: impl Iterator<Item = &'a Op>,
    nemesis: &Faults,
) -> Vec<FaultPeriod> {
    let mut periods: Vec<FaultPeriod> = Vec::new();
    let mut entries = entries
        .filter(|op| op.process == Process::Nemesis)
        .peekable();
    while let Some(invoked) = entries.next() {
        let last = entries.next_if(|op| op.f == invoked.f).unwrap_or(invoked);
        match boundary(&invoked.f, nemesis) {
            Some(Boundary::Begin(kind)) => {
                stop_active(&mut periods, kind, invoked.time);
                periods.push(FaultPeriod {
                    kind: kind.to_owned(),
                    start: invoked.time,
                    changes: changes(kind, &last.value),
                    detail: Some(last.value.clone()).filter(|value| !value.is_nil()),
                    ..FaultPeriod::default()
                });
            }
            Some(Boundary::End(kind)) => {
                if let Some(index) = stop_active(&mut periods, kind, last.time) {
                    periods[index].repair = Some((invoked.time, changes("", &last.value)));
                }
            }
            None => {}
        }
    }
    periods
}

/// Reads the changes from the value of a fault, such as `{"n1" :killed}` or `[:isolated {"n1" #{"n0"}}]`.
pub(super) fn changes(kind: &str, value: &Edn) -> Vec<Change> {
    let (how, entries) = match (value, value.as_seq()) {
        (Edn::Map(entries), _) => (None, entries),
        (_, Some([how, Edn::Map(entries)])) => (how.name(), entries),
        _ if kind == Loss.name() => return vec![Change::Loss],
        _ => return vec![Change::Network],
    };
    let change = |(node, what): &(Edn, Edn)| {
        let node = node.name()?.to_owned();
        if let Some(senders) = what.as_seq() {
            let link = if how == Some("held") {
                Change::Hold
            } else {
                Change::Cut
            };
            let names = senders.iter().filter_map(Edn::name).map(str::to_owned);
            return (!senders.is_empty()).then(|| link(node, names.collect()));
        }
        match serde_json::from_value::<Condition>(what.name().into()) {
            Ok(condition) => condition.change_of(&node),
            Err(_) if what.as_map().is_some() => Some(Change::Speed(node)),
            Err(_) => Some(Change::Network),
        }
    };
    entries.iter().filter_map(change).collect()
}

/// Reads the amounts from the value of a fault, such as `0.5`, `{:factor 10.0}` or `{"n1" {:leap-ms 250}}`.
pub(super) fn amounts(value: &Edn) -> Vec<Amount> {
    if let Edn::Float(p @ 0.0..=1.0) = value {
        return vec![Amount::Probability(*p)];
    }
    // The keys are the names of the variants.
    let amount = |(key, value): &(Edn, Edn)| {
        let json = match value.as_map() {
            Some([(kind, amount)]) => json!({kind.name()?: [key.name()?, amount.to_json()]}),
            _ => json!({key.name()?: value.to_json()}),
        };
        serde_json::from_value(json).ok()
    };
    value
        .as_map()
        .unwrap_or_default()
        .iter()
        .filter_map(amount)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_is_described_with_its_number() {
        let words = |value: Edn| amounts(&value)[0].to_string();
        let slow = |name: &str| words(Edn::map([(name, 10.into())]));
        assert_eq!(slow("factor"), "messages take 10 times as long");
        assert_eq!(slow("latency-ms"), "messages take 10 ms");
        assert_eq!(words(0.5.into()), "each message with probability 0.5");
    }
}
