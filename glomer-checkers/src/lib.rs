//! Checkers for histories of distributed systems: was a register linearizable, were transactions
//! isolated, did a queue lose an element?
//!
//! They need no simulator and no JVM, and read the histories of Jepsen, Knossos, Elle, `elle-cli`,
//! Maelstrom and etcd's robustness tests.
//!
//! # A history in a file
//!
//! [`History::open`](history::History::open) reads it, and an [`Object`](objects::Object) checks
//! it:
//!
//! ```no_run
//! use glomer_checkers::history::History;
//! use glomer_checkers::objects::{Expected, Object};
//!
//! let history = History::open("store/etcd/latest")?;
//! let verdict = Object::named("lin-kv")?.check(&history, &Expected::default());
//! println!("{}", verdict.validity());         // valid, invalid or unknown
//! for reason in verdict.reasons() {
//!     println!("{reason}");                   // in sentences, with the operations
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # A history from your test harness
//!
//! Collect a [typed history](history::typed::TypedHistory) of what clients did, and give it to a
//! [checker]: [`linearizable`](checker::linearizable) with a [`Model`](checker::Model) of your
//! object, [`list_append`](checker::list_append) for transactions, [`Bank`](checker::Bank),
//! [`queue`](checker::queue), [`set_full`](checker::set_full) and others. The example `stack.rs`
//! tests a data structure that threads share.
//!
//! # Modules
//!
//! | module | content |
//! | --- | --- |
//! | [`objects`] | the checkable objects, such as `lin-kv`, by name |
//! | [`checker`] | the checkers, for typed histories |
//! | [`history`] | histories as they are recorded, and as checkers read them |
//! | [`verdict`] | a checker's result: validity, figures, reasons |
//! | [`edn`] | EDN, the notation of Clojure |
//! | [`input`] | decoding of UTF-16 and gzip files |

#![doc(html_root_url = "https://docs.rs/glomer-checkers/latest")]

pub mod history;
pub mod input;

#[doc(hidden)]
pub use glomer_checkers_core::internal;
#[doc(inline)]
pub use glomer_checkers_core::{checker, edn, objects, verdict};
