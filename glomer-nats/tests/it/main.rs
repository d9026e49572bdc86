//! Tests the command on a real nats-server.

mod accounts;
mod bursts;
mod call;
mod cluster;
mod credentials;
mod deployment;
#[cfg(feature = "test")]
mod early_end;
mod failover;
mod faults;
mod in_process;
mod limits;
#[cfg(feature = "test")]
mod live;
mod lost_writes;
mod machines;
mod metrics;
mod node;
mod outages;
mod pause;
mod presence;
mod restarts;
#[cfg(feature = "test")]
mod second_test;
mod services;
mod stored;
#[allow(
    dead_code,
    unreachable_pub,
    reason = "the bench and the unit tests use other parts"
)]
mod support;
mod tls;
mod up;
