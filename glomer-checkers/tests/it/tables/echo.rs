//! echo

use crate::support::{assert_has, assert_table, check};

#[test]
fn a_reply_equal_to_its_request_is_valid() {
    let results = check(
        "echo",
        r#"
        0 invoke echo "Please echo 3"
        1 invoke echo "Please echo 4"
        0 ok echo {:type "echo_ok", :echo "Please echo 3", :in_reply_to 1}
        1 ok echo {"type" "echo_ok", "echo" "Please echo 4"}
        "#,
    );
    assert_has(&results, "{:valid? true, :errors ()}");
}

#[test]
fn a_reply_different_from_its_request_is_an_error() {
    let results = check(
        "echo",
        r#"
        0 invoke echo "Please echo 3"
        0 ok echo {:type "echo_ok", :echo "Please echo 4"}
        "#,
    );
    assert_has(
        &results,
        r#"{:valid? false,
            :errors (["Expected a message with :echo" "Please echo 3"
                      "But received" {:type "echo_ok", :echo "Please echo 4"}])}"#,
    );
}

#[test]
fn an_operation_in_flight_at_the_end_is_not_an_error() {
    let results = check("echo", "0 invoke echo \"Please echo 3\"");
    assert_has(&results, "{:valid? true, :errors ()}");
}

/// The verdict for each kind of reply. `run_engine/answers.rs` tests how clients record replies.
#[test]
fn the_verdict_matches_maelstroms() {
    const PAIRS: &str = "knossos.history/pairs";
    const CHECK: &str = "maelstrom.workload.echo/checker";
    let with = |end: &str| format!("0 invoke echo \"Please echo 3\"\n{end}");
    assert_table(
        "echo",
        &[
            ("no operations", CHECK, "true", ""),
            (
                "ok: the same",
                CHECK,
                "true",
                &with(r#"0 ok echo {:type "echo_ok", :echo "Please echo 3", :in_reply_to 1}"#),
            ),
            (
                "ok: another string",
                CHECK,
                "false",
                &with(r#"0 ok echo {:type "echo_ok", :echo "Please echo 31"}"#),
            ),
            (
                "ok: null",
                CHECK,
                "false",
                &with(r#"0 ok echo {:type "echo_ok", :echo nil}"#),
            ),
            (
                "ok: another type",
                CHECK,
                "false",
                &with(r#"0 ok echo {:type "echo_ok", :echo ["Please echo 3"]}"#),
            ),
            (
                "fail: a definite error has no echo",
                CHECK,
                "false",
                &with("0 fail echo \"Please echo 3\""),
            ),
            (
                "info: a timeout, an indefinite error, a malformed reply",
                PAIRS,
                "true",
                &with("0 info echo \"Please echo 3\""),
            ),
            (
                "info, and later a correct reply to another client",
                PAIRS,
                "true",
                &with(
                    r#"0 info echo "Please echo 3"
                    1 invoke echo "Please echo 4"
                    1 ok echo {:echo "Please echo 4"}"#,
                ),
            ),
            (
                "info, and later a wrong reply to another client",
                PAIRS,
                "false",
                &with(
                    r#"0 info echo "Please echo 3"
                    1 invoke echo "Please echo 4"
                    1 ok echo {:echo "Please echo 3"}"#,
                ),
            ),
            ("no completion at all", PAIRS, "true", &with("")),
            (
                "the nemesis, whose operations are all info",
                PAIRS,
                "true",
                "nemesis info start-partition \"Please echo 3\"\nnemesis info start-partition",
            ),
        ],
    );
}
