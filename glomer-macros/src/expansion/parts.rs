//! Expands `#[derive(Parts)]`: the fields with `#[part]` become the parts of a struct.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::{Attribute, Data, DeriveInput, Expr, Meta, Type};

use super::errors::Errors;
use super::parse::Arguments;
use super::{expand, options};

const OPTIONS: &str = "a field takes `#[part]` or `#[part(on_change = function)]`, and the struct \
                       takes `#[part(crate = path::of::glomer_runtime)]`";

/// Expands `#[derive(Parts)] item`.
pub(crate) fn parts(item: TokenStream) -> TokenStream {
    let input: DeriveInput = match syn::parse2(item) {
        Ok(input) => input,
        Err(error) => return error.to_compile_error(),
    };
    let mut errors = Errors::default();
    let runtime = match option(&input.attrs, "crate", &mut errors) {
        Some((name, value)) => options::runtime(&name, value, &mut errors),
        None => quote!(::glomer_runtime),
    };
    let (types, rows): (Vec<&Type>, Vec<TokenStream>) =
        fields(&input, &mut errors).into_iter().unzip();
    if !errors.is_empty() {
        return errors.into_tokens();
    }
    let name = &input.ident;
    let (parameters, arguments, own_bounds) = input.generics.split_for_impl();
    // The bounds are on the function. On the `impl`, unmet bounds would make the compiler choose
    // `NoParts` silently.
    let (bounds, registration) = if input.generics.params.is_empty() {
        let table = quote! {
            __private::Table::new::<#name>(const { &__private::as_text!(#name) }, #name::__glomer_parts, &[])
        };
        (None, table)
    } else {
        let text = name.to_string();
        let bounds = quote!(where Self: 'static, #(#types: __private::Part),*);
        let generic = quote!(__private::GenericType { name: #text, messages: &[] });
        (Some(bounds), generic)
    };
    let submit = expand::submit(registration);
    quote! {
        const _: () = {
            use #runtime::__private;
            impl #parameters #name #arguments #own_bounds {
                #[allow(private_bounds)]
                pub(crate) fn __glomer_parts() -> __private::Vec<__private::PartField> #bounds {
                    __private::Vec::from([#(#rows),*])
                }
            }
            #submit
        };
    }
}

/// Returns the type and the runtime's description of each field with `#[part]`.
fn fields<'a>(input: &'a DeriveInput, errors: &mut Errors) -> Vec<(&'a Type, TokenStream)> {
    let Data::Struct(data) = &input.data else {
        errors.at(
            &input.ident,
            "a node has its parts all the time, so they are fields of a struct: derive `Parts` for \
             a struct",
        );
        return Vec::new();
    };
    let mut parts = Vec::new();
    for (field, member) in data.fields.iter().zip(data.fields.members()) {
        if !field.attrs.iter().any(|it| it.path().is_ident("part")) {
            continue;
        }
        let on_change = option(&field.attrs, "on_change", errors).map(|(name, function)| {
            if syn::parse2::<Expr>(function.clone()).is_err() {
                errors.at(name, OPTIONS);
            }
            quote!(.on_change::<Self>(#function))
        });
        let (name, ty) = (member.to_token_stream().to_string(), &field.ty);
        let row = quote! {
            __private::PartField::new::<Self, #ty>(#name, |it| &it.#member, |it| &mut it.#member)
            #on_change
        };
        parts.push((ty, row));
    }
    if parts.is_empty() {
        errors.at(
            &input.ident,
            "this struct has no parts: write `#[part]` on each field whose handlers the node needs",
        );
    }
    parts
}

/// Returns the option `wanted` of `#[part(…)]`, and reports all others.
fn option(
    attributes: &[Attribute],
    wanted: &str,
    errors: &mut Errors,
) -> Option<(Ident, TokenStream)> {
    let mut found = None;
    for attribute in attributes.iter().filter(|it| it.path().is_ident("part")) {
        let arguments = match &attribute.meta {
            Meta::Path(_) if wanted != "crate" => continue,
            Meta::List(list) => Arguments::split(list.tokens.clone()),
            _ => {
                errors.at(attribute, OPTIONS);
                continue;
            }
        };
        for other in arguments.positional {
            errors.at(other, OPTIONS);
        }
        for (name, value) in arguments.named {
            if name == wanted && found.is_none() {
                found = Some((name, value));
            } else {
                errors.at(name, OPTIONS);
            }
        }
    }
    found
}
