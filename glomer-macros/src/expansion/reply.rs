//! Reads the return type of a function, which is the type of the reply.

use syn::{ReturnType, Type};

use super::errors::Errors;
use super::model::{Owner, ReplyType};
use super::options::Options;
use super::types::{self, show};

/// Reads the return type of a handler. A type that cannot be a reply becomes `()`.
pub(crate) fn read(
    output: &ReturnType,
    options: &Options,
    owner: Option<&Owner>,
    errors: &mut Errors,
) -> ReplyType {
    let unit: Type = syn::parse_quote!(());
    let ty = &match output {
        ReturnType::Default => unit.clone(),
        ReturnType::Type(_, ty) => types::outside(types::bare(ty), owner.map(|owner| &owner.ty)),
    };

    let (reply, output) = match types::named(ty) {
        Some((name, arguments)) if name == "Result" => match arguments[..] {
            [reply, error] => (
                reply,
                ReplyType::Result(reply.clone(), Box::new(error.clone())),
            ),
            [reply] => (reply, ReplyType::Alias(ty.clone())),
            _ => (ty, ReplyType::Value(ty.clone())),
        },
        _ => (ty, ReplyType::Value(ty.clone())),
    };

    if !check(types::bare(reply), options, errors) {
        ReplyType::Value(unit)
    } else if types::borrows(ty) {
        ReplyType::Borrowed {
            owned: types::owned_reply(reply),
            is_result: !matches!(output, ReplyType::Value(_)),
        }
    } else {
        output
    }
}

/// Returns `false` if the generated code cannot name this type.
fn check(reply: &Type, options: &Options, errors: &mut Errors) -> bool {
    let value = match reply {
        Type::Reference(reference) => types::bare(&reference.elem),
        _ => reply,
    };
    match value {
        Type::ImplTrait(_) | Type::TraitObject(_) => {
            errors.at(
                reply,
                "the sender of the request must know the type of the reply: name the type that you return",
            );
            return false;
        }
        Type::Never(_) => {
            errors.at(
                reply,
                "a handler must return: use `()` for a reply without fields",
            );
            return false;
        }
        _ => {}
    }

    match &options.reply {
        Some(field) if types::is_unit(reply) => errors.at(
            field,
            "`reply` names the field of a value, but the function returns no value: return one, or \
             remove `reply`",
        ),
        None if types::is_not_a_map(reply) => errors.at(
            reply,
            format!(
                "a reply has named fields, but `{}` has none: name the field that the protocol has for it, \
                 `#[handler(\"{}\", reply = \"…\")]`",
                show(reply),
                options.wire_type
            ),
        ),
        _ => {}
    }
    true
}

/// Returns whether a periodic function returns a `Result`. Reports an error if it returns a value.
pub(crate) fn is_result_of_every(output: &ReturnType, errors: &mut Errors) -> bool {
    let ReturnType::Type(_, ty) = output else {
        return false;
    };
    let is_result = types::named(ty).is_some_and(|(name, arguments)| {
        name == "Result" && arguments.first().is_none_or(|value| types::is_unit(value))
    });
    if !is_result && !types::is_unit(ty) {
        errors.at(
            ty,
            "a periodic function has no request to reply to: return nothing, or \
             `Result<(), Error>`",
        );
    }
    is_result
}
