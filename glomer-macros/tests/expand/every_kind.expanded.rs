/// Reads a page of values.
#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
pub fn read(
    state: &State,
    limit: Option<usize>,
    from: u64,
) -> Result<Vec<u64>, ReadError> {
    state.page(from, limit)
}

/// Reads a page of values.
#[derive(
    Clone,
    Debug,
    ::glomer_runtime::__private::serde::Serialize,
    ::glomer_runtime::__private::serde::Deserialize
)]
#[serde(crate = "::glomer_runtime::__private::serde")]
pub struct Read {
    /// Maximum number of values.
    #[serde(default)]
    pub limit: Option<usize>,
    /// The field `from`.
    pub from: u64,
}

const _: () = {
    use ::glomer_runtime::__private;
    impl __private::Message for Read {
        const TYPE: &'static str = "read";
        const REPLY_TYPES: &'static [&'static str] = &["read_ok"];
        const REPLY_FIELD: __private::Option<&'static str> = __private::Some("values");
        type Reply = Vec<u64>;
    }
    const HANDLER: &__private::Handler<State> = &__private::Handler {
        message: "read",
        from: __private::Senders::Any,
        name: "read",
        location: __private::Location::here(),
        show: __private::as_text!(State),
        run: |call| {
            call
                .result::<Read, Vec<u64>, ReadError, _>()
                .read(
                    __private::has_cells!(State),
                    |state, _, message| read(state, message.limit, message.from),
                )
        },
    };
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::handler(HANDLER).check(__private::as_state!(State))
        );
    };
};

#[cfg(feature = "search")]
#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
pub(crate) async fn search(
    state: &Shared<State>,
    cx: &Context,
    Body(query): Body<Query>,
) -> io::Result<Found> {
    query.run(state, cx).await
}

#[cfg(feature = "search")]
#[derive(Clone, Debug)]
pub(crate) struct Lookup<Body = Query>(pub(crate) Body);

#[cfg(feature = "search")]
const _: () = {
    use ::glomer_runtime::__private;
    impl<Body> __private::Message for Lookup<Body> {
        const TYPE: &'static str = "search";
        const REPLY_TYPES: &'static [&'static str] = &["search_ok"];
        const READS: __private::Reads = __private::reads!(Lookup);
        type Reply = <io::Result<Found> as __private::AnyResult>::Reply;
    }
    const HANDLER: &__private::Handler<State> = &__private::Handler {
        message: "search",
        from: __private::Senders::Any,
        name: "search",
        location: __private::Location::here(),
        show: __private::as_text!(State),
        run: |call| {
            call
                .result::<
                    Lookup<Query>,
                    <io::Result<Found> as __private::AnyResult>::Reply,
                    <io::Result<Found> as __private::AnyResult>::Error,
                    _,
                >()
                .wait(|state, cx, message| async move {
                    search(&state, &cx, __private::Body(message.0)).await
                })
        },
    };
    impl<Body: __private::Serialize> __private::Serialize for Lookup<Body> {
        fn serialize<Serializer: __private::Serializer>(
            &self,
            output: Serializer,
        ) -> __private::Result<Serializer::Ok, Serializer::Error> {
            self.0.serialize(output)
        }
    }
    impl<'de, Body: __private::ReadBody<'de>> __private::Deserialize<'de>
    for Lookup<Body> {
        fn deserialize<Deserializer: __private::Deserializer<'de>>(
            input: Deserializer,
        ) -> __private::Result<Self, Deserializer::Error> {
            Body::deserialize(input).map(Lookup)
        }
    }
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::handler(HANDLER).check(__private::as_state!(State))
        );
    };
};

#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
fn topology(
    _: &State,
    #[allow(unused_variables)]
    topology: BTreeMap<String, Vec<String>>,
) {}

#[derive(Clone, Debug)]
struct Topology {
    topology: BTreeMap<String, Vec<String>>,
}

const _: () = {
    use ::glomer_runtime::__private;
    impl __private::Message for Topology {
        const TYPE: &'static str = "topology";
        const REPLY_TYPES: &'static [&'static str] = &["topology_ok"];
        type Reply = ();
    }
    const HANDLER: &__private::Handler<State> = &__private::Handler {
        message: "topology",
        from: __private::Senders::Any,
        name: "topology",
        location: __private::Location::here(),
        show: __private::as_text!(State),
        run: |call| {
            call
                .reply::<Topology, ()>()
                .read(
                    __private::has_cells!(State),
                    |state, _, message| topology(state, message.topology),
                )
        },
    };
    impl __private::Serialize for Topology {
        fn serialize<Serializer: __private::Serializer>(
            &self,
            output: Serializer,
        ) -> __private::Result<Serializer::Ok, Serializer::Error> {
            __private::Fields(&["topology"])
                .write::<BTreeMap<String, Vec<String>>, _>(output, &self.topology)
        }
    }
    impl<'de> __private::Deserialize<'de> for Topology {
        fn deserialize<Deserializer: __private::Deserializer<'de>>(
            input: Deserializer,
        ) -> __private::Result<Self, Deserializer::Error> {
            __private::Fields(&["topology"])
                .read::<BTreeMap<String, Vec<String>>, _>(input)
                .map(|(topology,)| Topology { topology })
        }
    }
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::handler(HANDLER).check(__private::as_state!(State))
        );
    };
};

#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
async fn gossip(state: &Shared<State>, cx: &Context) {
    state.with(|state| state.spread(cx));
}

const _: () = {
    use ::glomer_runtime::__private;
    const EVERY: &__private::Every<State> = &__private::Every {
        name: "gossip",
        location: __private::Location::here(),
        period: __private::Period::Fixed(__private::Duration::from_micros(1500)),
        show: __private::as_text!(State),
        run: |call| call.wait(|state, cx| async move { gossip(&state, &cx).await }),
    };
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::every(EVERY).check(__private::as_state!(State))
        );
    };
};

#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
fn tidy(state: &mut State) {
    state.tidy();
}

const _: () = {
    use ::glomer_runtime::__private;
    const EVERY: &__private::Every<State> = &__private::Every {
        name: "tidy",
        location: __private::Location::here(),
        period: __private::Period::Fixed(__private::Duration::from_secs(2)),
        show: __private::as_text!(State),
        run: |call| call.sync(|state, _| tidy(state)),
    };
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::every(EVERY).check(__private::as_state!(State))
        );
    };
};

#[allow(clippy::needless_pass_by_value, clippy::ptr_arg, clippy::too_many_arguments)]
fn go(state: &mut State, to: Point, others: Vec<Point>, number: u64) {
    state.go(to, others, number);
}

struct Go {
    to: Point,
    others: Vec<Point>,
    number: u64,
}

const _: () = {
    use ::glomer_runtime::__private;
    impl __private::Message for Go {
        const TYPE: &'static str = "move";
        const REPLY_TYPES: &'static [&'static str] = &["move_ok"];
        type Reply = ();
    }
    const HANDLER: &__private::Handler<State> = &__private::Handler {
        message: "move",
        from: __private::Senders::Any,
        name: "go",
        location: __private::Location::here(),
        show: __private::as_text!(State),
        run: |call| {
            call
                .reply::<Go, ()>()
                .sync(|state, _, message| go(
                    state,
                    message.to,
                    message.others,
                    message.number,
                ))
        },
    };
    impl __private::Clone for Go
    where
        for<'a> Point: __private::FieldOf<'a>,
        for<'a> Vec<Point>: __private::FieldOf<'a>,
    {
        fn clone(&self) -> Self {
            Go {
                to: __private::Clone::clone(&self.to),
                others: __private::Clone::clone(&self.others),
                number: __private::Clone::clone(&self.number),
            }
        }
    }
    impl __private::Debug for Go
    where
        for<'a> Point: __private::FieldOf<'a>,
        for<'a> Vec<Point>: __private::FieldOf<'a>,
    {
        fn fmt(&self, output: &mut __private::Formatter<'_>) -> __private::Formatted {
            output
                .debug_struct("Go")
                .field("to", &self.to)
                .field("others", &self.others)
                .field("number", &self.number)
                .finish()
        }
    }
    impl __private::Serialize for Go
    where
        for<'a> Point: __private::FieldOf<'a>,
        for<'a> Vec<Point>: __private::FieldOf<'a>,
    {
        fn serialize<Serializer: __private::Serializer>(
            &self,
            output: Serializer,
        ) -> __private::Result<Serializer::Ok, Serializer::Error> {
            __private::Fields(&["to", "others", "number"])
                .write::<
                    Point,
                    Vec<Point>,
                    u64,
                    _,
                >(output, &self.to, &self.others, &self.number)
        }
    }
    impl<'de> __private::Deserialize<'de> for Go {
        fn deserialize<Deserializer: __private::Deserializer<'de>>(
            input: Deserializer,
        ) -> __private::Result<Self, Deserializer::Error> {
            __private::Fields(&["to", "others", "number"])
                .read::<Point, Vec<Point>, u64, _>(input)
                .map(|(to, others, number)| Go { to, others, number })
        }
    }
    #[allow(warnings)]
    const _: () = {
        __private::submit!(
            __private::Registration::handler(HANDLER).check(__private::as_state!(State))
        );
    };
};
