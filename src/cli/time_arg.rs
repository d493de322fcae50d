//! A time typed as an argument. `+7d` and `tomorrow 22:00` count from the service's clock, because the service judges
//! the result and the caller's clock may differ.

use jiff::tz::TimeZone;
use pitlane_model::api::views::ServiceStatus;
use pitlane_model::time::Time;
use pitlane_model::typed_time::{TimeDirection, TypedTimeError, read_time, read_time_without_clock};

use super::client::ServiceClient;
use super::exit::{CliError, CliExit};

#[derive(Clone, Debug)]
pub enum TimeArg {
    Absolute(Time),
    Relative { text: String, direction: TimeDirection },
}

impl TimeArg {
    /// Reads a time in this machine's zone, as far as that is possible without a clock.
    pub(crate) fn parse_typed(text: &str, direction: TimeDirection) -> Result<Self, TypedTimeError> {
        let absolute = read_time_without_clock(text, &TimeZone::system(), direction)?;
        Ok(absolute.map_or_else(|| Self::Relative { text: text.to_owned(), direction }, Self::Absolute))
    }

    /// The instant that is meant if the current time is `now`.
    ///
    /// # Errors
    /// The text does not name exactly one instant at that time.
    pub fn resolve_at(&self, now: Time) -> Result<Time, TypedTimeError> {
        match self {
            Self::Absolute(at) => Ok(*at),
            Self::Relative { text, direction } => read_time(text, &TimeZone::system(), now, *direction),
        }
    }

    /// The instant that is meant. The service is asked for its time only if the text needs it.
    pub(crate) async fn resolve_with_service_clock(&self, client: &ServiceClient) -> Result<Time, CliError> {
        if let Self::Absolute(at) = self {
            return Ok(*at);
        }
        let status: ServiceStatus = client.get_json("/api/v1/status").await?;
        self.resolve_at(status.now).map_err(|why| CliError::new(CliExit::Usage, why.to_string()))
    }
}
