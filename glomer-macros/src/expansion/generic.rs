//! Generates messages whose fields or replies use the parameters of a generic `impl`.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::{GenericParam, Generics, Member, Type, WherePredicate};

use super::model::{Body, Message, Owner, ReplyType};
use super::types::{self, show, uses};

/// Returns the parameters of the `impl` that a message needs, with their bounds, or `None` if it
/// needs none.
pub(crate) fn parameters(owner: &Owner, body: &Body, reply: &ReplyType) -> Option<Generics> {
    let (ReplyType::Value(reply)
    | ReplyType::Result(reply, _)
    | ReplyType::Alias(reply)
    | ReplyType::Borrowed { owned: reply, .. }) = reply;
    let fields = members(body).into_iter().map(|(_, ty)| ty);
    let signature = quote!(#reply, #(#fields),*);

    let predicates = owner
        .generics
        .where_clause
        .iter()
        .flat_map(|clause| &clause.predicates);
    let predicates: Vec<WherePredicate> = predicates
        .map(|predicate| types::replace(predicate.to_token_stream(), "Self", &owner.ty))
        .filter_map(|tokens| syn::parse2(tokens).ok())
        .collect();

    let mut needed = Generics::default();
    // The bounds of a parameter may use further parameters, so repeat until none is new.
    loop {
        let used = needed.split_for_impl();
        let (parameters, _, bounds) = &used;
        let text = quote!(#signature, #parameters #bounds);
        let all = owner.generics.params.iter();
        let mut next = Generics {
            params: all.filter(|param| is_in(param, &text)).cloned().collect(),
            ..Generics::default()
        };
        for predicate in &predicates {
            if let WherePredicate::Type(bound) = predicate
                && next
                    .params
                    .iter()
                    .any(|param| is_in(param, &bound.bounded_ty))
            {
                next.make_where_clause().predicates.push(predicate.clone());
            }
        }

        if next.params.len() == needed.params.len() {
            return (!next.params.is_empty()).then_some(next);
        }
        needed = next;
    }
}

fn is_in(parameter: &GenericParam, tokens: &dyn ToTokens) -> bool {
    let name = match parameter {
        GenericParam::Type(parameter) => &parameter.ident,
        GenericParam::Const(parameter) => &parameter.ident,
        GenericParam::Lifetime(_) => return false,
    };
    uses(tokens.to_token_stream(), &name.to_string())
}

fn members(body: &Body) -> Vec<(Member, &Type)> {
    match body {
        Body::Fields(fields) => {
            let fields = fields.iter();
            fields
                .map(|field| (field.name.clone().into(), &field.ty))
                .collect()
        }
        Body::Whole(ty) => vec![(0.into(), ty)],
    }
}

/// Generates the struct of a message, and its `impl`s except that of `Message`. `declarations` are
/// those of its named fields.
pub(crate) fn message(
    runtime: &TokenStream,
    message: &Message,
    generics: &Generics,
    declarations: &[TokenStream],
) -> (TokenStream, TokenStream) {
    let Message {
        name, vis, body, ..
    } = message;
    let types: Vec<&Type> = members(body).into_iter().map(|(_, ty)| ty).collect();
    let (parameters, _, bounds) = generics.split_for_impl();

    // A struct must use each parameter, even one that only the reply has.
    let unused = generics.type_params().map(|param| &param.ident);
    let unused: Vec<&Ident> = unused
        .filter(|name| !uses(quote!(#(#types),*), &name.to_string()))
        .collect();
    let marker = (!unused.is_empty()).then(|| match body {
        Body::Fields(_) => quote!(__types),
        Body::Whole(_) => quote!(1),
    });
    let marker_type = quote!(#runtime::__private::PhantomData<fn() -> (#(#unused,)*)>);

    let serde = quote!(#runtime::__private::serde);
    let serde_path = show(&serde);
    let definition = match body {
        Body::Fields(_) => {
            let marker = marker
                .as_ref()
                .map(|marker| quote!(#[serde(skip)] #marker: #marker_type));
            quote! {
                #[serde(crate = #serde_path, bound = "")]
                #vis struct #name #parameters #bounds { #(#declarations,)* #marker }
            }
        }
        Body::Whole(ty) => {
            let marker = marker.as_ref().map(|_| quote!(#[serde(skip)] #marker_type));
            let bound = format!(
                "for<'any> {}: {serde_path}::Serialize",
                ty.to_token_stream()
            );
            quote! {
                #[serde(crate = #serde_path, transparent, bound(serialize = #bound, deserialize = ""))]
                #vis struct #name #parameters (#vis #ty, #marker) #bounds;
            }
        }
    };

    let derives = quote!(#[derive(#serde::Serialize, #serde::Deserialize)]);
    (
        quote!(#derives #definition),
        impls(message, generics, marker),
    )
}

/// Generates `Clone` and `Debug`. A struct with the field `marker` for its unused parameters also gets `new`.
fn impls(message: &Message, generics: &Generics, marker: Option<TokenStream>) -> TokenStream {
    let Message {
        name, vis, body, ..
    } = message;
    let (members, types): (Vec<Member>, Vec<&Type>) = members(body).into_iter().unzip();
    let (parameters, arguments, bounds) = generics.split_for_impl();
    let marker_value = marker.map(|marker| quote!(#marker: __private::PhantomData));

    // With a lifetime, a bound may be false: the message then lacks the trait.
    let bounds_with = |bound: TokenStream| {
        let declared = bounds.iter().flat_map(|clause| &clause.predicates);
        quote!(where #(#declared,)* #(for<'any> #types: #bound,)*)
    };
    let clone = bounds_with(quote!(__private::Clone));
    let debug = bounds_with(quote!(__private::Debug));

    let locals: Vec<Ident> = match body {
        Body::Fields(fields) => fields.iter().map(|field| field.name.clone()).collect(),
        Body::Whole(_) => vec![syn::parse_quote!(body)],
    };
    let new = marker_value.is_some().then(|| {
        quote! {
            #[allow(dead_code, clippy::new_without_default, clippy::redundant_field_names, clippy::too_many_arguments)]
            impl #parameters #name #arguments #bounds {
                /// Creates the message.
                #vis fn new(#(#locals: #types),*) -> Self {
                    Self { #(#members: #locals,)* #marker_value }
                }
            }
        }
    });

    let text = name.unraw().to_string();
    let texts = locals.iter().map(|name| name.unraw().to_string());
    quote! {
        #new
        impl #parameters __private::Clone for #name #arguments #clone {
            fn clone(&self) -> Self {
                Self { #(#members: __private::Clone::clone(&self.#members),)* #marker_value }
            }
        }
        impl #parameters __private::Debug for #name #arguments #debug {
            fn fmt(&self, output: &mut __private::Formatter<'_>) -> __private::Formatted {
                output.debug_struct(#text) #(.field(#texts, &self.#members))* .finish()
            }
        }
    }
}
