//! Expands `#[handlers]`: the annotated functions of an `impl` become the table of its type.

use proc_macro2::TokenStream;
use quote::quote;
use syn::Meta;
use syn::spanned::Spanned;

use super::block::{Block, Piece};
use super::errors::Errors;
use super::expand::{self, MessageItems};
use super::model::{Callee, Every, Handler, Owner};
use super::parse::{self, Arguments, Attribute, Function};
use super::{options, part_context, read, task_state, types};

/// The generated code of the functions of an `impl`.
#[derive(Default)]
struct Items {
    /// The message structs.
    public: TokenStream,
    /// The `impl`s of the messages.
    private: TokenStream,
    rows: Vec<TokenStream>,
    /// The types of the messages.
    messages: Vec<TokenStream>,
}

/// The `#[handler]` or `#[every]` of a method.
struct MethodAttribute {
    kind: Attribute,
    meta: Meta,
    /// The condition of its `#[cfg_attr]`, which the compiler evaluates only after `#[handlers]`.
    gate: Option<syn::Attribute>,
}

impl MethodAttribute {
    /// Removes the first such attribute from those of a method, and returns it.
    fn take(attributes: &mut Vec<syn::Attribute>, runtime: &TokenStream) -> Option<Self> {
        for (at, attribute) in attributes.iter_mut().enumerate() {
            if let Some(kind) = parse::ours(attribute.path(), Some(runtime)) {
                let meta = attributes.remove(at).meta;
                let gate = None;
                return Some(Self { kind, meta, gate });
            }
            if let Meta::List(list) = &mut attribute.meta
                && list.path.is_ident("cfg_attr")
                && let Some(found) = Self::take_conditional(&mut list.tokens, runtime)
            {
                return Some(found);
            }
        }
        None
    }

    /// Like `take`, for the arguments of a `#[cfg_attr]`.
    fn take_conditional(arguments: &mut TokenStream, runtime: &TokenStream) -> Option<Self> {
        let mut parts = parse::split_at_commas(arguments.clone());
        let (at, kind, meta) = parts.iter().enumerate().skip(1).find_map(|(at, part)| {
            let meta: Meta = syn::parse2(part.clone()).ok()?;
            Some((at, parse::ours(meta.path(), Some(runtime))?, meta))
        })?;
        let condition = &parts[0];
        let gate = Some(syn::parse_quote!(#[cfg(#condition)]));
        // The compiler warns of a `cfg_attr` without attributes.
        parts[at] = quote!(allow(dead_code));
        *arguments = quote!(#(#parts),*);
        Some(Self { kind, meta, gate })
    }
}

/// Expands `#[handlers(arguments)] item`.
pub(crate) fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut errors = Errors::default();
    let Some(mut block) = Block::split(item.clone()) else {
        errors.at_span(
            proc_macro2::Span::call_site(),
            "`#[handlers]` goes on an `impl`, such as `impl State { … }`; a free function takes \
             `#[handler(\"…\")]`",
        );
        let errors = errors.into_tokens();
        return quote!(#item #errors);
    };
    let (runtime, is_sealed) = read_options(arguments, &mut errors);
    let head = match block.head() {
        Ok(head) => head,
        Err(error) => return without_handlers(block, &runtime, &error),
    };

    let owner = Owner {
        runtime,
        ty: (*head.self_ty).clone(),
        generics: head.generics.clone(),
    };
    if let Some((name, _)) = &head.trait_ {
        errors.at(
            name,
            "`#[handlers]` goes on the type's own `impl`: move the handlers there, and call the \
             trait's methods from them",
        );
    }
    for lifetime in head.generics.lifetimes() {
        errors.at(
            lifetime,
            "a node owns its state: use a type without lifetimes",
        );
    }
    let can_be_part = errors.is_empty();
    let mut items = Items::default();
    for piece in &mut block.pieces {
        match piece {
            Piece::Method(method) => {
                items.add(method, &owner, &mut errors);
                part_context::insert(method, &owner.runtime);
            }
            Piece::Attributes { attrs, rest } => {
                if let Some(attribute) = MethodAttribute::take(attrs, &owner.runtime) {
                    // This fails, and reports why.
                    parse::function(attribute.kind, rest.clone(), &mut errors);
                }
            }
            Piece::Token(_) => {}
        }
    }

    let Items {
        public,
        private,
        rows,
        messages,
    } = items;
    // After an error, the type is still a part, so that its owners cause no further errors.
    let rows = if errors.is_empty() { &rows[..] } else { &[] };
    let table = can_be_part.then(|| table(&owner, rows, &messages, is_sealed));
    let runtime = &owner.runtime;
    let errors = errors.into_tokens();
    quote! {
        #block
        #public
        const _: () = {
            use #runtime::__private;
            #private
            #table
        };
        #errors
    }
}

/// Emits a block whose type is unreadable. Each attribute that stayed would ask for `#[handlers]`.
fn without_handlers(mut block: Block, runtime: &TokenStream, error: &syn::Error) -> TokenStream {
    for piece in &mut block.pieces {
        match piece {
            Piece::Method(method) => MethodAttribute::take(&mut method.attrs, runtime),
            Piece::Attributes { attrs, .. } => MethodAttribute::take(attrs, runtime),
            Piece::Token(_) => None,
        };
    }
    let error = error.to_compile_error();
    quote!(#block #error)
}

/// Returns the path of the runtime, and whether the part is sealed.
fn read_options(arguments: TokenStream, errors: &mut Errors) -> (TokenStream, bool) {
    const ONLY: &str =
        "the options of `#[handlers]` are `sealed` and `crate = path::of::glomer_runtime`";
    let arguments = Arguments::split(arguments);
    let mut runtime = quote!(::glomer_runtime);
    let mut is_sealed = false;
    for word in arguments.positional {
        if word.to_string() == "sealed" {
            is_sealed = true;
        } else {
            errors.at(word, ONLY);
        }
    }
    for (name, value) in arguments.named {
        if name == "crate" {
            runtime = options::runtime(&name, value, errors);
        } else {
            errors.at(name, ONLY);
        }
    }
    (runtime, is_sealed)
}

impl Items {
    /// Adds a method if it has `#[handler]` or `#[every]`, and removes that attribute.
    fn add(&mut self, method: &mut Function, owner: &Owner, errors: &mut Errors) {
        let Some(attribute) = MethodAttribute::take(&mut method.attrs, &owner.runtime) else {
            return;
        };
        let MethodAttribute { kind, meta, gate } = attribute;
        let arguments = match &meta {
            Meta::List(list) => list.tokens.clone(),
            _ => TokenStream::new(),
        };
        parse::check(method, errors);
        method.position = meta.path().span();
        match kind {
            Attribute::Handler => {
                let mut handler = read::handler(arguments, method, Some(owner), errors);
                handler.callee.gates.extend(gate);
                self.add_handler(&handler);
            }
            Attribute::Every => {
                if let Some(mut every) = read::every(arguments, method, Some(owner), errors) {
                    every.callee.gates.extend(gate);
                    self.add_every(&every);
                }
            }
        }
        if let Some(body) = task_state::annotate(&method.sig, &method.body) {
            method.body = body;
        }
    }

    fn add_handler(&mut self, handler: &Handler) {
        let Some(message) = &handler.message else {
            return;
        };
        let Callee { gates, allow, .. } = &handler.callee;
        let MessageItems {
            public,
            hidden,
            message_impl,
            other_impls,
        } = expand::message(handler, message);
        self.public.extend(public);
        self.private.extend(quote! {
            #hidden
            #(#gates)*
            const _: () = { #message_impl #other_impls };
        });
        let wire_type = &handler.wire_type;
        self.messages.push(quote!(#(#gates)* #wire_type));
        let fields = expand::handler_fields(handler, message);
        let check = expand::alias_check(&handler.reply);
        self.rows.push(quote! {
            #(#gates)*
            #allow
            __private::Registration::handler(const { &__private::Handler::<Self> { #fields } }) #check
        });
    }

    fn add_every(&mut self, every: &Every) {
        let Callee { gates, allow, .. } = &every.callee;
        let fields = expand::every_fields(every);
        self.rows.push(quote! {
            #(#gates)*
            #allow
            __private::Registration::every(const { &__private::Every::<Self> { #fields } })
        });
    }
}

/// Generates the table of a type, and registers it unless the `impl` is generic.
fn table(
    owner: &Owner,
    rows: &[TokenStream],
    messages: &[TokenStream],
    is_sealed: bool,
) -> TokenStream {
    let ty = &owner.ty;
    let mut generics = owner.generics.clone();
    for name in owner.generics.type_params().map(|param| &param.ident) {
        let bounds = &mut generics.make_where_clause().predicates;
        bounds.push(syn::parse_quote!(#name: 'static));
    }
    let (parameters, _, bounds) = generics.split_for_impl();

    let registration = if generics.params.is_empty() {
        quote!(<#ty as __private::Part>::TABLE)
    } else {
        let name = types::named(ty).map(|(name, _)| name.to_string());
        let name = name.unwrap_or_default();
        quote!(__private::GenericType { name: #name, messages: &[#(#messages),*] })
    };
    let seal = is_sealed.then(|| quote!(.sealed()));
    let submit = expand::submit(registration);

    quote! {
        #[allow(unused_imports)]
        use __private::NoParts as _;
        impl #parameters __private::WriteOneHandlersImplPerTypeAndFreeFunctionsElsewhere for #ty #bounds {}
        impl #parameters __private::Part for #ty #bounds {
            const TABLE: __private::Table = __private::Table::new::<Self>(
                const { &__private::as_text!(Self) },
                Self::__glomer_parts,
                const { &[#(#rows),*] },
            ) #seal;
        }
        #submit
    }
}
