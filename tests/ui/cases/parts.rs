use glomer_runtime::prelude::*;

struct Counter;

#[handlers]
impl Counter {}

#[derive(Parts)]
struct NotAPart {
    #[part]
    names: Vec<String>,
}

#[derive(Parts)]
struct Unmarked {
    counter: Counter,
}

#[derive(Parts)]
enum Either {
    Left(Counter),
}

#[derive(Parts)]
struct UnknownOption {
    #[part(name = "a")]
    counter: Counter,
}

#[derive(Parts)]
struct WrongReaction {
    #[part(on_change = react)]
    counter: Counter,
}

fn react(_: &mut Counter, _: &Context) {}

#[derive(Parts)]
struct WrongPrefixes {
    #[part(prefix = "")]
    empty: Counter,
    #[part(prefix = "a.b")]
    dotted: Counter,
    #[part(prefix = name)]
    unquoted: Counter,
}

fn missing_part(state: &Shared<Counter>) -> Shared<u64> {
    state.as_part()
}

fn main() {}
