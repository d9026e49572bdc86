//! Writes correct and wrong histories in many forms. No form may change a verdict.
//!
//! The reader may refuse a form. With the options that describe the form, it must give the verdict.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::support::{judge, reader};

/// Default number of seeds. `GLOMER_LOG_FORMS` sets another one.
const SEEDS: u64 = 400;

/// A linear congruential generator, so that a seed gives the same log in every version.
pub(crate) struct Dice(u64);

impl Dice {
    pub(crate) fn new(seed: u64) -> Dice {
        Dice(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (self.0 >> 33) % limit
    }

    pub(crate) fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize]
    }

    /// Returns one of some words. The last word is unknown to the reader, and rarer than the others.
    fn name(&mut self, words: &'static str) -> &'static str {
        let words: Vec<&str> = words.split(' ').collect();
        let known = words.len() - usize::from(self.below(2) > 0);
        self.pick(&words[..known])
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Ok,
    /// A `cas` found another value.
    Declined,
    Error,
    NeverEnded,
}

#[derive(Clone, Debug)]
struct Operation {
    client: u64,
    f: &'static str,
    key: u64,
    expected: u64,
    /// The argument, or the result of a `get`.
    value: Option<u64>,
    outcome: Outcome,
    /// In milliseconds.
    start: u64,
    end: u64,
}

/// Returns linearizable operations. A wrong history ends with a stale, a lost or an invented value.
fn history(dice: &mut Dice, is_correct: bool) -> Vec<Operation> {
    let mut store: BTreeMap<u64, u64> = BTreeMap::new();
    let mut operations = Vec::new();
    // In a long history, the first error comes late.
    let (count, first_error) = dice.pick(&[(3, 0), (8, 0), (20, 0), (20, 0), (40, 0), (230, 205)]);
    let mut clients = [0, 1, 2, 3];
    for number in 0..count {
        let key = dice.below(3);
        let new = 1000 + number;
        let now = 100 + 10 * number;
        let old = store.get(&key).copied();
        let f = dice.pick(&["put", "put", "put", "get", "get", "get", "cas", "delete"]);
        let expected = dice.pick(&[old.unwrap_or(7), 7]);
        let outcome = match dice.below(12) {
            0 | 1 if number >= first_error => Outcome::Error,
            2 if number >= first_error => Outcome::NeverEnded,
            _ if f == "cas" && old != Some(expected) => Outcome::Declined,
            _ => Outcome::Ok,
        };
        if outcome == Outcome::Ok || dice.below(2) == 0 {
            match f {
                "put" => _ = store.insert(key, new),
                "cas" if old == Some(expected) => _ = store.insert(key, new),
                "delete" => _ = store.remove(&key),
                _ => {}
            }
        }
        let client = &mut clients[number as usize % 4];
        operations.push(Operation {
            client: *client,
            f,
            key,
            expected,
            value: match f {
                "get" if outcome == Outcome::Ok => old,
                "get" | "delete" => None,
                _ => Some(new),
            },
            outcome,
            start: now - 1 - dice.below(15),
            end: now + 1 + dice.below(15),
        });
        if outcome == Outcome::NeverEnded {
            *client += 4;
        }
    }
    // No earlier operation with an unknown outcome has this key, so none explains the last read.
    let wrong = dice.pick(&[Some(1), None, Some(999)]);
    let last = if is_correct { Some(2) } else { wrong };
    let ending = [
        ("put", Some(1)),
        ("get", Some(1)),
        ("put", Some(2)),
        ("get", last),
    ];
    for ((f, value), number) in ending.into_iter().zip(count + 5..) {
        operations.push(Operation {
            client: clients[number as usize % 4],
            f,
            key: 3,
            expected: 0,
            value,
            outcome: Outcome::Ok,
            start: 100 + 10 * number,
            end: 105 + 10 * number,
        });
    }
    operations
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcomes {
    /// The key of an error, and its value in a success.
    Error(&'static str, Option<&'static str>),
    /// A key, and its JSON for a success and for an error.
    Words(&'static str, &'static str, &'static str),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum NoValue {
    Null,
    Word(&'static str),
    Error(&'static str),
    FoundFalse,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Times {
    Small,
    NanosecondsFromASecond,
    Seconds,
    MillisecondsSince1970,
    Stamps,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Entries {
    Whole,
    WithDuration,
    StartsAndEnds,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Format {
    Lines,
    Array,
    Table(char),
}

/// One way to write a log.
#[derive(Debug)]
struct Form {
    client: &'static str,
    f: &'static str,
    key: &'static str,
    value: &'static str,
    result: &'static str,
    start: &'static str,
    end: &'static str,
    put: &'static str,
    get: &'static str,
    /// The prefixes of the keys of requests and of replies.
    nesting: (&'static str, &'static str),
    has_texts: bool,
    omits_null: bool,
    has_other_keys: bool,
    has_fault: bool,
    outcomes: Outcomes,
    /// The text of an error. `#` stands for a number.
    error: &'static str,
    no_value: NoValue,
    times: Times,
    /// The JSON of an end that never came.
    never: &'static str,
    entries: Entries,
    format: Format,
    order: &'static str,
    /// The word for a `cas`, which may be that for a `put`.
    cas: &'static str,
    /// The names of the first keys, clients and written values, instead of numbered ones.
    names: Vec<&'static str>,
}

type Entry = Vec<(String, Value)>;

impl Form {
    fn draw(dice: &mut Dice) -> Form {
        let value = dice.name("value val Value data payload");
        let times = dice.pick(&[
            Times::Small,
            Times::NanosecondsFromASecond,
            Times::Seconds,
            Times::MillisecondsSince1970,
            Times::Stamps,
        ]);
        let (start, end) = match times {
            Times::NanosecondsFromASecond => {
                dice.pick(&[("call_ns", "return_ns"), ("start", "end")])
            }
            _ => dice.pick(&[
                ("start", "end"),
                ("Call", "Return"),
                ("startedAt", "finishedAt"),
                ("begin_time", "end_time"),
                ("t0", "t1"),
            ]),
        };
        let nesting = dice.pick(&[("", ""), ("", ""), ("input.", "output.")]);
        let (put, get) = dice.pick(&[
            ("put", "get"),
            ("PUT", "GET"),
            ("write", "read"),
            ("Set", "Get"),
            ("put", "get"),
            ("store", "load"),
        ]);
        let never = match times {
            Times::Stamps => dice.pick(&["null", "\"0001-01-01T00:00:00Z\""]),
            _ => dice.pick(&["null", "-1", "0", "9223372036854775807", "\"Infinity\""]),
        };
        let other_result = dice.name("result output got");
        Form {
            client: dice.name("client worker_id ClientId thread actor"),
            f: dice.name("op action method kind did"),
            key: dice.name("key Key k item path"),
            value,
            result: match nesting.1 {
                "" => dice.pick(&[value, other_result]),
                _ => "value",
            },
            start,
            end,
            put,
            get,
            nesting,
            has_texts: dice.below(2) == 0,
            omits_null: dice.below(2) == 0,
            has_other_keys: dice.below(3) == 0,
            has_fault: dice.below(4) == 0,
            outcomes: dice.pick(&[
                Outcomes::Error("error", None),
                Outcomes::Error("err", Some("")),
                Outcomes::Error("err", Some("OK")),
                Outcomes::Error("trouble", None),
                Outcomes::Words("ok", "true", "false"),
                Outcomes::Words("status", "200", "503"),
                Outcomes::Words("status", "\"ok\"", "\"timeout\""),
                Outcomes::Words("outcome", "\"success\"", "\"shed\""),
                Outcomes::Words("status", "\"fine\"", "\"broken\""),
                Outcomes::Words("acked", "true", "false"),
                Outcomes::Words("rc", "0", "5"),
                Outcomes::Words("mood", "\"sunny\"", "\"grim\""),
            ]),
            error: dice.pick(&["timeout", "connection # reset", "boom"]),
            no_value: dice.pick(&[
                NoValue::Null,
                NoValue::Null,
                NoValue::Null,
                NoValue::Word("NotFound"),
                NoValue::Word("<none>"),
                NoValue::Error("key not found"),
                NoValue::Error("ErrNoKey"),
                NoValue::Error("vacant"),
                NoValue::FoundFalse,
            ]),
            times,
            never,
            entries: dice.pick(&[
                Entries::Whole,
                Entries::Whole,
                Entries::WithDuration,
                Entries::StartsAndEnds,
            ]),
            format: dice.pick(&[
                Format::Lines,
                Format::Lines,
                Format::Array,
                Format::Table(','),
                Format::Table(';'),
            ]),
            order: dice.pick(&["time", "client", "reverse", "random"]),
            cas: "cas",
            names: Vec::new(),
        }
    }

    /// Draws a form that may also have conditional writes, and errors that name their key.
    fn draw_wider(dice: &mut Dice) -> Form {
        let form = Form::draw(dice);
        Form {
            cas: dice.pick(&["cas", form.put]),
            no_value: dice.pick(&[
                form.no_value,
                form.no_value,
                NoValue::Error("key not found: #"),
            ]),
            ..form
        }
    }

    fn name(&self, prefix: char, number: u64) -> String {
        let name = self.names.get(number as usize);
        name.map_or(format!("{prefix}{number}"), |name| (*name).to_owned())
    }

    /// Returns whether the reader knows all names of fields and operations.
    fn has_usual_names(&self) -> bool {
        let names = [
            self.client,
            self.f,
            self.key,
            self.value,
            self.result,
            self.start,
            self.put,
        ];
        let unusual = ["actor", "did", "path", "payload", "got", "t0", "store"];
        !names.iter().any(|name| unusual.contains(name))
    }

    /// Returns the keys of errors and of the results of a `cas`.
    fn keys(&self) -> (&'static str, &'static str) {
        let error = match self.outcomes {
            Outcomes::Error(key, _) => key,
            Outcomes::Words(..) => "error",
        };
        if self.nesting.1.is_empty() && self.result == self.value {
            (error, "result")
        } else {
            (error, self.result)
        }
    }

    fn time(&self, ms: u64) -> Value {
        match self.times {
            Times::Small => json!(ms),
            Times::NanosecondsFromASecond => json!(1_200_000_000 + ms * 1_000_000),
            Times::Seconds => json!(ms as f64 / 1000.0),
            Times::MillisecondsSince1970 => json!(1_767_000_000_000 + ms),
            Times::Stamps => json!(format!(
                "2026-01-02T03:04:{:02}.{:03}Z",
                ms / 1000,
                ms % 1000
            )),
        }
    }

    fn shown(&self, value: Option<u64>) -> Value {
        if self.has_texts {
            json!(value.map(|value| self.name('v', value)))
        } else {
            json!(value)
        }
    }

    fn request(&self, operation: &Operation) -> Entry {
        let f = match operation.f {
            "put" => self.put,
            "get" => self.get,
            "cas" => self.cas,
            f => f,
        };
        let written = if operation.f == "get" {
            None
        } else {
            operation.value
        };
        let mut fields = vec![
            (self.f, json!(f)),
            (self.key, json!(self.name('k', operation.key))),
            (self.value, self.shown(written)),
        ];
        if operation.f == "cas" {
            fields.push(("expected", self.shown(Some(operation.expected))));
        }
        within(self.nesting.0, fields)
    }

    fn reply(&self, operation: &Operation) -> Entry {
        let is_error = matches!(operation.outcome, Outcome::Error | Outcome::NeverEnded);
        let (error, swapped) = self.keys();
        let mut fields = vec![match self.outcomes {
            Outcomes::Error(key, _) if is_error => (
                key,
                json!(self.error.replace('#', &operation.start.to_string())),
            ),
            Outcomes::Error(key, success) => (key, json!(success)),
            Outcomes::Words(key, _, word) if is_error => (key, word.parse().unwrap()),
            Outcomes::Words(key, word, _) => (key, word.parse().unwrap()),
        }];
        match (operation.f, operation.value, self.no_value) {
            _ if is_error => {}
            ("cas", ..) => fields.push((swapped, json!(operation.outcome == Outcome::Ok))),
            ("get", None, NoValue::Word(word)) => fields.push((self.result, json!(word))),
            ("get", None, NoValue::Error(text)) => {
                let key = self.name('k', operation.key);
                fields.push((error, json!(text.replace('#', &key))));
            }
            ("get", value, no_value) => {
                fields.push((self.result, self.shown(value)));
                fields.extend(
                    (no_value == NoValue::FoundFalse).then_some(("found", json!(value.is_some()))),
                );
            }
            _ => {}
        }
        within(self.nesting.1, fields)
    }

    /// Returns the entries of an operation, each with its time.
    fn entries(&self, operation: &Operation) -> Vec<(u64, Entry)> {
        let Operation {
            start, end, client, ..
        } = *operation;
        let has_ended = operation.outcome != Outcome::NeverEnded;
        let entry = |mut own: Vec<(&str, Value)>, parts: &[Entry]| {
            own.push((
                self.client,
                if self.has_texts {
                    json!(self.name('c', client))
                } else {
                    json!(client)
                },
            ));
            if self.has_other_keys {
                own.extend([
                    ("server", json!(format!("n{}", start % 3))),
                    ("level", json!("INFO")),
                ]);
            }
            [within("", own), parts.concat()].concat()
        };
        let parts = [self.request(operation), self.reply(operation)];
        let second = match self.entries {
            Entries::Whole if has_ended => (self.end, self.time(end)),
            Entries::Whole => (self.end, self.never.parse().unwrap()),
            Entries::WithDuration => ("duration_ms", json!(has_ended.then_some(end - start))),
            Entries::StartsAndEnds => {
                let half = |word: &str, time: u64, part: &[Entry]| {
                    (
                        time,
                        entry(vec![("event", json!(word)), ("ts", self.time(time))], part),
                    )
                };
                let ended = has_ended.then(|| half("return", end, &parts[1..]));
                return [half("call", start, &parts[..1])]
                    .into_iter()
                    .chain(ended)
                    .collect();
            }
        };
        vec![(
            start,
            entry(vec![(self.start, self.time(start)), second], &parts),
        )]
    }

    fn write(&self, operations: &[Operation], dice: &mut Dice) -> String {
        let mut entries: Vec<(u64, Entry)> = Vec::new();
        for operation in operations {
            entries.extend(self.entries(operation).into_iter().map(|(time, entry)| {
                let rank = match self.order {
                    "time" => time,
                    "client" => operation.client,
                    "reverse" => u64::MAX - time,
                    _ => dice.below(1 << 20),
                };
                (rank, entry)
            }));
        }
        entries.sort_by_key(|(rank, _)| *rank);
        let mut entries: Vec<Entry> = entries.into_iter().map(|(_, entry)| entry).collect();
        if self.has_fault {
            let fault = vec![("fault", json!("kill")), ("victim", json!("n2"))];
            entries.insert(dice.below(entries.len() as u64) as usize, within("", fault));
        }
        let objects = || {
            entries
                .iter()
                .map(|entry| self.object(entry))
                .collect::<Vec<String>>()
        };
        match self.format {
            Format::Lines => objects().join("\n"),
            Format::Array => format!("[\n{}\n]", objects().join(",\n")),
            Format::Table(separator) => table(&entries, separator),
        }
    }

    fn object(&self, entry: &Entry) -> String {
        let mut object = Value::Object(Map::new());
        for (path, value) in entry
            .iter()
            .filter(|(_, value)| !self.omits_null || !value.is_null())
        {
            *path.split('.').fold(&mut object, |map, key| &mut map[key]) = value.clone();
        }
        object.to_string().replace("\"Infinity\"", "Infinity")
    }

    /// Returns the options that the author of the log would give.
    fn options(&self, log: &str) -> Vec<String> {
        let (request, reply) = self.nesting;
        let mut fields = vec![
            format!("process={}", self.client),
            format!("f={request}{}", self.f),
            format!("key={request}{}", self.key),
            format!("value={request}{}", self.value),
        ];
        let mut words = vec![format!("put={}", self.put), format!("get={}", self.get)];
        if !reply.is_empty() || self.result != self.value {
            fields.push(format!("result={reply}{}", self.result));
        }
        if self.has_other_keys {
            fields.push("ignore=server".to_owned());
        }
        if self.cas == self.put && log.contains("expected") {
            fields.push(format!("expected={request}expected"));
        }
        match (self.entries, self.times) {
            (Entries::StartsAndEnds, _) => {}
            (Entries::Whole, _) => {
                fields.extend([format!("start={}", self.start), format!("end={}", self.end)])
            }
            (_, Times::NanosecondsFromASecond) => fields.push(format!("start={}:ns", self.start)),
            (_, Times::Seconds) => fields.push(format!("start={}:s", self.start)),
            _ => fields.push(format!("start={}:ms", self.start)),
        }
        match self.outcomes {
            Outcomes::Error(key, _) if log.contains(key) => {
                fields.push(format!("error={reply}{key}"))
            }
            Outcomes::Error(..) => {}
            Outcomes::Words(key, ok, info) => {
                fields.push(format!("outcome={reply}{key}"));
                words.extend(
                    [format!("ok={ok}"), format!("info={info}")].map(|word| word.replace('"', "")),
                );
            }
        }
        words.push(format!("info={}", self.error));
        if let NoValue::Word(word) | NoValue::Error(word) = self.no_value {
            words.push(format!("nil={word}"));
        }
        let fields = fields.iter().map(|field| format!("--field {field}"));
        let words = words
            .iter()
            .map(|word| format!("--word {}", word.replace('#', "*")));
        fields.chain(words).collect()
    }

    /// Returns the verdict with the options of the author.
    fn verdict(&self, log: &str) -> (Option<bool>, String) {
        judge(&reader(&self.options(log).join(" ")), log)
    }

    /// Returns the true options among those that a refusal offers or asks for.
    fn answer(&self, log: &str, refusal: &str) -> Vec<String> {
        let listed = |heading: &str| {
            let list = refusal
                .split_once(heading)
                .map(|(_, rest)| rest.split_once(". ").unwrap().0);
            list.unwrap_or_default().split(", ").collect::<Vec<&str>>()
        };
        let asked = [" not read: ", " not known: "].map(listed).concat();
        let offers = refusal.split('`').flat_map(|part| part.split("--").skip(1));
        let offers: Vec<String> = offers
            .map(|offer| format!("--{}", offer.trim().replace('\'', "")))
            .collect();
        let mut answer = Vec::new();
        for option in self.options(log) {
            let without_unit = option.split(':').next().unwrap();
            let (_, subject) = without_unit.split_once('=').unwrap();
            let fits = |offer: &&String| match option.split_once('*') {
                Some((first, last)) => offer.starts_with(first) && offer.ends_with(last),
                None => **offer == option,
            };
            answer.extend(offers.iter().filter(fits).cloned());
            let asks_for_unit = offers.contains(&format!("{without_unit}:UNIT"));
            if asked.contains(&subject) || asks_for_unit {
                answer.push(option);
            }
        }
        answer.dedup();
        answer
    }
}

fn within(prefix: &str, fields: Vec<(&str, Value)>) -> Entry {
    let fields = fields.into_iter();
    fields
        .map(|(key, value)| (format!("{prefix}{key}"), value))
        .collect()
}

fn table(entries: &[Entry], separator: char) -> String {
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in entries.iter().flatten() {
        if !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    let separator = separator.to_string();
    let mut text = names.join(&separator) + "\r\n";
    for entry in entries {
        let cells = names
            .iter()
            .map(|name| match entry.iter().rfind(|(key, _)| key == name) {
                None | Some((_, Value::Null)) => String::new(),
                Some((_, Value::String(text))) => text.clone(),
                Some((_, value)) if separator == ";" => value.to_string().replace('.', ","),
                Some((_, value)) => value.to_string(),
            });
        text += &(cells.collect::<Vec<String>>().join(&separator) + "\r\n");
    }
    text
}

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("GLOMER_LOG_FORMS").map_or(SEEDS, |count| count.parse().unwrap())
}

/// Fails with the shortest of some failures.
#[track_caller]
fn assert_none(mut failures: Vec<String>) {
    failures.sort_by_key(String::len);
    let shortest = failures[..failures.len().min(4)].join("\n\n");
    assert!(
        failures.is_empty(),
        "{} forms failed:\n\n{shortest}",
        failures.len()
    );
}

#[test]
fn no_form_of_a_log_changes_its_verdict() {
    let mut failures = Vec::new();
    // The refused and all forms: first those with unusual names, then the others.
    let mut counts = [(0, 0); 2];
    for seed in seeds() {
        let mut dice = Dice::new(seed);
        let is_correct = seed % 2 == 0;
        let operations = history(&mut dice, is_correct);
        let form = Form::draw(&mut dice);
        let log = form.write(&operations, &mut dice);
        let mut plain = judge(&reader(""), &log);
        // No reader can know whether this key matters.
        if plain.1.contains("`--field ignore=server`") {
            plain = judge(&reader("--field ignore=server"), &log);
        }
        let described = form.verdict(&log);
        let (refused, all) = &mut counts[usize::from(form.has_usual_names())];
        *refused += u64::from(plain.0.is_none());
        *all += 1;
        if plain.0 == Some(!is_correct) || described.0 != Some(is_correct) {
            failures.push(format!(
                "seed {seed}, correct: {is_correct}, without options: {plain:?}, with: {described:?}\n{form:?}\n{log}"
            ));
        }
    }
    for ((refused, all), names) in counts.into_iter().zip(["unusual", "usual"]) {
        println!("With {names} names, {refused} of {all} forms need options.");
    }
    assert_none(failures);
    // A reader that refuses everything would pass so far.
    let (refused, all) = counts[1];
    assert!(
        2 * refused < all,
        "{refused} of {all} usual forms were refused"
    );
}

#[test]
fn no_name_of_a_key_a_client_or_a_value_changes_a_verdict() {
    let words = [
        "leader", "timeout", "OK", "missing", "fail", "done", "empty", "get", "false", "0", "EOF",
        "404",
    ];
    let mut failures = Vec::new();
    for seed in seeds() {
        let mut dice = Dice::new(seed);
        let is_correct = seed % 2 == 0;
        let operations = history(&mut dice, is_correct);
        let mut form = Form::draw_wider(&mut dice);
        form.has_texts = true;
        form.names = words
            .iter()
            .copied()
            .cycle()
            .skip(seed as usize / 2)
            .take(6)
            .collect();
        let log = form.write(&operations, &mut dice);
        let plain = judge(&reader(""), &log);
        let described = form.verdict(&log);
        if plain.0 == Some(!is_correct) || described.0 != Some(is_correct) {
            failures.push(format!(
                "seed {seed}, correct: {is_correct}, without options: {plain:?}, with: {described:?}\n{log}"
            ));
        }
    }
    assert_none(failures);
}

#[test]
fn truthful_answers_lead_to_the_verdict_within_three_rounds() {
    let mut failures = Vec::new();
    for seed in seeds() {
        let mut dice = Dice::new(seed);
        let is_correct = seed % 2 == 0;
        let operations = history(&mut dice, is_correct);
        let form = Form::draw_wider(&mut dice);
        let log = form.write(&operations, &mut dice);
        let mut options = Vec::new();
        let mut talk = String::new();
        let (mut verdict, mut said) = judge(&reader(""), &log);
        for _ in 0..3 {
            if verdict.is_none() {
                let answer = form.answer(&log, &said);
                talk += &format!("{said}\n> {}\n", answer.join(" "));
                options.extend(answer);
                (verdict, said) = judge(&reader(&options.join(" ")), &log);
            }
        }
        // No option says whether a `cas` was refused.
        let needs_strict_form = verdict.is_none() && said.contains("a guess:\n  a `cas`");
        if verdict != Some(is_correct) && !needs_strict_form {
            failures.push(format!(
                "seed {seed}, correct: {is_correct}\n{talk}{said}\n{log}"
            ));
        }
    }
    assert_none(failures);
}

/// Returns a short history in which every field matters. Only the client shows that the last read
/// begins after the last write.
fn delicate_history(last: u64) -> Vec<Operation> {
    let rows = [
        (0, "put", 0, Some(1), Outcome::Ok, 100, 110),
        (1, "cas", 0, Some(2), Outcome::Ok, 120, 130),
        (2, "put", 1, Some(5), Outcome::Error, 140, 200),
        (0, "get", 0, Some(2), Outcome::Ok, 150, 170),
        (1, "get", 2, None, Outcome::Ok, 160, 180),
        (0, "put", 0, Some(3), Outcome::Ok, 210, 220),
        (0, "get", 0, Some(last), Outcome::Ok, 220, 230),
    ];
    let operations = rows.map(|(client, f, key, value, outcome, start, end)| Operation {
        client,
        f,
        key,
        expected: 1,
        value,
        outcome,
        start,
        end,
    });
    operations.to_vec()
}

/// Returns the logs in which one entry has another value under a key, or two have swapped theirs.
fn changes(log: &str, key: &str) -> impl Iterator<Item = String> {
    let pointer = format!("/{}", key.replace('.', "/"));
    let entries: Vec<Value> = log.lines().map(|line| line.parse().unwrap()).collect();
    let cells = entries.iter().enumerate();
    let cells: Vec<(usize, Value)> = cells
        .filter_map(|(line, entry)| Some((line, entry.pointer(&pointer)?.clone())))
        .collect();
    let mut changes = Vec::new();
    for value in [json!("timeout"), json!(false)] {
        changes.extend(
            (0..entries.len())
                .rev()
                .map(|line| vec![(line, value.clone())]),
        );
    }
    for (line, own) in &cells {
        for (other, value) in cells.iter().filter(|(_, value)| value != own) {
            changes.push(vec![(*line, value.clone())]);
            changes.push(vec![(*line, value.clone()), (*other, own.clone())]);
        }
    }
    changes.into_iter().map(move |change| {
        let mut entries = entries.clone();
        for (line, value) in change {
            *key.split('.')
                .fold(&mut entries[line], |map, key| &mut map[key]) = value;
        }
        entries.iter().map(|entry| format!("{entry}\n")).collect()
    })
}

#[test]
fn each_listed_field_can_change_the_verdict() {
    let mut failures = Vec::new();
    for seed in seeds().step_by(16) {
        let mut dice = Dice::new(seed);
        let form = Form {
            format: Format::Lines,
            order: "time",
            omits_null: false,
            ..Form::draw_wider(&mut dice)
        };
        let [wrong, correct] = [2, 3].map(|last| form.write(&delicate_history(last), &mut dice));
        let (verdict, said) = form.verdict(&correct);
        assert_eq!(
            (verdict, form.verdict(&wrong).0),
            (Some(true), Some(false)),
            "seed {seed}: {said}\n{wrong}"
        );
        let fields = said.lines().find_map(|line| line.strip_prefix("fields: "));
        for field in fields.unwrap().split(", ") {
            let key = field.split(['=', ':']).nth(1).unwrap();
            let turns = |(wrong, correct): (String, String)| {
                form.verdict(&wrong).0 == Some(true) || form.verdict(&correct).0 == Some(false)
            };
            if !changes(&wrong, key).zip(changes(&correct, key)).any(turns) {
                failures.push(format!("seed {seed}: {field} has no effect\n{correct}"));
            }
        }
    }
    assert_none(failures);
}
