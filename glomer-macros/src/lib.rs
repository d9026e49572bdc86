//! The attributes of Glomer: `#[handler]`, `#[every]`, `#[handlers]` and `#[derive(Parts)]`.
//!
//! Use them through `glomer_runtime::prelude`. They work only with that crate, which has the
//! complete documentation.
//!
#![doc = include_str!("expansion.md")]

mod expansion;

use proc_macro::TokenStream;

#[doc = include_str!("handler.md")]
#[proc_macro_attribute]
pub fn handler(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expansion::handler(arguments.into(), item.into()).into()
}

#[doc = include_str!("every.md")]
#[proc_macro_attribute]
pub fn every(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expansion::every(arguments.into(), item.into()).into()
}

#[doc = include_str!("handlers.md")]
#[proc_macro_attribute]
pub fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    expansion::handlers(arguments.into(), item.into()).into()
}

#[doc = include_str!("parts.md")]
#[proc_macro_derive(Parts, attributes(part))]
pub fn parts(item: TokenStream) -> TokenStream {
    expansion::parts(item.into()).into()
}
