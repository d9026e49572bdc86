//! The way from an owner to its part: the context of the part, and its shared state.

use std::any::type_name;

use super::{Context, Shared};
use crate::core::Actor;

/// # Parts
impl Context {
    /// Returns the context of a [part](macro@crate::Parts): its messages and its names on the disk have
    /// the prefix of the part.
    ///
    /// The methods in an `impl` with [`#[handlers]`](macro@crate::handlers) do this by themselves. Begin
    /// any other method of a part with `let cx = cx.of(self);`, if it sends or uses the disk. With
    /// `this: &Shared<Self>`, write `this.read(|this| cx.of(this))`.
    ///
    /// Returns this context if `part` is not a part of the node's state, such as in a unit test. A clone
    /// of a part, and a part that is moved out of its field, are not parts.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::{Cluster, secs};
    ///
    /// #[derive(Default)]
    /// struct Bell(u32);
    ///
    /// #[handlers]
    /// impl Bell {
    ///     #[handler("ring")]
    ///     fn ring(&mut self) {
    ///         self.0 += 1;
    ///     }
    /// }
    ///
    /// #[derive(Default, Parts)]
    /// struct House {
    ///     #[part(prefix = "door")]
    ///     door: Bell,
    /// }
    ///
    /// #[handler("visit")]
    /// fn visit(house: &House, cx: &Context) {
    ///     // The type of this message is `door.ring`.
    ///     cx.of(&house.door).send("n1", Ring {});
    /// }
    ///
    /// let mut cluster = Cluster::<House>::new(2).start();
    /// cluster.call("n0", Visit {}).unwrap();
    /// cluster.run_for(secs(1));
    /// assert_eq!(cluster.state("n1", |house| house.door.0), 1);
    /// ```
    ///
    /// # Panics
    ///
    /// - If `part` only points to a part that is sealed or has a prefix, as in `cx.of(&self)` or with a
    ///   `Shared`.
    /// - If two parts without a size have the same type and the same address, but different prefixes.
    #[inline]
    #[track_caller]
    pub fn of<P>(&self, part: &P) -> &Context {
        let scopes = self.core.scopes();
        if !scopes.has_parts() {
            return self;
        }
        let address = std::ptr::from_ref(part).addr();
        self.at(scopes.find(address, type_name::<P>(), self.actor))
    }

    fn at(&self, actor: Actor) -> &Context {
        if self.actor == actor {
            return self;
        }
        let other = self.other.get_or_init(|| Box::new(self.with_actor(actor)));
        other.at(actor)
    }
}

/// A state whose field with the index `FIELD` is a part of the type `P`.
///
/// [`#[derive(Parts)]`](macro@crate::Parts) implements this trait, for [`Shared::as_part`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no part of the type `{P}`",
    note = "write `#[part]` on the field, and `#[derive(Parts)]` on its struct"
)]
pub trait HasPart<P, const FIELD: usize> {
    /// Returns the part.
    fn get(&self) -> &P;

    /// Returns the part, mutably.
    fn get_mut(&mut self) -> &mut P;
}

impl<S: 'static> Shared<S> {
    /// Returns the [part](macro@crate::Parts) that has the expected type, to call an `async fn` of the
    /// part. If several parts have that type, name the field with [`part`](Self::part).
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[derive(Default)]
    /// struct Queue(Vec<u64>);
    ///
    /// #[handlers]
    /// impl Queue {
    ///     async fn take(this: &Shared<Self>) -> u64 {
    ///         this.until(|this| this.0.pop()).await
    ///     }
    /// }
    ///
    /// #[derive(Parts)]
    /// struct State {
    ///     #[part]
    ///     queue: Queue,
    /// }
    ///
    /// #[handler("next", reply = "job")]
    /// async fn next(state: &Shared<State>) -> u64 {
    ///     Queue::take(&state.as_part()).await
    /// }
    ///
    /// let state = Shared::new(State { queue: Queue(vec![7]) });
    /// assert_eq!(Context::mock("n1", ["n1"]).run(next(&state)), 7);
    /// ```
    pub fn as_part<P: 'static, const FIELD: usize>(&self) -> Shared<P>
    where
        S: HasPart<P, FIELD>,
    {
        self.part(S::get, S::get_mut)
    }
}
