//! Tests the status page during a data centre fire. Three shift leads post every quarter of an hour, first through
//! pitlane and then from laptops to the off-site copy. When pitlane returns, no post may be lost. The clock is stepped
//! by the test; files and copy commands are real.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use pitlane::adapters::status_page;
use pitlane::adapters::store::SqlStore;
use pitlane::cli::StatusPageCopy as _;
use pitlane::config::CopySettings;
use pitlane::model::notice::NotifyRules;
use pitlane::model::record::Record as _;
use pitlane::model::status_page::maintenance::EtaStatus;
use pitlane::model::status_page::{ID_BYTES, PostDraft, StatusPageData, StatusPageFiles, StatusPost};
use pitlane::model::time::{Period, Time};
use pitlane::ports::{Clock, NoticeOutbox as _, RecordPort as _, StorePort as _, random_hex};
use pitlane::service::status_page::{LeaderHandles, LocalStatusPageCopy, StatusPageCopier, StatusPagePublisher};
use pitlane::web::status_page::{StatusPageState, render_site_files};
use pitlane_stories::setup::example_page_settings;
use serde_json::{Value, json};

/// A clock that counts minutes since 10 March 2027, 00:00 UTC.
#[derive(Default)]
struct MinuteClock(AtomicI64);

impl Clock for MinuteClock {
    fn now(&self) -> Time {
        at_minute(self.0.load(Ordering::SeqCst))
    }
}

pub(super) fn at_minute(n: i64) -> Time {
    Time::from_second(1_804_636_800 + 60 * n).expect("a time")
}

pub(super) fn empty_site() -> StatusPageData {
    StatusPageData::new(example_page_settings(), Vec::new(), Vec::new(), &[], at_minute(0))
}

fn post_from_draft(site: &StatusPageData, draft: Value, now: Time) -> Result<StatusPost, Vec<String>> {
    serde_json::from_value::<PostDraft>(draft).expect("a draft").validate_into_post(site, random_hex::<ID_BYTES>(), now)
}

pub(super) fn add_post(site: &mut StatusPageData, draft: Value, now: Time) -> StatusPost {
    let post = post_from_draft(site, draft, now).expect("a good draft");
    site.merge_posts(vec![post.clone()]);
    post
}

struct FireFixture {
    dir: tempfile::TempDir,
    clock: Arc<MinuteClock>,
    store: Arc<SqlStore>,
    pitlane: Option<(Arc<StatusPagePublisher>, StatusPageCopier)>,
    history: Vec<String>,
    /// The copy's banner when it was last read.
    last_banner: String,
}

impl FireFixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let clock = Arc::new(MinuteClock::default());
        fs::create_dir(dir.path().join("web")).expect("writable");
        let store = Arc::new(SqlStore::in_memory(clock.clone()));
        let mut fixture = Self { dir, clock, store, pitlane: None, history: Vec::new(), last_banner: String::new() };
        fixture.start_pitlane();
        fixture
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn start_pitlane(&mut self) {
        let page = Arc::new(StatusPageState::default());
        page.settings.send_replace(Some(empty_site().settings));
        let notify =
            NotifyRules { page: vec!["pager".into()], incidents: ["pager".into()].into(), ..Default::default() };
        let leader = LeaderHandles { store: self.store.clone(), notify, delivery: Arc::default() };
        let publisher = Arc::new(StatusPagePublisher::new(page, self.store.clone(), self.clock.clone(), move || {
            Some(leader.clone())
        }));
        self.pitlane = Some((publisher.clone(), StatusPageCopier::new(publisher, &self.path("state"))));
    }

    /// Runs minute by minute, and adds pages and changes of the copy's banner to the history.
    async fn count_needs(&self) -> usize {
        self.store.load_state().await.expect("the state").needs.len()
    }

    async fn run_until(&mut self, end: i64) {
        let pull = "test ! -e ../../../cut; cp -R ../../../web/. .".to_owned();
        let copy = CopySettings { url: None, pull, push: "cp -R . ../../../web".to_owned(), timeout: Period::mins(1) };
        while self.clock.now() < at_minute(end) {
            if let Some((publisher, copier)) = &mut self.pitlane {
                copier.try_sync_static_copy(&copy).await;
                publisher.refresh_page_and_queue_reminders().await.expect("the store works");
            }
            let now = self.clock.now();
            let banner = self.copy_banner();
            if banner != self.last_banner {
                self.history.push(format!("{} copy: {banner}", now.strftime("%H:%M")));
                self.last_banner = banner;
            }
            for owed in self.store.list_undelivered().await.expect("the outbox") {
                self.history.push(format!("{} {}: {}", now.strftime("%H:%M"), owed.channel, owed.notice.title));
                assert_eq!(owed.notice.link(Some("")).as_deref(), Some("/news"), "{}", owed.notice.id);
                self.store.record_delivery(&owed.notice.id, &owed.channel, now, &Ok(())).await.expect("stored");
            }
            self.clock.0.fetch_add(1, Ordering::SeqCst);
        }
    }

    /// The headline, the time of the next update and the shift lead on the copy's front page.
    fn copy_banner(&self) -> String {
        let page = fs::read_to_string(self.path("web/index.html")).expect("the copy");
        let part = |start: &str| page[page.find(start)?..].trim_start_matches("<h1>").split('<').next();
        let parts = ["<h1>", "Next update", "The update that", "Shift lead"].into_iter().filter_map(part);
        parts.collect::<Vec<_>>().join(" | ")
    }

    async fn current_site(&self) -> StatusPageData {
        let (publisher, _) = self.pitlane.as_ref().expect("it runs");
        publisher.refresh_page().await.expect("the store works").expect("a page").site.clone()
    }

    async fn post_through_pitlane(&self, draft: Value) {
        let post = add_post(&mut self.current_site().await, draft, self.clock.now());
        self.store.write_records(vec![post.to_write()]).await.expect("stored");
    }

    fn copy_folder(&self, from: &str, to: &str) {
        let copied = std::process::Command::new("cp").arg("-RT").args([self.path(from), self.path(to)]).status();
        assert!(copied.expect("cp is there").success());
    }

    fn post_from_laptop(&self, laptop: &str, draft: Value) {
        let copy = LocalStatusPageCopy::open_and_lock(&self.path(laptop));
        let (mut site, _) = copy.read_page_data_and_skip_reasons().expect("a copy");
        add_post(&mut site, draft, self.clock.now());
        copy.write_static_site(&site, self.clock.now()).expect("writable");
        self.copy_folder(laptop, "web");
    }
}

const EXPECTED_HISTORY: &str = "\
00:00 copy: Everything works
00:02 copy: We have a major outage | Next update by 00:17 UTC. | Shift lead: Kim
00:12 pager: Status page: the update on \"Fire\" is due by 00:17 UTC
00:18 copy: We have a major outage | The update that we promised by 00:17 UTC is late. | Shift lead: Kim
00:18 pager: Status page: the update on \"Fire\" is late since 00:17 UTC
00:20 copy: We have a major outage | Next update by 00:35 UTC. | Shift lead: Kim
00:20 pager: Over: Status page: the update on \"Fire\" is late since 00:17 UTC
00:20 pager: Over: Status page: the update on \"Fire\" is due by 00:17 UTC
00:35 copy: We have a major outage | Next update by 00:50 UTC. | Shift lead: Noor
00:50 copy: We have a major outage | Next update by 01:05 UTC. | Shift lead: Sam
01:05 copy: It works again. We are watching it. | Next update by 01:20 UTC. | Shift lead: Sam
01:15 pager: Status page: the update on \"Fire\" is due by 01:20 UTC
01:16 copy: Everything works
01:16 pager: Over: Status page: the update on \"Fire\" is due by 01:20 UTC";

#[tokio::test]
async fn the_status_page_outlives_the_data_centre() {
    let mut fixture = FireFixture::new();
    fixture.run_until(2).await;
    fixture
        .post_through_pitlane(
            json!({"say": "known", "title": "Fire", "impact": "down", "lead": "Kim", "text": "Smoke."}),
        )
        .await;
    fixture.run_until(14).await;
    // A restart does not repeat the reminder.
    fixture.start_pitlane();
    fixture.run_until(20).await;
    assert_eq!(fixture.count_needs().await, 1, "that the update is late replaces that it was due");
    fixture.post_through_pitlane(json!({"say": "found", "text": "Hall 2 burns."})).await;
    fixture.run_until(22).await;
    assert_eq!(fixture.count_needs().await, 0, "the post ends the need");
    // The power fails before this post is pushed to the copy.
    fixture.post_through_pitlane(json!({"text": "We switch off."})).await;
    fixture.pitlane = None;
    fixture.run_until(35).await;
    fixture.copy_folder("web", "noor");
    fixture.copy_folder("web", "sam");
    fixture.post_from_laptop("noor", json!({"lead": "Noor", "text": "The fire is out."}));
    fixture.run_until(50).await;
    // Sam forgets to fetch first, and overwrites the pages that Noor pushed.
    fixture.post_from_laptop("sam", json!({"lead": "Sam", "text": "We may go in."}));
    fixture.run_until(65).await;
    fixture.copy_folder("web", "sam");
    fixture.post_from_laptop("sam", json!({"say": "watching", "text": "Power is back."}));
    fixture.run_until(70).await;
    fixture.start_pitlane();
    fixture.run_until(76).await;
    fixture.post_through_pitlane(json!({"say": "resolved", "text": "All run."})).await;
    fixture.run_until(78).await;

    assert_eq!(fixture.history.join("\n"), EXPECTED_HISTORY);
    let site = fixture.current_site().await;
    let texts: Vec<&str> = site.posts.iter().map(|post| post.text.as_str()).collect();
    assert_eq!(
        texts.join(" "),
        "Smoke. Hall 2 burns. We switch off. The fire is out. We may go in. Power is back. All run."
    );
    assert_eq!(site.incidents().len(), 1);
    assert_eq!(status_page::read_status_page_copy(&fixture.path("web")).site, Ok(site));
}

#[tokio::test]
async fn nothing_is_pushed_while_the_copy_cannot_be_read() {
    let mut fixture = FireFixture::new();
    fixture.run_until(1).await;
    fs::write(fixture.path("cut"), "").expect("writable");
    fixture.post_through_pitlane(json!({"say": "known", "next": "01:00"})).await;
    fixture.run_until(8).await;
    fs::remove_file(fixture.path("cut")).expect("removable");
    fixture.run_until(9).await;
    assert_eq!(
        fixture.history,
        [
            "00:00 copy: Everything works",
            "00:06 pager: Status page: its copy cannot be updated",
            "00:08 copy: Some services do not work | Next update by 01:00 UTC.",
            "00:08 pager: Over: Status page: its copy cannot be updated",
        ]
    );
}

#[test]
fn an_export_that_ends_at_any_file_leaves_the_old_site() {
    let mut site = empty_site();
    let dir = tempfile::tempdir().expect("a directory");
    let link = dir.path().join("site");
    let spare = dir.path().join("site.b");
    let old = render_site_files(&site, at_minute(0));
    add_post(&mut site, json!({"say": "known"}), at_minute(1));
    let new = render_site_files(&site, at_minute(1));
    let shows = |files: &StatusPageFiles| {
        files.iter().all(|(path, text)| fs::read_to_string(link.join(path)).is_ok_and(|is| is == *text))
    };
    status_page::replace_linked_directory_atomically(&link, &old).expect("writable");
    for path in new.keys() {
        // Make the export fail at this file by putting a directory in its place.
        let _ = fs::remove_file(spare.join(path));
        fs::create_dir_all(spare.join(path)).expect("writable");
        assert!(status_page::replace_linked_directory_atomically(&link, &new).is_err() && shows(&old), "{path}");
        fs::remove_dir(spare.join(path)).expect("removable");
    }
    status_page::replace_linked_directory_atomically(&link, &new).expect("writable");
    assert!(shows(&new));
}

#[test]
fn a_laptop_whose_clock_is_behind_still_writes_the_newest_post() {
    let mut site = empty_site();
    add_post(&mut site, json!({"say": "known"}), at_minute(60));
    add_post(&mut site, json!({"say": "resolved"}), at_minute(5));
    assert_eq!(site.open_incidents().count(), 0);
}

#[test]
fn an_overdue_maintenance_does_not_hide_an_incidents_next_update() {
    let mut site = empty_site();
    let latest = json!({
        "at": at_minute(0), "begins": at_minute(0), "ends": at_minute(10), "change": "stage", "stage": "working", "eta": "on-time",
        "harm": "nothing", "emergency": false,
    });
    site.maintenances
        .push(serde_json::from_value(json!({"case": 1, "earlier": [], "latest": latest})).expect("a maintenance"));
    assert!(render_site_files(&site, at_minute(30))["index.html"].contains("promised by 00:10 UTC is late"));
    add_post(&mut site, json!({"say": "known"}), at_minute(30));
    let page = &render_site_files(&site, at_minute(30))["index.html"];
    assert!(page.contains("Next update by 00:45") && !page.contains("On time"), "{page}");
    assert!(page.contains("<li>Announced"), "it never was, so the step has no tick: {page}");
}

#[test]
fn the_end_is_on_time_late_or_unknown() {
    let mut site = empty_site();
    for (eta, sign) in [("unknown", EtaStatus::Unknown), ("1h", EtaStatus::OnTime), ("02:00", EtaStatus::Late)] {
        add_post(&mut site, json!({"say": "found", "text": "a", "eta": eta}), at_minute(0));
        assert_eq!(site.incidents()[0].eta_status(at_minute(1)), sign, "{eta}");
    }
    assert_eq!(site.incidents()[0].eta_status(at_minute(121)), EtaStatus::Unknown, "the estimate has passed");
}

#[test]
fn a_corrected_text_and_a_former_title_are_in_no_file() {
    let mut site = empty_site();
    let wrong = add_post(&mut site, json!({"text": "pve7 burns", "title": "pve7"}), at_minute(0));
    add_post(&mut site, json!({"say": "resolved", "title": "Fire"}), at_minute(5));
    let naming = |site: &StatusPageData| {
        render_site_files(site, at_minute(9)).into_iter().filter(|(_, text)| text.contains("pve7")).count()
    };
    assert_ne!(naming(&site), 0);
    add_post(&mut site, json!({"corrects": wrong.id, "text": "A machine burns"}), at_minute(6));
    assert_eq!((naming(&site), site.open_incidents().count()), (0, 0));
}

#[test]
fn all_mistakes_of_a_post_are_reported_at_once() {
    let mut site = empty_site();
    assert!(post_from_draft(&site, json!({"say": "resolved"}), at_minute(0)).is_err(), "none is open");
    add_post(&mut site, json!({"say": "known"}), at_minute(0));
    add_post(&mut site, json!({"say": "known", "incident": "new"}), at_minute(0));
    let draft = json!({"text": " \n", "next": "00:20", "eta": "soon", "services": ["Mail"], "title": "x".repeat(101)});
    let mistakes = post_from_draft(&site, draft, at_minute(21)).expect_err("mistakes");
    let fields: BTreeSet<_> = mistakes.iter().filter_map(|mistake| mistake.split(':').next()).collect();
    assert_eq!(fields, ["incident", "next", "eta", "services", "text", "title"].into(), "{mistakes:?}");
}
