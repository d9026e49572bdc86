//! The items that the other crates of Glomer use. They are not part of the API, and may change in any
//! version.

pub use crate::bytes::{read_bytes, unpack};
pub use crate::checker::exceptions::exceptions;
pub use crate::checker::order::search::each_search;
pub use crate::checker::set_full::SetOnlooker;
pub use crate::checker::stats::stats;
pub use crate::edn::read::Items;
pub use crate::history::excerpt::{Excerpt, error_in_words};
pub use crate::history::typed::cast::{Cast, SENT_TO, TypedHistoryExt};
pub use crate::line_limit::LineLimit;
pub use crate::verdict::internal::{Prominence, ReasonExt, Sentence, Subject, Topic, VerdictExt};
pub use crate::verdict::name::Name;
pub use crate::verdict::phrase::{Form, Part, Phrase};
pub use crate::words::*;

pub mod bank {
    pub use crate::checker::bank::*;
}

pub mod counter {
    pub use crate::checker::counter::*;
}

pub mod entries {
    pub use crate::history::entry::{
        CLIENT, EXPECTED_VERSION, HAD_NO_VALUE, HAD_VALUE, KEY, LITERAL, NO_RESULT, REFUSED,
        RETURNED_VERSION, is_transaction, lacks_result, step,
    };
    pub use crate::history::parsers::Parsers;
}

pub mod kafka {
    pub use crate::checker::kafka::*;
}

pub mod queue {
    pub use crate::checker::queue::*;
}

pub mod set_full {
    pub use crate::checker::set_full::*;
}

pub mod txn {
    pub use crate::checker::txn::*;
}

pub mod objects {
    pub use crate::objects::add_or_read::AddOrRead;
    pub use crate::objects::bank::{TransferOrRead, transfers};
    pub use crate::objects::broadcast::{BroadcastOp, broadcast};
    pub use crate::objects::counters::counter;
    pub use crate::objects::guess::{advice, likely};
    pub use crate::objects::ids::{Generate, unique_ids};
    pub use crate::objects::inconclusive::{has_reads, nothing, requiring_reads};
    pub use crate::objects::independent::{has_pairs, split as split_keys};
    pub use crate::objects::locks::{AcquireOrRelease, fenced_lock, mutex};
    pub use crate::objects::logs::{LogsOp, LogsOutput, logs};
    pub use crate::objects::question::QUESTION;
    pub use crate::objects::queues::{EnqueueOrDequeue, queues};
    pub use crate::objects::registers::integer;
    pub use crate::objects::sets::set;
    pub use crate::objects::transactions::{NotedMop, Txn};
}
