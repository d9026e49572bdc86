//! Clients of Maelstrom's services: the key-value stores and the timestamp oracle.

use std::fmt;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{self, Poll};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::context::{Context, Rpc};
use crate::message::{Error, Message};

/// A client of a key-value store. See [`Context::seq_kv`], [`Context::lin_kv`] and
/// [`Context::lww_kv`], and Maelstrom's `doc/services.md` for their guarantees.
///
/// Keys and values can be of any type that serde writes as JSON. Every method fails with error 0 if
/// the store does not reply before the timeout, and with the error that the store sends.
///
/// As with [`Context::rpc`], each method sends its request at once. To run several requests
/// concurrently, start them before you await the first one:
///
/// ```
/// use glomer_runtime::prelude::*;
///
/// #[handler("total", reply = "total")]
/// async fn total(_: &Shared<()>, cx: &Context) -> Result<u64, Error> {
///     let kv = cx.lin_kv();
///     let reads: Vec<_> = cx.node_ids().iter().map(|node| kv.read::<u64>(node)).collect();
///     let mut total = 0;
///     for read in reads {
///         total += read.await?;
///     }
///     Ok(total)
/// }
/// # let cx = Context::mock("n1", ["n1", "n2"]);
/// # let write = cx.lin_kv().write("n2", 5);
/// # cx.run(async { cx.lin_kv().write("n1", 2).await.and(write.await) }).unwrap();
/// # assert_eq!(cx.run(total(&Shared::new(()), &cx)), Ok(7));
/// ```
///
/// A compare-and-set repeats until no other node was faster:
///
/// ```
/// use glomer_runtime::prelude::*;
///
/// #[handler("add")]
/// async fn add(_: &Shared<()>, cx: &Context, delta: u64) -> Result<(), Error> {
///     let kv = cx.seq_kv();
///     loop {
///         let sum: u64 = kv.read_or("sum", 0).await?;
///         match kv.cas_or_create("sum", sum, sum + delta).await {
///             Err(error) if error.code() == Error::PRECONDITION_FAILED => continue,
///             result => return result,
///         }
///     }
/// }
/// ```
///
/// Each method sends its request at once. Dropping its future makes the runtime ignore the reply, but the
/// store may still do the request.
#[derive(Clone, Debug)]
pub struct Kv {
    context: Context,
    service: &'static str,
    timeout: Duration,
}

/// # Maelstrom's services
impl Context {
    /// Returns a client of Maelstrom's sequentially consistent key-value store.
    pub fn seq_kv(&self) -> Kv {
        Kv::new(self, "seq-kv")
    }

    /// Returns a client of Maelstrom's linearizable key-value store.
    pub fn lin_kv(&self) -> Kv {
        Kv::new(self, "lin-kv")
    }

    /// Returns a client of Maelstrom's last-write-wins key-value store.
    ///
    /// Glomer's replicas of this store converge, as Maelstrom's documentation says. Maelstrom's own do
    /// not, because its `service.clj` drops the result of their merge. So a node that needs convergence
    /// passes here and fails there.
    ///
    /// Only [`write`](Kv::write) creates a key in this store; [`cas_or_create`](Kv::cas_or_create) does not.
    pub fn lww_kv(&self) -> Kv {
        Kv::new(self, "lww-kv")
    }

    /// Returns a client of Maelstrom's linearizable timestamp oracle.
    pub fn lin_tso(&self) -> Tso {
        Tso::new(self)
    }
}

#[derive(Serialize)]
struct KvRead<K> {
    key: K,
}

impl<K> Message for KvRead<K> {
    const TYPE: &'static str = "read";
    const REPLY_TYPES: &'static [&'static str] = &["read_ok"];
    const REPLY_FIELD: Option<&'static str> = Some("value");
    type Reply = Box<RawValue>;
}

#[derive(Serialize)]
struct KvWrite<K, V> {
    key: K,
    value: V,
}

impl<K, V> Message for KvWrite<K, V> {
    const TYPE: &'static str = "write";
    const REPLY_TYPES: &'static [&'static str] = &["write_ok"];
    type Reply = ();
}

#[derive(Serialize)]
struct KvCas<K, V> {
    key: K,
    from: V,
    to: V,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    create_if_not_exists: bool,
}

impl<K, V> Message for KvCas<K, V> {
    const TYPE: &'static str = "cas";
    const REPLY_TYPES: &'static [&'static str] = &["cas_ok"];
    type Reply = ();
}

impl Kv {
    pub(crate) fn new(context: &Context, service: &'static str) -> Self {
        Self {
            context: context.clone(),
            service,
            timeout: Duration::from_secs(1),
        }
    }

    /// Sets the timeout of each request. Default: 1 s.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    fn call<M: Message + Serialize>(&self, message: M) -> Rpc<M> {
        self.context
            .rpc(self.service, message)
            .timeout(self.timeout)
    }

    /// Warns if another part of the node has written this key.
    fn note_write(&self, key: &impl Serialize) {
        let Context { core, actor, .. } = &self.context;
        core.note_service_write(actor.scope, self.service, key);
    }

    /// Reads the value of a key.
    ///
    /// # Errors
    ///
    /// 20 key-does-not-exist; 13 crash if the value is not a `T`.
    pub fn read<T: DeserializeOwned>(&self, key: impl Serialize) -> KvValue<T> {
        KvValue {
            rpc: self.call(KvRead { key }).with_reply_of(),
            value: PhantomData,
        }
    }

    /// Reads the value of a key. Returns `default` if the key does not exist.
    ///
    /// # Errors
    ///
    /// 13 crash if the value is not a `T`.
    pub fn read_or<T: DeserializeOwned>(&self, key: impl Serialize, default: T) -> KvValueOr<T> {
        KvValueOr {
            value: self.read(key),
            default: Some(default),
        }
    }

    /// Sets the value of a key.
    ///
    /// # Errors
    ///
    /// The error that the store sends.
    pub fn write(&self, key: impl Serialize, value: impl Serialize) -> KvDone {
        self.note_write(&key);
        KvDone(self.call(KvWrite { key, value }).with_reply_of())
    }

    /// Compare-and-set: changes the value of a key from `from` to `to`.
    ///
    /// # Errors
    ///
    /// 20 key-does-not-exist; 22 precondition-failed if the value is not `from`.
    pub fn cas<T: Serialize>(&self, key: impl Serialize, from: T, to: T) -> KvDone {
        self.any_cas(key, from, to, false)
    }

    /// Compare-and-set that creates a missing key in `lin-kv` and `seq-kv`: changes the value from `from`
    /// to `to`, or sets `to` if the key does not exist.
    ///
    /// `lww-kv` does not create the key, here as in Maelstrom. Use [`write`](Self::write) there.
    ///
    /// ```
    /// # use glomer_runtime::prelude::*;
    /// # let cx = Context::mock("n1", ["n1"]);
    /// assert_eq!(cx.run(cx.lin_kv().cas_or_create("new", 0, 1)), Ok(()));
    /// let error = cx.run(cx.lww_kv().cas_or_create("new", 0, 1)).unwrap_err();
    /// assert_eq!(error.code(), Error::KEY_DOES_NOT_EXIST);
    /// ```
    ///
    /// # Errors
    ///
    /// 22 precondition-failed if the value is not `from`; 20 key-does-not-exist only from `lww-kv`.
    pub fn cas_or_create<T: Serialize>(&self, key: impl Serialize, from: T, to: T) -> KvDone {
        self.any_cas(key, from, to, true)
    }

    fn any_cas<T: Serialize>(
        &self,
        key: impl Serialize,
        from: T,
        to: T,
        create_if_not_exists: bool,
    ) -> KvDone {
        self.note_write(&key);
        let cas = KvCas {
            key,
            from,
            to,
            create_if_not_exists,
        };
        KvDone(self.call(cas).with_reply_of())
    }
}

/// The future of a value in a key-value store; see [`Kv::read`]. Dropping it cancels the request.
#[must_use = "a request whose future is dropped is cancelled"]
pub struct KvValue<T> {
    rpc: Rpc<KvRead<()>>,
    value: PhantomData<fn() -> T>,
}

impl<T> fmt::Debug for KvValue<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KvValue").field(&self.rpc).finish()
    }
}

impl<T: DeserializeOwned> Future for KvValue<T> {
    type Output = Result<T, Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let value = task::ready!(Pin::new(&mut self.rpc).poll(cx));
        Poll::Ready(value.and_then(|value| Ok(serde_json::from_str(value.get())?)))
    }
}

/// The future of a value in a key-value store, or of a default; see [`Kv::read_or`]. Dropping it
/// cancels the request.
#[must_use = "a request whose future is dropped is cancelled"]
pub struct KvValueOr<T> {
    value: KvValue<T>,
    default: Option<T>,
}

impl<T> fmt::Debug for KvValueOr<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KvValueOr").field(&self.value).finish()
    }
}

// No code pins the default.
impl<T> Unpin for KvValueOr<T> {}

impl<T: DeserializeOwned> Future for KvValueOr<T> {
    type Output = Result<T, Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        let value = task::ready!(Pin::new(&mut self.value).poll(cx));
        Poll::Ready(match value {
            Err(error) if error.code() == Error::KEY_DOES_NOT_EXIST => {
                self.default.take().ok_or(error)
            }
            value => value,
        })
    }
}

/// The future of a write to a key-value store; see [`Kv::write`]. Dropping it does not undo the
/// write.
#[derive(Debug)]
#[must_use = "await the future to learn whether the store did the write"]
pub struct KvDone(Rpc<KvWrite<(), ()>>);

impl Future for KvDone {
    type Output = Result<(), Error>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx)
    }
}

/// A client of the timestamp oracle; see [`Context::lin_tso`].
#[derive(Clone, Debug)]
pub struct Tso {
    context: Context,
    timeout: Duration,
}

#[derive(Serialize)]
struct Ts {}

impl Message for Ts {
    const TYPE: &'static str = "ts";
    const REPLY_TYPES: &'static [&'static str] = &["ts_ok"];
    const REPLY_FIELD: Option<&'static str> = Some("ts");
    type Reply = u64;
}

impl Tso {
    pub(crate) fn new(context: &Context) -> Self {
        Self {
            context: context.clone(),
            timeout: Duration::from_secs(1),
        }
    }

    /// Sets the timeout of each request. Default: 1 s.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Returns a timestamp greater than all that the oracle gave out before this call.
    ///
    /// Dropping the future makes the runtime ignore the reply. The oracle may skip a timestamp.
    ///
    /// # Errors
    ///
    /// 0 timeout if the oracle does not reply.
    pub fn ts(&self) -> impl Future<Output = Result<u64, Error>> + use<> {
        self.context.rpc("lin-tso", Ts {}).timeout(self.timeout)
    }
}
