//! Finds uncaught panics and exceptions in a log, by the words that the runtimes of languages print.

use glomer_engine::internal::engine::stderr::Panic;
use glomer_engine::internal::text::excerpt;
use memchr::memmem;

/// Maximum number of source locations of a node.
const MAX_PLACES: usize = 20;
/// Maximum number of lines of a report.
const LINES: usize = 200;

/// The same for a traceback, with the lines that other threads write into it.
const TRACEBACK_LINES: usize = 10_000;
/// Number of lines that stand for an exception that the log does not show clearly.
const AMBIGUOUS_LINES: usize = 3;

const TRACEBACK: &str = "Traceback (most recent call last):\n";

/// The source location, if any, and the message.
type Report = (Option<String>, String);

struct Language {
    /// Text that each report has.
    mark: &'static str,
    is_exception: bool,
    /// Whether the report counts only if it is the last one of a node that has ended or is stuck.
    is_ambiguous: bool,
    /// Reads a report from the log before the mark and the log after it. Returns `None` for other text.
    read: fn(&str, &str) -> Option<Report>,
}

#[rustfmt::skip]
const LANGUAGES: [Language; 7] = [
    Language { mark: " panicked at ", is_exception: false, is_ambiguous: false, read: rust },
    Language { mark: "\n\ngoroutine ", is_exception: false, is_ambiguous: false, read: go },
    Language { mark: TRACEBACK, is_exception: true, is_ambiguous: false, read: python_thread },
    Language { mark: TRACEBACK, is_exception: true, is_ambiguous: true, read: python_main },
    Language { mark: "Exception in thread \"", is_exception: true, is_ambiguous: false, read: java },
    Language { mark: "\n\nNode.js v", is_exception: true, is_ambiguous: false, read: node_js },
    Language { mark: ":in ", is_exception: true, is_ambiguous: true, read: ruby_main },
];

/// ```text
/// thread 'worker' (4711) panicked at src/main.rs:16:59:
/// no such key
/// ```
fn rust(before: &str, after: &str) -> Option<Report> {
    before.rsplit('\n').next()?.find("thread '")?;
    let mut lines = after.lines();
    let place = lines.next()?.split(": ").next()?.trim_end_matches(':');
    let message = lines.next().unwrap_or_default();
    Some((Some(place.to_owned()), message.to_owned()))
}

/// ```text
/// panic: no such key
///
/// goroutine 7 [running]:
/// main.read(...)
///     /src/main.go:16 +0x1d
/// ```
fn go(before: &str, after: &str) -> Option<Report> {
    let mut paragraph = before
        .rsplit('\n')
        .take(LINES)
        .take_while(|line| !line.is_empty());
    let message = paragraph.find_map(|line| {
        line.strip_prefix("panic: ")
            .or(line.strip_prefix("fatal error: "))
    })?;
    let lines: Vec<&str> = after.lines().take(LINES).collect();
    let place = lines.windows(2).find_map(|frame| {
        let file = frame[1].strip_prefix('\t')?.split(" +0x").next()?;
        (!is_of_go_library(frame[0], file)).then_some(file)
    });
    Some((place.map(str::to_owned), message.to_owned()))
}

/// Returns whether a frame belongs to Go's standard library. Its packages have no domain, and lie right below `src`.
fn is_of_go_library(function: &str, file: &str) -> bool {
    let function = function.trim_start_matches("created by ");
    let package = function.split('.').next().unwrap_or_default();
    let folder = file.rsplit_once('/').map_or("", |(folder, _)| folder);
    file.contains("/runtime/") || package != "main" && folder.ends_with(&format!("/src/{package}"))
}

/// ```text
/// Exception in thread Thread-1 (read):
/// Traceback (most recent call last):
///   File "/src/node.py", line 16, in read
/// KeyError: 7
/// ```
fn python_thread(before: &str, after: &str) -> Option<Report> {
    const UNCAUGHT: [&str; 4] = [
        "Exception in thread ",
        "Exception ignored in thread ",
        "Exception in callback ",
        "Task exception was never retrieved",
    ];
    // A program may also print an exception that it has handled. That traceback has no such header.
    let before = before.trim_end_matches("  + Exception Group ");
    let mut headers = before
        .lines()
        .rev()
        .take(3)
        .take_while(|line| !line.starts_with(' '));
    let is_uncaught = headers.any(|line| UNCAUGHT.iter().any(|words| line.contains(words)))
        || after.lines().next()?.ends_with(", in _bootstrap_inner");
    is_uncaught.then(|| traceback(after))?
}

/// The main thread prints no header, so its traceback looks like one that the top level has handled.
fn python_main(_: &str, after: &str) -> Option<Report> {
    after
        .lines()
        .next()?
        .ends_with(", in <module>")
        .then(|| traceback(after))?
}

/// Reads a traceback of Python, between whose lines other threads may have written.
fn traceback(text: &str) -> Option<Report> {
    let mut rest = text;
    // In a chain of exceptions, the program has handled all but the last one.
    let text = loop {
        let Some((this, next)) = rest.split_once(TRACEBACK) else {
            break rest;
        };
        if !this
            .lines()
            .rev()
            .take(2)
            .any(|line| line.contains("he above exception"))
        {
            break this;
        }
        rest = next;
    };
    let lines = text.lines().take(TRACEBACK_LINES);
    let lines: Vec<&str> = lines.map(|line| line.trim_prefix("  | ")).collect();

    let is_foreign = |line: &&str| !line.starts_with(' ');
    let first_foreign = lines.iter().position(is_foreign)?;
    // Without other output, the exception follows the frames. Among other output, only its name gives it away.
    let is_undisturbed = exception_class(lines[first_foreign]).is_some()
        && lines
            .get(first_foreign + 1)
            .is_none_or(|next| frame(next).is_none());
    let end = if is_undisturbed {
        Some(first_foreign)
    } else {
        lines
            .iter()
            .position(|line| exception_class(line).is_some_and(is_usual_class))
    };

    // The innermost frame outside of libraries.
    let frames = lines[..end.unwrap_or(lines.len())]
        .iter()
        .filter_map(|line| frame(line));
    let is_own = |file: &String| !file.contains("/lib/python");
    // Other output may have hidden the program's own frames, and one of a library would then mislead.
    let frames = frames.filter(|file| end.is_some() || is_own(file));
    let place = frames.max_by_key(is_own);
    let message = match end {
        Some(end) => lines[end].to_owned(),
        None => {
            let last_frame = lines.iter().rposition(|line| frame(line).is_some())?;
            let next = lines[last_frame + 1..].iter().take(AMBIGUOUS_LINES);
            let next: Vec<String> = next.map(|line| format!("`{}`", line.trim())).collect();
            format!(
                "unclear among other output; the log continues with {}",
                next.join(", ")
            )
        }
    };
    Some((place, message))
}

/// Returns the source location in a line of a traceback.
fn frame(line: &str) -> Option<String> {
    let (file, rest) = line.split_once("  File \"")?.1.split_once("\", line ")?;
    Some(format!("{file}:{}", rest.split(',').next()?))
}

/// Returns the class that begins a line, such as `KeyError` or `socket.timeout`. The level of a log line is none.
fn exception_class(line: &str) -> Option<&str> {
    let class = line.split_once(": ").map_or(line, |(class, _)| class);
    let is_name = class.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && class.ends_with(char::is_alphanumeric)
        && class
            .chars()
            .all(|c| c.is_alphanumeric() || "_.".contains(c));
    let is_capitalized =
        class.starts_with(char::is_uppercase) && class.contains(char::is_lowercase);
    let is_level = ["Error", "Warning", "Info", "Debug"].contains(&class);
    (is_name && (is_capitalized || class.contains('.')) && !is_level).then_some(class)
}

fn is_usual_class(class: &str) -> bool {
    ["Error", "Exception", "Group"]
        .iter()
        .any(|end| class.ends_with(end))
}

/// ```text
/// Exception in thread "worker" java.lang.IllegalStateException: no such key
///     at Node.read(Node.java:16)
/// ```
fn java(_: &str, after: &str) -> Option<Report> {
    let (_, message) = after.lines().next()?.split_once("\" ")?;
    let lines = after.lines().take(LINES);
    let frames = lines.skip_while(|line| !line.starts_with("\tat "));
    let mut frames = frames.map_while(|line| line.strip_prefix("\tat "));
    let frame = frames.find(|frame| {
        let libraries = ["java.", "javax.", "jdk.", "sun."];
        !libraries.iter().any(|library| frame.starts_with(library))
    });
    Some((frame.and_then(in_parentheses), message.to_owned()))
}

/// ```text
/// Error: no such key
///     at read (/src/node.js:16:9)
///
/// Node.js v20.20.0
/// ```
fn node_js(before: &str, _: &str) -> Option<Report> {
    let lines = before.rsplit('\n').take(LINES);
    // The report begins with the source location, the code there, and a line that points into that code.
    let is_pointer = |line: &str| line.trim_start().starts_with('^');
    let pointer = lines.clone().position(is_pointer);
    // An error at the end of JSON has nothing to point to, and begins after an empty line.
    let length = pointer.or_else(|| lines.clone().position(|line| line.trim().is_empty()))?;
    let mut report: Vec<&str> = lines.clone().take(length).collect();
    let thrown_at = lines.clone().nth(length + 2)?;
    report.reverse();
    let message = report.iter().find(|line| !line.is_empty())?;
    let frames = report
        .iter()
        .filter_map(|line| line.strip_prefix("    at "));
    let mut places = frames.map(|frame| in_parentheses(frame).unwrap_or(frame.to_owned()));
    let place = places.find(|place| place.contains('/') && !place.starts_with("node:"));
    Some((place.or(Some(thrown_at.to_owned())), (*message).to_owned()))
}

/// ```text
/// /src/node.rb:16:in `fetch': key not found: 7 (KeyError)
///     from /src/node.rb:30:in `<main>'
/// ```
fn ruby_main(before: &str, after: &str) -> Option<Report> {
    let mut lines = after.lines().take(LINES);
    let (function, message) = lines.next()?.split_once("': ")?;
    let place = before.rsplit('\n').next()?;
    let frames = lines.filter(|line| line.starts_with("\tfrom "));
    let outermost = frames.last().unwrap_or(function).trim_end_matches('\'');
    let is_report = message.ends_with(')') && !place.starts_with(char::is_whitespace);
    (is_report && outermost.ends_with("<main>"))
        .then(|| (Some(place.to_owned()), message.to_owned()))
}

fn in_parentheses(frame: &str) -> Option<String> {
    Some(frame.rsplit_once('(')?.1.split_once(')')?.0.to_owned())
}

/// Returns the reports in a log, in its order. Each has the offset of its mark.
fn reports(log: &str) -> Vec<(usize, &'static Language, Report)> {
    let mut reports = Vec::new();
    for language in &LANGUAGES {
        for at in memmem::find_iter(log.as_bytes(), language.mark) {
            let report = (language.read)(&log[..at], &log[at + language.mark.len()..]);
            reports.extend(report.map(|report| (at, language, report)));
        }
    }
    reports.sort_by_key(|(at, ..)| *at);
    reports
}

/// Returns about where the first report in a part of a log begins.
pub(super) fn first_offset(log: &[u8]) -> Option<usize> {
    let mut marks = LANGUAGES.iter().map(|language| language.mark);
    marks.find(|mark| memmem::find(log, mark.as_bytes()).is_some())?;
    // One byte stands for each other one, so that the offsets stay.
    let ascii = |byte: &u8| char::from(if byte.is_ascii() { *byte } else { b'?' });
    let log: String = log.iter().map(ascii).collect();
    reports(&log).first().map(|(at, ..)| *at)
}

/// What became of a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Served,
    Stuck,
    EndedByItself,
}

/// Returns the first panic at each source location in the log of a node. `time` says when the log had reached a length.
pub(super) fn find(
    node: &str,
    log: &str,
    fate: Fate,
    time: impl Fn(u64) -> Option<i64>,
) -> Vec<Panic> {
    let reports = reports(log);
    let last_ambiguous = reports
        .iter()
        .rposition(|(_, language, _)| language.is_ambiguous);
    let mut panics: Vec<Panic> = Vec::new();
    for (index, (offset, language, (place, message))) in reports.into_iter().enumerate() {
        // A main thread that wrote anything later has handled its exception.
        let has_stopped_node = match fate {
            Fate::Served => false,
            Fate::Stuck => Some(index) == last_ambiguous,
            Fate::EndedByItself => {
                // Python prints its message last, and Ruby its frames.
                let end = log.trim_end();
                Some(index) == last_ambiguous
                    && (end.ends_with(&message) || end.ends_with("<main>'"))
            }
        };
        if language.is_ambiguous && !has_stopped_node {
            continue;
        }
        let place = place.map(|place| excerpt(place.as_bytes()));
        if let Some(known) = panics.iter_mut().find(|known| known.place == place) {
            known.count += 1;
        } else if panics.len() < MAX_PLACES {
            panics.push(Panic {
                node: node.to_owned(),
                is_exception: language.is_exception,
                place,
                message: excerpt(message.as_bytes()),
                count: 1,
                time: time(offset as u64 + 1),
            });
        }
    }
    panics
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_language_has_its_location_and_its_message() {
        let threading = "  File \"/usr/lib/python3.11/threading.py\", line 975, in run\n    go()\n";
        let python = format!(
            "Traceback (most recent call last):\n{threading}  File \"/a/node.py\", line 7, in read\n    \
             json.loads(x)\n  File \"/usr/lib/python3.11/json/decoder.py\", line 3, in decode\nKeyError: 7\n"
        );
        for (log, expected) in [
            (
                "\nthread '<unnamed>' (47) panicked at src/a.rs:1:2:\nno key\nnote: run with",
                "src/a.rs:1:2 no key",
            ),
            (
                "panic: nil map\n[signal SIGSEGV]\n\ngoroutine 7 [running]:\npanic({0x1})\n\t/go/src/runtime/panic.go:8 \
                 +0x2\nmain.read()\n\t/a/main.go:16 +0x1d\n\ngoroutine 1 [select]:\nmain.main()\n\t/a/main.go:9\n",
                "/a/main.go:16 nil map",
            ),
            (
                "fatal error: sync: unlock of unlocked mutex\n\ngoroutine 7 [running]:\ninternal/sync.fatal({0x1})\n\t\
                 /go/src/runtime/panic.go:8 +0x2\ninternal/sync.(*Mutex).unlockSlow(0x1)\n\t\
                 /go/src/internal/sync/mutex.go:204 +0x3\nsync.(*Mutex).Unlock(...)\n\t/go/src/sync/mutex.go:65\n\
                 my-node/store.Put()\n\t/a/src/store/put.go:16 +0x1d\n",
                "/a/src/store/put.go:16 sync: unlock of unlocked mutex",
            ),
            (
                &format!(
                    "Exception in thread a:\n{}",
                    python.replace("KeyError: 7", "tick 1\nEmpty\nError: cache miss")
                ),
                "/a/node.py:7 unclear among other output; the log continues with `tick 1`, `Empty`, `Error: cache miss`",
            ),
            (
                &format!("Exception in thread Thread-1 (read):\n{python}"),
                "/a/node.py:7 KeyError: 7",
            ),
            (
                &format!("Task exception was never retrieved\nfuture: <Task finished>\n{python}"),
                "/a/node.py:7 KeyError: 7",
            ),
            (
                &format!(
                    "Exception in thread a:\n{TRACEBACK}{threading}OSError\n\n\
                     During handling of the above exception, another exception occurred:\n\n{python}"
                ),
                "/a/node.py:7 KeyError: 7",
            ),
            (
                &format!(
                    "Exception in thread a:\n{}",
                    python.replace("    go()\n", "handling echo\n    go()\n")
                ),
                "/a/node.py:7 KeyError: 7",
            ),
            (
                "Exception in thread a:\n  + Exception Group Traceback (most recent call last):\n  |   File \"/a/node.py\", \
                 line 8, in all\n  |     wait()\n  | ExceptionGroup: no\n  +-+--- 1 ---\n",
                "/a/node.py:8 ExceptionGroup: no",
            ),
            (
                "<anonymous_script>:1\n{\n \n\nSyntaxError: no\n    at read (/a/n.js:8:20)\n\nNode.js v20.1.0\n",
                "/a/n.js:8:20 SyntaxError: no",
            ),
            (
                "Exception in thread \"w\" java.lang.Error: no\n\tat java.base/java.util.List.get(List.java:4)\n\
                 \tat Node.read(Node.java:16)\n",
                "Node.java:16 java.lang.Error: no",
            ),
            (
                "/a/n.js:2\n  throw e;\n  ^\n\nError: no\n    at JSON.parse (<anonymous>)\n    at read (/a/n.js:1:9)\n\n\
                 Node.js v20.1.0\n",
                "/a/n.js:1:9 Error: no",
            ),
        ] {
            let [panic] = &find(
                "n0",
                &format!("begin\n{log}\nmore\n{log}"),
                Fate::Stuck,
                |_| None,
            )[..] else {
                panic!("{log}");
            };
            let place = panic.place.as_deref().unwrap();
            assert_eq!(format!("{place} {}", panic.message), expected);
            assert_eq!(panic.count, 2, "{log}");
        }
        for handled in [
            &format!("ERROR:root:retrying\n{python}"),
            "glomer error: `read` at src/a.rs:1 panicked at src/a.rs:2:9: no key\n",
            "dump\n\ngoroutine 1 [running]:\n",
            "java.lang.Error: no\n\tat Node.read(Node.java:16)\n",
        ] {
            assert_eq!(find("n0", handled, Fate::Stuck, |_| None), []);
        }
    }

    #[test]
    fn a_traceback_that_another_one_interrupts_is_not_placed_in_a_library() {
        let log = format!(
            "Exception in thread a:\n{TRACEBACK}  File \"/usr/lib/python3.11/threading.py\", line 975, in run\n\
             Exception in thread b:\n{TRACEBACK}"
        );
        let panics = find("n0", &log, Fate::Served, |_| None);
        assert_eq!(
            Vec::from_iter(panics.iter().map(|panic| &panic.place)),
            [&None]
        );
    }

    #[test]
    fn the_top_level_may_have_handled_its_exception_unless_the_node_has_stopped() {
        let log = format!(
            "{TRACEBACK}  File \"/a/node.py\", line 5, in <module>\n    read()\nKeyError: 7\n"
        );
        assert_eq!(find("n0", &log, Fate::Served, |_| None), []);
        let later = format!("{log}fatal: no configuration\n");
        assert_eq!(find("n0", &later, Fate::EndedByItself, |_| None), []);
        assert_eq!(
            find("n0", &log, Fate::EndedByItself, |_| None)[0]
                .place
                .as_deref(),
            Some("/a/node.py:5")
        );
    }
}
