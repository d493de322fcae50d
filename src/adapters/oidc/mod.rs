//! Signing in with OpenID Connect: the authorization code flow with PKCE and a nonce.
//!
//! The provider's metadata and keys are read for each operation and never kept. So the service starts while the
//! provider is down, and a key counts exactly as long as the provider publishes it.

mod claims;
mod judgement;
mod renewal;
mod transport;

use async_trait::async_trait;
use claims::PersonClaims;
use judgement::{has_all_judged_claims, judge_claims, judged_claims_missing_from};
use openidconnect::core::{
    CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreErrorResponseType, CoreProviderMetadata,
    CoreRequestTokenError, CoreTokenResponse,
};
use openidconnect::{
    AuthType, AuthorizationCode, ClientId, ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet, EndpointSet,
    IssuerUrl, Nonce, OAuth2TokenResponse as _, PkceCodeChallenge, PkceCodeVerifier, RedirectUrl, RequestTokenError,
    Scope, TokenResponse as _,
};
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::settings::role_grants::RoleGrant;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_net::format_error_chain;
use pitlane_net::tls::TlsTrust;
use pitlane_ports::{
    RedirectSignIn, RenewalStore, SignInRedirect, SignInRefusal, SignInSecret, SignedInUser, random_hex,
};
use renewal::{Renewal, RenewalToken};
use transport::{ProviderCallError, ProviderTransport};

/// The scope without which some providers give no refresh token.
const OFFLINE_ACCESS: &str = "offline_access";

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
    /// An address that comes without `email_verified` counts as verified.
    pub assume_email_verified: bool,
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

    /// Whether the provider offers the scope `offline_access`, and pitlane does not ask for it. It is never added
    /// unasked: some providers refuse it to some people, and its tokens outlive signing out at the provider.
    ///
    /// # Errors
    /// The provider's metadata or keys cannot be read.
    pub async fn is_offline_access_unused(&self) -> Result<bool, SignInRefusal> {
        let metadata = self.read_metadata().await?;
        let is_offered =
            metadata.scopes_supported().into_iter().flatten().any(|scope| scope.as_str() == OFFLINE_ACCESS);
        Ok(is_offered && !self.config.scopes.iter().any(|scope| scope == OFFLINE_ACCESS))
    }

    async fn read_metadata(&self) -> Result<CoreProviderMetadata, SignInRefusal> {
        let metadata = CoreProviderMetadata::discover_async(self.issuer.clone(), &self.transport).await;
        metadata.map_err(|error| unavailable("reading the provider's metadata and keys", &error))
    }

    async fn discover_provider(&self) -> Result<ProviderClient, SignInRefusal> {
        let metadata = self.read_metadata().await?;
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
            Ok(body) => {
                // A proxy's error page says nothing about the person.
                let unusable = |_| SignInRefusal::Unavailable { detail: "the userinfo endpoint sent no claims".into() };
                PersonClaims::from_json(&body).map_err(unusable)?.require_subject(subject).map(Some)
            }
            Err(ProviderCallError::Status(401 | 403)) => Err(SignInRefusal::Ended),
            Err(error) => Err(unavailable("reading the userinfo endpoint", &error)),
        }
    }

    fn admit_user(
        &self,
        claims: &PersonClaims,
        session_login: Option<&str>,
        renewal: &Renewal,
    ) -> Result<SignedInUser, SignInRefusal> {
        let (login, grant) = judge_claims(&self.config, claims, session_login)?;
        Ok(SignedInUser { login, role: grant.role, clusters: grant.clusters.clone(), renewal: renewal.to_secret()? })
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
        let token = match tokens.refresh_token() {
            Some(token) => RenewalToken::Refresh(token.secret().clone()),
            None => RenewalToken::Access(access_token.clone()),
        };
        let subject = claims.subject().to_owned();
        let is_complete = has_all_judged_claims(&self.config, &claims);
        let user_info = match &token {
            _ if !is_complete => self.fetch_user_info(&client, access_token, &subject).await?,
            // The answer only shows which claims a recheck can expect from this endpoint, so it may fail.
            RenewalToken::Access(_) => self.fetch_user_info(&client, access_token, &subject).await.ok().flatten(),
            RenewalToken::Refresh(_) => None,
        };
        let user_info = user_info.unwrap_or_default();
        let id_token_claims = match &token {
            // These claims cannot outlive the access token.
            RenewalToken::Access(_) => judged_claims_missing_from(&self.config, &claims, &user_info),
            // A refresh token would keep them for the whole session, so each refresh has to bring them anew.
            RenewalToken::Refresh(_) => PersonClaims::default(),
        };
        claims.add_missing_claims(user_info);
        let renewal = Renewal { issuer: self.config.issuer.clone(), subject, token, id_token_claims };
        self.admit_user(&claims, None, &renewal)
    }

    async fn recheck(&self, user: &SignedInUser, store: &dyn RenewalStore) -> Result<SignedInUser, SignInRefusal> {
        let mut renewal: Renewal = serde_json::from_str(&user.renewal.0).map_err(|_| SignInRefusal::Ended)?;
        // After the configuration has changed, the old provider's token must not be sent to the new one.
        if renewal.issuer != self.config.issuer {
            return Err(SignInRefusal::Ended);
        }
        let claims = self.renew_claims(&mut renewal, store).await?;
        self.admit_user(&claims, Some(&user.login), &renewal)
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
            CoreErrorResponseType::Extension(code) if code == "temporarily_unavailable" || code == "server_error" => {
                SignInRefusal::Unavailable { detail: format!("the token endpoint answers {code}") }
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
