//! The tests at the end of the tutorial's programs. `.ci/full how_to` runs the challenge of `ported`, and
//! finds and fixes the bug of `kv_store`.
#![cfg(test)]
#![expect(dead_code, reason = "the function `main` of each program")]

#[path = "bin"]
mod programs {
    mod counter;
    mod echo;
    mod election;
    mod ids;
    mod logs;
    mod overcount;
    mod resend;
    mod sum;
    mod transactions;
    mod votes;
}
