//! The canonical form of `Json`. These tests count allocations, so they are a program of their own.

use glomer_spread::Json;

fn parse(text: &str) -> Json {
    serde_json::from_str(text).unwrap()
}

#[test]
fn each_spelling_of_a_value_has_one_form() {
    for (text, expected) in [
        ("-0", "0"),
        (r#"[-0, {"a": -0}, -0.0, "-0"]"#, r#"[0,{"a":0},-0.0,"-0"]"#),
        ("[ [ ] ,\t{\r\n} , [ 1 ] ]", "[[],{},[1]]"),
        (
            r#"{ "]" : "}\"" , "\u002c" : ":\\" }"#,
            r#"{",":":\\","]":"}\""}"#,
        ),
        (r#"{"b": "\ud800", "a": 1, "b": 2}"#, r#"{"a":1,"b":2}"#),
        (
            "[1.50,1E2,1e400,true,null,-7]",
            "[1.5,100.0,1e400,true,null,-7]",
        ),
    ] {
        assert_eq!(serde_json::to_string(&parse(text)).unwrap(), expected);
        assert_eq!(parse(text), parse(expected));
    }
}

#[test]
fn depth_does_not_multiply_the_work() {
    let core = format!("\"{}\"", "x".repeat(100_000));
    for (open, close) in [("[", "]"), (r#"{"a":"#, "}")] {
        let [flat, deep] = [1, 122].map(|depth| {
            let text = open.repeat(depth) + &core + &close.repeat(depth);
            allocation_counter::measure(|| drop(parse(&text))).bytes_total
        });
        assert!(deep < 2 * flat, "{deep} and {flat} bytes");
    }
}

#[test]
fn no_shape_takes_more_than_twenty_times_its_text() {
    let arrays = "[".repeat(100) + &"]".repeat(100);
    let objects = r#"{"":"#.repeat(100) + "0" + &"}".repeat(100);
    let items = ["0", "[0]", "{}", r#"{"a":0}"#, "1e15", &arrays, &objects];
    let lists = items.map(|item| format!("[{}]", vec![item; 30_000 / (item.len() + 1)].join(",")));
    let fields: Vec<_> = (0..4_000).map(|key| format!(r#""{key:03x}":0"#)).collect();
    for text in lists
        .into_iter()
        .chain([format!("{{{}}}", fields.join(","))])
    {
        let bytes = allocation_counter::measure(|| drop(parse(&text))).bytes_max;
        assert!(
            bytes <= 20 * text.len() as u64,
            "{bytes} bytes for {text:.20}…"
        );
    }
}
