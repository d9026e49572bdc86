//! Parses the arguments of an attribute, and the function below it.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, TokenStreamExt};
use syn::parse::{Parse, ParseStream};
use syn::{FnArg, GenericParam, Pat, Path, Safety, Signature, Token, Type, Visibility};

use super::errors::Errors;
use super::types;

/// The attributes of this crate.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Attribute {
    Handler,
    Every,
}

/// The arguments of an attribute.
///
/// Any tokens can be split into arguments. `options` checks each of them, so that one error does
/// not hide the next.
pub(crate) struct Arguments {
    /// Arguments without a name, in order.
    pub(crate) positional: Vec<TokenStream>,
    /// Arguments of the form `name = value`, in order.
    pub(crate) named: Vec<(Ident, TokenStream)>,
}

impl Arguments {
    pub(crate) fn split(tokens: TokenStream) -> Self {
        let mut arguments = Arguments {
            positional: Vec::new(),
            named: Vec::new(),
        };
        for part in split_at_commas(tokens) {
            let tokens: Vec<TokenTree> = unwrap_fragment(part.clone()).into_iter().collect();
            match &tokens[..] {
                [] => {}
                [TokenTree::Ident(name), equals, value @ ..] if is_punct(equals, '=') => {
                    let value = value.iter().cloned().collect();
                    arguments.named.push((name.clone(), value));
                }
                _ => arguments.positional.push(part),
            }
        }
        arguments
    }
}

/// Returns the tokens between the commas that are outside of brackets.
pub(crate) fn split_at_commas(tokens: TokenStream) -> Vec<TokenStream> {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let parts = tokens.split(|token| is_punct(token, ','));
    parts.map(|part| part.iter().cloned().collect()).collect()
}

/// Removes the invisible groups that `macro_rules!` puts around a fragment such as `$body:block`.
pub(crate) fn unwrap_fragment(tokens: TokenStream) -> TokenStream {
    let mut trees = tokens.clone().into_iter();
    match (trees.next(), trees.next()) {
        (Some(TokenTree::Group(group)), None) if group.delimiter() == Delimiter::None => {
            unwrap_fragment(group.stream())
        }
        _ => tokens,
    }
}

/// Returns a group with other contents, at the same position.
pub(crate) fn with_stream(group: &Group, stream: TokenStream) -> Group {
    let mut new = Group::new(group.delimiter(), stream);
    new.set_span(group.span());
    new
}

pub(crate) fn is_punct(token: &TokenTree, wanted: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == wanted)
}

/// Returns the name and the `T` of a parameter `name: &T`.
pub(crate) fn reference_parameter(input: &FnArg) -> Option<(&Ident, &Type)> {
    let FnArg::Typed(input) = input else {
        return None;
    };
    match (&*input.pat, types::bare(&input.ty)) {
        (Pat::Ident(name), Type::Reference(ty))
            if name.mutability.is_none() && name.by_ref.is_none() && ty.mutability.is_none() =>
        {
            Some((&name.ident, &ty.elem))
        }
        _ => None,
    }
}

/// A function. Its body stays a group of tokens.
pub(crate) struct Function {
    pub(crate) attrs: Vec<syn::Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) sig: Signature,
    pub(crate) body: Group,
    /// The position of the attribute of this crate.
    pub(crate) position: Span,
}

impl Function {
    pub(crate) fn attributes(&self, name: &str) -> Vec<syn::Attribute> {
        self.attrs
            .iter()
            .filter(|attribute| attribute.path().is_ident(name))
            .cloned()
            .collect()
    }
}

impl Parse for Function {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let attrs = input.call(syn::Attribute::parse_outer)?;
        let vis = input.parse()?;
        let sig = input.parse()?;
        if input.peek(Token![;]) {
            return Err(input.error("the runtime calls this function: give it a body"));
        }
        if !input.peek(syn::token::Brace) {
            return Err(input.error("expected the body, or `->` and the type of the reply"));
        }
        let body: TokenTree = input.parse()?;
        let body: Group = syn::parse2(unwrap_fragment(body.into()))?;
        Ok(Function {
            attrs,
            vis,
            sig,
            body,
            position: Span::call_site(),
        })
    }
}

impl ToTokens for Function {
    fn to_tokens(&self, tokens: &mut TokenStream) {
        tokens.append_all(&self.attrs);
        self.vis.to_tokens(tokens);
        self.sig.to_tokens(tokens);
        self.body.to_tokens(tokens);
    }
}

/// Parses the function below an attribute, and reports what the runtime cannot call.
pub(crate) fn function(
    attribute: Attribute,
    item: TokenStream,
    errors: &mut Errors,
) -> Option<Function> {
    if let Some(keyword) = not_a_function(&item) {
        errors.at(
            keyword,
            match attribute {
                Attribute::Handler => {
                    "`#[handler]` goes on a function, such as \
                     `fn broadcast(state: &mut State, message: u64)`"
                }
                Attribute::Every => {
                    "`#[every]` goes on a function, such as \
                     `fn gossip(state: &mut State, cx: &Context)`"
                }
            },
        );
        return None;
    }
    let mut function: Function = syn::parse2(item).map_err(|error| errors.push(error)).ok()?;
    check(&mut function, errors);
    Some(function)
}

/// Reports what the runtime cannot call, and removes the attributes that would cause further errors.
pub(crate) fn check(function: &mut Function, errors: &mut Errors) {
    for again in function
        .attrs
        .extract_if(.., |attribute| ours(attribute.path(), None).is_some())
    {
        errors.at(
            again,
            "a function can have only one of these attributes: write another function for this, \
             which may call the first one",
        );
    }
    for serde in function
        .attrs
        .extract_if(.., |attribute| attribute.path().is_ident("serde"))
    {
        errors.at(
            serde,
            "a function takes no `#[serde]`: put it on a parameter, as in `#[serde(rename = \"byHowMuch\")]`, \
             or on a struct that the handler takes as `Body(body): Body<…>`",
        );
    }
    check_signature(&function.sig, errors);
}

fn check_signature(sig: &Signature, errors: &mut Errors) {
    if !matches!(sig.safety, Safety::Default) {
        errors.at(
            &sig.safety,
            "the runtime only calls safe functions: remove this keyword, and put unsafe code into \
             a block inside",
        );
    }
    if let Some(abi) = &sig.abi {
        errors.at(
            abi,
            "the runtime calls this as a plain Rust function: remove this",
        );
    }
    if let Some(variadic) = &sig.variadic {
        errors.at(
            variadic,
            "a message has named fields: write a parameter for each of them",
        );
    }

    for parameter in &sig.generics.params {
        if !matches!(parameter, GenericParam::Lifetime(_)) {
            errors.at(
                parameter,
                "the runtime must know every type to call this function: remove this parameter, \
                 and write a concrete type in its place; for generic handlers, write methods in a \
                 generic `impl` with `#[handlers]`",
            );
        }
    }
}

/// Returns which attribute of this crate has this path. `runtime` is another path of the runtime.
pub(crate) fn ours(path: &Path, runtime: Option<&TokenStream>) -> Option<Attribute> {
    let text = |path: &dyn ToTokens| {
        let text = path.to_token_stream().to_string().replace(' ', "");
        text.trim_start_matches("::").to_owned()
    };
    let path = text(path);
    let (module, name) = path.rsplit_once("::").unwrap_or(("", &path));
    let module = module.trim_end_matches("::prelude");
    if !matches!(module, "" | "glomer_runtime") && runtime.is_none_or(|path| text(path) != module) {
        return None;
    }
    match name {
        "handler" => Some(Attribute::Handler),
        "every" => Some(Attribute::Every),
        _ => None,
    }
}

/// Returns the keyword of an item that is not a function, such as `struct`.
///
/// Returns `None` if the item looks like a function.
pub(crate) fn not_a_function(item: &TokenStream) -> Option<TokenTree> {
    let head: Vec<TokenTree> = item
        .clone()
        .into_iter()
        .take_while(|token| [':', '=', ';'].iter().all(|end| !is_punct(token, *end)))
        .collect();
    let is_ident = |token: &TokenTree, wanted: &str| matches!(token, TokenTree::Ident(ident) if ident == wanted);
    if head.iter().any(|token| is_ident(token, "fn")) {
        return None;
    }
    head.into_iter().find(|token| {
        matches!(token, TokenTree::Ident(_))
            && !is_ident(token, "pub")
            && !is_ident(token, "unsafe")
    })
}
