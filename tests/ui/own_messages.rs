//! Checks that each case fails with Glomer's messages, at their lines, whatever the compiler says around them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

const HERE: &str = env!("CARGO_MANIFEST_DIR");

/// The code of a missing trait. The compiler puts its spelling of the types into Glomer's message.
const MISSING_TRAIT: &str = "[E0277]";

/// Parts of recorded messages that are the compiler's, although Glomer's have the same code.
const FROM_RUSTC: [&str; 6] = [
    "the trait bound `",
    "` doesn't implement `",
    "expected ",
    "free function without a body",
    "is not supported in `trait`s",
    "items in this context need a name",
];

/// An error in a `.stderr` file.
#[derive(Debug)]
struct Recorded<'a> {
    code: &'a str,
    message: &'a str,
    line: u64,
}

/// An error of this compiler.
#[derive(Debug)]
struct Reported<'a> {
    message: &'a str,
    line: u64,
}

impl Recorded<'_> {
    fn is_glomers(&self) -> bool {
        ["", "[E0080]", MISSING_TRAIT].contains(&self.code)
            && !FROM_RUSTC.iter().any(|words| self.message.contains(words))
    }

    fn matches(&self, error: &Reported<'_>) -> bool {
        let has_words = if !self.is_glomers() {
            true
        } else if self.code == MISSING_TRAIT {
            let [recorded, reported] =
                [self.message, error.message].map(|text| text.split('`').step_by(2));
            recorded.eq(reported)
        } else {
            error
                .message
                .contains(self.message.trim_start_matches("evaluation panicked: "))
        };
        has_words && error.line == self.line
    }
}

fn recorded(stderr: &str) -> Vec<Recorded<'_>> {
    let pairs = stderr.lines().zip(stderr.lines().skip(1));
    let errors = pairs.filter_map(|(headline, location)| {
        let (code, message) = headline.strip_prefix("error")?.split_once(": ")?;
        let line = location.split(':').nth(1).expect(location).parse().unwrap();
        Some(Recorded {
            code,
            message,
            line,
        })
    });
    errors.collect()
}

/// Returns the recorded errors that the compiler should have reported, and did not.
fn missing<'a>(stderr: &'a str, reported: &[Reported<'_>]) -> Vec<Recorded<'a>> {
    let mut expected = recorded(stderr);
    assert!(!expected.is_empty(), "no error in {stderr}");
    // A case in which only the compiler speaks must still fail at its lines.
    if expected.iter().any(Recorded::is_glomers) {
        expected.retain(Recorded::is_glomers);
    }
    expected.retain(|error| !reported.iter().any(|other| error.matches(other)));
    expected
}

/// Reads a line of Cargo's JSON output, if it is an error in this case.
fn reported<'a>(event: &'a Value, case: &Path) -> Option<Reported<'a>> {
    let error = Some(&event["message"]).filter(|message| message["level"] == "error")?;
    let mut spans = error["spans"].as_array()?.iter();
    let mut span = spans.find(|span| span["is_primary"] == true)?;
    while Path::new(span["file_name"].as_str()?) != case {
        span = &span["expansion"]["span"];
    }
    Some(Reported {
        message: error["message"].as_str()?,
        line: span["line_start"].as_u64()?,
    })
}

/// Compiles the cases as the programs of one package, because trybuild does not return their errors.
fn compile(cases: &[PathBuf]) -> Vec<Value> {
    let root = Path::new(HERE).join("../..");
    let runtime = root.join("glomer-runtime");
    let mut manifest = format!(
        r#"package = {{ name = "cases", edition = "2024" }}
        [workspace]
        [dependencies]
        glomer-runtime.path = {runtime:?}
        serde = {{ version = "1", features = ["derive"] }}
        serde_json = "1"
        "#
    );
    for case in cases {
        let name = case.file_stem().unwrap();
        manifest += &format!("[[bin]]\nname = {name:?}\npath = {case:?}\n");
    }
    let package = Path::new(env!("CARGO_TARGET_TMPDIR")).join("ui");
    fs::create_dir_all(&package).unwrap();
    fs::write(package.join("Cargo.toml"), manifest).unwrap();
    fs::copy(root.join("Cargo.lock"), package.join("Cargo.lock")).unwrap();

    let output = Command::new(env!("CARGO"))
        .args([
            "check",
            "--offline",
            "--quiet",
            "--keep-going",
            "--message-format=json",
        ])
        .current_dir(package)
        .output()
        .unwrap();
    eprintln!("{}", String::from_utf8_lossy(&output.stderr));
    let events = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    events.map(Result::unwrap).collect()
}

pub(super) fn check() {
    let files = fs::read_dir(Path::new(HERE).join("cases")).unwrap();
    let mut cases: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    cases.retain(|file| file.extension().is_some_and(|extension| extension == "rs"));
    let events = compile(&cases);

    let mut failures = String::new();
    for case in &cases {
        let file = case.with_extension("stderr");
        let stderr = fs::read_to_string(&file).unwrap_or_else(|error| panic!("{file:?}: {error}"));
        let reported: Vec<_> = events
            .iter()
            .filter_map(|event| reported(event, case))
            .collect();
        let missing = missing(&stderr, &reported);
        if !missing.is_empty() {
            failures += &format!("{case:?} lacks {missing:#?}\nIt has {reported:#?}\n\n");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

#[test]
fn only_the_words_of_the_compiler_may_differ() {
    for (headline, message, line, is_accepted) in [
        ("error: take `&State`", "take `&State`", 4, true),
        ("error: take `&State`", "take `&State`", 5, false),
        ("error: take `&State`", "take `State`", 4, false),
        ("error[E0277]: `a::B` is no part", "`B` is no part", 4, true),
        ("error[E0277]: `B` is no part", "`B` lacks `Part`", 4, false),
        ("error[E0308]: mismatched types", "wrong type", 4, true),
        ("error[E0308]: mismatched types", "wrong type", 5, false),
    ] {
        let stderr = format!("{headline}\n --> cases/case.rs:4:1\n");
        let missed = missing(&stderr, &[Reported { message, line }]);
        assert_eq!(missed.is_empty(), is_accepted, "{headline}, {message}");
        assert_eq!(missing(&stderr, &[]).len(), 1);
    }
}
