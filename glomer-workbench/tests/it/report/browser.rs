//! `index.html` in a real browser.

use std::fs;
use std::path::Path;
use std::process::Command;

use glomer_test_support::Server;
pub(crate) use glomer_test_support::browser;
use scraper::{Html, Selector};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::sample::Report;

/// Returns the page after its scripts have run, and the messages that they wrote to the console.
fn open(browser: &Path, file: &Path, fragment: &str) -> (Html, Vec<String>) {
    open_address(browser, &format!("file://{}{fragment}", file.display()))
}

/// Returns a page of a server after its scripts have run, or `None` if the machine has no browser.
pub(crate) fn served(server: &Server, path: &str) -> Option<Html> {
    let separator = if path.contains('?') { '&' } else { '?' };
    let address = format!("http://{}{path}{separator}{}", server.address, server.query);
    let (page, console) = open_address(&browser()?, &address);
    assert_eq!(console, [""; 0]);
    Some(page)
}

fn open_address(browser: &Path, address: &str) -> (Html, Vec<String>) {
    let profile = TempDir::new().unwrap();
    let output = Command::new(browser)
        .args([
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
        ])
        .args([
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
// Pages of the browser itself.
"--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,PreloadTopChromeWebUI",
        ])
        .args([
            "--allow-file-access-from-files",
            "--enable-logging=stderr",
            "--dump-dom",
            // This is virtual time, which skips idle periods. It outlasts the timeout of `until` in
            // `reader.js`, whose error names the condition.
            "--virtual-time-budget=60000",
        ])
        .arg(format!("--user-data-dir={}", profile.path().display()))
        .arg(address)
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "{} failed: {stderr}",
        browser.display()
    );
    let console = stderr
        .lines()
        .filter(|line| line.contains("CONSOLE"))
        .map(str::to_string);
    (
        Html::parse_document(&String::from_utf8_lossy(&output.stdout)),
        console.collect(),
    )
}

/// Opens reports in one browser, runs a script in each, and returns the results as JSON, or `None`
/// if the machine has no browser.
///
/// The window has 1280 × 800 pixels. Each visit consists of a report, a URL fragment and a script. A
/// script is the body of an async function with these parameters:
///
/// - `page` and `window`: the document and its window
/// - `find(selector)` and `all(selector)`: return elements of the page
/// - `until(condition)`: waits for a condition
/// - `press(key, isShifted)`: presses a key
/// - `seek(share)`: clicks the time line at this share of the run
/// - `saved()`: returns the file that saves the diagram
pub(crate) fn run_scripts(visits: &[(&impl AsRef<Path>, &str, &str)]) -> Option<Vec<Value>> {
    run_scripts_in((1280, 800), visits)
}

/// The same, in a window of this width and height.
pub(crate) fn run_scripts_in(
    (width, height): (u32, u32),
    visits: &[(&impl AsRef<Path>, &str, &str)],
) -> Option<Vec<Value>> {
    let browser = browser()?;
    let reader = TempDir::new().unwrap();
    let file = reader.path().join("reader.html");
    let scripts: String = (visits.iter())
        .map(|(report, fragment, script)| {
            let path = report.as_ref();
            let index = if path.is_dir() {
                path.join("index.html")
            } else {
                path.to_owned()
            };
            let parameters = "{page, window, find, all, until, press, seek, saved}";
            format!(
                "await runScript('file://{}{fragment}', {width}, {height}, async ({parameters}) => {{ {script} }});\n",
                index.display()
            )
        })
        .collect();
    let script = include_str!("reader.js");
    // Without a charset, the browser guesses one, and on a busy machine not always the same.
    let page =
        format!("<meta charset=utf-8><body><script type=module>{script}\n{scripts}</script>");
    fs::write(&file, page).unwrap();
    let (page, console) = open(&browser, &file, "");
    assert_eq!(console, [""; 0]);
    let results = texts(&page, "pre");
    assert_eq!(results.len(), visits.len(), "{results:?}");
    let results = results.iter();
    Some(
        results
            .map(|text| serde_json::from_str(text).unwrap())
            .collect(),
    )
}

pub(crate) fn texts(page: &Html, selector: &str) -> Vec<String> {
    let selector = Selector::parse(selector).unwrap();
    page.select(&selector)
        .map(|element| element.text().collect())
        .collect()
}

#[test]
fn the_scripts_run_without_errors_and_the_filter_works() {
    let report = Report::new();
    let script = "const shown = all('#history tbody tr:not([hidden])').map((it) => it.textContent);
        return [find('.filter output').value, shown.length, shown[0].includes('unavailable'), page.title]";
    let visits = ["", "#history?f=read&outcome=fail", "#history?text=%5B7%208"];
    let visits = visits.map(|fragment| (&report, fragment, script));
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    // A script in a value of the run would change the title.
    let title = "broadcast: invalid · glomer";
    assert_eq!(
        results,
        [
            json!(["8 of 8 rows", 8, false, title]),
            json!(["1 of 8 rows", 1, true, title]),
            json!(["1 of 8 rows", 1, false, title]),
        ]
    );
}

#[test]
fn script_errors_appear_on_the_console() {
    let Some(browser) = browser() else { return };
    let dir = TempDir::new().unwrap();
    let file = dir.path().join("broken.html");
    fs::write(
        &file,
        "<script>document.querySelector('.missing').value = 1</script>",
    )
    .unwrap();
    let (_, console) = open(&browser, &file, "");
    assert_eq!(console.len(), 1, "{console:?}");
}

/// The page itself never scrolls sideways. Wide elements scroll in their own box.
#[test]
fn the_page_fits_a_phone_and_a_desktop() {
    let report = Report::new();
    fits(&report.0.path().join("index.html"));
}

/// Asserts that the width of a page fits a phone, a tablet and a desktop.
pub(crate) fn fits(file: &Path) {
    let Some(browser) = browser() else { return };
    let frames = file.with_file_name("frames.html");
    let name = file.file_name().unwrap().display();
    let frame = |width| format!("<iframe src={name} style='width:{width}px;border:0'></iframe>");
    let script = "onload = () => {
        for (const frame of document.querySelectorAll('iframe')) {
            const page = frame.contentDocument.documentElement;
            document.body.append(Object.assign(document.createElement('p'), {
                textContent: `${page.clientWidth} ${page.scrollWidth}`,
            }));
        }
    }";
    let widths = [360, 768, 1440];
    let page = format!("<script>{script}</script>{}", widths.map(frame).concat());
    fs::write(&frames, page).unwrap();
    let (page, _) = open(&browser, &frames, "");
    let measured = texts(&page, "p");
    assert_eq!(measured.len(), widths.len());
    for line in measured {
        let (client, scroll) = line.split_once(' ').unwrap();
        assert_eq!(client, scroll, "the page scrolls sideways");
    }
}
