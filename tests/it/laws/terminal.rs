//! Reads Glomer's sentences and its diagram. The patterns of the sentences are in `phrases.rs`.

use std::path::Path;

use crate::GLOMER;
use crate::laws::phrases;

/// Returns whether an output calls the node correct without a caveat.
pub(crate) fn is_all_clear(text: &str) -> bool {
    let is_done = |line: &str| fill::<1>(phrases::CHALLENGE_DONE, line).is_some();
    text.contains(phrases::ALL_CLEAR) || text.lines().any(is_done)
}

/// Returns the closing line of a valid run.
pub(crate) fn closing_line(text: &str) -> Option<&str> {
    text.lines()
        .rfind(|line| line.starts_with(phrases::ALL_CLEAR) || line.starts_with(phrases::CAVEAT))
}

/// Returns whether an output says that a node is stuck, or keeps answering with an error.
pub(crate) fn calls_stuck(text: &str) -> bool {
    text.contains(phrases::IS_STUCK)
        || text.contains(phrases::ARE_STUCK)
        || fill::<1>(phrases::KEEPS_REFUSING, text).is_some()
}

/// Returns whether an output has a vector or a map of EDN with a keyword or `nil`.
pub(crate) fn has_edn(text: &str) -> bool {
    ["[:", "{:", " nil]"].iter().any(|edn| text.contains(edn))
}

/// Returns the printed commands of a subcommand, such as `test`.
pub(crate) fn commands<'a>(text: &'a str, subcommand: &str) -> Vec<&'a str> {
    let program = GLOMER.rsplit('/').next().unwrap_or_default();
    let is_command = |line: &&str| match line.split_once(&format!(" {subcommand} ")) {
        Some((start, _)) => start.ends_with(program) && (start == GLOMER || !start.contains(' ')),
        None => false,
    };
    text.lines().map(str::trim).filter(is_command).collect()
}

/// Returns the printed line of Rust, with the file that the user is told to copy in place of the copy.
pub(crate) fn test_line(text: &str, folder: &Path) -> Option<String> {
    let [_, stored, copy] = fill(phrases::KEEP, text)?;
    let line = text[text.find("Test::new(")?..].lines().next()?;
    // The line names the copy from the folder of its package.
    let [file] = fill(".regression(\"{}\")", line)?;
    assert!(Path::new(&copy).ends_with(&file), "{text}");
    Some(line.replace(&file, &folder.join(stored).to_string_lossy()))
}

/// Returns the variables and the arguments of a printed `cargo test`.
pub(crate) fn cargo_test(text: &str) -> Option<(&str, &str)> {
    let mut lines = text.lines().rev();
    lines.find_map(|line| line[line.find("GLOMER_SEED=")?..].split_once(" cargo test "))
}

/// Returns the variables with which a `Test` tries the change that makes its smallest run valid.
pub(crate) fn what_if_variables(text: &str) -> Option<String> {
    let [change, seed] = fill(phrases::WHAT_IF, text)?;
    Some(format!("GLOMER_WHAT_IF={change} GLOMER_SEED={seed}"))
}

/// A diagram of messages.
pub(crate) struct Diagram<'a> {
    pub(crate) lanes: Vec<&'a str>,
    /// The number of the message in each row, and whether the message arrives in that row.
    pub(crate) rows: Vec<(u64, bool)>,
    /// The operations that have a row of their own instead of their messages.
    pub(crate) operations: Vec<u64>,
}

pub(crate) fn diagrams(text: &str) -> Vec<Diagram<'_>> {
    let mut diagrams: Vec<Diagram<'_>> = Vec::new();
    for line in text.lines() {
        if let Some(lanes) = line.strip_prefix("     seconds ") {
            let lanes = lanes.split_whitespace().collect();
            let rows = Vec::new();
            diagrams.push(Diagram {
                lanes,
                rows,
                operations: Vec::new(),
            });
        } else if let Some(diagram) = diagrams.last_mut()
            && let Some((_, label)) = line.rsplit_once('│')
            && let Some([index]) = fill("  operation {} at ", label)
        {
            diagram.operations.push(index.parse().expect(line));
        } else if let Some(diagram) = diagrams.last_mut()
            && let Some((left, right)) = line.split_once(" → ")
            && fill::<2>("{}.{} ", left.trim_start())
                .is_some_and(|[_, decimals]| decimals.len() == 6)
            && let Some([_, id, _]) = fill("{} #{} {}", &format!("{right} "))
        {
            let id = id.parse().expect(line);
            diagram.rows.push((id, left.contains(['►', '◄'])));
        }
    }
    diagrams
}

/// A statement about a run that its files can refute. Times are in ns, and rounded by `ROUNDING`.
#[derive(Debug)]
pub(crate) enum Claim {
    /// No operation of this function succeeded.
    NoneSucceeded(String),
    NoOperation,
    /// The node did not serve the operation with this index.
    NotServed(String, u64),
    FaultNeverBegan(String),
    FaultHadNoEffect(String),
    /// The operation with this index began or ended at this time, at this node if one is given.
    OperationAt(u64, i64, Option<String>),
    /// The first node sent the lost value to the second at this time.
    Sent(String, String, i64),
    /// No node sent the lost value to this node after this time.
    NotSentTo(String, i64),
    /// This node sent the lost value to no other node.
    NotSentBy(String),
}

/// The most by which a time in a sentence differs from the exact one, in ns.
pub(crate) const ROUNDING: i64 = 500_001;

/// Returns the claim of a warning, if it makes one that the files can refute.
pub(crate) fn claim_of_warning(warning: &str) -> Option<Claim> {
    if let Some([node, _, _, index]) = fill(phrases::NOT_SERVED, warning) {
        Some(Claim::NotServed(node, index.parse().expect(warning)))
    } else if let Some([f]) = fill(phrases::NONE_SUCCEEDED, warning) {
        Some(Claim::NoneSucceeded(f))
    } else if let Some([fault]) = fill(phrases::NEVER_BEGAN, warning) {
        Some(Claim::FaultNeverBegan(fault))
    } else if let Some([fault]) = fill(phrases::NO_EFFECT, warning) {
        Some(Claim::FaultHadNoEffect(fault))
    } else {
        let is_empty = warning.contains(phrases::NO_OPERATION);
        is_empty.then_some(Claim::NoOperation)
    }
}

/// Returns whether an output says that a second run with the same seed was different.
pub(crate) fn reports_nondeterminism(text: &str) -> bool {
    text.contains(phrases::NOT_REPRODUCIBLE) || text.contains(phrases::SECOND_RUN)
}

/// Returns the value that a headline calls lost.
pub(crate) fn lost_value(headline: &str) -> Option<u64> {
    let [value] = fill(phrases::LOST, headline)?;
    value.parse().ok()
}

/// Returns the claims in a line of a reason.
pub(crate) fn claims(line: &str) -> Vec<Claim> {
    let mut claims = Vec::new();
    let mut latest = i64::MIN;
    for sentence in line.split_inclusive(". ") {
        let times = sentence
            .split(" s")
            .filter_map(|before| before.rsplit(' ').next());
        latest = latest.max(times.filter_map(nanos).max().unwrap_or(latest));
        claims.extend(claim_of_operation(sentence));
        let known = claims.len();
        let sent = [phrases::SENT, phrases::SENT_LATE, phrases::RESENT_LATE];
        if let Some([src, dest, time]) = sent.iter().find_map(|pattern| fill(pattern, sentence)) {
            claims.push(Claim::Sent(src, dest, nanos(&time).expect(sentence)));
        }
        if let Some([node]) = fill(phrases::NOT_RESENT, sentence) {
            claims.push(Claim::NotSentTo(node, latest + ROUNDING));
        } else if let Some([node]) = fill(phrases::NOT_SENT_TO, sentence) {
            claims.push(Claim::NotSentTo(node, i64::MIN));
        } else if let Some([node]) = fill(phrases::NOT_SENT_BY, sentence) {
            claims.push(Claim::NotSentBy(node));
        }
        assert!(
            claims.len() > known || !sentence.contains(" sent it to "),
            "tests/it/laws/phrases.rs lacks the pattern of this claim: {sentence}"
        );
    }
    claims
}

fn claim_of_operation(sentence: &str) -> Option<Claim> {
    let (time, node, index) = match fill(phrases::OPERATION_ON, sentence) {
        Some([time, node, index]) => (time, Some(node), index),
        None => fill(phrases::OPERATION_AT, sentence).map(|[time, index]| (time, None, index))?,
    };
    Some(Claim::OperationAt(index.parse().ok()?, nanos(&time)?, node))
}

/// Returns a line of a reason without the state of a node and without the body of a message.
pub(crate) fn without_data(line: &str) -> &str {
    if line.starts_with(phrases::STATE) {
        ""
    } else {
        line.split('{').next().unwrap_or(line)
    }
}

/// Returns whether a text has this name as a word.
pub(crate) fn names(text: &str, name: &str) -> bool {
    let mut words = text.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c));
    words.any(|word| word == name)
}

/// Reads seconds with a decimal point.
fn nanos(seconds: &str) -> Option<i64> {
    if !seconds.contains('.') {
        return None;
    }
    let seconds: f64 = seconds.parse().ok()?;
    Some((seconds * 1e9).round() as i64)
}

/// Finds a pattern in a text, and returns the words that stand for its `{}`.
fn fill<const N: usize>(pattern: &str, text: &str) -> Option<[String; N]> {
    let from = |start: usize| {
        let mut parts = pattern.split("{}");
        let mut rest = text[start..].strip_prefix(parts.next()?)?;
        let mut words = Vec::new();
        for part in parts {
            let (word, after) = rest.split_once(part)?;
            if word.contains(' ') {
                return None;
            }
            words.push(word.to_owned());
            rest = after;
        }
        words.try_into().ok()
    };
    text.char_indices().find_map(|(start, _)| from(start))
}

/// Returns the number of rows in the table of failures of a search.
pub(crate) fn kinds_of_failures(text: &str) -> usize {
    let table = text
        .lines()
        .skip_while(|line| !line.ends_with(phrases::FAILURE_TABLE));
    table
        .skip(1)
        .take_while(|line| line.starts_with(' '))
        .count()
}
