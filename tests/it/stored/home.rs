//! The files that Glomer keeps for a user: the list of programs, and the pages of large runs.

use std::fs;

use super::stores::{WHOLE, unpack};

const TEST: &str =
    "test -w broadcast --clock virtual --node-count 1 --seed 1 --store own --bin planted";
const NODE: &str = "-- broadcast-does-not-retry";

#[test]
fn the_list_keeps_the_thousand_programs_that_the_user_named_last() {
    let sandbox = unpack(WHOLE[1]);
    let list = "state/glomer/programs";
    let test = format!("{TEST} --time-limit 2 {NODE}");
    sandbox.expect(&test, 0, "looks good");
    let own = sandbox.read(list);
    let others: Vec<String> = (0..1_200)
        .map(|number| format!("[\"{number}\"]\n"))
        .collect();
    fs::write(sandbox.path(list), own.clone() + &others.concat()).unwrap();
    sandbox.expect(&test, 0, "looks good");
    assert_eq!(sandbox.read(list), others[201..].concat() + &own);
    assert!(!sandbox.path("cache").exists(), "the run is small");
}

#[test]
fn tests_do_not_use_the_home_of_the_user() {
    assert!(
        option_env!("GLOMER_HOME").is_some(),
        "`.cargo/config.toml` sets it"
    );
    let sandbox = unpack(WHOLE[1]);
    let mut test = sandbox.command(&format!("{TEST} --time-limit 2 {NODE}"));
    test.env("GLOMER_HOME", sandbox.path("home"))
        .output()
        .unwrap();
    assert!(sandbox.read("home/programs").contains("planted") && !sandbox.path("state").exists());
}

#[test]
fn serve_has_the_page_of_a_large_run_of_the_user_until_its_data_changes() {
    let sandbox = unpack(WHOLE[1]);
    let large = "--time-limit 4 --rate 500 --turn-latency 0";
    sandbox.expect(&format!("{TEST} {large} {NODE}"), 0, "looks good");
    let mut pages = fs::read_dir(sandbox.path("cache/glomer/pages")).unwrap();
    let cached = pages.next().unwrap().unwrap().path().join("index.html");
    sandbox.edit(cached.to_str().unwrap(), "<main>", "<main>from the cache");
    sandbox.edit("own/latest/index.html", "<main>", "<main>from the store");
    let part = sandbox.read("own/latest/messages/1.js");
    sandbox.write("own/latest/messages/1.js", "from the store");

    let server = sandbox.serve("own");
    let page = server.get("/latest/index.html");
    assert!(page.contains("from the cache") && !page.contains("from the store"));
    assert!(server.get("/latest/messages/1.js").ends_with(&part));

    // The same content, as from an archive.
    let summary = sandbox.read("own/latest/run.json");
    sandbox.write("copy", summary);
    fs::rename(sandbox.path("copy"), sandbox.path("own/latest/run.json")).unwrap();
    let page = server.get("/latest/index.html");
    assert!(page.contains("broadcast: valid") && !page.contains("<main>from the"));
}
