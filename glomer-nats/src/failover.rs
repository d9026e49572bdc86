//! Chooses the next server after a lost connection, and logs why attempts fail.
//!
//! `async_nats` starts at the first server again. A silent server then costs a timeout of 5 s for each of
//! its addresses in the list.

use std::collections::{HashMap, VecDeque};
use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use async_nats::{Server, ServerAddr, ServerInfo};
use futures_util::future::join_all;
use tokio::time::timeout;

/// The time limit for resolving a name, after which it counts as another server.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(1);

/// The attempts to reconnect since the last connection.
#[derive(Default)]
pub(crate) struct Failover {
    /// The id of the lost connection's server, and the client's id there.
    lost: (String, u64),
    /// The server of the last attempt, which may have succeeded.
    chosen: Option<ServerAddr>,
    /// The servers that this round has not tried yet.
    untried: VecDeque<ServerAddr>,
    /// The last logged error of each server.
    logged: HashMap<ServerAddr, String>,
}

impl Failover {
    /// Returns the server for the next attempt, or `None` before the first connection. `info` is that of
    /// the last connection.
    pub(crate) async fn next_server(
        &mut self,
        pool: &[Server],
        info: ServerInfo,
    ) -> Option<ServerAddr> {
        let last = pool.iter().find(|server| match &self.chosen {
            Some(chosen) => server.addr == *chosen,
            None => server.did_connect,
        })?;

        let connection = (info.server_id, info.client_id);
        if self.lost == connection {
            self.log_failure(last);
        } else {
            self.lost = connection;
            self.logged.clear();
            self.untried = others_first(pool, &last.addr).await;
        }

        if self.untried.is_empty() {
            self.untried = pool.iter().map(|server| server.addr.clone()).collect();
        }
        self.chosen = self.untried.pop_front();
        self.chosen.clone()
    }

    fn log_failure(&mut self, server: &Server) {
        let Server {
            addr, last_error, ..
        } = server;
        // The client records no error in these two cases.
        let unrecorded = "its name does not resolve, or TLS has no name to verify it by";
        let error = last_error.as_deref().unwrap_or(unrecorded);
        let before = self.logged.insert(addr.clone(), error.to_owned());
        if before.as_deref() != Some(error) {
            // The error may quote a line of the server.
            let error = error.replace(char::is_control, " ");
            tracing::warn!(
                "cannot reconnect to {}:{}: {error}",
                addr.host(),
                addr.port()
            );
        }
    }
}

/// Returns the servers in their order, but with all addresses of the `lost` one at the end.
async fn others_first(pool: &[Server], lost: &ServerAddr) -> VecDeque<ServerAddr> {
    let addresses = pool.iter().map(|server| &server.addr);
    let (lost_endpoints, all) =
        tokio::join!(endpoints(lost), join_all(addresses.clone().map(endpoints)));
    let mut servers: Vec<_> = addresses.zip(all).collect();
    servers.sort_by_key(|(server, endpoints)| {
        *server == lost || endpoints.iter().any(|end| lost_endpoints.contains(end))
    });
    servers
        .into_iter()
        .map(|(server, _)| server.clone())
        .collect()
}

/// Resolves a server's name. All addresses of this machine become 127.0.0.1.
async fn endpoints(server: &ServerAddr) -> Vec<SocketAddr> {
    let Ok(Ok(resolved)) = timeout(RESOLVE_TIMEOUT, server.socket_addrs()).await else {
        return Vec::new();
    };
    resolved
        .map(|address| {
            let is_local = UdpSocket::bind((address.ip(), 0)).is_ok();
            if is_local {
                SocketAddr::from(([127, 0, 0, 1], address.port()))
            } else {
                address
            }
        })
        .collect()
}
