//! Generates code from the model.
//!
//! The generated code uses `glomer_runtime::__private`, so that the output of `cargo expand` stays
//! readable. Each type that must implement a trait occurs there once, as the user wrote it. So the
//! compiler reports a missing trait once, at the user's type.

use std::time::Duration;

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Attribute, Type, Visibility};

use super::model::{Body, Callee, Every, Field, Handler, Message, Parameter, ReplyType, Time};
use super::{generic, parameters, types};

/// The maximum number of fields that the runtime reads and writes without serde's derives.
const MAX_FIELDS: usize = 12;

/// The generated code of a message.
pub(crate) struct MessageItems {
    /// The struct, for the module of the handler.
    pub(crate) public: TokenStream,
    /// The struct, if only the runtime needs it.
    pub(crate) hidden: TokenStream,
    pub(crate) message_impl: TokenStream,
    pub(crate) other_impls: TokenStream,
}

/// Generates the struct of a message and its `impl`s.
pub(crate) fn message(handler: &Handler, message: &Message) -> MessageItems {
    let gates = &handler.callee.gates;
    let docs = documentation(&message.docs, &message.vis, || {
        format!(" The message `{}`.", handler.wire_type)
    });
    let (definition, impls) = match &message.generics {
        Some(generics) => generic::message(&handler.runtime, message, generics, &fields(message)),
        None => (
            message_struct(handler, message),
            [standard_impls(message), serde_impls(message)]
                .into_iter()
                .collect(),
        ),
    };
    let check = field_check(&handler.runtime, message).map(|check| quote!(#(#gates)* #check));
    let definition = quote!(#check #(#gates)* #(#docs)* #definition);
    let (public, hidden) = if message.is_hidden {
        (TokenStream::new(), definition)
    } else {
        (definition, TokenStream::new())
    };
    MessageItems {
        public,
        hidden,
        message_impl: message_impl(handler, message),
        other_impls: impls,
    }
}

/// Generates the items of a free function with `#[handler]`. Only a handler without errors is
/// registered.
pub(crate) fn handler(handler: &Handler, register: bool) -> TokenStream {
    let Some(model) = &handler.message else {
        return TokenStream::new();
    };
    let Callee { gates, allow, .. } = &handler.callee;
    let runtime = &handler.runtime;
    let MessageItems {
        public,
        hidden,
        message_impl,
        other_impls,
    } = message(handler, model);

    let (handler_const, submit) = if register {
        let state = state_type(&handler.callee);
        let fields = handler_fields(handler, model);
        let state_check = state_check(&handler.callee);
        let alias_check = alias_check(&handler.reply);
        (
            quote!(const HANDLER: &__private::Handler<#state> = &__private::Handler { #fields };),
            submit(quote!(__private::Registration::handler(HANDLER) #state_check #alias_check)),
        )
    } else {
        (TokenStream::new(), TokenStream::new())
    };

    quote! {
        #public
        #(#gates)*
        #allow
        const _: () = {
            use #runtime::__private;
            #hidden
            #message_impl
            #handler_const
            #other_impls
            #submit
        };
    }
}

/// Registers a function or a table, without warnings that the macro of another crate may cause here.
pub(crate) fn submit(registration: TokenStream) -> TokenStream {
    quote! {
        #[allow(warnings)]
        const _: () = {
            __private::submit!(#registration);
        };
    }
}

/// Makes the compiler check that the state type is not an alias of a type of the runtime, or gives
/// a function without a state to every node.
fn state_check(callee: &Callee) -> TokenStream {
    match &callee.state {
        Some(ty) => quote!(.check(__private::as_state!(#ty))),
        None => quote!(.for_every_node()),
    }
}

/// Makes the compiler find out how to show the state as text.
fn show(callee: &Callee) -> TokenStream {
    match &callee.state {
        // The table of a type shows it for its methods.
        Some(ty) if !callee.is_method => quote!(__private::as_text!(#ty)),
        _ => quote!(__private::Option::None),
    }
}

/// Makes the compiler check that the reply type is not an alias of `Result`.
pub(crate) fn alias_check(reply: &ReplyType) -> Option<TokenStream> {
    match reply {
        ReplyType::Value(ty @ Type::Path(_)) => Some(quote!(.check(__private::as_reply!(#ty)))),
        _ => None,
    }
}

/// Generates the items of a free function with `#[every]`.
pub(crate) fn every(every: &Every) -> TokenStream {
    let runtime = &every.runtime;
    let Callee { gates, allow, .. } = &every.callee;
    let state = state_type(&every.callee);
    let fields = every_fields(every);
    let check = state_check(&every.callee);
    let submit = submit(quote!(__private::Registration::every(EVERY) #check));
    quote! {
        #(#gates)*
        #allow
        const _: () = {
            use #runtime::__private;
            const EVERY: &__private::Every<#state> = &__private::Every { #fields };
            #submit
        };
    }
}

/// Generates the fields of the runtime's `Every`.
pub(crate) fn every_fields(every: &Every) -> TokenStream {
    let callee = &every.callee;
    let name = callee.name.unraw().to_string();
    let [tick, state, cx] = locals(callee, every.can_fail);
    let (method, has_cells, call) = call(callee, |output| {
        if every.can_fail {
            quote!(__private::log_failure(&#cx, #output))
        } else {
            output
        }
    });
    let method = if every.overlaps {
        quote!(overlap)
    } else {
        method
    };
    let location = location(callee);
    let period = period(every);
    let show = show(callee);
    quote! {
        name: #name,
        #location
        period: #period,
        show: #show,
        run: |#tick| #tick.#method(#has_cells |#state, #cx| #call),
    }
}

fn location(callee: &Callee) -> TokenStream {
    let here = quote_spanned!(callee.position=> __private::Location::here());
    quote!(location: #here,)
}

fn period(every: &Every) -> TokenStream {
    if let (Time::Literal(period), None) = (&every.period, &every.jitter) {
        let period = duration(*period);
        return quote!(__private::Period::Fixed(#period));
    }
    let state = every.callee.state_name.clone();
    let state = state.unwrap_or_else(|| Ident::new("state", Span::mixed_site()));
    let [period, jitter] = [Some(&every.period), every.jitter.as_ref()].map(|time| match time {
        None => quote!(__private::Duration::ZERO),
        Some(Time::Literal(literal)) => duration(*literal),
        Some(Time::Expression(code)) if every.callee.is_method => {
            types::replace(code.clone(), "self", &state)
        }
        Some(Time::Expression(code)) => code.clone(),
    });
    let state = if parameters::mentions(quote!(#period, #jitter), &state) {
        quote!(#state)
    } else {
        quote!(_)
    };
    quote!(__private::Period::Computed(|#state| (#period, #jitter)))
}

/// Returns the state type of the node: `()` for a function without a state parameter.
fn state_type(callee: &Callee) -> TokenStream {
    match &callee.state {
        Some(ty) => quote!(#ty),
        None => quote!(()),
    }
}

fn duration(period: Duration) -> TokenStream {
    let micros = period.as_micros() as u64;
    let (unit, count) = match (micros % 1_000_000, micros % 1_000) {
        (0, _) => ("from_secs", micros / 1_000_000),
        (_, 0) => ("from_millis", micros / 1_000),
        _ => ("from_micros", micros),
    };
    let unit = Ident::new(unit, Span::call_site());
    let count = proc_macro2::Literal::u64_unsuffixed(count);
    quote!(__private::Duration::#unit(#count))
}

/// Makes the compiler check the types of fields, if serde's derives would report them many times.
fn field_check(runtime: &TokenStream, message: &Message) -> Option<TokenStream> {
    let (Body::Fields(fields), None) = (&message.body, &message.generics) else {
        return None;
    };
    let checked = fields.iter().filter(|field| uses_own_traits(field));
    let checked: Vec<&Type> = checked.map(|field| &field.ty).collect();
    (uses_derives(fields) && !checked.is_empty())
        .then(|| quote!(const _: () = { #(#runtime::__private::field::<#checked>();)* };))
}

/// Generates the declarations of the named fields of a message.
fn fields(message: &Message) -> Vec<TokenStream> {
    let Body::Fields(fields) = &message.body else {
        return Vec::new();
    };
    let vis = &message.vis;
    let declare = |field: &Field| {
        let Field {
            name, ty, serde, ..
        } = field;
        let docs = documentation(&field.docs, vis, || {
            format!(" The field `{}`.", name.unraw())
        });
        quote!(#(#docs)* #(#serde)* #vis #name: #ty)
    };
    fields.iter().map(declare).collect()
}

fn message_struct(handler: &Handler, message: &Message) -> TokenStream {
    let runtime = &handler.runtime;
    let Message {
        name, vis, body, ..
    } = message;
    let declarations = fields(message);

    match body {
        Body::Fields(fields) => {
            let derives = if uses_derives(fields) {
                let path = types::show(quote!(#runtime::__private::serde));
                quote! {
                    #[derive(
                        Clone,
                        Debug,
                        #runtime::__private::serde::Serialize,
                        #runtime::__private::serde::Deserialize
                    )]
                    #[serde(crate = #path)]
                }
            } else if custom_types(fields).is_empty() {
                quote!(#[derive(Clone, Debug)])
            } else {
                TokenStream::new()
            };
            quote! {
                #derives
                #vis struct #name { #(#declarations),* }
            }
        }
        Body::Whole(ty) => quote! {
            #[derive(Clone, Debug)]
            #vis struct #name<Body = #ty>(#vis Body);
        },
    }
}

/// Returns the user's documentation. A public item without any gets a short text.
fn documentation(
    written: &[Attribute],
    vis: &Visibility,
    otherwise: impl FnOnce() -> String,
) -> Vec<Attribute> {
    if written.is_empty() && matches!(vis, Visibility::Public(_)) {
        let text = otherwise();
        return vec![syn::parse_quote!(#[doc = #text])];
    }
    written.to_vec()
}

fn message_impl(handler: &Handler, message: &Message) -> TokenStream {
    let wire_type = &handler.wire_type;
    let reply_type = format!("{wire_type}_ok");
    let reply_field = handler.reply_field.as_ref().map(|field| {
        quote! {
            const REPLY_FIELD: __private::Option<&'static str> = __private::Some(#field);
        }
    });
    let reply = match &handler.reply {
        ReplyType::Value(ty) | ReplyType::Result(ty, _) | ReplyType::Borrowed { owned: ty, .. } => {
            quote!(#ty)
        }
        ReplyType::Alias(ty) => quote!(<#ty as __private::AnyResult>::Reply),
    };

    let name = &message.name;
    let reads = matches!(message.body, Body::Whole(_)).then(|| {
        // Without an argument, the struct has the body that the handler reads.
        let read = message
            .generics
            .as_ref()
            .map_or(quote!(#name), |_| quote!(Self));
        quote!(
            const READS: __private::Reads = __private::reads!(#read);
        )
    });

    let (generics, message) = match (&message.generics, &message.body) {
        (Some(generics), _) => {
            let mut generics = generics.clone();
            let bounds = &mut generics.make_where_clause().predicates;
            bounds.push(syn::parse_quote!(#reply: 'static));
            let (parameters, arguments, bounds) = generics.split_for_impl();
            (quote!(#parameters), quote!(#name #arguments #bounds))
        }
        (None, Body::Fields(_)) => (TokenStream::new(), quote!(#name)),
        // A sender can use any body that serializes like the one that the handler reads.
        (None, Body::Whole(_)) => (quote!(<Body>), quote!(#name<Body>)),
    };

    quote! {
        impl #generics __private::Message for #message {
            const TYPE: &'static str = #wire_type;
            const REPLY_TYPES: &'static [&'static str] = &[#reply_type];
            #reply_field
            #reads
            type Reply = #reply;
        }
    }
}

/// Generates the fields of the runtime's `Handler`.
pub(crate) fn handler_fields(handler: &Handler, message: &Message) -> TokenStream {
    let Handler {
        callee, wire_type, ..
    } = handler;
    let name = callee.name.unraw().to_string();

    let message_name = &message.name;
    let message_type = match (&message.generics, &message.body) {
        (Some(generics), _) => {
            let (_, arguments, _) = generics.split_for_impl();
            quote!(#message_name #arguments)
        }
        (None, Body::Fields(_)) => quote!(#message_name),
        // A missing trait is one that the type of the body lacks.
        (None, Body::Whole(ty)) => spanned_like(ty, quote!(#message_name<#ty>)),
    };
    let types = match &handler.reply {
        ReplyType::Value(reply) => quote!(reply::<#message_type, #reply>),
        ReplyType::Result(reply, error) => quote!(result::<#message_type, #reply, #error, _>),
        ReplyType::Alias(ty) => {
            let [reply, error] = [quote!(Reply), quote!(Error)]
                .map(|part| spanned_like(ty, quote!(<#ty as __private::AnyResult>::#part)));
            quote!(result::<#message_type, #reply, #error, _>)
        }
        ReplyType::Borrowed { .. } => quote!(borrowing::<#message_type>),
    };

    let borrows = matches!(handler.reply, ReplyType::Borrowed { .. });
    let [call_local, state_local, context_local] = locals(callee, borrows);
    let (method, has_cells, call) = call(callee, |output| {
        let send = match handler.reply {
            ReplyType::Borrowed {
                is_result: true, ..
            } => quote!(send_result::<#message_type, _>),
            ReplyType::Borrowed { .. } => quote!(send_reply::<#message_type>),
            _ => return output,
        };
        quote!(__private::#send(&#context_local, #output))
    });
    let takes_message = callee
        .parameters
        .iter()
        .any(|parameter| matches!(parameter, Parameter::Field(_) | Parameter::Body));
    let message_local = local(takes_message, "message");

    let location = location(callee);
    let show = show(callee);
    let from = Ident::new(handler.from, Span::call_site());
    quote! {
        message: #wire_type,
        from: __private::Senders::#from,
        name: #name,
        #location
        show: #show,
        run: |#call_local| #call_local.#types().#method(
            #has_cells |#state_local, #context_local, #message_local| #call
        ),
    }
}

/// Returns the method by which the runtime runs the function, its first argument if it has several,
/// and the call with the names of `locals`. `finish` adds code that takes the function's output.
fn call(
    callee: &Callee,
    finish: impl FnOnce(TokenStream) -> TokenStream,
) -> (TokenStream, Option<TokenStream>, TokenStream) {
    let name = &callee.name;
    let owner = callee.is_method.then(|| quote!(Self::));
    let lend = callee.is_async.then(|| quote!(&));
    let [state, context, message] = ["state", "cx", "message"].map(|name| local(true, name));
    let arguments = callee.parameters.iter().map(|parameter| match parameter {
        Parameter::State => quote!(#lend #state),
        Parameter::Context => quote!(#lend #context),
        Parameter::Field(field) => quote!(#message.#field),
        Parameter::Body => quote!(__private::Body(#message.0)),
    });

    let wait = callee.is_async.then(|| quote!(.await));
    let call = finish(quote!(#owner #name(#(#arguments),*) #wait));

    if callee.is_async {
        (quote!(wait), None, quote!(async move { #call }))
    } else if callee.changes_state {
        (quote!(sync), None, call)
    } else {
        let state = state_type(callee);
        let has_cells = quote!(__private::has_cells!(#state),);
        (quote!(read), Some(has_cells), call)
    }
}

/// Returns the local variables of the call, the state and the context.
fn locals(callee: &Callee, needs_context: bool) -> [TokenStream; 3] {
    let takes = |wanted: fn(&Parameter) -> bool| callee.parameters.iter().any(wanted);
    [
        local(true, "call"),
        local(
            takes(|parameter| matches!(parameter, Parameter::State)),
            "state",
        ),
        local(
            needs_context || takes(|parameter| matches!(parameter, Parameter::Context)),
            "cx",
        ),
    ]
}

/// Returns a local variable that cannot clash with the user's names, or `_`.
fn local(used: bool, name: &str) -> TokenStream {
    if used {
        Ident::new(name, Span::mixed_site()).into_token_stream()
    } else {
        quote!(_)
    }
}

fn uses_derives(fields: &[Field]) -> bool {
    fields.len() > MAX_FIELDS || fields.iter().any(|field| !field.serde.is_empty())
}

/// Returns the types of fields that may lack a trait that a message derives.
fn custom_types(fields: &[Field]) -> Vec<&Type> {
    let types = fields.iter().map(|field| &field.ty);
    types.filter(|ty| !types::is_standard(ty)).collect()
}

/// Returns whether serde reads and writes a field by its type, not by functions of the user.
fn uses_own_traits(field: &Field) -> bool {
    const OTHERWISE: [&str; 4] = ["with", "skip", "getter", "bound"];
    !types::is_standard(&field.ty)
        && !field.serde.iter().any(|attribute| {
            let words = types::show(attribute);
            OTHERWISE.iter().any(|word| words.contains(word))
        })
}

/// Returns the condition of an `impl` whose fields may lack a trait. The compiler then reports this
/// once.
fn condition(types: &[&Type]) -> Option<TokenStream> {
    (!types.is_empty()).then(|| quote!(where #(for<'a> #types: __private::FieldOf<'a>),*))
}

/// Generates `Clone` and `Debug` for a message with fields that may lack them. The derives would
/// cause an error for each.
fn standard_impls(message: &Message) -> TokenStream {
    let (name, fields) = match &message.body {
        Body::Fields(fields) if !uses_derives(fields) && !custom_types(fields).is_empty() => {
            (&message.name, fields)
        }
        _ => return TokenStream::new(),
    };
    let condition = condition(&custom_types(fields));
    let text = name.unraw().to_string();
    let names: Vec<&Ident> = fields.iter().map(|field| &field.name).collect();
    let texts = names.iter().map(|name| name.unraw().to_string());
    quote! {
        impl __private::Clone for #name #condition {
            fn clone(&self) -> Self {
                #name { #(#names: __private::Clone::clone(&self.#names)),* }
            }
        }
        impl __private::Debug for #name #condition {
            fn fmt(&self, output: &mut __private::Formatter<'_>) -> __private::Formatted {
                output.debug_struct(#text) #(.field(#texts, &self.#names))* .finish()
            }
        }
    }
}

fn serde_impls(message: &Message) -> TokenStream {
    let name = &message.name;
    match &message.body {
        Body::Fields(fields) if uses_derives(fields) => TokenStream::new(),
        Body::Fields(fields) => {
            let wire_names: Vec<String> = fields
                .iter()
                .map(|field| field.name.unraw().to_string())
                .collect();
            let names: Vec<&Ident> = fields.iter().map(|field| &field.name).collect();
            let types = fields.iter().map(|field| &field.ty);
            let (types, tuple) = match names[..] {
                [] => (TokenStream::new(), quote!(())),
                _ => (quote!(::<#(#types,)* _>), quote!((#(#names,)*))),
            };
            let condition = condition(&custom_types(fields));
            quote! {
                impl __private::Serialize for #name #condition {
                    fn serialize<Serializer: __private::Serializer>(
                        &self,
                        output: Serializer,
                    ) -> __private::Result<Serializer::Ok, Serializer::Error> {
                        __private::Fields(&[#(#wire_names),*])
                            .write #types (output, #(&self.#names),*)
                    }
                }
                impl<'de> __private::Deserialize<'de> for #name {
                    fn deserialize<Deserializer: __private::Deserializer<'de>>(
                        input: Deserializer,
                    ) -> __private::Result<Self, Deserializer::Error> {
                        __private::Fields(&[#(#wire_names),*])
                            .read #types (input)
                            .map(|#tuple| #name { #(#names),* })
                    }
                }
            }
        }
        Body::Whole(_) => quote! {
            impl<Body: __private::Serialize> __private::Serialize for #name<Body> {
                fn serialize<Serializer: __private::Serializer>(
                    &self,
                    output: Serializer,
                ) -> __private::Result<Serializer::Ok, Serializer::Error> {
                    self.0.serialize(output)
                }
            }
            impl<'de, Body: __private::ReadBody<'de>> __private::Deserialize<'de> for #name<Body> {
                fn deserialize<Deserializer: __private::Deserializer<'de>>(
                    input: Deserializer,
                ) -> __private::Result<Self, Deserializer::Error> {
                    Body::deserialize(input).map(#name)
                }
            }
        },
    }
}

/// Returns tokens with the span of `source`, so that compiler errors point there.
///
/// The compiler takes an expression or a type to reach from its first token to its last.
fn spanned_like(source: &Type, tokens: TokenStream) -> TokenStream {
    let spans: Vec<Span> = source
        .to_token_stream()
        .into_iter()
        .map(|token| token.span())
        .collect();
    let mut tokens: Vec<TokenTree> = tokens.into_iter().collect();
    if let ([first, ..], [.., last]) = (&mut tokens[..], &spans[..]) {
        first.set_span(spans[0]);
        tokens
            .last_mut()
            .expect("the first token exists")
            .set_span(*last);
    }
    tokens.into_iter().collect()
}
