//! The error with which a handler replies.

use std::any::{type_name, type_name_of_val};
use std::borrow::Cow;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::error_chain;
use super::error_fields::ErrorFields;

/// The protocol reserves all lower codes.
const FIRST_CUSTOM_CODE: u32 = 1000;

/// An error reply: a code of Maelstrom's table, and a human-readable message.
///
/// A handler that returns `Result<T, E>` with `E: Into<Error>` replies with an `error` body on
/// `Err`. An RPC that gets an `error` body returns `Err(Error)`. Each name of the table in
/// Maelstrom's `doc/protocol.md` has a constructor and a constant; [`custom`](Self::custom) makes
/// errors with custom codes. [`OrError`] converts any other error.
/// [`with_fields`](Self::with_fields) adds data for the caller.
///
/// ```
/// use glomer_runtime::Error;
///
/// let error = Error::precondition_failed("expected 4, found 5");
/// match error.code() {
///     Error::PRECONDITION_FAILED | Error::KEY_DOES_NOT_EXIST => {}
///     other => panic!("unexpected code {other}"),
/// }
/// assert!(error.is_definite());
/// assert_eq!(error.to_string(), "precondition-failed (22): expected 4, found 5");
/// ```
#[derive(Clone, Debug)]
pub struct Error {
    code: u32,
    text: Cow<'static, str>,
    /// Whether the code is definite only for the last attempt of an operation.
    follows_indefinite: bool,
    /// Whether the sender calls its own code definite.
    is_declared_definite: bool,
    /// Boxed, because few errors have details, and every handler's result has room for an error.
    details: Option<Box<Details>>,
}

#[derive(Clone, Debug, Default)]
struct Details {
    fields: ErrorFields,
    causes: Vec<Error>,
    /// Whether enough causes are transient for a later quorum.
    is_transient: bool,
}

// Programs compare the error of a quorum with one that they construct, which has no causes.
impl PartialEq for Error {
    fn eq(&self, other: &Self) -> bool {
        self.code == other.code
            && self.text == other.text
            && self.follows_indefinite == other.follows_indefinite
            && self.is_declared_definite == other.is_declared_definite
            && self.raw_fields() == other.raw_fields()
    }
}

impl Eq for Error {}

macro_rules! table {
    ($($code:literal $name:literal $function:ident $constant:ident $definite:literal $doc:literal)*) => {
        impl Error {
            $(
                #[doc = concat!("The [code](Self::code) of `", $name, "`.")]
                pub const $constant: u32 = $code;
            )*

            $(
                #[doc = concat!("Error ", $code, ", `", $name, "`: ", $doc)]
                pub fn $function(text: impl Into<Cow<'static, str>>) -> Self {
                    Self::received($code, text)
                }
            )*

            /// Returns the name of the code in Maelstrom's table, or `custom` for any other code.
            pub fn name(&self) -> &'static str {
                match self.code {
                    $($code => $name,)*
                    _ => "custom",
                }
            }

            /// Returns whether the code is definite, by Maelstrom's table or by the sender's word.
            pub(crate) fn has_definite_code(&self) -> bool {
                match self.code {
                    $($code => $definite,)*
                    _ => self.is_declared_definite,
                }
            }
        }
    };
}

table! {
    0 "timeout" timeout TIMEOUT false
        "no reply came in time. The operation may have happened."
    1 "node-not-found" node_not_found NODE_NOT_FOUND true
        "the receiver of the request does not exist."
    10 "not-supported" not_supported NOT_SUPPORTED true
        "this node does not implement the operation."
    11 "temporarily-unavailable" temporarily_unavailable TEMPORARILY_UNAVAILABLE true
        "the node cannot do the operation now, and did not do it."
    12 "malformed-request" malformed_request MALFORMED_REQUEST true
        "the request does not have the form that the operation needs."
    13 "crash" crash CRASH false
        "something went wrong. The operation may have happened."
    14 "abort" abort ABORT true
        "something went wrong before the operation took effect."
    20 "key-does-not-exist" key_does_not_exist KEY_DOES_NOT_EXIST true
        "the operation needs a key that does not exist."
    21 "key-already-exists" key_already_exists KEY_ALREADY_EXISTS true
        "the operation creates a key that already exists."
    22 "precondition-failed" precondition_failed PRECONDITION_FAILED true
        "a condition of the operation is false, such as the expected value of a compare-and-set."
    30 "txn-conflict" txn_conflict TXN_CONFLICT true
        "the transaction was aborted because it conflicts with another one."
}

impl Error {
    /// Creates an indefinite error with a custom code. For a refusal, use
    /// [`custom_definite`](Self::custom_definite).
    ///
    /// # Panics
    ///
    /// If `code` is below 1000. The protocol reserves those codes.
    ///
    /// ```
    /// let error = glomer_runtime::Error::custom(1001, "the shop is closed");
    /// assert!(!error.is_definite());
    /// ```
    #[track_caller]
    pub fn custom(code: u32, text: impl Into<Cow<'static, str>>) -> Self {
        assert!(
            code >= FIRST_CUSTOM_CODE,
            "error code {code} is reserved by the protocol; use 1000 or above, \
             or the constructor of its name, such as `Error::abort`"
        );
        Self::received(code, text)
    }

    /// Creates a [definite](Self::is_definite) error with a custom code: the operation did not
    /// happen, and never will.
    ///
    /// The reply has the field `"definite": true`. Rpcs, [`retry`](crate::Context::retry) and the
    /// clients of Glomer's tests read it. Maelstrom ignores it, and takes the outcome as unknown.
    ///
    /// # Panics
    ///
    /// If `code` is below 1000. The protocol reserves those codes.
    ///
    /// ```
    /// let error = glomer_runtime::Error::custom_definite(1002, "the account is empty");
    /// assert!(error.is_definite());
    /// ```
    #[track_caller]
    pub fn custom_definite(code: u32, text: impl Into<Cow<'static, str>>) -> Self {
        Self::custom(code, text).declared_definite(true)
    }

    /// Notes whether the sender calls the error definite. This counts only for codes of its own.
    pub(crate) fn declared_definite(mut self, is_definite: bool) -> Self {
        self.is_declared_definite = is_definite && self.code >= FIRST_CUSTOM_CODE;
        self
    }

    /// Returns whether a reply must say that the error is definite, because its code does not.
    pub(crate) fn is_declared_definite(&self) -> bool {
        self.is_declared_definite
    }

    /// Creates the error that another node sent, with any code.
    ///
    /// ```
    /// let error = glomer_runtime::Error::received(22, "expected 4, found 5");
    /// assert_eq!((error.name(), error.is_definite()), ("precondition-failed", true));
    /// ```
    pub fn received(code: u32, text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            code,
            text: text.into(),
            follows_indefinite: false,
            is_declared_definite: false,
            details: None,
        }
    }

    pub(super) fn with_text(mut self, text: String) -> Self {
        self.text = text.into();
        self
    }

    /// Sends the fields of a struct or a map, or any variant of an enum, in the `error` body, beside `code` and `text`. They
    /// replace any earlier ones. The caller reads them with [`fields`](Self::fields).
    ///
    /// ```
    /// use glomer_runtime::Error;
    ///
    /// #[derive(serde::Serialize, serde::Deserialize)]
    /// struct Outbid {
    ///     round: u64,
    /// }
    ///
    /// let error = Error::precondition_failed("outbid").with_fields(Outbid { round: 7 });
    /// assert_eq!(error.fields::<Outbid>()?.round, 7);
    /// # Ok::<(), Error>(())
    /// ```
    ///
    /// # Panics
    ///
    /// If `fields` is neither an enum variant nor a JSON object, has a float that is not finite, or has a field
    /// that the runtime writes:
    /// `type`, `msg_id`, `in_reply_to`, `code`, `text` or `definite`.
    #[must_use]
    #[track_caller]
    pub fn with_fields(self, fields: impl Serialize) -> Self {
        match ErrorFields::new(&fields) {
            Ok(fields) => self.with_raw_fields(fields),
            Err(why) => panic!(
                "an error cannot carry `{}`: {why}",
                type_name_of_val(&fields)
            ),
        }
    }

    pub(super) fn with_raw_fields(mut self, fields: ErrorFields) -> Self {
        if !fields.is_empty() || self.details.is_some() {
            self.details.get_or_insert_default().fields = fields;
        }
        self
    }

    /// Reads the custom fields of the `error` body; see [`with_fields`](Self::with_fields).
    ///
    /// # Errors
    ///
    /// Returns error 13 crash if the fields are not a `T`. An error without fields, such as a
    /// timeout, is never a `T`, even if all fields of `T` are optional.
    pub fn fields<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.raw_fields().decode().map_err(|why| {
            let expected = type_name::<T>();
            Self::crash(format!("{self}; its fields are not a `{expected}`: {why}"))
        })
    }

    pub(crate) fn raw_fields(&self) -> &ErrorFields {
        static NONE: ErrorFields = ErrorFields::NONE;
        self.details
            .as_ref()
            .map_or(&NONE, |details| &details.fields)
    }

    /// Returns the error of each call that had failed when [`quorum`](crate::quorum) gave up, in
    /// order of arrival. Any other error has no causes. A reply does not carry them, and `==`
    /// ignores them.
    pub fn causes(&self) -> &[Error] {
        self.details.as_ref().map_or(&[], |details| &details.causes)
    }

    /// Attaches the errors of a quorum that needs `count` replies.
    pub(crate) fn with_causes(mut self, causes: Vec<Error>, count: usize) -> Self {
        let details = self.details.get_or_insert_default();
        details.is_transient = causes.iter().filter(|cause| cause.is_transient()).count() >= count;
        details.causes = causes;
        self
    }

    /// Returns whether the same request may succeed later.
    pub(crate) fn is_transient(&self) -> bool {
        !self.has_definite_code()
            || self.code == Self::TEMPORARILY_UNAVAILABLE
            || self
                .details
                .as_ref()
                .is_some_and(|details| details.is_transient)
    }

    /// Returns whether the operation certainly did not happen and never will.
    ///
    /// After an indefinite error, the operation may have happened, or may still happen. Codes
    /// outside the table are indefinite, except with [`custom_definite`](Self::custom_definite). An error of
    /// [`retry`](crate::Context::retry) is also indefinite if an earlier attempt was.
    pub fn is_definite(&self) -> bool {
        self.has_definite_code() && !self.follows_indefinite
    }

    /// Notes that an earlier attempt of the operation may have taken effect.
    pub(crate) fn after_indefinite_attempt(mut self) -> Self {
        self.follows_indefinite = self.has_definite_code();
        self
    }

    /// Returns the error for a reply, which cannot say that an earlier attempt was indefinite.
    pub(crate) fn as_reply(&self) -> Cow<'_, Self> {
        if self.follows_indefinite {
            let timeout = Self::timeout(self.to_string());
            return Cow::Owned(timeout.with_raw_fields(self.raw_fields().clone()));
        }
        Cow::Borrowed(self)
    }

    /// Returns the code. Compare it with constants such as [`Error::PRECONDITION_FAILED`].
    pub fn code(&self) -> u32 {
        self.code
    }

    /// Returns the text for people.
    pub fn text(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        error_chain::note_displayed(self);
        write!(f, "{} ({}): {}", self.name(), self.code, self.text)?;
        if self.follows_indefinite {
            f.write_str("; an earlier attempt may have taken effect")?;
        }
        Ok(())
    }
}

impl std::error::Error for Error {}

/// The errors that handlers convert with `?`. It is unknown whether the operation took effect
/// before them, so they become `crash`, which is indefinite. Use [`OrError::or_abort`] if it
/// certainly did not.
macro_rules! crash_from {
    ($($source:ty)*) => {
        $(impl From<$source> for Error {
            fn from(error: $source) -> Self {
                Self::crash(error.to_string())
            }
        })*
    };
}

crash_from! {
    serde_json::Error
    std::io::Error
    std::fmt::Error
    std::char::ParseCharError
    std::net::AddrParseError
    std::str::ParseBoolError
    std::num::ParseIntError
    std::num::ParseFloatError
    std::num::TryFromIntError
    std::str::Utf8Error
    std::string::FromUtf8Error
    std::time::SystemTimeError
}

/// Keeps the code of an [`Error`] in the box or among its sources. Any other error becomes `crash`.
impl From<Box<dyn std::error::Error>> for Error {
    fn from(error: Box<dyn std::error::Error>) -> Self {
        Self::from_chain(&*error)
    }
}

/// Keeps the code of an [`Error`] in the box or among its sources. Any other error becomes `crash`.
impl From<Box<dyn std::error::Error + Send + Sync>> for Error {
    fn from(error: Box<dyn std::error::Error + Send + Sync>) -> Self {
        Self::from_chain(&*error)
    }
}

/// Converts any error that implements `Display`, such as a custom type,
/// into an [`Error`]. The prelude imports this trait.
///
/// ```
/// use glomer_runtime::prelude::*;
///
/// #[handler("decode", reply = "text")]
/// fn decode(units: Vec<u16>) -> Result<String, Error> {
///     let text = String::from_utf16(&units).or_abort()?;
///     Ok(text)
/// }
///
/// assert_eq!(decode(vec![0xd800]).unwrap_err().code(), Error::ABORT);
/// ```
pub trait OrError<T> {
    /// Converts the error to 13 crash: the operation may have happened.
    ///
    /// # Errors
    ///
    /// If `self` is an error.
    fn or_crash(self) -> Result<T, Error>;

    /// Converts the error to 14 abort. Use it only if the operation certainly did not happen.
    ///
    /// # Errors
    ///
    /// If `self` is an error.
    fn or_abort(self) -> Result<T, Error>;
}

// With `{:#}`, errors such as those of `anyhow` include their causes.
impl<T, E: fmt::Display> OrError<T> for Result<T, E> {
    fn or_crash(self) -> Result<T, Error> {
        self.map_err(|error| Error::crash(format!("{error:#}")))
    }

    fn or_abort(self) -> Result<T, Error> {
        self.map_err(|error| Error::abort(format!("{error:#}")))
    }
}
