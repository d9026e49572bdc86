//! Makes each method in an `impl` with `#[handlers]` use the context of its own part.

use proc_macro2::{Group, TokenStream};
use quote::quote;
use syn::parse::{ParseStream, Parser};
use syn::{Attribute, FnArg, ReceiverKind, Type};

use super::parse::{Function, reference_parameter, with_stream};
use super::{parameters, types};

/// Begins a method that takes the state and a `&Context` with `let cx = cx.of(self);`.
pub(crate) fn insert(method: &mut Function, runtime: &TokenStream) {
    let inputs = &method.sig.inputs;
    let Some(state) = inputs.iter().find_map(state) else {
        return;
    };
    let Some((cx, _)) = inputs
        .iter()
        .filter_map(reference_parameter)
        .find(|(_, ty)| types::is(ty, "Context"))
    else {
        return;
    };
    // `self.cx` counts, too: it may be an unfinished `self.` above a line that begins with `cx`. rust-analyzer
    // completes there only if a name after the dot does not change the expansion.
    let is_used = parameters::mentions(method.body.stream(), cx)
        || types::uses(method.body.stream(), &cx.to_string());
    if method.sig.constness.is_some() || !is_used {
        return;
    }

    // The body keeps its own braces. In new ones, the compiler would report a typo at its end twice.
    let (attributes, inner) = split_inner_attributes(&method.body);
    let body = quote! {
        #(#attributes)*
        #[allow(unused)]
        let #cx = {
            use #runtime::__private::{OtherParameter as _, Parameter};
            Parameter(#cx).#state
        };
        #[allow(unused_braces)]
        #inner
    };
    method.body = with_stream(&method.body, body);
}

/// Takes the attributes that belong to the function, such as `#![inline]`, out of its body.
fn split_inner_attributes(body: &Group) -> (Vec<Attribute>, Group) {
    let split = |input: ParseStream<'_>| Ok((Attribute::parse_inner(input)?, input.parse()?));
    match split.parse2(body.stream()) {
        Ok((attributes, rest)) if !attributes.is_empty() => (attributes, with_stream(body, rest)),
        _ => (Vec::new(), body.clone()),
    }
}

/// Returns the call that finds the context, if the parameter is the state.
fn state(input: &FnArg) -> Option<TokenStream> {
    if let FnArg::Receiver(receiver) = input {
        let this = receiver.self_token;
        let is_reference = match &receiver.kind {
            ReceiverKind::Typed(_, ty) => matches!(types::bare(ty), Type::Reference(_)),
            kind => matches!(kind, ReceiverKind::Reference(..)),
        };
        return is_reference.then(|| quote!(of::<Self>(#this)));
    }
    let (this, ty) = reference_parameter(input)?;
    let is_state = types::is(types::argument_of(ty, "Shared")?, "Self");
    is_state.then(|| quote!(of_shared(#this)))
}
