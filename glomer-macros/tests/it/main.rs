//! The expansion of the attributes, compared with files.
//!
//! `expand/NAME.rs` is the code of a user, and `expand/NAME.expanded.rs` its expansion. `BLESS=1
//! cargo test -p glomer-macros` writes the expansions again. Read the difference after
//! that.

// The expansion consists of plain functions, but a crate of attributes cannot export them.
#[path = "../../src/expansion/mod.rs"]
mod expansion;

use std::path::{Path, PathBuf};
use std::{env, fs};

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use syn::{Attribute, File, Item, Meta};

/// Expands every item with one of the attributes in a source file.
fn expand(source: &str) -> String {
    let file = syn::parse_file(source).expect("the source is Rust");
    let items = file.items.into_iter().map(|item| match item {
        Item::Fn(mut function) => {
            let ours = |attribute: &Attribute| {
                ["handler", "every"]
                    .iter()
                    .any(|name| attribute.path().is_ident(name))
            };
            match function.attrs.iter().position(ours) {
                Some(at) => {
                    let attribute = function.attrs.remove(at);
                    let arguments = match &attribute.meta {
                        Meta::List(list) => list.tokens.clone(),
                        _ => TokenStream::new(),
                    };
                    let item = function.to_token_stream();
                    if attribute.path().is_ident("handler") {
                        expansion::handler(arguments, item)
                    } else {
                        expansion::every(arguments, item)
                    }
                }
                None => function.to_token_stream(),
            }
        }
        Item::Impl(mut block) if !block.attrs.is_empty() => {
            block.attrs.retain(|attr| !attr.path().is_ident("handlers"));
            expansion::handlers(TokenStream::new(), block.to_token_stream())
        }
        Item::Struct(owner) if owner.fields.iter().any(|field| !field.attrs.is_empty()) => {
            expansion::parts(owner.to_token_stream())
        }
        item => item.to_token_stream(),
    });
    let expanded: File = syn::parse2(quote!(#(#items)*)).expect("the expansion is Rust");
    let items = expanded.items.into_iter().map(|item| {
        prettyplease::unparse(&File {
            shebang: None,
            frontmatter: None,
            attrs: Vec::new(),
            items: vec![item],
        })
    });
    items.collect::<Vec<String>>().join("\n")
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/expand")
}

/// Compares an expansion with its file, or rewrites the file.
fn check(name: &str) {
    let source = fs::read_to_string(folder().join(format!("{name}.rs"))).unwrap();
    let expanded = expand(&source);
    let file = folder().join(format!("{name}.expanded.rs"));
    if env::var_os("BLESS").is_some() {
        fs::write(&file, expanded).unwrap();
        return;
    }
    let expected = fs::read_to_string(&file).unwrap_or_default();
    assert!(
        expanded == expected,
        "the expansion of {name}.rs differs from {name}.expanded.rs; BLESS=1 rewrites the file:\n{expanded}"
    );
}

#[test]
fn a_handler_becomes_a_message_and_a_registration() {
    check("broadcast");
}

#[test]
fn every_kind_of_function_is_expanded() {
    check("every_kind");
}

#[test]
fn mistakes_leave_the_function_and_its_message() {
    check("mistakes");
}

/// rustc does not expand such blocks, but an editor does.
#[test]
fn an_unfinished_block_keeps_no_attribute_and_has_at_most_one_error() {
    let method = quote!(
        #[handler("read")]
        fn read(&self) {}
    );
    for (block, errors, has_message) in [
        (quote!(impl State< { #method }), 1, false),
        (quote!(impl State { fn #method }), 0, true),
        (
            quote!(impl State { #[every("1s")] fn tick(&self, cx: ) {} #method }),
            1,
            true,
        ),
        (
            quote!(impl State { #[every("1s")] fn tick(&self) { self. let } #method }),
            0,
            true,
        ),
    ] {
        let code = expansion::handlers(TokenStream::new(), block).to_string();
        assert!(
            !code.contains("[handler") && !code.contains("[every"),
            "{code}"
        );
        assert!(code.contains("fn read"), "{code}");
        assert_eq!(code.matches("compile_error").count(), errors, "{code}");
        assert_eq!(code.contains("struct Read"), has_message, "{code}");
    }
}

/// To complete, rust-analyzer compares the expansion with one that has a name at the cursor.
#[test]
fn a_name_at_the_cursor_changes_nothing_else() {
    let [without, with] = [quote!(), quote!(cursor)].map(|name| {
        let block = quote!(impl State { fn tell(&self, cx: &Context) { self.#name cx.log(1); } });
        expansion::handlers(TokenStream::new(), block).to_string()
    });
    assert_eq!(with.replace("cursor ", ""), without);
}

/// Each section of the documentation shows code and, after a marker, its expansion.
#[test]
fn the_documentation_shows_the_expansions_of_its_examples() {
    const MARKER: &str = "<!-- tests/expand.rs keeps this true -->\n";
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/expansion.md");
    let text = fs::read_to_string(&file).unwrap();
    let mut expected = text.clone();
    for section in text.split("\n## ").skip(1) {
        let (example, rest) = section.split_once(MARKER).expect("a section has a marker");
        let code = code_block(example, "").expect("a section begins with an example");
        let visible = code.lines().filter(|line| !line.starts_with("# "));
        let code: String = visible.map(|line| format!("{line}\n")).collect();
        let shown = code_block(rest, "ignore").expect("the expansion follows the marker");
        expected = expected.replacen(shown, &expand(&code), 1);
    }
    if env::var_os("BLESS").is_some() {
        return fs::write(file, expected).unwrap();
    }
    assert!(
        text == expected,
        "an expansion in expansion.md is outdated; BLESS=1 rewrites the file:\n{expected}"
    );
}

/// Returns the first code block of this language in a Markdown text.
fn code_block<'a>(markdown: &'a str, language: &str) -> Option<&'a str> {
    let (_, rest) = markdown.split_once(&format!("```{language}\n"))?;
    let (code, _) = rest.split_once("```")?;
    Some(code)
}
