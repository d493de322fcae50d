//! Signing in with a Proxmox account: the adapter against the recordings of a real cluster, the simulated API against
//! the same recordings, and what happens to a running session when its account changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use pitlane::adapters::pve::{
    ApiToken, HttpTransport, ProxmoxMember, ProxmoxOptions, ProxmoxSignIn, PveEndpoint, TlsTrust, TransportError,
};
use pitlane::model::roles::Role;
use pitlane::model::settings::role_grants::{Grantee, RoleGrant};
use pitlane::ports::{PasswordLogin, PasswordSignIn, SignInRefusal, SignInSecret, SignedInUser};
use pitlane::sim::http::{SimAccount, SimApiToken, SimSecondFactor};
use serde_json::{Value, json};

use crate::contracts::sim_world::{ApiLab, SECRET, data_folder, recorded_cluster};
use crate::end_to_end::lab::RealClock;

const PASSWORD: &str = "lab-password";

/// The recordings by file name. Signatures of tickets were replaced.
fn sign_in_recordings() -> BTreeMap<String, Value> {
    let files = std::fs::read_dir(data_folder().join("sign_in")).expect("the recordings");
    let read = |file: std::fs::DirEntry| {
        let recording = serde_json::from_slice(&std::fs::read(file.path()).expect("readable")).expect("JSON");
        (file.file_name().to_string_lossy().into_owned(), recording)
    };
    files.map(|file| read(file.expect("an entry"))).collect()
}

fn recorded_parameters(recording: &Value) -> BTreeMap<String, String> {
    let request = &recording["request"];
    let given = request["query"].as_object().or(request["body"].as_object());
    given.into_iter().flatten().map(|(name, value)| (name.clone(), value.as_str().expect("text").to_owned())).collect()
}

fn recorded_totp_code() -> String {
    recorded_parameters(&sign_in_recordings()["ticket-totp-right.json"])["password"].replace("totp:", "")
}

/// Answers only a request that was recorded with the same parameters, and with a token only if that had one.
struct RecordedCluster(BTreeMap<String, Value>);

#[async_trait]
impl HttpTransport for RecordedCluster {
    async fn send_request(
        &self,
        _: &PveEndpoint,
        request: http::Request<Bytes>,
    ) -> Result<http::Response<Bytes>, TransportError> {
        if request.uri().path().ends_with("/cluster/status") {
            return Ok(http::Response::new(json!({"data": [{"type": "cluster", "quorate": 1}]}).to_string().into()));
        }
        let form = request.uri().query().unwrap_or(std::str::from_utf8(request.body()).expect("a form"));
        let url: reqwest::Url = format!("https://pve1/?{form}").parse().expect("a query");
        let parameters: BTreeMap<String, String> = url.query_pairs().into_owned().collect();
        let is_same = |recording: &&Value| {
            recording["request"]["path"] == request.uri().path()
                && recorded_parameters(recording) == parameters
                && recording["request"]["headers"]["Authorization"].is_string()
                    == request.headers().contains_key("authorization")
        };
        let recording = self.0.values().find(is_same).unwrap_or_else(|| panic!("not recorded: {request:?}"));
        let status = recording["response"]["status"].to_string();
        let body = Bytes::from(recording["response"]["body"].to_string());
        Ok(http::Response::builder().status(status.as_str()).body(body).expect("a response"))
    }
}

fn role_grants(with_privilege: bool) -> Vec<RoleGrant> {
    let grant = |grantee, role| RoleGrant { grantee, role, clusters: None };
    let mut all = vec![grant(Grantee::Group("operators".into()), Role::Operate)];
    all.extend(with_privilege.then(|| grant(Grantee::Privilege("Sys.Audit".into()), Role::Read)));
    all
}

fn recorded_sign_in(with_privilege: bool) -> ProxmoxSignIn {
    let member = ProxmoxMember { node: "pve1".into(), url: "https://pve1:8006".into(), trust: TlsTrust::System };
    let options = ProxmoxOptions::new(vec![member], ApiToken::new("pitlane@pve!ctl", SECRET));
    let transport = Arc::new(RecordedCluster(sign_in_recordings()));
    ProxmoxSignIn::with_transport(transport, options, role_grants(with_privilege), Arc::new(RealClock))
}

fn simulated_sign_in(lab: &ApiLab) -> ProxmoxSignIn {
    let trust = TlsTrust::from_pem(Some(lab.api.ca_pem.clone().into_bytes()));
    let members = lab.api.endpoints.iter();
    let members =
        members.map(|(node, url)| ProxmoxMember { node: node.clone(), url: url.clone(), trust: trust.clone() });
    let options = ProxmoxOptions::new(members.collect(), ApiToken::new("pitlane@pve!ctl", SECRET));
    ProxmoxSignIn::with_https(options, role_grants(true), Arc::new(RealClock)).expect("valid")
}

fn typed_login(user: &str, realm: &str, password: &str, code: &str) -> PasswordLogin {
    PasswordLogin { user: user.into(), realm: realm.into(), password: password.into(), second_factor: code.into() }
}

fn signed_in_user(login: &str, role: Role) -> SignedInUser {
    SignedInUser { login: login.into(), role, clusters: None, renewal: SignInSecret::default() }
}

fn operator_account() -> SimAccount {
    SimAccount { password: PASSWORD.into(), groups: vec!["operators".into()], ..SimAccount::default() }
}

#[tokio::test]
async fn only_realms_that_take_a_password_are_offered_and_the_default_comes_first() {
    let realms = recorded_sign_in(false).realms().await.expect("recorded");
    let realms: Vec<String> = realms.iter().map(|realm| format!("{}: {}", realm.id, realm.label)).collect();
    let expected =
        ["pve: Proxmox VE authentication server", "office: office (LDAP)", "pam: Linux PAM standard authentication"];
    assert_eq!(realms, expected);
}

#[tokio::test]
async fn a_real_clusters_answers_let_the_right_people_in_and_no_secret_is_kept() {
    let sign_in = recorded_sign_in(false);
    let code = recorded_totp_code();
    let spaced_code = format!("{} {}", &code[..3], &code[3..]);
    let wrong = Err(SignInRefusal::WrongCredentials);
    for (login, expected) in [
        (typed_login("operator", "pve", PASSWORD, ""), Ok("operator@pve")),
        (typed_login(" operator ", "", PASSWORD, "123456"), Ok("operator@pve")),
        (typed_login("local", "pam", PASSWORD, ""), Ok("local@pam")),
        (typed_login("local@pam", "pve", PASSWORD, ""), Ok("local@pam")),
        (typed_login("totp", "pve", PASSWORD, &spaced_code), Ok("totp@pve")),
        (typed_login("totp", "pve", PASSWORD, ""), Err(SignInRefusal::SecondFactorMissing)),
        (typed_login("totp", "pve", PASSWORD, "000000"), wrong.clone()),
        (typed_login("key", "pve", PASSWORD, &code), Err(SignInRefusal::SecondFactorUnsupported)),
        (typed_login("operator", "pve", "wrong", ""), wrong.clone()),
        (typed_login("unknown", "pve", PASSWORD, ""), wrong.clone()),
        (typed_login("disabled", "pve", PASSWORD, ""), wrong.clone()),
        (typed_login("expired", "pve", PASSWORD, ""), wrong.clone()),
        (typed_login(&"x".repeat(70), "pve", PASSWORD, ""), wrong.clone()),
        // These are refused without being sent.
        (typed_login("operator", "sso", PASSWORD, ""), wrong.clone()),
        (typed_login("operator", "pve", "", ""), wrong.clone()),
        (typed_login("totp", "pve", "PVE:totp@pve:6B2F470B::SIGNATURE", ""), wrong.clone()),
    ] {
        let expected = expected.map(|login| signed_in_user(login, Role::Operate));
        assert_eq!(sign_in.sign_in(&login).await, expected, "{} in {}", login.user, login.realm);
    }
}

#[tokio::test]
async fn a_real_clusters_accounts_decide_whether_a_session_goes_on() {
    let sign_in = recorded_sign_in(true);
    for (login, expected) in [
        ("operator@pve", Ok(Role::Operate)),
        ("viewer@pve", Ok(Role::Read)),
        ("disabled@pve", Err(SignInRefusal::Ended)),
        ("expired@pve", Err(SignInRefusal::Ended)),
        ("unknown@pve", Err(SignInRefusal::Ended)),
    ] {
        let checked = sign_in.recheck(&signed_in_user(login, Role::Approve)).await;
        assert_eq!(checked.map(|user| user.role), expected, "{login}");
    }
}

#[tokio::test]
async fn the_simulated_api_answers_as_recorded() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let recordings = sign_in_recordings();
    let audit = recordings["permissions-viewer.json"]["response"]["body"]["data"]["/"].as_object().expect("a map");
    for (user_id, account) in [
        ("operator@pve", operator_account()),
        ("local@pam", operator_account()),
        ("viewer@pve", SimAccount { privileges: audit.keys().cloned().collect(), ..SimAccount::default() }),
        ("disabled@pve", SimAccount { is_disabled: true, ..operator_account() }),
        ("expired@pve", SimAccount { expires_at: 1_000_000_000, ..operator_account() }),
        (
            "totp@pve",
            SimAccount { second_factor: Some(SimSecondFactor::Totp(recorded_totp_code())), ..operator_account() },
        ),
        ("key@pve", SimAccount { second_factor: Some(SimSecondFactor::SecurityKey), ..operator_account() }),
    ] {
        lab.api.set_account(user_id, Some(account));
    }
    let token = SimApiToken::for_pitlane(SECRET);
    for (name, recording) in &recordings {
        let request = &recording["request"];
        let recorded = &recording["response"];
        let parameters = recorded_parameters(recording);
        let mut form: Vec<(&str, &str)> =
            parameters.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let mut path = request["path"].as_str().expect("a path").replace("/api2/json", "");
        let method = request["method"].as_str().expect("a method");
        if method == "GET" {
            let query: Vec<String> = form.drain(..).map(|(key, value)| format!("{key}={value}")).collect();
            path = format!("{path}?{}", query.join("&"));
        }
        let token = request["headers"]["Authorization"].is_string().then_some(&token);
        let answer = lab.send_request(method, "pve1", &path, &form, token).await;
        assert_eq!(
            (json!(answer.status), json!(answer.reason)),
            (recorded["status"].clone(), recorded["reason"].clone()),
            "{name}"
        );
        assert_eq!(without_changing_parts(answer.body), without_changing_parts(recorded["body"].clone()), "{name}");
    }
    assert!(recordings.len() > 20);
}

/// Removes a ticket's time, and what only Proxmox's own pages use.
fn without_changing_parts(mut body: Value) -> Value {
    if let Some(ticket) = body["data"]["ticket"].as_str() {
        let subject = ticket.split(':').nth(1).map(str::to_owned);
        body["data"] = json!([subject, body["data"]["username"], body["data"]["NeedTFA"]]);
    }
    body
}

#[tokio::test]
async fn a_user_who_is_removed_from_the_group_loses_the_role() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let sign_in = simulated_sign_in(&lab);
    let auditor = SimAccount { privileges: vec!["Sys.Audit".into()], ..operator_account() };
    lab.api.set_account("ann@example.org@office", Some(auditor.clone()));
    let user = sign_in.sign_in(&typed_login("ann@example.org", "office", PASSWORD, "")).await.expect("signed in");
    assert_eq!(user, signed_in_user("ann@example.org@office", Role::Operate), "the first entry that applies counts");

    lab.api.set_account(&user.login, Some(SimAccount { groups: Vec::new(), ..auditor }));
    assert_eq!(sign_in.recheck(&user).await.map(|user| user.role), Ok(Role::Read));
    lab.api.set_account(&user.login, Some(SimAccount::default()));
    assert_eq!(sign_in.recheck(&user).await, Err(SignInRefusal::NoRole { login: user.login.clone() }));
}

#[tokio::test]
async fn only_a_member_with_quorum_is_believed() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    lab.api.set_account("operator@pve", Some(operator_account()));
    let login = typed_login("operator", "pve", PASSWORD, "");
    lab.change_cluster(|world| world.node_dies(&"pve1".into()));
    lab.api.advance_secs(60).expect("alive");
    let user = simulated_sign_in(&lab).sign_in(&login).await.expect("two of three members are left");

    lab.change_cluster(|world| world.node_dies(&"pve2".into()));
    lab.api.advance_secs(30).expect("alive");
    let refusal = simulated_sign_in(&lab).recheck(&user).await.expect_err("nobody has quorum");
    assert!(refusal.detail().is_some_and(|detail| detail.contains("pve3 has no quorum")), "{refusal:?}");
}

#[tokio::test]
async fn nobody_gets_in_while_the_token_cannot_read_accounts() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    lab.api.set_account("operator@pve", Some(operator_account()));
    let sign_in = simulated_sign_in(&lab);
    assert_eq!(sign_in.probe().await, Ok(()));
    lab.change_cluster(|world| {
        world.token.insert("/access".to_owned(), ["Pool.Audit".to_owned()].into());
    });
    let problem = sign_in.probe().await.expect_err("the privilege is gone").to_string();
    assert!(problem.contains("give it Sys.Audit on /access"), "{problem}");
    let refusal = sign_in.sign_in(&typed_login("operator", "pve", PASSWORD, "")).await.expect_err("unknown is no");
    assert!(matches!(&refusal, SignInRefusal::Unavailable { detail } if !detail.contains(PASSWORD)), "{refusal:?}");
}
