//! The compiler errors for mistakes in the use of the attributes.
//!
//! Each file of `cases/` has all variants of one mistake, and the file beside it has the errors.
//! `TRYBUILD=overwrite cargo test -p glomer-ui` writes them again. Read the
//! difference after that.

#[test]
fn every_mistake_has_a_compiler_error_at_its_place() {
    trybuild::TestCases::new().compile_fail("cases/*.rs");
}
