//! Splits an `impl` into its methods and the tokens between them.
//!
//! An editor expands the block after each keystroke. So bodies stay tokens, and an unfinished item does not
//! affect the others.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use quote::{ToTokens, TokenStreamExt, quote};
use syn::parse::discouraged::Speculative;
use syn::parse::{ParseStream, Parser};
use syn::{Attribute, ImplItem, ItemImpl};

use super::parse::{self, Function};

pub(crate) struct Block {
    /// The tokens before the braces.
    head: TokenStream,
    braces: Group,
    pub(crate) pieces: Vec<Piece>,
}

pub(crate) enum Piece {
    Method(Box<Function>),
    /// The attributes of an item that is not a whole method.
    Attributes {
        attrs: Vec<Attribute>,
        /// The rest of the block, for errors. The next pieces have these tokens, too.
        rest: TokenStream,
    },
    Token(TokenTree),
}

impl Block {
    /// Returns `None` if the item is not an `impl`.
    pub(crate) fn split(item: TokenStream) -> Option<Self> {
        let item = parse::unwrap_fragment(item);
        parse::not_a_function(&item).filter(|keyword| keyword.to_string() == "impl")?;
        let mut head: Vec<TokenTree> = item.into_iter().collect();
        let braces = match head.pop()? {
            TokenTree::Group(group) if group.delimiter() == Delimiter::Brace => group,
            _ => return None,
        };
        Some(Self {
            head: TokenStream::from_iter(head),
            pieces: pieces.parse2(braces.stream()).ok()?,
            braces,
        })
    }

    /// Parses the `impl` without its items.
    pub(crate) fn head(&self) -> syn::Result<ItemImpl> {
        let head = &self.head;
        let empty = parse::with_stream(&self.braces, TokenStream::new());
        syn::parse2(quote!(#head #empty))
    }
}

fn pieces(input: ParseStream<'_>) -> syn::Result<Vec<Piece>> {
    let mut pieces = Vec::new();
    while !input.is_empty() {
        pieces.push(piece(input)?);
    }
    Ok(pieces)
}

fn piece(input: ParseStream<'_>) -> syn::Result<Piece> {
    let ahead = input.fork();
    if let Ok(method) = ahead.parse() {
        input.advance_to(&ahead);
        return Ok(Piece::Method(method));
    }

    let ahead = input.fork();
    match ahead.call(Attribute::parse_outer) {
        Ok(attrs) if !attrs.is_empty() => {
            input.advance_to(&ahead);
            let rest = input.cursor().token_stream();
            Ok(Piece::Attributes { attrs, rest })
        }
        _ => input.parse().map(Piece::Token),
    }
}

fn whole_items(input: ParseStream<'_>) -> syn::Result<()> {
    Attribute::parse_inner(input)?;
    while !input.is_empty() {
        input.parse::<ImplItem>()?;
    }
    Ok(())
}

impl ToTokens for Piece {
    fn to_tokens(&self, tokens: &mut TokenStream) {
        match self {
            Piece::Method(method) => method.to_tokens(tokens),
            Piece::Attributes { attrs, .. } => tokens.append_all(attrs),
            Piece::Token(token) => token.to_tokens(tokens),
        }
    }
}

impl ToTokens for Block {
    /// Unfinished items come last, because the compiler may skip all methods after one.
    fn to_tokens(&self, tokens: &mut TokenStream) {
        let is_method = |piece: &Piece| matches!(piece, Piece::Method(_));
        let mut items = TokenStream::new();
        let mut unfinished = TokenStream::new();
        for pieces in self
            .pieces
            .chunk_by(|one, next| is_method(one) == is_method(next))
        {
            let code = quote!(#(#pieces)*);
            if is_method(&pieces[0]) || whole_items.parse2(code.clone()).is_ok() {
                items.extend(code);
            } else {
                unfinished.extend(code);
            }
        }
        self.head.to_tokens(tokens);
        tokens.append(parse::with_stream(&self.braces, quote!(#items #unfinished)));
    }
}
