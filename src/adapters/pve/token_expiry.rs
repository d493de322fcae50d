//! Reads when the API token expires.
//!
//! The expiry is taken from the token's user, which Sys.Audit may read. The token's own path would need User.Modify,
//! because Proxmox does not count a token as its user there.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;

use super::wire::{AccountResponse, PerlInt};
use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter};

impl ProxmoxAdapter {
    pub(super) async fn fetch_token_expiry(
        &self,
        avoided_nodes: &BTreeSet<NodeName>,
    ) -> Result<Option<TokenExpiry>, PortError> {
        let user = self.token_id.split('!').next().unwrap_or_default();
        let route = MemberRoute::excluding_nodes(avoided_nodes);
        let account = self.client.send_call(&calls::user_account(user), &route).await?.value;
        token_expiry_from_account(&self.token_id, &account)
    }
}

fn token_expiry_from_account(token_id: &str, account: &AccountResponse) -> Result<Option<TokenExpiry>, PortError> {
    let (user, name) = token_id.split_once('!').unwrap_or((token_id, ""));
    let Some(token) = account.tokens.as_ref().and_then(|tokens| tokens.get(name)) else {
        return Err(PortError::BadResponse(format!("the user {user} lists no token {name}")));
    };
    // 0 means never, and so does a time beyond the calendar.
    let end = |secs: Option<PerlInt>| secs.filter(|secs| secs.0 > 0).and_then(|secs| Time::from_second(secs.0).ok());
    let own_end = end(token.expire);
    let user_end = end(account.expire);
    Ok(own_end.into_iter().chain(user_end).min().map(|expires_at| TokenExpiry {
        token: token_id.to_owned(),
        expires_at,
        ends_with_user: user_end == Some(expires_at),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_expiry(user_expire: &str, tokens: &str) -> Result<Option<(i64, bool)>, PortError> {
        let json = format!(r#"{{"enable":1,"expire":{user_expire},"tokens":{tokens}}}"#);
        let expiry = token_expiry_from_account("pitlane@pve!ctl", &serde_json::from_str(&json).expect("an account"))?;
        Ok(expiry.map(|expiry| (expiry.expires_at.as_second(), expiry.ends_with_user)))
    }

    #[test]
    fn the_earlier_end_of_token_and_user_counts() {
        for (user, tokens, expected) in [
            ("0", r#"{"ctl":{"expire":0,"privsep":0},"other":{"expire":5}}"#, None),
            ("0", r#"{"ctl":{}}"#, None),
            ("0", r#"{"ctl":{"expire":"900"}}"#, Some((900, false))),
            ("800", r#"{"ctl":{"expire":900}}"#, Some((800, true))),
            ("950", r#"{"ctl":{"expire":900}}"#, Some((900, false))),
            ("800", r#"{"ctl":{"expire":0}}"#, Some((800, true))),
            ("0", r#"{"ctl":{"expire":999999999999999}}"#, None),
        ] {
            assert_eq!(parse_expiry(user, tokens), Ok(expected), "{user} {tokens}");
        }
    }

    #[test]
    fn a_token_that_is_not_listed_is_not_taken_for_one_without_an_end() {
        for tokens in ["null", "[]", r#"{"other":{}}"#] {
            assert!(parse_expiry("0", tokens).is_err(), "{tokens}");
        }
    }
}
