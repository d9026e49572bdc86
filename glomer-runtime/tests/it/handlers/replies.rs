//! Replies and errors: what they may borrow, who gets them, and when they are definite.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_runtime::{Backoff, Node, prelude::*};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::support::{ask, bodies, feed, log, start};

#[derive(Default)]
struct State {
    words: Vec<String>,
    numbers: BTreeSet<u64>,
}

/// Fails with 11 if the word is known.
#[handler("learn")]
fn learn(state: &mut State, word: String) -> Result<(), Error> {
    if state.words.contains(&word) {
        return Err(Error::temporarily_unavailable("busy"));
    }
    state.numbers.insert(word.len() as u64);
    state.words.push(word);
    Ok(())
}

// Replies that borrow.

#[handler("numbers", reply = "numbers")]
fn numbers(state: &State) -> &BTreeSet<u64> {
    &state.numbers
}

#[handler("words", reply = "words")]
fn words(state: &mut State) -> &[String] {
    state.words.sort();
    &state.words
}

#[handler("word", reply = "word")]
fn word(state: &State, at: usize) -> Result<(Option<&str>, Cow<'_, str>), Error> {
    let word = state.words.get(at).ok_or("too far").or_abort()?;
    Ok((word.get(1..), word.into()))
}

#[handler("role", reply = "role")]
async fn role(_: &Shared<State>, cx: &Context) -> &'static str {
    cx.sleep(ms(1)).await;
    "leader"
}

#[derive(Serialize)]
struct View<'a> {
    all: &'a [String],
}

#[handler("look")]
fn look(state: &State) -> std::io::Result<View<'_>> {
    Ok(View { all: &state.words })
}

#[test]
fn a_reply_may_borrow_and_its_receiver_owns_it() {
    let mut cluster = Cluster::<State>::new(1).start();
    for word in ["three", "one"].map(String::from) {
        cluster.call("n0", Learn { word }).unwrap();
    }
    assert_eq!(cluster.call("n0", Numbers {}), Ok([3, 5].into()));
    let words: Vec<String> = cluster.call("n0", Words {}).unwrap();
    assert_eq!(words, ["one", "three"]);
    let word = cluster.call("n0", Word { at: 0 });
    assert_eq!(word, Ok((Some("ne".to_owned()), "one".into())));
    let missing = cluster.call("n0", Word { at: 2 });
    assert_eq!(missing, Err(Error::abort("too far")));
    assert_eq!(cluster.call("n0", Role {}), Ok("leader".to_owned()));
    let view = ask(&mut start::<State>(), "c1", json!({"type": "look"}));
    assert_eq!(view["all"], json!([]));
}

#[test]
fn any_error_becomes_a_crash_or_an_abort() {
    let failed = || String::from_utf16(&[0xd800]);
    let text = failed().unwrap_err().to_string();
    assert_eq!(failed().or_crash(), Err(Error::crash(text.clone())));
    assert_eq!(failed().or_abort(), Err(Error::abort(text)));
}

// Senders.

#[handler("alarm", from = self)]
fn alarm(state: &mut State) {
    state.numbers.insert(0);
}

#[handler("arm", from = nodes)]
fn arm(_: &State, cx: &Context) {
    cx.after(ms(1), Alarm {});
}

#[test]
fn a_handler_refuses_the_senders_that_it_excludes() {
    let node = &mut start::<State>();
    for src in ["c1", "lin-kv", "n3", "n0"] {
        let reply = ask(node, src, json!({"type": "arm"}));
        assert_eq!(reply["code"], Error::NOT_SUPPORTED);
        assert_eq!(
            reply["text"],
            format!("only nodes can send `arm`, not {src}")
        );
    }
    for src in ["c1", "n2"] {
        let reply = ask(node, src, json!({"type": "alarm"}));
        assert_eq!(reply["code"], Error::NOT_SUPPORTED);
    }
    node.tick(ms(1));
    assert_eq!(node.state(|state| state.numbers.len()), Some(0));
    for src in ["n1", "n2", "west"] {
        assert_eq!(ask(node, src, json!({"type": "arm"}))["type"], "arm_ok");
    }
    node.tick(ms(2));
    assert_eq!(node.state(|state| state.numbers.len()), Some(1));
}

// Replies to RPCs.

#[handler("relay")]
async fn relay(_: &Shared<State>, cx: &Context) -> Result<(), Error> {
    cx.rpc("n2", Learn { word: "a".into() }).await
}

/// Returns the reply to a client after this reply to the node's RPC.
fn relayed(mut reply: Value) -> Value {
    let node = &mut start::<State>();
    reply["in_reply_to"] = ask(node, "c1", json!({"type": "relay"}))["msg_id"].take();
    feed(node, "n2", reply).remove(0)
}

#[test]
fn a_reply_of_another_type_is_not_a_success() {
    assert_eq!(relayed(json!({"type": "learn_ok"}))["type"], "relay_ok");
    for kind in ["read_ok", "learn_refused", "learn"] {
        let reply = relayed(json!({"type": kind}));
        let text =
            format!("reply to `learn`: its type is `{kind}`, expected `learn_ok` or `error`");
        assert_eq!((&reply["code"], &reply["text"]), (&json!(13), &json!(text)));
    }
    assert_eq!(relayed(json!({}))["code"], 13);
}

/// A request to another program, whose reply is an `R`.
#[derive(Serialize)]
struct Foreign<R, const LISTS: bool>(PhantomData<R>);

impl<R: 'static, const LISTS: bool> Message for Foreign<R, LISTS> {
    const TYPE: &'static str = "vote";
    const REPLY_TYPES: &'static [&'static str] = if LISTS { &["yes", "vote_res"] } else { &[] };
    type Reply = R;
}

#[derive(Debug, Deserialize)]
struct Ballot {
    granted: bool,
}

#[handler("canvass", reply = "granted")]
async fn canvass(_: &Shared<State>, cx: &Context, with: String) -> Result<bool, Error> {
    Ok(match &*with {
        "list" => {
            cx.rpc("n2", &Foreign::<(), true>(PhantomData)).await?;
            true
        }
        "list and contents" => {
            let vote = Foreign::<Ballot, true>(PhantomData);
            cx.rpc("n2", vote).await?.granted
        }
        "contents" => {
            let vote = Foreign::<Ballot, false>(PhantomData);
            cx.rpc("n2", vote).await?.granted
        }
        "handler" => cx.rpc("n2", Canvass { with }).await?,
        _ => {
            cx.rpc("n2", Foreign::<(), false>(PhantomData)).await?;
            true
        }
    })
}

/// Returns the reply to a client after this reply of another program.
fn canvassed(node: &mut Node<State>, with: &str, mut reply: Value) -> Value {
    let request = json!({"type": "canvass", "with": with});
    reply["in_reply_to"] = ask(node, "c1", request)["msg_id"].take();
    feed(node, "n2", reply).remove(0)
}

#[test]
fn a_message_accepts_the_reply_types_that_it_lists_and_no_others() {
    let node = &mut start::<State>();
    let mut reply = |with, kind| canvassed(node, with, json!({"type": kind, "granted": true}));
    for with in ["list", "list and contents"] {
        for kind in ["yes", "vote_res", "vote_ok"] {
            assert_eq!(reply(with, kind)["granted"], true, "{with}: {kind}");
        }
        let text = "reply to `vote`: its type is `no`, expected `yes`, `vote_res` or `error`";
        assert_eq!(reply(with, "no")["text"], text);
    }
    assert_eq!(reply("handler", "vote_res")["code"], Error::CRASH);
    assert_eq!(log(node), "");
}

#[test]
fn without_a_list_only_the_usual_reply_type_means_success() {
    let node = &mut start::<State>();
    let text = "reply to `vote`: its type is `vote_res`, expected `vote_ok` or `error`; if this \
                type means success, list it in `Message::REPLY_TYPES`";
    for with in ["contents", "nothing"] {
        let mut reply = |kind| canvassed(node, with, json!({"type": kind, "granted": true}));
        let refused = reply("vote_res");
        assert_eq!(
            (&refused["code"], &refused["text"]),
            (&json!(13), &json!(text))
        );
        assert_eq!(reply("vote_ok")["granted"], true);
    }
}

#[test]
fn a_client_takes_no_other_reply_type_for_a_success() {
    use glomer_runtime::client::reply;

    let body = |kind| json!({"type": kind, "granted": true}).to_string();
    assert!(
        reply::<Foreign<Ballot, false>>(&body("vote_ok"))
            .unwrap()
            .granted
    );
    assert!(
        reply::<Foreign<Ballot, true>>(&body("yes"))
            .unwrap()
            .granted
    );
    let error = reply::<Foreign<Ballot, false>>(&body("yes")).unwrap_err();
    assert_eq!(error.code(), Error::CRASH);
}

#[test]
fn an_error_keeps_its_code_whatever_its_text_is() {
    for (text, seen) in [(json!(null), ""), (json!([1]), "[1]"), (json!("no"), "no")] {
        let reply = relayed(json!({"type": "error", "code": 22, "text": text}));
        assert_eq!((&reply["code"], &reply["text"]), (&json!(22), &json!(seen)));
    }
}

#[handler("map")]
fn map(_: &State, map: BTreeMap<String, Value>) -> BTreeMap<String, Value> {
    map
}

#[test]
fn a_returned_map_loses_no_key_but_may_repeat_the_header() {
    let node = &mut start::<State>();
    let mut reply = |map: Value| ask(node, "c1", json!({"type": "map", "map": map}));
    for key in ["type", "msg_id", "in_reply_to"] {
        let text = reply(json!({key: 3, "word": 4}))["text"].to_string();
        assert!(text.contains(&format!("`{key}` would be lost")), "{text}");
    }
    for map in [
        json!({"type": "map", "msg_id": 7, "word": 4}),
        json!({"type": "map_ok", "msg_id": 1, "in_reply_to": 7, "word": 4}),
        json!({"msg_id": 7, "word": 4}),
    ] {
        assert_eq!(
            reply(map),
            json!({"type": "map_ok", "in_reply_to": 7, "word": 4})
        );
    }
}

// Retries and timeouts.

#[handler("insist")]
async fn insist(_: &Shared<State>, cx: &Context) -> Result<(), Error> {
    let learn = || cx.rpc("n1", Learn { word: "a".into() });
    cx.retry(Backoff::default().attempts(3), learn).await
}

#[test]
fn a_client_gets_no_definite_error_after_an_attempt_that_may_have_happened() {
    let latency = Latency::constant(ms(5));
    let mut cluster = Cluster::<State>::new(2).latency(latency).start();
    cluster.drop_next("n1", "n0", "learn_ok");
    let error = cluster.call("n0", Insist {}).unwrap_err();
    let text = "temporarily-unavailable (11): busy; an earlier attempt may have taken effect";
    assert_eq!(error, Error::timeout(text));
    // Now every attempt fails definitely.
    let error = cluster.call("n0", Insist {}).unwrap_err();
    assert_eq!(error, Error::temporarily_unavailable("busy"));
}

#[test]
fn an_indefinite_retry_keeps_the_code_of_its_last_attempt() {
    let cx = Context::mock("n1", ["n1"]);
    let mut errors = vec![Error::precondition_failed("no"), Error::timeout("lost")];
    let attempt = || std::future::ready(Err::<(), _>(errors.pop().unwrap()));
    let error = cx.run(cx.retry(Backoff::default(), attempt)).unwrap_err();
    assert_eq!((error.code(), error.is_definite()), (22, false));
}

#[handler("await_word", reply = "word")]
async fn await_word(state: &Shared<State>, cx: &Context) -> Result<String, Error> {
    let word = state.until(|state| state.words.pop());
    cx.timeout(secs(2), word).await
}

#[test]
fn a_timeout_ends_a_wait_and_leaves_nothing_behind() {
    let node = &mut start::<State>();
    let wait = json!({"type": "await_word", "msg_id": 1});
    let learn = json!({"type": "learn", "word": "a"});
    feed(node, "c1", wait.clone());
    assert_eq!(feed(node, "c1", learn.clone())[0]["word"], "a");
    assert!(node.is_idle());
    feed(node, "c1", wait);
    assert_eq!(node.deadline(), Some(secs(2)));
    node.tick(secs(2));
    assert_eq!(bodies(node)[0]["code"], Error::TIMEOUT);
    feed(node, "c1", learn);
    assert_eq!(node.state(|state| state.words.len()), Some(1));
}
