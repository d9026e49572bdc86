//! Connects to NATS, for all commands.

use std::future::ready;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use async_nats::{AuthError, ConnectOptions, Event, ReconnectToServer, ServerAddr};
use tokio::sync::{Notify, Semaphore};
use tokio::time::timeout;

use crate::Result;
use crate::failover::Failover;
use crate::key_file::KeyFile;
use crate::nats::{Nats, Refusal, RefusalSender};
use crate::server_list::{ServerListParser, without_login};

/// The oldest server that syncs the files that it compacts.
const OLDEST: (i64, i64, i64) = (2, 15, 1);

/// The number of ping intervals without a sign of the server after which a connection counts as
/// lost.
const INTERVALS: u64 = 3;

/// The maximum number of unread messages of a subscription. Further messages are dropped, with a
/// warning.
const UNREAD: usize = 4096;

/// The minimum time between two warnings of dropped messages.
const WARNING_PAUSE: Duration = Duration::from_secs(1);

/// The time limit for the first message through a new connection.
const FIRST_REPLY: Duration = Duration::from_secs(10);

/// The advice after a failed TLS handshake.
const TLS: &str = "check --tls-ca, --tls-cert, --tls-key and --tls-first";

/// The URLs of one `--server`. Clap would take a nested `Vec` for groups of values.
type ServerList = Vec<ServerAddr>;

/// The server, and the credentials for it.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Server")]
pub(crate) struct ServerArgs {
    /// URL of the NATS server [default: nats://127.0.0.1:4222]. Separate several URLs of one
    /// cluster by commas. They are tried in this order, so start with the nearest server. A URL
    /// may have a token, as in nats://TOKEN@HOST
    #[arg(
        long,
        value_name = "URL",
        env = "NATS_URL",
        hide_env_values = true,
        value_parser = ServerListParser
    )]
    server: Vec<ServerList>,

    /// File with credentials (a JWT and its seed), as `nsc` writes them. Read again for each new
    /// connection
    #[arg(long, value_name = "FILE", env = "NATS_CREDS")]
    pub(crate) creds: Option<PathBuf>,

    /// File with the seed of an nkey. Read again for each new connection
    #[arg(long, value_name = "FILE", env = "NATS_NKEY", conflicts_with = "creds")]
    pub(crate) nkey: Option<PathBuf>,

    /// User name. Give the password in the environment, or both in the URL
    #[arg(long, value_name = "NAME", env = "NATS_USER", requires = "password", conflicts_with_all = ["creds", "nkey"])]
    pub(crate) user: Option<String>,

    /// Password of the user. Prefer NATS_PASSWORD, since other users can see the arguments of a
    /// process
    #[arg(
        long,
        value_name = "TEXT",
        env = "NATS_PASSWORD",
        hide_env_values = true
    )]
    pub(crate) password: Option<String>,

    /// Prefix of the subjects on which replies arrive. Set it if the user may only subscribe to
    /// inboxes of their own
    #[arg(
        long,
        value_name = "PREFIX",
        env = "NATS_INBOX_PREFIX",
        default_value = "_INBOX",
        value_parser = inbox_prefix
    )]
    inbox_prefix: String,

    /// File with the certificates of trusted authorities, which replace those of the system.
    /// Enables TLS
    #[arg(long, value_name = "FILE", env = "NATS_CA")]
    pub(crate) tls_ca: Option<PathBuf>,

    /// File with the client certificate, for servers that require one. Enables TLS
    #[arg(long, value_name = "FILE", env = "NATS_CERT", requires = "tls_key")]
    pub(crate) tls_cert: Option<PathBuf>,

    /// File with the key of the client certificate
    #[arg(long, value_name = "FILE", env = "NATS_KEY", requires = "tls_cert")]
    pub(crate) tls_key: Option<PathBuf>,

    /// Start the TLS handshake before the server sends anything (`handshake_first` of the server)
    #[arg(long)]
    pub(crate) tls_first: bool,

    /// Time without a sign of the server after which the connection counts as lost, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 6000, value_parser = clap::value_parser!(u64).range(30..))]
    server_timeout: u64,

    /// The name that the certificates of all servers must hold, in place of their own addresses.
    #[arg(skip)]
    tls_name: Option<String>,
}

impl ServerArgs {
    /// Connects to the server. A lost connection is restored automatically. The log shows both
    /// events.
    ///
    /// The server shows `name` in its list of connections.
    ///
    /// # Errors
    /// Returns an error if no server replies, if it rejects the credentials, if it is too old, or if
    /// the user cannot receive replies.
    pub(crate) async fn connect(&self, name: impl ToString) -> Result<Nats> {
        self.connect_with(name.to_string(), UNREAD).await
    }

    /// Connects without a limit on the unread messages of a subscription, for a [`Mailbox`](crate::mailbox::Mailbox).
    pub(crate) async fn connect_unlimited(&self, name: String) -> Result<Nats> {
        self.connect_with(name, Semaphore::MAX_PERMITS).await
    }

    async fn connect_with(&self, name: String, unread: usize) -> Result<Nats> {
        let log = Mutex::new(EventLog::default());
        let refusals = RefusalSender::default();
        let refused = refusals.clone();
        let prefix = self.inbox_prefix.clone();
        let lame_duck = Arc::new(Notify::new());
        let announced = Arc::clone(&lame_duck);
        let failover = Arc::new(tokio::sync::Mutex::new(Failover::default()));
        let options = self
            .options()?
            .name(name)
            .custom_inbox_prefix(&self.inbox_prefix)
            .subscription_capacity(unread)
            .ping_interval(Duration::from_millis(self.server_timeout / INTERVALS))
            .retain_servers_order()
            .reconnect_delay_callback(delay)
            .reconnect_to_server_callback(move |pool, info| {
                let failover = Arc::clone(&failover);
                async move {
                    let addr = failover.lock().await.next_server(&pool, info).await?;
                    Some(ReconnectToServer { addr, delay: None })
                }
            })
            .event_callback(move |event| {
                if event == Event::LameDuckMode {
                    announced.notify_one();
                }
                let refusal = match &event {
                    Event::ServerError(error) => Refusal::read(error, &prefix),
                    _ => None,
                };
                match refusal {
                    Some(refusal) => refused.send(refusal),
                    None => log
                        .lock()
                        .unwrap_or_else(PoisonError::into_inner)
                        .write(&event),
                }
                async {}
            });
        let client = options
            .connect(self.servers())
            .await
            .map_err(|error| self.no_connection(&error))?;
        let (major, minor, patch) = OLDEST;
        if !client.is_server_compatible(major, minor, patch) {
            return Err(format!(
                "the server at {} is nats-server {}, but {major}.{minor}.{patch} or later is \
                 required: older ones may lose acknowledged data. Install a newer one from \
                 https://github.com/nats-io/nats-server/releases",
                self.urls(),
                client.server_info().version,
            )
            .into());
        }
        let nats = Nats::new(client, refusals, lame_duck);
        // Without a right to its inboxes, each request would time out.
        let urls = self.urls();
        timeout(FIRST_REPLY, nats.round_trip())
            .await
            .map_err(|_| {
                format!("the server at {urls} does not reply; select another with --server")
            })?
            .map_err(|error| format!("no replies from the server at {urls}: {error}"))?;
        Ok(nats)
    }

    /// Opens a second connection, to a given server or to one that the first has learned of.
    ///
    /// # Errors
    /// Returns an error if no server accepts it, or if the first connection is closed for good.
    pub(crate) async fn connect_again(&self, first: &Nats, name: &str) -> Result<Nats> {
        let given = self.servers();
        let pool = first.client.server_pool().await?.into_iter();
        let others = pool
            .map(|server| server.addr)
            .filter(|server| !given.contains(server));
        let mut all = self.clone();
        all.server.push(others.collect());
        let mut result = all.connect(name).await;

        // Servers list each other by address. As at a reconnection, a given host name verifies them.
        let is_encrypted = all.given().any(ServerAddr::tls_required);
        for server in given.iter().filter(|server| !is_address(server)) {
            if result.is_err() && is_encrypted {
                all.tls_name = Some(server.host().to_owned());
                result = all.connect(name).await;
            }
        }
        result
    }

    pub(crate) fn is_given(&self) -> bool {
        !self.server.is_empty()
    }

    /// Returns whether a client needs more than the [`urls`](Self::urls) to connect in the same way.
    pub(crate) fn has_access_options(&self) -> bool {
        let files = [&self.creds, &self.nkey, &self.tls_ca, &self.tls_cert];
        files.iter().any(|file| file.is_some())
            || self.has_secret()
            || self.tls_first
            || self.inbox_prefix != "_INBOX"
    }

    /// Returns whether the options have a password or a token.
    pub(crate) fn has_secret(&self) -> bool {
        self.user.is_some() || self.given().any(ServerAddr::has_user_pass)
    }

    fn given(&self) -> impl Iterator<Item = &ServerAddr> {
        self.server.iter().flatten()
    }

    pub(crate) fn use_server(&mut self, server: ServerAddr) {
        self.server = vec![vec![server]];
    }

    /// Returns the URLs without passwords and tokens, because `async_nats` logs them.
    fn servers(&self) -> Vec<ServerAddr> {
        if !self.is_given() {
            return vec!["nats://127.0.0.1:4222".parse().expect("it is a URL")];
        }
        self.given().map(without_login).collect()
    }

    fn options(&self) -> Result<ConnectOptions> {
        let creds = self.creds.clone().map(KeyFile::Credentials);
        let mut options = match creds.or_else(|| self.nkey.clone().map(KeyFile::Nkey)) {
            Some(file) => {
                // Report a wrong file before the first attempt to connect.
                file.sign(b"")?;
                ConnectOptions::with_auth_callback(move |nonce| {
                    ready(file.sign(&nonce).map_err(AuthError::new))
                })
            }
            None => ConnectOptions::new(),
        };
        let in_url = |server: &ServerAddr| {
            let user = server.username()?;
            let password = server.password()?;
            Some((percent_decoded(user), percent_decoded(password)))
        };
        if let (Some(user), Some(password)) = (&self.user, &self.password) {
            options = options.user_and_password(user.clone(), password.clone());
        } else if let Some((user, password)) = self.given().find_map(in_url) {
            options = options.user_and_password(user, password);
        } else if let Some(token) = self.given().find_map(ServerAddr::username) {
            options = options.token(percent_decoded(token));
        }
        if let Some(name) = &self.tls_name {
            options = options.tls_server_name(name);
        }
        if let Some(file) = &self.tls_ca {
            options = options
                .add_root_certificates(file.clone())
                .require_tls(true);
            if self.servers().iter().all(is_address) {
                // Verify other servers of the cluster by address, since their names are unknown.
                options = options.verify_discovered_servers_by_ip();
            }
        }
        if let (Some(cert), Some(key)) = (&self.tls_cert, &self.tls_key) {
            options = options
                .add_client_certificate(cert.clone(), key.clone())
                .require_tls(true);
        }
        if self.tls_first {
            options = options.tls_first();
        }
        Ok(options)
    }

    /// Returns the URLs without passwords and tokens.
    pub(crate) fn urls(&self) -> String {
        let servers = self.servers();
        let urls: Vec<&str> = servers.iter().map(ServerAddr::as_url_str).collect();
        urls.join(",")
    }

    fn no_connection(&self, error: &async_nats::ConnectError) -> String {
        use async_nats::ConnectErrorKind as Kind;
        let advice = match error.kind() {
            Kind::Authentication | Kind::AuthorizationViolation => {
                "give --creds, --nkey, --user with NATS_PASSWORD, or a token as nats://TOKEN@HOST, \
                 according to the server's configuration"
            }
            Kind::Tls => TLS,
            // `async_nats` reports an untrusted certificate as an error of the stream.
            _ if error.to_string().contains("certificate") => TLS,
            _ => {
                "start one (`nats-server -js`), or select another with --server; without --server \
                 and NATS_URL, `glomer-nats up` starts its own server"
            }
        };
        format!(
            "no connection to a NATS server at {}: {error}; {advice}",
            self.urls()
        )
    }
}

fn is_address(server: &ServerAddr) -> bool {
    server.host().parse::<IpAddr>().is_ok()
}

/// Decodes the `%40` for `@` and other escaped characters in a URL.
fn percent_decoded(text: &str) -> String {
    let decoded = percent_encoding::percent_decode_str(text);
    decoded.decode_utf8_lossy().into_owned()
}

fn inbox_prefix(text: &str) -> Result<String, String> {
    let wrong = |c: char| c.is_whitespace() || c.is_control() || matches!(c, '*' | '>');
    if text.split('.').any(|part| part.is_empty()) || text.contains(wrong) {
        return Err("write a subject without wildcards, such as `_INBOX_ann`".to_owned());
    }
    if text.starts_with('$') || text.split('.').next() == Some("glomer") {
        return Err(format!(
            "nodes do not reply to `{text}`, because NATS or Glomer uses such subjects itself; choose \
             another prefix"
        ));
    }
    Ok(text.to_owned())
}

/// Returns the delay before the next attempt to reconnect.
fn delay(attempts: usize) -> Duration {
    let doubled = attempts.min(10) as u32;
    (Duration::from_millis(10) * 2_u32.pow(doubled)).min(Duration::from_secs(1))
}

/// Logs the events of a connection.
#[derive(Default)]
struct EventLog {
    was_connected: bool,
    /// The number of dropped messages that the client has reported. In a burst, it misses some.
    dropped: u64,
    /// The time of the last warning of dropped messages.
    warned: Option<Instant>,
}

impl EventLog {
    fn write(&mut self, event: &Event) {
        match event {
            Event::Connected if self.was_connected => tracing::info!("connected to NATS again"),
            Event::Connected => {
                self.was_connected = true;
                tracing::debug!("connected to NATS");
            }
            Event::Disconnected => tracing::warn!("the connection to NATS is lost; trying again"),
            Event::SlowConsumer(_) => {
                self.dropped += 1;
                if self.warned.is_none_or(|at| at.elapsed() >= WARNING_PAUSE) {
                    self.warned = Some(Instant::now());
                    tracing::warn!(
                        "messages arrive too fast and are dropped: at least {} so far",
                        self.dropped
                    );
                }
            }
            Event::LameDuckMode => tracing::warn!("the NATS server will soon end (lame duck mode)"),
            // `Failover` logs failed attempts to reconnect, with their reasons.
            Event::ClientError(error) => tracing::debug!("NATS: {error}"),
            // This process closed the connection itself.
            Event::Draining | Event::Closed => {}
            other => tracing::warn!("NATS: {other}"),
        }
    }
}
