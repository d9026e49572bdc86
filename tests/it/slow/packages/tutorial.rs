//! Follows the tutorial as a reader does, in the crates that its commands create.

use std::fs;
use std::path::Path;

use glomer_checkers_core::internal::without_numbers;

use super::{CLONE, Workspace, advised_page, glomer, read};

const LAST_CHAPTER: &str = "9-own-protocol.md";
const WORKLOAD: &str = "tests/tickets/workload.rs";

fn page(name: &str) -> String {
    read(Path::new(CLONE).join("docs/tutorial").join(name))
}

/// Returns the blocks of Rust of a page.
fn blocks(page: &str) -> impl Iterator<Item = &str> {
    let blocks = page.split("```rust\n").skip(1);
    blocks.map(|rest| rest.split("```").next().unwrap())
}

/// Returns the code that a chapter asks the reader to replace, and its replacement.
fn mistake(page: &str) -> Option<(&str, &str)> {
    let (right, rest) = page.split_once("Replace `")?.1.split_once("` with `")?;
    Some((right, rest.split_once('`')?.0))
}

/// Runs the `glomer new` of a page, and returns the name of the crate.
fn create(workspace: &Workspace, page: &str) -> String {
    let args = page
        .lines()
        .find_map(|line| line.strip_prefix("glomer new ../"));
    let args: Vec<&str> = args.unwrap().split(' ').collect();
    workspace.add(&args);
    args[0].to_owned()
}

#[test]
#[ignore = "slow"]
fn each_chapter_works_when_its_code_is_pasted_in_order() {
    let workspace = Workspace::new();
    let name = create(&workspace, &page("README.md"));
    let main = workspace.path().join(&name).join("src/main.rs");
    let chapters = fs::read_dir(Path::new(CLONE).join("docs/tutorial")).unwrap();
    let mut chapters: Vec<String> = chapters
        .map(|file| file.unwrap().file_name().into_string().unwrap())
        .filter(|file| file != "README.md" && file != LAST_CHAPTER)
        .collect();
    chapters.sort();
    assert_eq!(chapters.len(), 8);
    let warning = format!("warning: `{name}`");
    let mut mistakes = 0;
    for chapter in chapters {
        // A block that begins with `use` replaces the file. The reader appends all other blocks.
        let mut programs: Vec<String> = Vec::new();
        let text = page(&chapter);
        for block in blocks(&text) {
            if block.starts_with("use ") {
                programs.push(block.to_owned())
            } else {
                *programs.last_mut().expect(&chapter) += block
            }
        }
        assert!(!programs.is_empty(), "{chapter} has no program");
        for program in programs {
            fs::write(&main, &program).unwrap();
            let (passed, printed) = workspace.test(&name);
            assert!(passed, "{chapter}: {printed}");
            assert!(!printed.contains(&warning), "{chapter}: {printed}");
            assert!(!printed.contains("ok. 0 passed"), "{chapter}: {printed}");
            // The build of a test needs no `main`.
            assert!(program.contains("\nfn main()"), "{chapter}: {program}");
        }
        let assert_passes = |challenge: &str| {
            let args = ["challenge", challenge, "--clock", "virtual", "--seed", "1"];
            let output = glomer(
                &workspace.path().join(&name),
                &[&args[..], &["--package", &name]].concat(),
            );
            assert!(output.status.success(), "{chapter}: {output:?}");
        };
        match chapter.as_str() {
            "3-broadcast.md" => {
                let program = read(main.clone());
                for (challenge, period) in [("3c", "100ms"), ("3d", "400ms"), ("3e", "1s")] {
                    assert!(text.contains(&format!("#[every({period:?})]")));
                    fs::write(&main, program.replace("100ms", period)).unwrap();
                    assert_passes(challenge);
                }
            }
            "4-requests.md" => assert_passes("4"),
            _ => {}
        }
        if let Some((right, wrong)) = mistake(&text) {
            mistakes += 1;
            fs::write(&main, read(main.clone()).replace(right, wrong)).unwrap();
            let (passed, printed) = workspace.test(&name);
            assert!(!passed, "{chapter} passes with `{wrong}`: {printed}");
        }
    }
    assert_eq!(mistakes, 5);
}

#[test]
#[ignore = "slow"]
fn the_last_chapter_shows_the_code_of_its_crate_and_the_failure_of_its_mistake() {
    let _report = super::lock_report_of_tickets();
    let workspace = Workspace::new();
    let chapter = page(LAST_CHAPTER);
    let name = create(&workspace, &chapter);
    let folder = workspace.path().join(&name);
    let (chapter, with_model) = chapter.split_once("## Check against a model").unwrap();
    let files = ["src/lib.rs", WORKLOAD];
    let code = files.map(|file| read(folder.join(file))).concat();
    assert_ne!(blocks(chapter).count(), 0);
    for block in blocks(chapter) {
        assert!(code.contains(block), "the crate lacks:\n{block}");
    }

    let (_, change) = chapter.split_once(": replace `").unwrap();
    let [right, _, wrong, _, file] = change.split('`').take(5).collect::<Vec<&str>>()[..] else {
        panic!("the chapter names no file: {change}");
    };
    let file = folder.join(file);
    let correct = read(file.clone());
    fs::write(&file, correct.replace(right, wrong)).unwrap();
    let printed = fails_as_shown(&workspace, &name, chapter);
    // The command lacks this workload.
    assert!(advised_page(&printed).contains("was drawn twice"));

    let workload = folder.join(WORKLOAD);
    let changed = use_model(&read(workload.clone()), with_model);
    fs::write(&workload, changed).unwrap();
    fails_as_shown(&workspace, &name, with_model);
    fs::write(&file, correct).unwrap();
    let (passed, printed) = workspace.test(&name);
    assert!(passed, "{printed}");
    assert!(
        !printed.contains(&format!("warning: `{name}`")),
        "{printed}"
    );
}

/// Checks that the test of a crate fails with the first output that a text shows, and returns its output.
fn fails_as_shown(workspace: &Workspace, name: &str, text: &str) -> String {
    let (passed, printed) = workspace.test(name);
    assert!(!passed, "{printed}");
    let why = text.split("```text\n").nth(1).unwrap();
    for line in why.lines().take_while(|line| *line != "```") {
        let line = without_numbers(line);
        let printed = without_numbers(&printed);
        assert!(printed.contains(&line), "{line} in {printed}");
    }
    printed
}

/// Changes the file of the workload as the section on the model asks. `check` is its last function.
fn use_model(workload: &str, section: &str) -> String {
    let code_after = |words: &str| {
        let (_, rest) = section.split_once(words).unwrap();
        rest.split_once('`').unwrap().0
    };
    let body = code_after("make `");
    let import = code_after("delete `");
    let (start, _) = workload.split_once("-> Verdict {\n").unwrap();
    let start = start.replace(import, "");
    let model: String = blocks(section).collect();
    format!("{start}-> Verdict {{ {body} }} }}\n{model}")
}
