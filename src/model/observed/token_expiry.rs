//! When pitlane's Proxmox API token stops working, and when to warn about it.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::time::{Time, format_timestamp, time_after};

const DAY: Duration = Duration::from_secs(24 * 3600);
/// Long enough to outlast a holiday, and short enough that a token of 30 days is not reported from its first day.
const FIRST_WARNING: Duration = DAY.saturating_mul(21);
/// Includes working days, whichever day the token expires on.
const LAST_WARNING: Duration = DAY.saturating_mul(5);

/// The last attempt to read the token's expiry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenExpiryReading {
    /// When to read again; `None` before the first attempt.
    pub due_at: Option<Time>,
    /// The last known expiry; `None` if the token never expires or was never read. It outlasts a failed read, because an
    /// expired token cannot ask.
    pub expiry: Option<TokenExpiry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenExpiry {
    /// `USER@REALM!NAME`.
    pub token: String,
    pub expires_at: Time,
    /// The token's user expires no later than the token, which ends the token too.
    pub ends_with_user: bool,
}

/// How near the expiry is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenExpiryStage {
    Weeks,
    /// Also after the expiry.
    Days,
}

impl TokenExpiry {
    /// `None` while it is too early to warn.
    pub fn stage_at(&self, now: Time) -> Option<TokenExpiryStage> {
        [(LAST_WARNING, TokenExpiryStage::Days), (FIRST_WARNING, TokenExpiryStage::Weeks)]
            .into_iter()
            .find_map(|(ahead, stage)| (self.expires_at <= time_after(now, ahead)).then_some(stage))
    }

    pub fn describe_end(&self, now: Time) -> String {
        let verb = if self.expires_at <= now { "expired" } else { "expires" };
        let cause = if self.ends_with_user { " with its user" } else { "" };
        format!("the Proxmox API token {} {verb}{cause} at {}", self.token, format_timestamp(self.expires_at))
    }

    pub fn describe_renewal(&self) -> String {
        let (user, name) = self.token.split_once('!').unwrap_or((&self.token, ""));
        let command = if self.ends_with_user {
            format!("pveum user modify {user}")
        } else {
            format!("pveum user token modify {user} {name}")
        };
        format!(
            "extend it, as root on a node: {command} --expire $(date -d '+90 days' +%s); if the datacenter's token \
             policy forbids that, replace it: docs/reference/permissions.md#renew-the-token"
        )
    }

    /// The end and the remedy, in one line.
    pub fn describe(&self, now: Time) -> String {
        format!("{}; {}", self.describe_end(now), self.describe_renewal())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token_ending_after_days(days: u32, ends_with_user: bool) -> TokenExpiry {
        let expires_at = time_after(Time::UNIX_EPOCH, DAY * days);
        TokenExpiry { token: "pitlane@pve!ctl".to_owned(), expires_at, ends_with_user }
    }

    #[test]
    fn the_warning_begins_three_weeks_ahead_and_grows_five_days_ahead() {
        use TokenExpiryStage::{Days, Weeks};
        for (days, stage) in [(22, None), (21, Some(Weeks)), (6, Some(Weeks)), (5, Some(Days)), (0, Some(Days))] {
            assert_eq!(token_ending_after_days(days, false).stage_at(Time::UNIX_EPOCH), stage, "{days} days");
        }
    }

    #[test]
    fn the_remedy_extends_what_ends_first() {
        let own = token_ending_after_days(3, false).describe(Time::UNIX_EPOCH);
        assert!(
            own.contains("expires at") && own.contains("pveum user token modify pitlane@pve ctl --expire"),
            "{own}"
        );
        let user = token_ending_after_days(0, true).describe(Time::UNIX_EPOCH);
        assert!(user.contains("expired with its user") && user.contains("pveum user modify pitlane@pve --"), "{user}");
    }
}
