//! The options of services.

/// The default time limit of a request, in milliseconds.
const TIMEOUT: u64 = 5000;

/// The options for streams and requests.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Options {
    /// Create the streams that do not exist. Give it only at the first start of a cluster, so that an
    /// empty stream never replaces a lost one. `up` implies it, unless it has used GLOMER_DISK before
    #[arg(long)]
    pub(crate) create_streams: bool,

    /// Number of replicas of each stream, at most one for each server. Default for new streams: 3 in a
    /// cluster of servers, 1 on a single server
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=5))]
    pub(crate) replicas: Option<u8>,

    /// Maximum size of each of the four streams, such as 512MB. Default for new streams: unlimited,
    /// which some accounts do not permit
    #[arg(long, value_name = "SIZE", value_parser = size)]
    pub(crate) max_bytes: Option<i64>,

    /// Accept a stream that can lose acknowledged writes, or has lost some
    #[arg(long)]
    pub(crate) allow_data_loss: bool,

    /// Time limit of a request, after which it gets an error, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = TIMEOUT)]
    pub(crate) timeout: u64,
}

impl Options {
    /// Refuses a risk to acknowledged writes, or only warns of it if the user accepts that.
    pub(super) fn check_risk(&self, risk: &str) -> Result<(), String> {
        if !self.allow_data_loss {
            return Err(format!(
                "{risk}. If the data does not matter, add --allow-data-loss"
            ));
        }
        tracing::warn!("{risk}");
        Ok(())
    }
}

/// Parses a size with the units of the server's configuration, where 1 KB is 1024 bytes.
fn size(text: &str) -> Result<i64, String> {
    let end = text.find(|c: char| !c.is_ascii_digit());
    let (number, unit) = text.split_at(end.unwrap_or(text.len()));
    let units = ["", "KB", "MB", "GB", "TB"];
    let power = units
        .iter()
        .position(|known| known.eq_ignore_ascii_case(unit));
    let bytes = number
        .parse::<i64>()
        .ok()
        .zip(power)
        .and_then(|(number, power)| number.checked_mul(1 << (10 * power)));
    bytes
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| "write a number of bytes, or a size such as 512MB or 10GB".to_owned())
}
