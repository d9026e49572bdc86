//! Finds out which messages are about the things that a reason [names](glomer_checkers_core::verdict::Reason::about).

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Topic;

use super::Trace;
use crate::explanation::index::journal_body::JournalBody;

/// What a message has to do with the topics of a reason. Of several that apply, the last one counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Relevance {
    /// It lacks their fields.
    #[default]
    Unknown,
    /// It has such a field with another value.
    OffTopic,
    OnTopic,
}

impl Relevance {
    pub(crate) fn new(body: &JournalBody, topics: &[Topic]) -> Relevance {
        let fields = body.fields.iter();
        let all = fields.map(|(name, value)| Relevance::of_field(Some(name), value, topics));
        all.max().unwrap_or_default()
    }

    fn of_field(name: Option<&str>, value: &Edn, topics: &[Topic]) -> Relevance {
        let named = topics.iter().filter(|topic| name == Some(&topic.field));
        let own = named.map(|topic| {
            if topic.value == *value {
                Relevance::OnTopic
            } else {
                Relevance::OffTopic
            }
        });
        let entries = value.as_map().unwrap_or_default().iter();
        // An item of a list belongs to the list's field: `id=[13,14]`.
        let items = value.as_seq().unwrap_or_default().iter();
        let parts = entries
            .map(|(key, value)| (key.name(), value))
            .chain(items.map(|item| (name, item)));
        let inner = parts.map(|(name, value)| Relevance::of_field(name, value, topics));
        own.chain(inner).max().unwrap_or_default()
    }
}

impl Trace {
    /// Sets the relevance of each message, unless none is on topic. A request and its replies share theirs, because
    /// often only one of them has the field.
    pub(crate) fn about(mut self, topics: &[Topic]) -> Self {
        if topics.is_empty() {
            return self;
        }
        let mut of_requests = vec![Relevance::Unknown; self.messages.len()];
        for (index, message) in self.messages.iter().enumerate() {
            let shared = &mut of_requests[message.request.unwrap_or(index)];
            *shared = Relevance::new(&message.body, topics).max(*shared);
        }
        if of_requests.contains(&Relevance::OnTopic) {
            for (index, message) in self.messages.iter_mut().enumerate() {
                message.relevance = of_requests[message.request.unwrap_or(index)];
            }
        }
        self
    }
}
