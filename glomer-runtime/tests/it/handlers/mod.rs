//! Handlers, timers and tasks.

mod advice;
mod custom_errors;
mod dynamic_errors;
mod fragments;
mod life;
mod mock;
mod periodic;
mod refusals;
mod replies;
mod rules;
mod spawn_with;
mod tasks;
mod timers;
mod turns;
mod unhandled;
