//! A node whose state type, its *role*, depends on `init`.

use std::mem::swap;
use std::rc::Rc;

use super::{AnyNode, AnyState, Node};
use crate::message::{Error, Init};
use crate::registry::{Registry, StateType};

/// What `init` chose.
pub(crate) struct Role {
    /// A new node with the state type.
    pub(crate) node: AnyNode,
    /// Whether memory is its disk.
    pub(crate) forgets: bool,
}

pub(super) type ChooseRole = Box<dyn Fn(&Init) -> Result<Role, Error>>;

impl AnyNode {
    /// Creates a node that has no functions until `init` arrives.
    pub(crate) fn with_roles(
        seed: u64,
        choose: impl Fn(&Init) -> Result<Role, Error> + 'static,
    ) -> Self {
        let registry = Registry::empty(StateType::of::<AnyState>());
        let make = Box::new(|_: &Init| unreachable!("the role replaces this function"));
        let mut node = Self::from_registry(seed, registry, make);
        node.choose_role = Some(Box::new(choose));
        node
    }
}

impl<S: 'static> Node<S> {
    /// Takes the functions of the role that `init` chooses, if the node has roles. The settings of the
    /// driver stay.
    pub(super) fn take_role(&mut self, init: &Init) -> Result<(), Error> {
        let Some(choose) = &self.choose_role else {
            return Ok(());
        };
        let chosen = self.core.catch(|| choose(init));
        let chosen = chosen.unwrap_or_else(|report| Err(Error::crash(report.to_string())));
        let Role { mut node, forgets } = chosen.inspect_err(|error| {
            self.core
                .log
                .error(format_args!("this node has no program: {}", error.text()));
        })?;

        swap(&mut self.registry, &mut node.registry);
        swap(&mut self.make, &mut node.make);
        swap(&mut self.schedules, &mut node.schedules);

        // Before `init`, only the node's own context shares the core.
        self.context.core = Rc::clone(&node.core);
        let core = Rc::get_mut(&mut self.core).expect("no handler has run");
        core.set_scopes(Rc::clone(&self.registry.scopes));
        self.context.core = Rc::clone(&self.core);

        if forgets {
            self.use_memory_for_disk();
        }
        if let Some(warning) = self.registry.explain_generic() {
            self.core.log.warn(warning);
        }
        Ok(())
    }
}
