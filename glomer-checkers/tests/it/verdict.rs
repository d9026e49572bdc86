//! Verdicts: their figures, the kinds of their reasons, and the worst of several.

use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, Op, OpType, Process};
use glomer_checkers::internal::entry;
use glomer_checkers::verdict::{Reason, Validity, Verdict, merge_validity};

#[test]
fn a_kind_has_no_numbers_whatever_the_headline_begins_with() {
    assert_eq!(Reason::new("Group7: T2 saw 3").kind(), "Group#: T# saw #");
    assert_eq!(Reason::new("key 1: T2 saw 3").kind(), "key #: T# saw #");
}

#[test]
fn figures_stand_where_they_were_put_and_show_entries_whole() {
    let history: History = [Op::new(OpType::Ok, Process::Client(3), "read", 5.into())]
        .into_iter()
        .collect();
    let verdict = Verdict::new(false)
        .figure("errors", Edn::list([entry(0), entry(7)]))
        .figure_before("worst", 1)
        .figure_before("count", 2);
    let op = "#jepsen.history.Op{:index 0, :time 0, :type :ok, :process 3, :f :read, :value 5}";
    assert_eq!(
        verdict.to_edn(&history),
        Edn::parse(&format!(
            "{{:worst 1, :count 2, :valid? false, :errors ({op} #jepsen.history.Op 7)}}"
        ))
        .unwrap()
    );
    let keys = verdict.to_edn(&history);
    let keys: Vec<&str> = keys
        .as_map()
        .unwrap()
        .iter()
        .filter_map(|(key, _)| key.name())
        .collect();
    assert_eq!(keys, ["worst", "count", "valid?", "errors"]);
}

#[test]
fn the_worst_of_several_counts() {
    use Validity::{False, True, Unknown};
    assert_eq!(merge_validity([]), True);
    assert_eq!(merge_validity([True, Unknown]), Unknown);
    assert_eq!(merge_validity([Unknown, False, True]), False);
}
