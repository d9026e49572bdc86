//! Creates the model of a function from its attribute and its signature.

use proc_macro2::TokenStream;

use super::errors::Errors;
use super::model::{Every, Handler, Message, Owner};
use super::parse::{Attribute, Function};
use super::{generic, options, parameters, reply};

/// Reads a function with `#[handler(arguments)]`. A method has an owner.
pub(crate) fn handler(
    arguments: TokenStream,
    function: &mut Function,
    owner: Option<&Owner>,
    errors: &mut Errors,
) -> Handler {
    let options = options::handler(arguments, &function.sig.ident, owner, errors);
    let parameters = parameters::read(Attribute::Handler, function, owner, errors);
    let reply = reply::read(&function.sig.output, &options, owner, errors);
    let name = options::message_name(&options, function, errors);
    let message = name.zip(parameters.body).map(|(name, body)| Message {
        is_hidden: name == options::HIDDEN,
        generics: owner.and_then(|owner| generic::parameters(owner, &body, &reply)),
        name,
        docs: function.attributes("doc"),
        vis: function.vis.clone(),
        body,
    });
    Handler {
        runtime: options.runtime,
        message,
        callee: parameters.callee,
        wire_type: options.wire_type,
        from: options.from,
        reply_field: options.reply.map(|field| field.value()),
        reply,
    }
}

/// Reads a function with `#[every(arguments)]`. Returns `None` if it has no valid period.
pub(crate) fn every(
    arguments: TokenStream,
    function: &mut Function,
    owner: Option<&Owner>,
    errors: &mut Errors,
) -> Option<Every> {
    let is_async = function.sig.asyncness.is_some();
    let options = options::every(arguments, is_async, owner, errors);
    let callee = parameters::read(Attribute::Every, function, owner, errors).callee;
    let can_fail = reply::is_result_of_every(&function.sig.output, errors);
    Some(Every {
        runtime: options.runtime,
        callee,
        period: options.period?,
        jitter: options.jitter,
        overlaps: options.overlaps,
        can_fail,
    })
}
