//! Maelstrom's services.
//!
//! Invariant: a service has separate random numbers for each sender, so that one node's requests do not shift the
//! draws for another node.

use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::internal::RandomStream;
use glomer_runtime::sim::service::{self, Service};
use glomer_runtime::sim::{Address, Network, Passage, Role};
use rustc_hash::FxHashMap;

use crate::faults::plan::Plan;

pub(crate) struct Services {
    services: FxHashMap<Address, Box<dyn Service>>,
    /// By service and sender.
    streams: FxHashMap<(Address, Address), RandomStream>,
    seed: u64,
    draws_by_time: bool,
}

impl Services {
    /// Adds the services to a network.
    pub(crate) fn new<T>(network: &mut Network<T>, seed: u64, plan: &Plan) -> Services {
        let mut services = FxHashMap::default();
        for (name, mut service) in service::defaults() {
            if name == "seq-kv" {
                if plan.experiment.has_fresh_reads {
                    service = Box::<service::LinKv>::default();
                } else if plan.modes().has_stalest_reads {
                    service = Box::new(service::SeqKv::stalest());
                }
            }
            services.insert(network.add(name, Role::Service), service);
        }
        Services {
            services,
            streams: FxHashMap::default(),
            seed,
            draws_by_time: false,
        }
    }

    pub(crate) fn draw_by_time(&mut self) {
        self.draws_by_time = true;
    }

    pub(crate) fn stored_bytes(&self) -> usize {
        let services = self.services.values();
        services.map(|service| service.stored_bytes()).sum()
    }

    /// Returns the body of the reply, if the request gets one.
    pub(crate) fn answer(
        &mut self,
        now: Duration,
        request: &Passage<Arc<str>>,
        names: &[Arc<str>],
    ) -> Option<String> {
        let Passage { src, dest, .. } = *request;
        let sender = &names[src.index()];
        let stream = self.streams.entry((dest, src)).or_insert_with(|| {
            let rng = Rng::named(self.seed, &[&names[dest.index()], sender]);
            RandomStream::keyed(rng, self.draws_by_time)
        });
        let service = self.services.get_mut(&dest)?;
        service.answer(now, sender, &request.message, stream.at_mut(now))
    }
}
