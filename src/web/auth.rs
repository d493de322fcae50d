//! Tokens. Programs send one with each request; people can exchange theirs for a session.
//!
//! Only hashes are stored. Every hash is compared in constant time and without an early exit, so that timing reveals
//! nothing.

use std::collections::BTreeSet;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use pitlane_model::api::access::{KnownClient, KnownToken};
use pitlane_model::ids::{ClusterName, Person};
use pitlane_model::revision::Revision;
use pitlane_model::roles::{AccessRight, Role};
use sha2::{Digest, Sha256};
use subtle::{ConditionallySelectable, ConstantTimeEq};

use super::error::HttpRefusal;
use super::public_address::PublicAddress;

/// Longer tokens are rejected unhashed, so that a client cannot make the service hash megabytes.
const TOKEN_MAX: usize = 512;

/// The tokens that the service accepts.
#[derive(Clone, Debug, Default)]
pub struct AcceptedTokens {
    tokens: Vec<KnownToken>,
    /// Browsers reach pitlane by HTTPS, so cookies can have the `Secure` flag.
    pub secure: bool,
    pub(crate) public_address: PublicAddress,
}

/// The authenticated sender of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    pub name: Person,
    pub role: Role,
    /// The clusters of a fleet that the caller may access; `None` means all.
    pub clusters: Option<BTreeSet<ClusterName>>,
    /// What the caller saw of the thing that they change, if their form or request says so.
    pub revision: Option<Revision>,
}

impl AcceptedTokens {
    pub fn new(tokens: Vec<KnownToken>, uses_https: bool) -> Self {
        Self { tokens, secure: uses_https, public_address: PublicAddress::default() }
    }

    /// `public_url` is where browsers reach pitlane. Its path precedes every link.
    #[must_use]
    pub fn with_public_url(self, public_url: Option<&str>) -> Self {
        Self { public_address: public_url.map(PublicAddress::from_url).unwrap_or_default(), ..self }
    }

    /// Returns the caller to whom `token` belongs.
    ///
    /// # Errors
    /// [`HttpRefusal::WrongToken`] if the token is unknown.
    pub(crate) fn identify_caller(&self, token: &str) -> Result<Caller, HttpRefusal> {
        // Reject an empty token even if a configured hash matches it.
        if token.trim().is_empty() || token.len() > TOKEN_MAX {
            return Err(HttpRefusal::WrongToken);
        }
        let hash: [u8; 32] = Sha256::digest(token.as_bytes()).into();
        let mut found = u32::MAX;
        for (i, known) in self.tokens.iter().enumerate() {
            let i = u32::try_from(i).unwrap_or(u32::MAX);
            found.conditional_assign(&i, hash.ct_eq(&known.sha256));
        }
        let known = usize::try_from(found).ok().and_then(|i| self.tokens.get(i)).ok_or(HttpRefusal::WrongToken)?;
        Ok(Caller::from_token(known))
    }

    /// Returns the caller whose token has this SHA-256, given in hexadecimal digits.
    pub(crate) fn find_by_hash(&self, sha256: &str) -> Option<Caller> {
        self.tokens.iter().find(|known| hex::encode(known.sha256) == sha256).map(Caller::from_token)
    }
}

impl Caller {
    fn from_token(known: &KnownToken) -> Self {
        Self { name: Person(known.name.clone()), role: known.role, clusters: known.clusters.clone(), revision: None }
    }

    pub(crate) fn from_client_certificate(client: &KnownClient) -> Self {
        Self { name: Person(client.name.clone()), role: client.role, clusters: None, revision: None }
    }

    pub(crate) fn may_access_cluster(&self, cluster: &ClusterName) -> bool {
        self.clusters.as_ref().is_none_or(|open| open.contains(cluster))
    }

    /// Checks that the caller's role has `right`.
    ///
    /// # Errors
    /// [`HttpRefusal::NotAllowed`] if it does not.
    pub(crate) fn require_right(&self, right: AccessRight) -> Result<(), HttpRefusal> {
        if self.role.has_right(right) {
            return Ok(());
        }
        Err(HttpRefusal::NotAllowed { role: self.role.name(), needs: right.lowest_role().name() })
    }
}

/// The token in the `Authorization` header; an empty one counts as absent.
pub(crate) fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim()).filter(|token| !token.is_empty())
}

impl<S: Sync> FromRequestParts<S> for Caller {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpRefusal> {
        parts.extensions.get::<Self>().cloned().ok_or(HttpRefusal::NoToken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_token_is_refused_even_if_its_hash_is_configured() {
        let all = ["", " "].map(|text| KnownToken {
            name: "alice".into(),
            role: Role::Operate,
            sha256: Sha256::digest(text).into(),
            clusters: None,
        });
        let access = AcceptedTokens::new(all.to_vec(), false);
        for token in ["", " ", "\t"] {
            assert_eq!(access.identify_caller(token), Err(HttpRefusal::WrongToken), "{token:?}");
        }
        let mut headers = HeaderMap::new();
        headers.insert(header::AUTHORIZATION, header::HeaderValue::from_static("Bearer  "));
        headers.insert(header::COOKIE, header::HeaderValue::from_static("a=1; pitlane="));
        assert_eq!((bearer_token(&headers), crate::sign_in::session_secret(&headers)), (None, None));
    }
}
