//! Tests of `Test`. This program must link neither the workbench nor `glomer-checkers`, as those of users do not.

mod engine;
mod in_process;
mod replica;
mod reports;
mod search;
