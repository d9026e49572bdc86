//! Gives dependencies the same features in each selection of packages. Otherwise Cargo builds them, and
//! all that depends on them, once for `cargo test` and again for each `cargo test -p NAME`.
