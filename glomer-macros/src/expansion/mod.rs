//! Expands the attributes, as functions from tokens to tokens.
//!
//! `parse` splits the tokens. `options`, `parameters` and `reply` check them, and `read`
//! creates the `model` from that. `expand` generates the code, with `generic` for messages with type
//! parameters. `methods` does all this for an `impl`, which `block` splits, and `parts` is the derive.
//!
//! All errors are reported together. The function stays in place, and so does the message struct
//! if possible, so that one error does not cause others elsewhere.

mod block;
mod duration;
mod errors;
mod expand;
mod generic;
mod methods;
mod model;
mod options;
mod parameters;
mod parse;
mod part_context;
mod parts;
mod read;
mod reply;
mod task_state;
mod types;

use proc_macro2::TokenStream;
use quote::quote;

use errors::Errors;
pub(crate) use methods::handlers;
use parse::{Attribute, Function};
pub(crate) use parts::parts;

/// Expands `#[handler(arguments)] item`.
pub(crate) fn handler(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Attribute::Handler, item, |function, errors| {
        let handler = read::handler(arguments, function, None, errors);
        expand::handler(&handler, errors.is_empty())
    })
}

/// Expands `#[every(arguments)] item`.
pub(crate) fn every(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand(Attribute::Every, item, |function, errors| {
        let every = read::every(arguments, function, None, errors);
        match every {
            Some(every) if errors.is_empty() => expand::every(&every),
            _ => TokenStream::new(),
        }
    })
}

fn expand(
    attribute: Attribute,
    item: TokenStream,
    items: impl FnOnce(&mut Function, &mut Errors) -> TokenStream,
) -> TokenStream {
    let mut errors = Errors::default();
    let (function, items) = match parse::function(attribute, item.clone(), &mut errors) {
        Some(mut function) => {
            let items = items(&mut function, &mut errors);
            if let Some(body) = task_state::annotate(&function.sig, &function.body) {
                function.body = body;
            }
            (quote!(#function), items)
        }
        None => (item, TokenStream::new()),
    };
    let errors = errors.into_tokens();
    quote!(#function #items #errors)
}
