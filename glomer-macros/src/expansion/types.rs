//! Inspects types by their names. An attribute knows nothing else about them.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::{GenericArgument, Ident, PathArguments, Type};

/// Returns the type without parentheses and invisible groups.
pub(crate) fn bare(ty: &Type) -> &Type {
    match ty {
        Type::Paren(inner) => bare(&inner.elem),
        Type::Group(inner) => bare(&inner.elem),
        _ => ty,
    }
}

/// Returns the name and the type arguments of a path type: `Result` and `[u64]` for
/// `io::Result<u64>`.
pub(crate) fn named(ty: &Type) -> Option<(&Ident, Vec<&Type>)> {
    let Type::Path(path) = bare(ty) else {
        return None;
    };
    let last = path.path.segments.last()?;
    let arguments = match &last.arguments {
        PathArguments::AngleBracketed(list) => list
            .args
            .iter()
            .filter_map(|argument| match argument {
                GenericArgument::Type(ty) => Some(ty),
                _ => None,
            })
            .collect(),
        _ => Vec::new(),
    };
    Some((&last.ident, arguments))
}

/// Returns the only type argument of a path type with this name: `T` for `Body<T>`.
pub(crate) fn argument_of<'a>(ty: &'a Type, name: &str) -> Option<&'a Type> {
    match named(ty) {
        Some((ident, arguments)) if ident == name => match arguments[..] {
            [argument] => Some(argument),
            _ => None,
        },
        _ => None,
    }
}

/// Returns whether this is a path type with this name and no arguments.
pub(crate) fn is(ty: &Type, name: &str) -> bool {
    named(ty).is_some_and(|(ident, arguments)| ident == name && arguments.is_empty())
}

pub(crate) fn is_unit(ty: &Type) -> bool {
    matches!(bare(ty), Type::Tuple(tuple) if tuple.elems.is_empty())
}

/// Returns whether the type borrows: it contains a reference or a lifetime other than `'static`.
pub(crate) fn borrows(ty: &Type) -> bool {
    fn in_tokens(tokens: TokenStream) -> bool {
        let tokens: Vec<TokenTree> = tokens.into_iter().collect();
        tokens.iter().enumerate().any(|(at, token)| match token {
            TokenTree::Group(group) => in_tokens(group.stream()),
            TokenTree::Punct(punct) if punct.as_char() == '&' => true,
            TokenTree::Punct(punct) if punct.as_char() == '\'' => {
                !matches!(tokens.get(at + 1), Some(TokenTree::Ident(name)) if name == "static")
            }
            _ => false,
        })
    }
    in_tokens(ty.to_token_stream())
}

/// Returns the owned type for a reference: `String` for `&str`. Returns `None` if only the user can
/// know it.
pub(crate) fn owned(ty: &Type) -> Option<Type> {
    let Type::Reference(reference) = bare(ty) else {
        return None;
    };
    let owned = match bare(&reference.elem) {
        ty if is(ty, "str") => quote!(String),
        ty if is(ty, "Path") => quote!(PathBuf),
        Type::Slice(slice) => {
            let elem = &slice.elem;
            quote!(Vec<#elem>)
        }
        ty if borrows(ty) => return None,
        ty => quote!(#ty),
    };
    syn::parse2(owned).ok()
}

/// Returns the type in which the sender of a request reads a reply that borrows: `Vec<String>` for
/// `&[&str]`. Other lifetimes become `'static`.
pub(crate) fn owned_reply(ty: &Type) -> Type {
    let mut ty = bare(ty).clone();
    match &mut ty {
        Type::Reference(reference) => {
            return match bare(&reference.elem) {
                lent if is(lent, "str") => syn::parse_quote!(::std::string::String),
                lent if is(lent, "Path") => syn::parse_quote!(::std::path::PathBuf),
                lent if is(lent, "RawValue") => syn::parse_quote!(::std::boxed::Box<#lent>),
                Type::Slice(slice) => {
                    let element = owned_reply(&slice.elem);
                    syn::parse_quote!(::std::vec::Vec<#element>)
                }
                lent => owned_reply(lent),
            };
        }
        Type::Array(array) => *array.elem = owned_reply(&array.elem),
        Type::Tuple(tuple) => tuple
            .elems
            .iter_mut()
            .for_each(|element| *element = owned_reply(element)),
        Type::Path(path) => {
            let lists = path.path.segments.iter_mut();
            let lists = lists.filter_map(|segment| match &mut segment.arguments {
                PathArguments::AngleBracketed(list) => Some(&mut list.args),
                _ => None,
            });
            for argument in lists.flatten() {
                match argument {
                    GenericArgument::Type(ty) => *ty = owned_reply(ty),
                    GenericArgument::Lifetime(lifetime) => *lifetime = syn::parse_quote!('static),
                    _ => {}
                }
            }
        }
        _ => {}
    }
    ty
}

/// Returns a type of a method as it is written outside of the `impl` of `owner`.
pub(crate) fn outside(ty: &Type, owner: Option<&Type>) -> Type {
    let replaced = owner.map(|owner| replace(ty.to_token_stream(), "Self", owner));
    let parsed = replaced.and_then(|tokens| syn::parse2(tokens).ok());
    parsed.unwrap_or_else(|| ty.clone())
}

/// Replaces a name in tokens, except at the beginning of a path such as `self::PERIOD`.
pub(crate) fn replace(tokens: TokenStream, name: &str, with: &dyn ToTokens) -> TokenStream {
    let mut tokens = tokens.into_iter().peekable();
    let mut replaced = TokenStream::new();
    while let Some(token) = tokens.next() {
        let begins_path = matches!(tokens.peek(), Some(TokenTree::Punct(next))
            if next.as_char() == ':' && next.spacing() == proc_macro2::Spacing::Joint);
        match token {
            TokenTree::Ident(ident) if ident == name && !begins_path => {
                with.to_tokens(&mut replaced)
            }
            TokenTree::Group(group) => {
                let mut new = Group::new(group.delimiter(), replace(group.stream(), name, with));
                new.set_span(group.span());
                new.to_tokens(&mut replaced);
            }
            other => other.to_tokens(&mut replaced),
        }
    }
    replaced
}

/// Types of a number, a character or a Boolean.
const NUMBERS: &[&str] = &[
    "bool", "char", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32",
    "u64", "u128", "usize",
];

/// Returns whether the JSON of this type is certainly not an object.
///
/// Returns `false` if the name does not tell. The runtime then checks the value.
pub(crate) fn is_not_a_map(ty: &Type) -> bool {
    const TEXTS: &[&str] = &["str", "String", "PathBuf"];
    const SEQUENCES: &[&str] = &[
        "Vec",
        "VecDeque",
        "LinkedList",
        "BTreeSet",
        "HashSet",
        "BinaryHeap",
        "Option",
    ];
    const POINTERS: &[&str] = &["Arc", "Box", "Rc"];
    match bare(ty) {
        Type::Array(_) | Type::Slice(_) => true,
        Type::Tuple(tuple) => !tuple.elems.is_empty(),
        Type::Reference(reference) => is_not_a_map(&reference.elem),
        ty => named(ty).is_some_and(|(name, arguments)| match arguments[..] {
            [] => [NUMBERS, TEXTS]
                .concat()
                .iter()
                .any(|scalar| name == scalar),
            [first, ..] => {
                SEQUENCES.iter().any(|sequence| name == sequence)
                    || POINTERS.iter().any(|pointer| name == pointer) && is_not_a_map(first)
            }
        }),
    }
}

/// Returns whether this type is from the standard library and has all traits that a field of a
/// message needs.
///
/// Returns `false` if the name does not tell.
pub(crate) fn is_standard(ty: &Type) -> bool {
    const PLAIN: &[&str] = &["String", "PathBuf", "Duration"];
    const CONTAINERS: &[&str] = &[
        "BTreeMap", "BTreeSet", "Box", "HashMap", "HashSet", "Option", "Vec", "VecDeque",
    ];
    match bare(ty) {
        Type::Array(array) => is_standard(&array.elem),
        Type::Tuple(tuple) => tuple.elems.iter().all(is_standard),
        ty => named(ty).is_some_and(|(name, arguments)| match arguments[..] {
            [] => [NUMBERS, PLAIN].concat().iter().any(|known| name == known),
            _ => {
                CONTAINERS.iter().any(|container| name == container)
                    && arguments.into_iter().all(is_standard)
            }
        }),
    }
}

/// Formats tokens as a user would write them.
pub(crate) fn show(tokens: impl ToTokens) -> String {
    let mut text = String::new();
    for token in tokens.to_token_stream() {
        let word = match &token {
            TokenTree::Group(group) => {
                let inside = show(group.stream());
                match group.delimiter() {
                    Delimiter::Parenthesis => format!("({inside})"),
                    Delimiter::Bracket => format!("[{inside}]"),
                    Delimiter::Brace => format!("{{ {inside} }}"),
                    Delimiter::None => inside,
                }
            }
            token => token.to_string(),
        };
        let joins = |c: char| c.is_alphanumeric() || c == '_';
        if text.ends_with([',', ';', '+'])
            || text.ends_with(joins) && word.starts_with(|c| joins(c) || c == '+')
        {
            text.push(' ');
        }
        text.push_str(&word);
    }
    text
}

/// Returns whether the tokens contain this name, except at the end of a path.
pub(crate) fn uses(tokens: TokenStream, name: &str) -> bool {
    let mut in_path = false;
    tokens.into_iter().any(|token| match token {
        TokenTree::Ident(ident) => !std::mem::take(&mut in_path) && ident == name,
        TokenTree::Punct(punct) => {
            in_path = punct.as_char() == ':';
            false
        }
        TokenTree::Group(group) => uses(group.stream(), name),
        TokenTree::Literal(_) => false,
    })
}
