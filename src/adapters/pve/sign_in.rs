//! Signing in with a Proxmox account.
//!
//! Proxmox checks the password and the second factor, and the ticket that it returns is dropped. Groups and privileges
//! are read with pitlane's own token, so a running session can be checked again without any secret of its user.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use futures::stream::{FuturesUnordered, StreamExt as _};
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_model::settings::role_grants::{Grantee, RoleGrant, find_role_grant};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_ports::{Clock, PasswordLogin, PasswordSignIn, SignInRealm, SignInRefusal, SignInSecret, SignedInUser};
use tokio::time::Instant;

use super::calls;
use super::client::{MemberRoute, PveCallLimits, PveClient};
use super::endpoint::PveEndpoint;
use super::error::{PveError, PveRefusal};
use super::https::HttpsTransport;
use super::proxmox::ProxmoxOptions;
use super::transport::HttpTransport;
use super::wire::{PerlBool, PerlInt, RealmRow, TicketResponse};

/// Short, because a page waits for these reads. It is longer than the connect timeout.
const READ_DEADLINE: Duration = Duration::from_secs(4);
/// Proxmox delays every refusal by 3 s, and a directory server may take its time as well.
const PASSWORD_DEADLINE: Duration = Duration::from_secs(15);
/// Anybody may open the sign-in page, so its list of realms is not read for each visit.
const REALMS_VALID_FOR: Duration = Duration::from_secs(60);

/// Signs people in with the accounts of one cluster.
pub struct ProxmoxSignIn {
    reader: PveClient,
    /// It has call slots of its own, so that wrong passwords do not delay the checks of running sessions.
    password_checker: PveClient,
    grants: Vec<RoleGrant>,
    clock: Arc<dyn Clock>,
    last_realms: Mutex<Option<(Instant, Vec<SignInRealm>)>>,
}

impl ProxmoxSignIn {
    /// Nothing is sent yet. Passwords go only to the configured members, never to discovered ones.
    ///
    /// # Errors
    /// [`PveError::Setup`] when a member's trusted certificates cannot be loaded.
    pub fn with_https(
        options: ProxmoxOptions,
        grants: Vec<RoleGrant>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, PveError> {
        let endpoints = configured_endpoints(&options);
        let trusts = options.members.iter().map(|member| &member.trust);
        let https = HttpsTransport::new(endpoints.iter().zip(trusts), options.connection)?;
        Ok(Self::with_transport(Arc::new(https), options, grants, clock))
    }

    pub fn with_transport(
        transport: Arc<dyn HttpTransport>,
        options: ProxmoxOptions,
        grants: Vec<RoleGrant>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        let client = |deadline| {
            let limits = PveCallLimits { deadline, ..options.limits };
            PveClient::new(configured_endpoints(&options), transport.clone(), options.token.clone(), limits)
        };
        let reader = client(READ_DEADLINE);
        let password_checker = client(PASSWORD_DEADLINE);
        Self { reader, password_checker, grants, clock, last_realms: Mutex::default() }
    }

    /// Checks that the realms can be listed and that the token may read other accounts.
    ///
    /// # Errors
    /// Nobody could sign in; the message says why.
    pub async fn probe(&self) -> Result<(), PortError> {
        let unreachable = |refusal: SignInRefusal| PortError::Unreachable(refusal.detail().unwrap_or_default().into());
        self.fetch_realms().await.map_err(unreachable)?;
        let route = self.find_quorate_member().await.map_err(unreachable)?;
        let granted = self.reader.send_call(&calls::token_permissions(), &route).await?.value;
        match ["/access", "/access/groups"].into_iter().find(|path| !granted.has_privilege(path, "Sys.Audit")) {
            Some(path) => Err(PortError::Refused(format!(
                "the token cannot read the groups and privileges of accounts; give it Sys.Audit on {path}"
            ))),
            None => Ok(()),
        }
    }

    /// Asks all members at once and takes the first answer, so that a dead one does not delay the sign-in page.
    async fn fetch_realms(&self) -> Result<Vec<SignInRealm>, SignInRefusal> {
        let call = calls::realms();
        let endpoints = self.reader.endpoints();
        let routes: Vec<_> = endpoints.iter().map(|at| MemberRoute::default().restricted_to_node(&at.node)).collect();
        let mut answers = FuturesUnordered::new();
        for route in &routes {
            answers.push(self.reader.send_call(&call, route));
        }
        let mut failures = Vec::new();
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(answer) => return Ok(password_realms(answer.value)),
                Err(error) => failures.push(error.to_string()),
            }
        }
        Err(SignInRefusal::Unavailable { detail: failures.join("; ") })
    }

    /// Finds the first member that has quorum. One without may still list an account that was removed.
    async fn find_quorate_member(&self) -> Result<MemberRoute, SignInRefusal> {
        let mut failures = Vec::new();
        for endpoint in self.reader.ordered_endpoints(&MemberRoute::default()) {
            let route = MemberRoute::default().restricted_to_node(&endpoint.node);
            match self.reader.send_call(&calls::cluster_status(), &route).await.map(|answer| answer.value) {
                // A node that belongs to no cluster has no cluster row.
                Ok(status) if status.cluster_row().is_none() || status.reported_quorum() == Some(true) => {
                    return Ok(route);
                }
                Ok(_) => failures.push(format!("{} has no quorum", endpoint.node)),
                Err(error) => failures.push(error.to_string()),
            }
            self.reader.demote_unresponsive_endpoint(&endpoint);
        }
        Err(SignInRefusal::Unavailable { detail: failures.join("; ") })
    }

    async fn request_ticket(
        &self,
        route: &MemberRoute,
        user_id: &str,
        secret: &str,
        challenge: Option<&str>,
    ) -> Result<TicketResponse, SignInRefusal> {
        match self.password_checker.send_call(&calls::create_ticket(user_id, secret, challenge), route).await {
            Ok(answer) => Ok(answer.value),
            Err(PveError::NotAuthenticated { .. } | PveError::BadParameters { .. }) => {
                Err(SignInRefusal::WrongCredentials)
            }
            Err(error @ PveError::Unreachable { .. }) => Err(unavailable(error)),
            // The text of any other error comes from the server, and might repeat the password.
            Err(_) => Err(SignInRefusal::Unavailable {
                detail: "the password check gave no usable answer; see the log of pvedaemon".to_owned(),
            }),
        }
    }

    /// Returns the account's name if the password and, where one is needed, the second factor are right.
    async fn authenticate(
        &self,
        route: &MemberRoute,
        user_id: &str,
        login: &PasswordLogin,
    ) -> Result<String, SignInRefusal> {
        let first = self.request_ticket(route, user_id, &login.password, None).await?;
        if !first.needs_second_factor() {
            return Ok(first.username.0);
        }
        if !first.accepts_totp() {
            return Err(SignInRefusal::SecondFactorUnsupported);
        }
        // Authenticator apps show the code in two groups.
        let code: String = login.second_factor.split_whitespace().collect();
        if code.is_empty() {
            return Err(SignInRefusal::SecondFactorMissing);
        }
        let second = self.request_ticket(route, &first.username, &format!("totp:{code}"), Some(&first.ticket)).await?;
        if second.needs_second_factor() { Err(SignInRefusal::WrongCredentials) } else { Ok(second.username.0) }
    }

    async fn read_role(&self, route: &MemberRoute, user_id: &str) -> Result<SignedInUser, SignInRefusal> {
        let account = match self.reader.send_call(&calls::user_account(user_id), route).await {
            Ok(answer) => answer.value,
            Err(error) if error.refusal_reason() == Some(PveRefusal::NoSuchUser) => return Err(SignInRefusal::Ended),
            Err(error) => return Err(unavailable(error)),
        };
        let now = self.clock.now().as_second();
        if !account.enable.0 || account.expire.is_some_and(|PerlInt(at)| at != 0 && at < now) {
            return Err(SignInRefusal::Ended);
        }
        let mut privileges = Vec::new();
        if self.grants.iter().any(|grant| matches!(grant.grantee, Grantee::Privilege(_))) {
            let answer = self.reader.send_call(&calls::user_permissions(user_id), route).await.map_err(unavailable)?;
            privileges.extend(answer.value.0.get("/").into_iter().flat_map(|on_root| on_root.keys().cloned()));
        }
        let login = user_id.to_owned();
        match find_role_grant(&self.grants, &account.groups.unwrap_or_default().0, &privileges) {
            Some(RoleGrant { role, clusters, .. }) => {
                Ok(SignedInUser { login, role: *role, clusters: clusters.clone(), renewal: SignInSecret::default() })
            }
            None => Err(SignInRefusal::NoRole { login }),
        }
    }
}

#[async_trait]
impl PasswordSignIn for ProxmoxSignIn {
    async fn realms(&self) -> Result<Vec<SignInRealm>, SignInRefusal> {
        let last = self.last_realms.lock_ignoring_poison().clone();
        if let Some((_, realms)) = last.filter(|(read_at, _)| read_at.elapsed() < REALMS_VALID_FOR) {
            return Ok(realms);
        }
        let realms = self.fetch_realms().await?;
        *self.last_realms.lock_ignoring_poison() = Some((Instant::now(), realms.clone()));
        Ok(realms)
    }

    async fn sign_in(&self, login: &PasswordLogin) -> Result<SignedInUser, SignInRefusal> {
        // Proxmox accepts a ticket in place of a password, and then asks for no second factor.
        let is_ticket = login.password.starts_with("PVE:") && login.password.contains("::");
        if login.password.is_empty() || is_ticket {
            return Err(SignInRefusal::WrongCredentials);
        }
        let user_id = full_user_id(login, &self.realms().await?).ok_or(SignInRefusal::WrongCredentials)?;
        let route = self.find_quorate_member().await?;
        let user_id = self.authenticate(&route, &user_id, login).await?;
        self.read_role(&route, &user_id).await
    }

    async fn recheck(&self, user: &SignedInUser) -> Result<SignedInUser, SignInRefusal> {
        self.read_role(&self.find_quorate_member().await?, &user.login).await
    }
}

fn configured_endpoints(options: &ProxmoxOptions) -> Vec<PveEndpoint> {
    options.members.iter().map(|member| PveEndpoint::new(member.node.as_str(), member.url.as_str())).collect()
}

fn unavailable(error: PveError) -> SignInRefusal {
    SignInRefusal::Unavailable { detail: PortError::from(error).to_string() }
}

/// The realms that take a password: the default first, then by name.
fn password_realms(mut rows: Vec<RealmRow>) -> Vec<SignInRealm> {
    rows.retain(|row| &*row.kind != "openid");
    rows.sort_by_key(|row| (row.default != Some(PerlBool(true)), row.realm.0.clone()));
    let describe = |row: RealmRow| {
        let label = match &row.comment {
            Some(comment) => sanitize_name(comment),
            None => format!("{} ({})", row.realm.0, row.kind.to_uppercase()),
        };
        SignInRealm { id: row.realm.0, label }
    };
    rows.into_iter().map(describe).collect()
}

/// Returns `NAME@REALM`. A realm typed after the name counts before the chosen one; any other `@` belongs to the name,
/// as in a mail address.
fn full_user_id(login: &PasswordLogin, realms: &[SignInRealm]) -> Option<String> {
    let user = login.user.trim();
    if user.rsplit_once('@').is_some_and(|(_, typed)| realms.iter().any(|realm| realm.id == typed)) {
        return Some(user.to_owned());
    }
    let realm = realms.iter().find(|realm| login.realm.is_empty() || realm.id == login.realm)?;
    (!user.is_empty()).then(|| format!("{user}@{}", realm.id))
}
