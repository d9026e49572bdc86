//! Expands `#[derive(Parts)]`: the fields with `#[part]` become the parts of a struct.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::{Attribute, Data, DeriveInput, Expr, LitStr, Member, Meta, Type};

use super::errors::Errors;
use super::parse::Arguments;
use super::{expand, options};

const OPTIONS: &str = "a field takes `#[part]`, with the options `prefix = \"name\"` and \
                       `on_change = function`; the struct takes \
                       `#[part(crate = path::of::glomer_runtime)]`";

const PREFIX: &str = "a prefix is a string of ASCII letters, digits, `_` and `-`, such as \
                      `prefix = \"users\"`; the runtime adds a dot after it";

/// A field with `#[part]`.
struct Part<'a> {
    /// Its index among all fields.
    index: usize,
    member: Member,
    ty: &'a Type,
    /// The runtime's description of it.
    row: TokenStream,
}

/// Expands `#[derive(Parts)] item`.
pub(crate) fn parts(item: TokenStream) -> TokenStream {
    let input: DeriveInput = match syn::parse2(item) {
        Ok(input) => input,
        Err(error) => return error.to_compile_error(),
    };

    let mut errors = Errors::default();
    let runtime = match read_options(&input.attrs, ["crate"], &mut errors) {
        [Some((name, value))] => options::runtime(&name, value, &mut errors),
        [None] => quote!(::glomer_runtime),
    };
    let parts = fields(&input, &mut errors);
    let types = parts.iter().map(|part| part.ty);
    let rows = parts.iter().map(|part| &part.row);
    if !errors.is_empty() {
        return errors.into_tokens();
    }

    let name = &input.ident;
    let (parameters, arguments, declared_bounds) = input.generics.split_for_impl();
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

    let has_parts = parts.iter().map(|part| has_part(&input, part));
    let submit = expand::submit(registration);
    quote! {
        const _: () = {
            use #runtime::__private;
            impl #parameters #name #arguments #declared_bounds {
                #[allow(private_bounds)]
                pub(crate) fn __glomer_parts() -> __private::Vec<__private::PartField> #bounds {
                    __private::Vec::from([#(#rows),*])
                }
            }
            #(#has_parts)*
            #submit
        };
    }
}

/// Implements `HasPart` for one field of the struct.
fn has_part(input: &DeriveInput, part: &Part<'_>) -> TokenStream {
    let name = &input.ident;
    let (parameters, arguments, bounds) = input.generics.split_for_impl();
    let Part { member, ty, .. } = part;
    let index = proc_macro2::Literal::usize_unsuffixed(part.index);
    quote! {
        impl #parameters __private::HasPart<#ty, #index> for #name #arguments #bounds {
            fn get(&self) -> &#ty {
                &self.#member
            }
            fn get_mut(&mut self) -> &mut #ty {
                &mut self.#member
            }
        }
    }
}

/// Returns the fields with `#[part]`.
fn fields<'a>(input: &'a DeriveInput, errors: &mut Errors) -> Vec<Part<'a>> {
    let Data::Struct(data) = &input.data else {
        errors.at(
            &input.ident,
            "a node has its parts all the time, so they are fields of a struct: derive `Parts` for \
             a struct",
        );
        return Vec::new();
    };

    let mut parts = Vec::new();
    for (index, (field, member)) in data.fields.iter().zip(data.fields.members()).enumerate() {
        if !field.attrs.iter().any(|attr| attr.path().is_ident("part")) {
            continue;
        }

        let [prefix, on_change] = read_options(&field.attrs, ["prefix", "on_change"], errors);
        let prefix = prefix.map(|(name, prefix)| {
            if !syn::parse2::<LitStr>(prefix.clone())
                .is_ok_and(|literal| is_prefix(&literal.value()))
            {
                errors.at(name, PREFIX);
            }
            quote!(.prefix(#prefix))
        });
        let on_change = on_change.map(|(name, function)| {
            if syn::parse2::<Expr>(function.clone()).is_err() {
                errors.at(name, OPTIONS);
            }
            quote!(.on_change::<Self>(#function))
        });

        let name = member.to_token_stream().to_string();
        let ty = &field.ty;
        let row = quote! {
            __private::PartField::new::<Self, #ty>(#name, |state| &state.#member, |state| &mut state.#member)
            #prefix
            #on_change
        };
        parts.push(Part {
            index,
            member,
            ty,
            row,
        });
    }

    if parts.is_empty() {
        errors.at(
            &input.ident,
            "this struct has no parts: write `#[part]` on each field whose handlers the node needs",
        );
    }
    parts
}

fn is_prefix(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    !text.is_empty() && text.chars().all(is_allowed)
}

/// Returns the options `wanted` of `#[part(…)]`, and reports all others.
fn read_options<const N: usize>(
    attributes: &[Attribute],
    wanted: [&str; N],
    errors: &mut Errors,
) -> [Option<(Ident, TokenStream)>; N] {
    let mut found = [const { None }; N];
    for attribute in attributes
        .iter()
        .filter(|attr| attr.path().is_ident("part"))
    {
        let arguments = match &attribute.meta {
            Meta::Path(_) if !wanted.contains(&"crate") => continue,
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
            match wanted.iter().position(|wanted| name == wanted) {
                Some(at) if found[at].is_none() => found[at] = Some((name, value)),
                _ => errors.at(name, OPTIONS),
            }
        }
    }
    found
}
