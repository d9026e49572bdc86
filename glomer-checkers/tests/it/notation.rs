//! Operations of every shape get a notation in histories, and are read back from it.

use glomer_checkers::edn::Edn;
use glomer_checkers::history::notation::{Notation, NotedOp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(Option<u64>),
    Swap(u64, u64),
    GetID,
    CasOrCreate { from: Option<String>, to: String },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Plain {
    id: u64,
    name: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct One {
    id: u64,
}

fn noted<T>(op: &T) -> String
where
    T: Serialize + DeserializeOwned + std::fmt::Debug + PartialEq,
{
    let noted = NotedOp::note(op).unwrap();
    assert_eq!(<T as NotedOp>::read(&noted).as_ref(), Ok(op));
    // The notation reads the same after a conversion to JSON and back.
    let again = Notation::new(
        noted.f.as_str(),
        Edn::from_json(&serde_json::to_string(&noted.value).unwrap()).unwrap(),
    );
    assert_eq!(<T as NotedOp>::read(&again).as_ref(), Ok(op));
    format!("{} {}", noted.f, noted.value)
}

#[test]
fn operations_are_noted_by_their_variants_and_read_back() {
    assert_eq!(noted(&Op::Read), "read nil");
    assert_eq!(noted(&Op::Write(Some(3))), "write 3");
    assert_eq!(noted(&Op::Write(None)), "write nil");
    assert_eq!(noted(&Op::GetID), "get-id nil");
    // Stored runs have a hyphen before each capital.
    assert_eq!(
        NotedOp::read(&Notation::new("get-i-d", Edn::Nil)),
        Ok(Op::GetID)
    );
    assert_eq!(noted(&Op::Swap(1, 2)), "swap [1 2]");
    let cas = Op::CasOrCreate {
        from: None,
        to: "a".to_owned(),
    };
    assert_eq!(noted(&cas), r#"cas-or-create {:from nil, :to "a"}"#);
    let plain = Plain {
        id: 1,
        name: "a".to_owned(),
    };
    assert_eq!(noted(&plain), r#"op {:id 1, :name "a"}"#);
    assert_eq!(noted(&One { id: 1 }), "id 1");
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Word(String);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct SnakeCase {
    lock_id: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Op(Op),
    Pair { left_one: u64, right: u64 },
    Single { lock_id: u64 },
    Text(String),
    Nothing,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Tagged {
    ReadAll,
    WriteOne { value: u64 },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Named {
    Op,
    Other(Option<u64>),
}

/// Covers every kind of type that serde supports.
#[test]
fn operations_of_all_shapes_are_read_back() {
    assert_eq!(noted(&SnakeCase { lock_id: 3 }), "lock-id 3");
    assert_eq!(noted(&Word("Hello".to_owned())), r#"op "Hello""#);
    assert_eq!(noted(&"Hello".to_owned()), r#"op "Hello""#);
    assert_eq!(noted(&Some(Op::Write(Some(3)))), "write 3");
    assert_eq!(noted(&Some(3_u64)), "op 3");
    assert_eq!(noted(&None::<Op>), "op nil");
    assert_eq!(noted(&Some(Named::Op)), r#"op "Op""#);
    assert_eq!(noted(&Named::Other(None)), "other nil");
    assert_eq!(noted(&vec![1_u8, 2]), "op [1 2]");
    assert_eq!(noted(&u128::MAX), format!("op {}N", u128::MAX));
    assert_eq!(noted(&()), "op nil");
    assert_eq!(
        noted(&(0.1_f32, u64::MAX)),
        format!("op [0.1 {}N]", u64::MAX)
    );
    // Serde writes it as a struct with one field.
    assert_eq!(noted(&Tagged::ReadAll), r#"type "read_all""#);
    let one = Tagged::WriteOne { value: 1 };
    assert_eq!(noted(&one), r#"op {:type "write_one", :value 1}"#);
    assert_eq!(noted(&Untagged::Op(Op::Read)), r#"op "Read""#);
    assert_eq!(noted(&Untagged::Op(Op::Write(Some(3)))), "op {:Write 3}");
    let pair = Untagged::Pair {
        left_one: 1,
        right: 2,
    };
    assert_eq!(noted(&pair), "op {:left_one 1, :right 2}");
    assert_eq!(noted(&Untagged::Single { lock_id: 1 }), "op {:lock_id 1}");
    assert_eq!(noted(&Untagged::Text("a".to_owned())), r#"op "a""#);
    assert_eq!(noted(&Untagged::Nothing), "op nil");
}

#[test]
fn an_unknown_operation_is_an_error() {
    let read = |f| <Op as NotedOp>::read(&Notation::new(f, Edn::Nil));
    let error = read("cas").unwrap_err();
    assert_eq!(
        error,
        "unknown operation `cas`, expected one of: read, write, swap, get-id, cas-or-create"
    );
    assert!(read("swap").is_err());
}
