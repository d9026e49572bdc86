//! What a simulated node runs, for any type of state.

use std::fmt;
use std::rc::Rc;

use crate::message::Init;
use crate::node::AnyNode;
use crate::registry::{Part, StartError};

/// The program of a node. Each start creates a new node from it.
#[derive(Clone)]
pub struct Program {
    /// Creates the node from its seed.
    pub(super) make: Rc<dyn Fn(u64) -> Made>,
    /// Whether the node uses memory as its disk.
    pub(super) forgets: bool,
}

pub(super) type Made = Result<AnyNode, StartError>;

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

    /// Returns a warning for each function that no node of these programs runs, because it has no state
    /// parameter. Functions in other folders may belong to the nodes of other tests.
    fn stateless_functions(programs: impl IntoIterator<Item = Program>) -> Vec<String>;
}

impl ProgramExt for Program {
    fn of_part<S: Part>(make: impl Fn(&Init) -> S + Clone + 'static) -> Program {
        Program {
            make: Rc::new(move |seed| AnyNode::from_part(seed, make.clone())),
            forgets: false,
        }
    }

    fn stateless_functions(programs: impl IntoIterator<Item = Program>) -> Vec<String> {
        let nodes = programs
            .into_iter()
            .filter_map(|program| (program.make)(0).ok());
        // A node without a state runs these functions, and has no warnings.
        let warnings = nodes.map(|node| node.stateless_functions(true));
        warnings.min_by_key(Vec::len).unwrap_or_default()
    }
}
