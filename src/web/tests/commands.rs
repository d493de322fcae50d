//! Tests that every command has a page, or a reason why it has none, and the pages that only mirror a command.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::sync::Arc;

use async_trait::async_trait;
use axum::http::{Request, StatusCode, header};
use clap::CommandFactory as _;
use http_body_util::BodyExt as _;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::record::Record as _;
use pitlane_model::roles::Role;
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::{RoundFile, RoundWork};
use pitlane_model::seen::PortError;
use pitlane_ports::{DoctorPort, LiveQueries};
use serde_json::json;

use super::body_text;
use super::browser::{assert_says, open_as, open_page, send_as, submit_as};
use super::fakes::{NOON, WebFixture, web_fixture};
use crate::access_table::RouteAccess;
use crate::public_address::is_path_of_route;
use crate::tests_status_page::fixture_with_status_page;

/// Lists every command that can be run, such as `update plan`.
fn list_commands(command: &clap::Command, prefix: &str) -> Vec<String> {
    let mut names = Vec::new();
    for subcommand in command.get_subcommands() {
        let name = format!("{prefix}{}", subcommand.get_name());
        names.extend(list_commands(subcommand, &format!("{name} ")));
        names.extend((!subcommand.is_subcommand_required_set()).then_some(name));
    }
    names
}

pub(super) fn code_spans(cell: &str) -> Vec<&str> {
    cell.split('`').skip(1).step_by(2).collect()
}

/// A new command needs a row in `command_pages.md`.
#[tokio::test]
async fn every_command_has_a_page_or_a_reason_why_it_has_none() {
    let rows = include_str!("command_pages.md").lines().filter(|line| line.starts_with("| `"));
    let routes = crate::cluster_routes().merge(crate::demo::demo_routes()).table;
    let mut listed = Vec::new();
    for row in rows {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        listed.extend(code_spans(cells[1]).into_iter().map(str::to_owned));
        if let Some(reason) = cells[2].strip_prefix("none: ") {
            assert!(reason.len() > 20, "{row}: give the reason");
            continue;
        }
        let addresses: Vec<&str> = code_spans(cells[2]).into_iter().filter(|code| code.contains('/')).collect();
        assert!(!addresses.is_empty(), "{row}: name the address, or write `none: ` and the reason");
        for address in addresses {
            let (method, address) = address.split_once(' ').unwrap_or(("GET", address));
            let path = address.replace("CASE", "7");
            let is_page = |access| matches!(access, RouteAccess::Page(_));
            let found = routes
                .iter()
                .filter(|route| route.method == method && is_page(route.access) && is_path_of_route(&path, route.path));
            let route = found
                .min_by_key(|route| route.path.matches('{').count())
                .unwrap_or_else(|| panic!("no page {address}"));
            if route.path.ends_with("{ask}") {
                let (status, page) = submit_as(&web_fixture(), Role::Operate, &path, "text=why").await;
                assert_ne!(status, StatusCode::NOT_FOUND, "{address}: {page}");
            }
        }
    }
    let commands = list_commands(&pitlane_cli::CliArgs::command(), "");
    let missing: Vec<&String> = commands.iter().filter(|command| !listed.contains(command)).collect();
    let unknown: Vec<&String> = listed.iter().filter(|command| !commands.contains(command)).collect();
    assert!(
        missing.is_empty() && unknown.is_empty(),
        "command_pages.md lacks {missing:?}, and has no such command: {unknown:?}"
    );
}

#[tokio::test]
async fn the_overview_links_to_unreadable_deliveries() {
    let fixture = web_fixture();
    let overview = open_page(&fixture, "/").await;
    assert!(overview.contains(r#"href="/alerts#unreadable""#) && !overview.contains("pitlane alerts"), "{overview}");
    assert_says(&open_page(&fixture, "/alerts").await, &["No hardware faults", "No JSON", "5 bytes", "hello"]);
    fixture.clock.set_time(super::time_after_noon(3_600));
    let stale = open_page(&fixture, "/alerts").await;
    assert!(stale.contains("Not all alerts are known") && !stale.contains("No hardware faults"), "{stale}");
}

struct DoctorWithFindings;

#[async_trait]
impl DoctorPort for DoctorWithFindings {
    async fn examine_setup(&self) -> DoctorFindings {
        let missing = vec!["the helper on pve3 is absent".into()];
        let works = vec!["Ceph answers".into()];
        DoctorFindings { missing, works, ..DoctorFindings::default() }
    }
}

#[tokio::test]
async fn the_setup_is_checked_only_when_an_operator_asks() {
    let mut fixture = web_fixture();
    fixture.app.doctor = Some(Arc::new(DoctorWithFindings));
    let (_, page) = open_as(&fixture, Role::Read, "/doctor").await;
    assert!(page.contains("mdoe") && page.contains("role operate") && !page.contains("pve3"), "{page}");
    let (_, page) = submit_as(&fixture, Role::Operate, "/doctor", "").await;
    assert_says(&page, &["2 things are missing", "mdoe", "the helper on pve3 is absent", "Ceph answers"]);
}

#[tokio::test]
async fn the_journal_is_verified_and_exported_whole() {
    let mut fixture = web_fixture();
    assert_says(&submit_as(&fixture, Role::Read, "/audit", "").await.1, &["Nothing was changed", "2500 entries"]);
    let expected: String = (1..=2_500).map(|seq| json!({"seq": seq}).to_string() + "\n").collect();
    assert_eq!(open_page(&fixture, "/audit/export?case=").await, expected);
    assert_eq!(open_page(&fixture, "/audit/export?case=7").await.lines().count(), 1);
    assert_eq!(open_as(&fixture, Role::Read, "/audit/export?case=8").await.0, StatusCode::NOT_FOUND);
    assert_eq!(open_as(&fixture, Role::Read, "/audit/export?case=x").await.0, StatusCode::BAD_REQUEST);
    fixture.set_all_untrusted_text("edited");
    assert_says(&submit_as(&fixture, Role::Read, "/audit", "").await.1, &["call no", "Entry 3 does not match"]);
}

async fn upload_to_merge(fixture: &WebFixture, files: &[(&str, &str)]) -> (StatusCode, String) {
    let part = |(name, text): &(&str, &str)| {
        format!("--cut\r\nContent-Disposition: form-data; name=\"files\"; filename=\"{name}\"\r\n\r\n{text}\r\n")
    };
    let request = Request::post("/news/merge").header(header::CONTENT_TYPE, "multipart/form-data; boundary=cut");
    let body = files.iter().map(part).collect::<String>() + "--cut--\r\n";
    let response = send_as(fixture, Role::Operate, request, body).await;
    (response.status(), body_text(response).await)
}

#[tokio::test]
async fn an_exported_status_page_can_be_merged_into_another_installation() {
    let source = fixture_with_status_page();
    let target = fixture_with_status_page();
    submit_as(&source, Role::Operate, "/news/post", "incident=new&say=known&text=A+switch+has+failed").await;
    let download = send_as(&source, Role::Read, Request::get("/news/export"), String::new()).await;
    let packed = download.into_body().collect().await.expect("a whole body").to_bytes();
    let mut files = std::collections::BTreeMap::new();
    for entry in tar::Archive::new(flate2::read::GzDecoder::new(&packed[..])).entries().expect("an archive") {
        let mut entry = entry.expect("an entry");
        let mut text = String::new();
        entry.read_to_string(&mut text).expect("text");
        files.insert(entry.path().expect("a path").display().to_string(), text);
    }
    assert!(files.contains_key("status-page/index.html"), "{:?}", files.keys());
    let state = files["status-page/state.json"].as_str();
    let post = files.iter().find(|(path, _)| path.starts_with("status-page/posts/")).expect("a post").1.as_str();

    let foreign = state.replace("a.example", "b.example");
    let (status, page) =
        upload_to_merge(&target, &[("one.json", post), ("state.json", &foreign), ("x.json", "[]")]).await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert_says(&page, &["it is a copy of https://b.example", "x.json: it is neither", "Nothing was merged"]);
    assert_eq!(upload_to_merge(&target, &[("", "")]).await.0, StatusCode::BAD_REQUEST);
    assert_says(
        &upload_to_merge(&target, &[("state.json", state), ("one.json", post)]).await.1,
        &["Merged 1 new post"],
    );
    assert_says(&upload_to_merge(&target, &[("one.json", post)]).await.1, &["Merged no new posts"]);
}

fn round_of_file(file: &RoundFile) -> Round {
    let round = json!({
        "file": file, "by": "mara", "started_at": NOON, "yes": false, "nodes": [], "wait": null, "known_faults": [], "story": [],
    });
    serde_json::from_value(round).expect("a round")
}

struct RoundPlanner;

#[async_trait]
impl LiveQueries for RoundPlanner {
    async fn query_recovery_view(&self, _: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        Ok(RecoveryView::default())
    }

    async fn preview_cluster_stop(&self, _: StopOptions) -> Result<StopPreview, PortError> {
        Err(PortError::NotConfigured("stops".into()))
    }

    async fn plan_round_or_explain_mistake(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Ok(Ok(round_of_file(file)))
    }

    async fn assess_drain(&self, _: &NodeName, _: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        Err(PortError::NotConfigured("verdicts".into()))
    }
}

#[tokio::test]
async fn a_rolling_update_can_be_planned_without_storing_it() {
    let mut fixture = web_fixture();
    fixture.app.live_queries = Arc::new(RoundPlanner);
    let (status, page) = submit_as(&fixture, Role::Operate, "/round-plan", "key=k&round=may&first_nodes=2").await;
    assert_eq!((status, fixture.store.stored_requests().len()), (StatusCode::OK, 0), "{page}");
    assert_says(&page, &["Nothing was stored", r#"name="first_nodes" value="2""#, "Make the plan"]);
}

#[tokio::test]
async fn a_rolling_update_leaves_the_next_form_empty_and_has_its_report_as_a_file() {
    let mut fixture = web_fixture();
    Arc::make_mut(&mut fixture.app.rules).rounds.allowed = true;
    let mut file = RoundFile::new("december", RoundWork::Upgrade);
    file.stop_on.remove(&pitlane_model::rules::rounds::StopOn::OtherPackages);
    file.except.push("pve3".into());
    fixture.app.records.write_records(vec![round_of_file(&file).to_write()]).await.expect("the store works");
    let page = open_page(&fixture, "/rounds").await;
    assert_says(&page, &[r#"name="other_packages" value="yes">"#, r#"name="except" value="""#, "Rolling updates"]);
    assert_says(&open_page(&fixture, "/rounds/december").await, &["/report?as=markdown"]);
    let report = send_as(&fixture, Role::Read, Request::get("/rounds/december/report"), String::new()).await;
    assert_eq!(report.headers()[header::CONTENT_DISPOSITION], "attachment; filename=\"rolling-update-december.md\"");
    assert_says(&body_text(report).await, &["december"]);
}
