//! What a node runs, for any type of state.

use std::fmt;
use std::rc::Rc;

use crate::message::{Error, Init};
use crate::node::{AnyNode, Role};
use crate::registry::{Part, StartError};

/// The program of a node. Each start creates a new node from it.
///
/// A function from the index of a node to its program gives a cluster several roles; see
/// [`Stdio::run_programs`](crate::Stdio::run_programs).
#[derive(Clone)]
pub struct Program {
    /// Creates the node from its seed.
    pub(crate) make: Rc<dyn Fn(u64) -> Made>,
    /// Whether the node uses memory as its disk.
    pub(crate) forgets: bool,
}

pub(crate) type Made = Result<AnyNode, StartError>;

impl Program {
    /// Returns the program of nodes with the state type `S`, which starts with its default.
    pub fn of<S: Default + 'static>() -> Program {
        Program::with(|_| S::default())
    }

    /// Like [`of`](Program::of), but creates the state from the `init` message.
    pub fn with<S: 'static>(make: impl Fn(&Init) -> S + 'static) -> Program {
        let make = Rc::new(make);
        Program {
            make: Rc::new(move |seed| {
                let make = Rc::clone(&make);
                AnyNode::erased(seed, move |init| make(init))
            }),
            forgets: false,
        }
    }

    /// Removes the disk: a crash loses all data. If a test passes with a disk and fails without
    /// one, the node needs its disk and the test detects that.
    pub fn in_memory(mut self) -> Program {
        self.forgets = true;
        self
    }

    /// Returns the role of the node that gets this `init`.
    pub(crate) fn role(program: &dyn Fn(usize) -> Program, init: &Init) -> Result<Role, Error> {
        let Init { node_id, node_ids } = init;
        let index = node_ids.iter().position(|node| node == node_id);
        let own = program(index.ok_or_else(|| {
            Error::malformed_request(format!(
                "`node_ids` lacks {node_id}, whose index there chooses its program; list all nodes in `init`"
            ))
        })?);
        Ok(Role {
            node: (own.make)(0).map_err(|error| Error::crash(error.to_string()))?,
            forgets: own.forgets,
        })
    }
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Program")
    }
}

/// The methods of [`Program`] that are not part of the API.
pub trait ProgramExt {
    /// Like [`Program::with`], for a state type with `#[handlers]` that may be generic.
    fn of_part<S: Part>(make: impl Fn(&Init) -> S + Clone + 'static) -> Program;
}

impl ProgramExt for Program {
    fn of_part<S: Part>(make: impl Fn(&Init) -> S + Clone + 'static) -> Program {
        Program {
            make: Rc::new(move |seed| AnyNode::from_part(seed, make.clone())),
            forgets: false,
        }
    }
}
