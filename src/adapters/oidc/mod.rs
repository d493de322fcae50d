//! Signing in with OpenID Connect: the authorization code flow with PKCE and a nonce.
//!
//! The provider's metadata and keys are read for each operation and never kept. So the service starts while the
//! provider is down, and a key counts exactly as long as the provider publishes it.

mod claims;
mod transport;

use async_trait::async_trait;
use claims::PersonClaims;
use openidconnect::core::{
    CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreErrorResponseType, CoreProviderMetadata,
    CoreRequestTokenError, CoreTokenResponse,
};
use openidconnect::{
    AuthType, AuthorizationCode, ClientId, ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet, EndpointSet,
    IssuerUrl, Nonce, OAuth2TokenResponse as _, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, RefreshToken,
    RequestTokenError, Scope, TokenResponse as _,
};
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::settings::role_grants::{RoleGrant, find_role_grant};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_net::format_error_chain;
use pitlane_net::tls::TlsTrust;
use pitlane_ports::{RedirectSignIn, SignInRedirect, SignInRefusal, SignInSecret, SignedInUser, random_hex};
use serde::{Deserialize, Serialize};
use transport::{ProviderCallError, ProviderTransport};

/// How one provider is reached, and how its claims are read. It has no `Debug`, because it holds the client's secret.
pub struct OidcConfig {
    pub label: String,
    pub issuer: String,
    pub client_id: String,
    /// `None` for a public client.
    pub client_secret: Option<String>,
    pub redirect_url: String,
    /// The scopes to request besides `openid`.
    pub scopes: Vec<String>,
    pub name_claim: String,
    pub groups_claim: String,
    pub grants: Vec<RoleGrant>,
    pub trust: TlsTrust,
}

/// Signs people in with one OpenID Connect provider.
pub struct OidcSignIn {
    config: OidcConfig,
    issuer: IssuerUrl,
    redirect_url: RedirectUrl,
    transport: ProviderTransport,
}

/// The library's client after discovery: the token and userinfo endpoints are optional in the metadata.
type ProviderClient =
    CoreClient<EndpointSet, EndpointNotSet, EndpointNotSet, EndpointNotSet, EndpointMaybeSet, EndpointMaybeSet>;

/// What a session keeps in order to ask the provider again.
#[derive(Serialize, Deserialize)]
struct Renewal {
    issuer: String,
    subject: String,
    token: RenewalToken,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum RenewalToken {
    Refresh(String),
    /// The provider gave no refresh token, so the session ends when this access token expires.
    Access(String),
}

impl OidcSignIn {
    /// Nothing is sent yet.
    ///
    /// # Errors
    /// An address or the trusted certificates are invalid.
    pub fn new(config: OidcConfig) -> Result<Self, String> {
        let issuer = IssuerUrl::new(config.issuer.clone()).map_err(|error| format!("issuer: {error}"))?;
        let redirect_url =
            RedirectUrl::new(config.redirect_url.clone()).map_err(|error| format!("http.public_url: {error}"))?;
        let transport = ProviderTransport::new(&config.issuer, config.trust.clone()).map_err(|e| e.to_string())?;
        Ok(Self { config, issuer, redirect_url, transport })
    }

    async fn discover_provider(&self) -> Result<ProviderClient, SignInRefusal> {
        let metadata = CoreProviderMetadata::discover_async(self.issuer.clone(), &self.transport).await;
        let metadata = metadata.map_err(|error| unavailable("reading the provider's metadata and keys", &error))?;
        let methods = metadata.token_endpoint_auth_methods_supported();
        let auth_type = if methods.is_none_or(|all| all.contains(&CoreClientAuthMethod::ClientSecretBasic)) {
            AuthType::BasicAuth
        } else {
            AuthType::RequestBody
        };
        let id = ClientId::new(self.config.client_id.clone());
        let secret = self.config.client_secret.clone().map(ClientSecret::new);
        let client = CoreClient::from_provider_metadata(metadata, id, secret);
        Ok(client.set_auth_type(auth_type).set_redirect_uri(self.redirect_url.clone()))
    }

    /// Asks the userinfo endpoint about the owner of the access token, who must be `subject`.
    async fn fetch_user_info(
        &self,
        client: &ProviderClient,
        access_token: &str,
        subject: &str,
    ) -> Result<Option<PersonClaims>, SignInRefusal> {
        let Some(url) = client.user_info_url() else { return Ok(None) };
        match self.transport.get_with_token(url.as_str(), access_token).await {
            Ok(body) => PersonClaims::from_json(&body)?.require_subject(subject).map(Some),
            Err(ProviderCallError::Status(401 | 403)) => Err(SignInRefusal::Ended),
            Err(error) => Err(unavailable("reading the userinfo endpoint", &error)),
        }
    }

    /// Returns the current claims of a session's user, and the token for the next check.
    async fn renew(&self, renewal: Renewal) -> Result<(PersonClaims, RenewalToken), SignInRefusal> {
        let client = self.discover_provider().await?;
        let refresh_token = match renewal.token {
            RenewalToken::Refresh(token) => RefreshToken::new(token),
            RenewalToken::Access(token) => {
                let claims = self.fetch_user_info(&client, &token, &renewal.subject).await?;
                return Ok((claims.ok_or(SignInRefusal::Ended)?, RenewalToken::Access(token)));
            }
        };
        let request = client.exchange_refresh_token(&refresh_token).map_err(|e| unavailable("the metadata", &e))?;
        let tokens = request.request_async(&self.transport).await;
        let tokens = tokens.map_err(|error| refusal_for_token_error(error, SignInRefusal::Ended))?;
        let next = RenewalToken::Refresh(tokens.refresh_token().unwrap_or(&refresh_token).secret().clone());
        let mut claims = None;
        if let Some(id_token) = tokens.id_token() {
            let verified = PersonClaims::from_id_token(id_token, &client, None)?;
            claims = Some(verified.require_subject(&renewal.subject)?);
        }
        if !claims.as_ref().is_some_and(|claims| claims.has_claim(&self.config.groups_claim)) {
            claims = self.fetch_user_info(&client, tokens.access_token().secret(), &renewal.subject).await?.or(claims);
        }
        Ok((claims.ok_or(SignInRefusal::Ended)?, next))
    }

    fn grant_role(
        &self,
        login: String,
        claims: &PersonClaims,
        token: RenewalToken,
    ) -> Result<SignedInUser, SignInRefusal> {
        let Some(grant) = find_role_grant(&self.config.grants, &claims.groups(&self.config.groups_claim), &[]) else {
            if !claims.has_claim(&self.config.groups_claim) {
                let claim = &self.config.groups_claim;
                tracing::warn!(
                    "the provider sent no claim {claim} for {login}; see sign_in.oidc.scopes and groups_claim"
                );
            }
            return Err(SignInRefusal::NoRole { login });
        };
        let renewal = Renewal { issuer: self.config.issuer.clone(), subject: claims.subject().to_owned(), token };
        let renewal = serde_json::to_string(&renewal).map_err(|error| unavailable("saving the session", &error))?;
        Ok(SignedInUser { login, role: grant.role, clusters: grant.clusters.clone(), renewal: SignInSecret(renewal) })
    }
}

#[async_trait]
impl RedirectSignIn for OidcSignIn {
    fn label(&self) -> &str {
        &self.config.label
    }

    async fn begin(&self) -> Result<SignInRedirect, SignInRefusal> {
        let client = self.discover_provider().await?;
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let state = || CsrfToken::new(random_hex::<16>());
        let nonce = || Nonce::new(random_hex::<16>());
        let (url, state, nonce) = client
            .authorize_url(CoreAuthenticationFlow::AuthorizationCode, state, nonce)
            .add_scopes(self.config.scopes.iter().filter(|scope| *scope != "openid").cloned().map(Scope::new))
            .set_pkce_challenge(challenge)
            .url();
        let attempt = SignInSecret(format!("{}.{}", nonce.secret(), verifier.secret()));
        Ok(SignInRedirect { url: url.to_string(), state: state.secret().clone(), attempt })
    }

    async fn finish(&self, attempt: &SignInSecret, code: &str) -> Result<SignedInUser, SignInRefusal> {
        let (nonce, verifier) = attempt.0.split_once('.').ok_or(SignInRefusal::CodeRefused)?;
        let client = self.discover_provider().await?;
        let request = client.exchange_code(AuthorizationCode::new(code.to_owned()));
        let request = request.map_err(|error| unavailable("the metadata", &error))?;
        let request = request.set_pkce_verifier(PkceCodeVerifier::new(verifier.to_owned()));
        let tokens: CoreTokenResponse = request
            .request_async(&self.transport)
            .await
            .map_err(|error| refusal_for_token_error(error, SignInRefusal::CodeRefused))?;
        let id_token = tokens.id_token().ok_or_else(|| claims::not_verified("the answer has no ID token"))?;
        let mut claims = PersonClaims::from_id_token(id_token, &client, Some(nonce))?;
        let access_token = tokens.access_token().secret();
        // Some providers put only the subject into the ID token.
        if !claims.has_claim(&self.config.name_claim) || !claims.has_claim(&self.config.groups_claim) {
            let user_info = self.fetch_user_info(&client, access_token, claims.subject()).await?;
            claims.add_missing_claims(user_info);
        }
        let token = match tokens.refresh_token() {
            Some(token) => RenewalToken::Refresh(token.secret().clone()),
            None => RenewalToken::Access(access_token.clone()),
        };
        self.grant_role(claims.login(&self.config.name_claim)?, &claims, token)
    }

    async fn recheck(&self, user: &SignedInUser) -> Result<SignedInUser, SignInRefusal> {
        let renewal: Renewal = serde_json::from_str(&user.renewal.0).map_err(|_| SignInRefusal::Ended)?;
        // After the configuration has changed, the old provider's token must not be sent to the new one.
        if renewal.issuer != self.config.issuer {
            return Err(SignInRefusal::Ended);
        }
        let (claims, token) = self.renew(renewal).await?;
        self.grant_role(user.login.clone(), &claims, token)
    }
}

fn unavailable(activity: &str, error: &dyn std::error::Error) -> SignInRefusal {
    SignInRefusal::Unavailable { detail: join_into_one_line(&format!("{activity}: {}", format_error_chain(error))) }
}

/// Returns `if_refused` if the provider rejected the code or the refresh token, rather than pitlane's client.
fn refusal_for_token_error(
    error: CoreRequestTokenError<ProviderCallError>,
    if_refused: SignInRefusal,
) -> SignInRefusal {
    match &error {
        RequestTokenError::ServerResponse(response) => match response.error() {
            CoreErrorResponseType::InvalidClient | CoreErrorResponseType::UnauthorizedClient => {
                // The provider's own description might repeat the secret.
                SignInRefusal::Unavailable {
                    detail: "the provider refuses sign_in.oidc.client_id or its secret".into(),
                }
            }
            _ => if_refused,
        },
        RequestTokenError::Request(ProviderCallError::Status(400 | 403)) => if_refused,
        // The parser's message may quote a token.
        RequestTokenError::Parse(cause, _) => {
            claims::not_verified(&format!("the token endpoint's answer is invalid at {}", cause.path()))
        }
        _ => unavailable("asking the token endpoint", &error),
    }
}

pub fn list_possible_identity_provider_calls() -> Vec<ExternalCall> {
    let call = |method: &str, path: &str, needs: &str| {
        ExternalCall::new(ExternalSystem::IdentityProvider, method, path, CallEffect::Read, needs)
    };
    vec![
        call("GET", "ISSUER/.well-known/openid-configuration", "anybody"),
        call("GET", "JWKS_URI", "anybody"),
        call("GET", "USERINFO_ENDPOINT", "the person's access token"),
        call("POST", "TOKEN_ENDPOINT", "the client's secret, and the person's code or refresh token"),
    ]
}
