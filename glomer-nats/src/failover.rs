//! Chooses the next server after a lost connection, and logs why attempts fail.
//!
//! `async_nats` starts at the first server again. A silent server then costs a timeout of 5 s for each of
//! its addresses in the list. So may each address that servers advertise, as behind a load balancer.

use std::collections::{HashMap, VecDeque};
use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use async_nats::{Server, ServerAddr, ServerInfo};
use futures_util::future::join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The time limit for resolving a name, after which it counts as another server.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(1);

/// The time after which a server that neither greets nor closes a new connection counts as silent.
const GREETING_TIMEOUT: Duration = Duration::from_secs(1);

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
            self.untried = order_of_attempts(pool, &last.addr).await;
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
            tracing::warn!("cannot reconnect to {server}: {error}");
        }
    }
}

/// Returns the given servers before the advertised ones. The addresses of the `lost` server come last
/// within each of these groups, and after all others if it is silent.
async fn order_of_attempts(pool: &[Server], lost: &ServerAddr) -> VecDeque<ServerAddr> {
    let has_advertised = pool.iter().any(|server| server.is_discovered);
    let (is_silent, lost_endpoints, all) = tokio::join!(
        async { has_advertised && is_silent(lost).await },
        endpoints(lost),
        join_all(pool.iter().map(|server| endpoints(&server.addr)))
    );
    let mut servers: Vec<_> = pool.iter().zip(all).collect();
    servers.sort_by_key(|(server, endpoints)| {
        let is_lost =
            server.addr == *lost || endpoints.iter().any(|end| lost_endpoints.contains(end));
        (is_lost && is_silent, server.is_discovered, is_lost)
    });
    servers
        .into_iter()
        .map(|(server, _)| server.addr.clone())
        .collect()
}

/// Opens a connection to find out, because `async_nats` does not say why it lost the last one.
async fn is_silent(server: &ServerAddr) -> bool {
    let greeting = async {
        let mut stream = TcpStream::connect((server.host(), server.port())).await?;
        // A server that waits for a TLS handshake then closes the connection.
        stream.shutdown().await?;
        stream.read_u8().await
    };
    timeout(GREETING_TIMEOUT, greeting).await.is_err()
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
