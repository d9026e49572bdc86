//! Reads the arguments of the attributes: the type of the message, options, and the period.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::{Expr, FnArg, Lit, LitStr, Path, ReturnType};

use super::duration;
use super::errors::Errors;
use super::model::{Owner, Time};
use super::parse::{Arguments, Function};
use super::types::uses;

/// The fields of a body that only the runtime writes.
pub(crate) const HEADER: [&str; 3] = ["type", "msg_id", "in_reply_to"];

/// Types that handlers use. A message must not have their names.
const TAKEN: [&str; 10] = [
    "Body", "Box", "Context", "Error", "Message", "Option", "Result", "Shared", "String", "Vec",
];

/// The name of the message struct of an `init` handler.
///
/// Nodes do not send `init`, so no one needs the struct, and `glomer_runtime::Init` keeps its name.
pub(crate) const HIDDEN: &str = "__Init";

/// The arguments of `#[handler(…)]`.
pub(crate) struct Options {
    pub(crate) wire_type: String,
    pub(crate) runtime: TokenStream,
    pub(crate) reply: Option<LitStr>,
    pub(crate) from: &'static str,
    message: Option<Ident>,
}

/// Reads the arguments of `#[handler]`.
pub(crate) fn handler(
    arguments: TokenStream,
    function: &Ident,
    owner: Option<&Owner>,
    errors: &mut Errors,
) -> Options {
    let mut arguments = Arguments::split(arguments);
    for (option, value) in [
        ("reply", "\"value\""),
        ("from", "nodes"),
        ("message", "Rumor"),
        ("crate", "glomer"),
    ] {
        require_value(&mut arguments, option, value, errors);
    }
    let example = function.unraw();
    let wire_type = wire_type(&arguments, &example, errors);
    let mut options = Options {
        wire_type: wire_type.unwrap_or_else(|| example.to_string()),
        runtime: default_runtime(owner),
        reply: None,
        from: "Any",
        message: None,
    };

    let mut seen: Vec<Ident> = Vec::new();
    for (name, value) in arguments.named {
        if seen.contains(&name) {
            errors.at(&name, format!("`{name}` is given twice: keep one of them"));
        } else if name == "reply" {
            options.reply = reply_field(&value, errors);
        } else if name == "message" {
            options.message = message_option(&value, errors);
        } else if name == "from" {
            options.from = senders(&name, &value, &options.wire_type, errors);
        } else if name == "crate" {
            options.runtime = runtime(&name, value, errors);
        } else {
            errors.at(
                &name,
                format!(
                    "`#[handler]` has no option `{name}`: its options are `reply = \"field\"`, \
                     `from = nodes`, `from = self`, `message = Name` and \
                     `crate = path::of::glomer_runtime`"
                ),
            );
        }
        seen.push(name);
    }
    options
}

/// Reports an option that is written without `= value`, and removes it.
fn require_value(arguments: &mut Arguments, option: &str, example: &str, errors: &mut Errors) {
    let message = format!("`{option}` needs a value: write `{option} = {example}`");
    // The first argument is the type of the message or the period, whatever its name.
    let rest = arguments.positional.len().min(1)..;
    let lacks_equals = |argument: &mut TokenStream| {
        let first = argument.clone().into_iter().next();
        matches!(first, Some(TokenTree::Ident(name)) if name == option)
    };
    for argument in arguments.positional.extract_if(rest, lacks_equals) {
        errors.at(argument, &message);
    }
    let is_empty = |(name, value): &mut (Ident, TokenStream)| name == option && value.is_empty();
    for (name, _) in arguments.named.extract_if(.., is_empty) {
        errors.at(name, &message);
    }
}

fn default_runtime(owner: Option<&Owner>) -> TokenStream {
    owner.map_or_else(|| quote!(::glomer_runtime), |owner| owner.runtime.clone())
}

/// Reads the value of `from`, and returns the variant of the runtime's `Senders`.
fn senders(
    name: &Ident,
    value: &TokenStream,
    wire_type: &str,
    errors: &mut Errors,
) -> &'static str {
    match &*value.to_string() {
        _ if wire_type == "init" => errors.at(name, "a client sends `init`: remove `from`"),
        "nodes" => return "Nodes",
        "self" => return "Itself",
        _ => errors.at(
            quote!(#name #value),
            "`from` limits the senders: write `from = nodes` for the nodes of the cluster, or \
             `from = self` for the node itself",
        ),
    }
    "Any"
}

/// The arguments of `#[every(…)]`.
pub(crate) struct Periodic {
    /// `None` if it is missing or invalid.
    pub(crate) period: Option<Time>,
    pub(crate) jitter: Option<Time>,
    pub(crate) runtime: TokenStream,
    /// Whether a run may begin while earlier ones still wait.
    pub(crate) overlaps: bool,
}

/// Reads the arguments of `#[every]`.
pub(crate) fn every(
    arguments: TokenStream,
    is_async: bool,
    owner: Option<&Owner>,
    errors: &mut Errors,
) -> Periodic {
    let mut arguments = Arguments::split(arguments);
    require_value(&mut arguments, "jitter", "\"50ms\"", errors);
    require_value(&mut arguments, "crate", "glomer", errors);
    let mut path = default_runtime(owner);
    let mut jitter = None;

    let mut overlaps = false;
    arguments.positional.retain(|part| {
        let is_overlap = part.to_string() == "overlap";
        if is_overlap && !is_async {
            errors.at(
                part,
                "only an `async fn` waits, so that its runs can overlap: leave `overlap` out",
            );
        }
        overlaps |= is_overlap;
        !is_overlap
    });

    for (name, value) in std::mem::take(&mut arguments.named) {
        if name == "crate" {
            path = runtime(&name, value, errors);
        } else if name == "jitter" && jitter.is_some() {
            errors.at(&name, "`jitter` is given twice: keep one of them");
        } else if name == "jitter" {
            jitter = time(&value, errors);
        } else {
            errors.at(
                &name,
                format!(
                    "`#[every]` has no option `{name}`: it takes a period and, if need be, \
                     `jitter = \"50ms\"`, `overlap` and `crate = path::of::glomer_runtime`"
                ),
            );
        }
    }

    Periodic {
        period: period(&arguments, errors),
        jitter,
        runtime: path,
        overlaps,
    }
}

fn period(arguments: &Arguments, errors: &mut Errors) -> Option<Time> {
    let Some((first, more)) = arguments.positional.split_first() else {
        errors.at_span(
            Span::call_site(),
            "`#[every]` needs a period: write `#[every(\"250ms\")]`",
        );
        return None;
    };
    for another in more {
        errors.at(another, "`#[every]` takes one period and nothing else");
    }
    time(first, errors)
}

fn time(tokens: &TokenStream, errors: &mut Errors) -> Option<Time> {
    let first = tokens.clone().into_iter().next().into_token_stream();
    if syn::parse2::<Lit>(first).is_err() && syn::parse2::<Expr>(tokens.clone()).is_ok() {
        return Some(Time::Expression(tokens.clone()));
    }
    let literal = string(tokens, errors, || {
        "a period is a string literal or a `Duration`: write `\"250ms\"`, a constant, or a value of \
         the state such as `state.interval`"
            .to_owned()
    })?;
    duration::parse(&literal.value())
        .map(Time::Literal)
        .map_err(|message| errors.at(&literal, message))
        .ok()
}

fn wire_type(arguments: &Arguments, example: &Ident, errors: &mut Errors) -> Option<String> {
    let Some((first, more)) = arguments.positional.split_first() else {
        errors.at_span(
            Span::call_site(),
            format!("a handler names the type of its messages: write `#[handler(\"{example}\")]`"),
        );
        return None;
    };
    for another in more {
        errors.at(
            another,
            "a handler is for one type of message: write a function of its own for another type",
        );
    }

    let literal = string(first, errors, || {
        format!("the type of a message is a string literal: write `#[handler(\"{example}\")]`")
    })?;
    let text = literal.value();
    if text.is_empty() {
        errors.at(
            &literal,
            format!("the type of a message is not empty: write `#[handler(\"{example}\")]`"),
        );
    } else if text == "error" {
        errors.at(
            &literal,
            "`error` is the reply to a request that failed: return `Err` from the handler of the \
             request, and get it as `Err` from `cx.rpc(…).await`",
        );
    } else if let Some(request) = text.strip_suffix("_ok") {
        errors.at(
            &literal,
            format!(
                "`{text}` is the reply to `{request}`: return it from `#[handler(\"{request}\")]`, \
                 and get it from `cx.rpc(…).await`. If it is a message of its own, rename it, as in \
                 `#[handler(\"{request}_ack\")]`"
            ),
        );
    }
    Some(text)
}

/// Parses a string literal, or reports what to write.
fn string(
    tokens: &TokenStream,
    errors: &mut Errors,
    expected: impl FnOnce() -> String,
) -> Option<LitStr> {
    let mut rest = tokens.clone().into_iter();
    let first = rest.next().map(TokenTree::into_token_stream);
    let Some(literal) = first.and_then(|first| syn::parse2::<LitStr>(first).ok()) else {
        errors.at(tokens, expected());
        return None;
    };
    if let Some(next) = rest.next() {
        errors.at(next, "a comma is missing before this");
    }
    Some(literal)
}

fn reply_field(value: &TokenStream, errors: &mut Errors) -> Option<LitStr> {
    let literal = string(value, errors, || {
        "the field of a reply is a string literal: write `reply = \"value\"`".to_owned()
    })?;
    let field = literal.value();
    if field.is_empty() {
        errors.at(
            &literal,
            "the field of a reply has a name: write `reply = \"value\"`",
        );
    } else if HEADER.contains(&field.as_str()) {
        errors.at(
            &literal,
            format!("the runtime itself writes `{field}`: name another field"),
        );
    }
    Some(literal)
}

fn message_option(value: &TokenStream, errors: &mut Errors) -> Option<Ident> {
    let ident = syn::parse2(value.clone()).ok();
    if ident.is_none() {
        errors.at(
            value,
            "the name of a message is an identifier: write `message = Rumor`",
        );
    }
    ident
}

/// Returns the path of the runtime, from `crate = glomer`.
pub(crate) fn runtime(name: &Ident, value: TokenStream, errors: &mut Errors) -> TokenStream {
    if syn::parse2::<Path>(value.clone()).is_ok() {
        return value;
    }
    let tokens = if value.is_empty() {
        name.into_token_stream()
    } else {
        value
    };
    errors.at(
        tokens,
        "`crate` is the path of `glomer_runtime` in this crate: write `crate = glomer`",
    );
    quote!(::glomer_runtime)
}

/// Returns the name of the message struct: that of the function in CamelCase, unless `message`
/// gives another.
pub(crate) fn message_name(
    options: &Options,
    function: &Function,
    errors: &mut Errors,
) -> Option<Ident> {
    let (name, tokens) = match &options.message {
        Some(message) => (message.to_string(), message),
        None if options.wire_type == "init" => {
            return Some(Ident::new(HIDDEN, Span::call_site()));
        }
        None => {
            let function = &function.sig.ident;
            (camel_case(&function.unraw().to_string()), function)
        }
    };

    let why = if syn::parse_str::<Ident>(&name).is_err() {
        "is not a valid type name"
    } else if TAKEN.contains(&name.as_str()) {
        "hides a type that handlers use"
    } else if signature_types(function).any(|types| uses(types, &name)) {
        "is a type that the function itself uses"
    } else {
        return Some(Ident::new(&name, tokens.span()));
    };
    errors.at(
        tokens,
        format!(
            "the message struct would be named `{name}`, which {why}: choose another name, \
             `#[handler(\"{}\", message = {name}Message)]`",
            options.wire_type
        ),
    );
    None
}

fn camel_case(snake: &str) -> String {
    let mut camel = String::new();
    for word in snake.split('_') {
        let mut letters = word.chars();
        camel.extend(letters.next().into_iter().flat_map(char::to_uppercase));
        camel.extend(letters);
    }
    camel
}

fn signature_types(function: &Function) -> impl Iterator<Item = TokenStream> {
    let inputs = function.sig.inputs.iter().filter_map(|input| match input {
        FnArg::Typed(parameter) => Some(parameter.ty.to_token_stream()),
        FnArg::Receiver(_) => None,
    });
    let output = match &function.sig.output {
        ReturnType::Type(_, ty) => Some(ty.to_token_stream()),
        ReturnType::Default => None,
    };
    inputs.chain(output)
}
