//! Signing in with a real OpenID Connect provider, and the way from a mail to the approval in a real browser.

use std::path::Path;

use pitlane::adapters::oidc::{OidcConfig, OidcSignIn};
use pitlane::adapters::pve::TlsTrust;
use pitlane::model::roles::Role;
use pitlane::model::settings::role_grants::{Grantee, RoleGrant};
use pitlane::ports::{OIDC_CALLBACK_PATH, RedirectSignIn, SignInRefusal, SignInSecret};
use pitlane::sim::http::{SimAccount, SimSecondFactor};

use super::lab::LabEnvironment;
use super::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite, free_port, small_cluster};
use crate::contracts::sign_in_oidc::LastRenewal;

const PROXMOX_SIGN_IN: &str = "  proxmox: {roles: [{group: approvers, role: approve}]}\n";

/// Writes a configuration whose notices have links, followed by `more`.
fn write_config_with_public_url(site: &TestSite, more: &str) {
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\nceph: {{setup: none}}\n{QUICK_CONFIG}{more}"));
    let config = std::fs::read_to_string(site.path("pitlane.yaml")).expect("just written");
    site.write_file("pitlane.yaml", &config.replacen("http: {", &format!("http: {{public_url: '{}', ", site.url), 1));
}

fn oidc_section(issuer: &str) -> String {
    format!(
        "  oidc: {{issuer: '{issuer}', client_id: pitlane, client_secret_file: client-secret, scopes: [], \
         roles: [{{group: approvers, role: approve}}]}}\n"
    )
}

/// Signs `user` in at the provider, and returns the attempt with its code.
async fn obtain_code(lab: &LabEnvironment, client: &OidcSignIn, user: &str) -> (SignInSecret, String) {
    let redirect = client.begin().await.expect("the provider is up");
    let output = lab.run_command("authorize", &[user, &redirect.url]);
    let callback: reqwest::Url = String::from_utf8_lossy(&output.stdout).trim().parse().expect("a redirect");
    let code = callback.query_pairs().find(|(name, _)| name == "code").map(|(_, code)| code.into_owned());
    (redirect.attempt, code.unwrap_or_else(|| panic!("no code in {callback}")))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_real_provider_gives_roles_and_takes_them_away() {
    let redirect_url = format!("https://pitlane.example.org{OIDC_CALLBACK_PATH}");
    let lab = LabEnvironment::start("oidc-lab", &["--redirect", &redirect_url]);
    let config = OidcConfig {
        label: String::new(),
        issuer: lab.get_fact("issuer"),
        client_id: lab.get_fact("client_id"),
        client_secret: Some(lab.get_fact("client_secret")),
        redirect_url,
        scopes: Vec::new(),
        name_claim: "preferred_username".into(),
        groups_claim: "groups".into(),
        assume_email_verified: false,
        grants: vec![RoleGrant { grantee: Grantee::Group("approvers".into()), role: Role::Approve, clusters: None }],
        trust: TlsTrust::System,
    };
    let client = OidcSignIn::new(config).expect("valid");

    let (attempt, code) = obtain_code(&lab, &client, "visitor").await;
    assert_eq!(client.finish(&attempt, &code).await, Err(SignInRefusal::NoRole { login: "visitor".into() }));
    assert_eq!(client.finish(&attempt, &code).await, Err(SignInRefusal::CodeRefused), "a replayed code");
    let (_, code) = obtain_code(&lab, &client, "approver").await;
    assert_eq!(client.finish(&attempt, &code).await, Err(SignInRefusal::CodeRefused), "another attempt's code");

    let (attempt, code) = obtain_code(&lab, &client, "approver").await;
    let user = client.finish(&attempt, &code).await.expect("signed in");
    assert_eq!((user.login.as_str(), user.role), ("approver", Role::Approve));
    let store = LastRenewal::default();
    let renewed = client.recheck(&user, &store).await.expect("still in the group");
    assert!(lab.run_command("set-group", &["approver", "visitors"]).status.success());
    assert_eq!(client.recheck(&renewed, &store).await, Err(SignInRefusal::NoRole { login: "approver".into() }));
    assert_eq!(client.recheck(&user, &store).await, Err(SignInRefusal::Ended), "a refresh token that was used");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_service_starts_while_the_provider_is_down_and_a_reload_changes_the_providers() {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("client-secret", "secret\n");
    let oidc = oidc_section(&format!("http://127.0.0.1:{}", free_port()));
    write_config_with_public_url(&site, &format!("sign_in:\n{oidc}"));
    site.start_service().await;
    let read_page = async |path: &str| {
        let response = reqwest::get(format!("{}{path}", site.url)).await.expect("the service answers");
        response.text().await.expect("text")
    };
    let page = read_page("/login/oidc").await;
    assert!(page.contains("identity provider cannot be used"), "{page}");
    assert!(!read_page("/login").await.contains("Sign in with Proxmox"));

    write_config_with_public_url(&site, &format!("sign_in:\n{oidc}{PROXMOX_SIGN_IN}"));
    assert_eq!(site.run_cli("alice", &["reload"]).await.code, 0);
    assert!(read_page("/login").await.contains("Linux PAM"));
    let output = site.run_cli("alice", &["--json", "doctor"]).await;
    let found: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
    assert!(found["works"].to_string().contains("sign_in.proxmox answers"), "{found}");
    assert!(found["missing"].to_string().contains("sign_in.oidc: not reachable"), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_link_in_a_mail_leads_through_each_kind_of_sign_in_to_the_approval() {
    let mut site = TestSite::new(small_cluster(1), 20.0).await;
    let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
    let provider = LabEnvironment::start("oidc-lab", &["--redirect", &format!("{}{OIDC_CALLBACK_PATH}", site.url)]);
    let account = SimAccount {
        password: provider.get_fact("password"),
        groups: vec!["approvers".into()],
        second_factor: Some(SimSecondFactor::Totp("123456".into())),
        ..SimAccount::default()
    };
    site.api.set_account("approver@pam", Some(account));
    site.write_file("client-secret", &provider.get_fact("client_secret"));
    let port = relay.get_fact("port");
    let oidc = oidc_section(&provider.get_fact("issuer"));
    let smtp =
        format!("{{host: 127.0.0.1, port: {port}, tls: none, from: pitlane@example.org, to: [ops@example.org]}}");
    let notify = format!("notify: {{channels: {{relay: {{smtp: {smtp}}}}}, page: [relay], tell: [relay]}}\n");
    write_config_with_public_url(&site, &format!("{notify}sign_in:\n{oidc}{PROXMOX_SIGN_IN}"));
    site.start_service().await;

    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    for (case, way, person) in
        [(1, "token", "alice"), (2, "proxmox", "proxmox:approver@pam"), (3, "oidc", "oidc:approver")]
    {
        let output = site.run_cli("alice", &["drain", "pve2", "--reason", "firmware"]).await;
        assert!(matches!(output.code, 0 | 5), "{output:?}");
        let secret = if way == "token" { "alice".to_owned() } else { provider.get_fact("password") };
        let mut browser = tokio::process::Command::new(root.join("target/labs/python/bin/python"));
        browser.arg(root.join("tests/pages/mail_link.py")).kill_on_drop(true);
        browser.args([relay.get_fact("mail"), case.to_string(), way.to_owned(), secret]);
        let output = browser.output().await.expect("tests/lab/install-python installs it");
        assert!(output.status.success(), "{way}: {}\n{}", String::from_utf8_lossy(&output.stderr), site.log_tail());

        let journal = async || site.case_journal(case).await;
        let names_person = |text: &String| text.contains(&format!("{person} approves plan"));
        site.wait_until(&format!("{person} has approved"), EVENT_TIMEOUT, journal, names_person).await;
        site.run_cli("alice", &["cancel", &case.to_string(), "--hands-off"]).await;
        site.wait_for_phase(case, "closed", EVENT_TIMEOUT).await;
    }
    let log = std::fs::read_to_string(site.path("log")).expect("the log");
    for secret in [provider.get_fact("password"), provider.get_fact("client_secret"), "PVE:".to_owned()] {
        assert!(!log.contains(&secret), "{secret} is in the log");
    }
}
