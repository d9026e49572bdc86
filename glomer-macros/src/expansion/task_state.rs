//! Names the state type where an `async fn` passes its state to `spawn_with`.
//!
//! That method takes a `&S` or a `&Shared<S>`. A `&Shared<State>` fits both, so the compiler cannot infer `S`.

use proc_macro2::{Delimiter, Group, Ident, TokenStream, TokenTree};
use quote::quote;
use syn::{Signature, Type};

use super::parse::{is_punct, reference_parameter, split_at_commas, with_stream};
use super::types;

/// Returns a function's body with `cx.spawn_with::<State>(state, …)` for each `cx.spawn_with(state, …)`,
/// or `None` if it has no such call.
pub(crate) fn annotate(signature: &Signature, body: &Group) -> Option<Group> {
    let references = || signature.inputs.iter().filter_map(reference_parameter);
    let (cx, _) = references().find(|(_, ty)| types::is(ty, "Context"))?;
    let (state, ty) =
        references().find_map(|(name, ty)| Some((name, types::argument_of(ty, "Shared")?)))?;
    Parameters { cx, state, ty }.annotate(body)
}

struct Parameters<'a> {
    cx: &'a Ident,
    state: &'a Ident,
    ty: &'a Type,
}

impl Parameters<'_> {
    fn annotate(&self, block: &Group) -> Option<Group> {
        let mut tokens: Vec<TokenTree> = Vec::new();
        let mut is_changed = false;
        for mut token in block.stream() {
            // Arguments stay as they are: in `part.with(|state| …)`, the name has another type.
            if let TokenTree::Group(group) = &mut token {
                if self.is_call(&tokens, group) {
                    let ty = self.ty;
                    tokens.extend(quote!(::<#ty>));
                    is_changed = true;
                } else if matches!(group.delimiter(), Delimiter::Brace | Delimiter::None)
                    && let Some(annotated) = self.annotate(group)
                {
                    *group = annotated;
                    is_changed = true;
                }
            }
            tokens.push(token);
        }

        is_changed.then(|| with_stream(block, TokenStream::from_iter(tokens)))
    }

    fn is_call(&self, before: &[TokenTree], arguments: &Group) -> bool {
        let [.., TokenTree::Ident(cx), dot, TokenTree::Ident(method)] = before else {
            return false;
        };
        cx == self.cx
            && is_punct(dot, '.')
            && method == "spawn_with"
            && *self.state == split_at_commas(arguments.stream())[0].to_string()
    }
}
