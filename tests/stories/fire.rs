//! The data centre burns. Three shift leads write every quarter of an hour, first through pitlane and then from laptops into
//! the copy at another site. pitlane comes back, and nothing is lost. The clock is stepped; store, files and commands are real.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use pitlane::adapters::site_copy;
use pitlane::adapters::store::MemoryStore;
use pitlane::cli::SiteCopy as _;
use pitlane::config::{CopySettings, PublicSettings, texts};
use pitlane::model::maintenance::Eta;
use pitlane::model::news::{Draft, Files, ID_BYTES, Post, Site};
use pitlane::model::notice::NotifyRules;
use pitlane::model::record::Record as _;
use pitlane::model::time::{Period, Time};
use pitlane::ports::{Clock, Outbox as _, Records as _, random_hex};
use pitlane::service::public::{Copier, Leader, LocalCopy, Publisher};
use pitlane::web::public::{StatusPage, render};
use serde_json::{Value, json};

/// Minutes since 10 March 2027, 00:00 UTC.
#[derive(Default)]
struct Minutes(AtomicI64);

impl Clock for Minutes {
    fn now(&self) -> Time {
        minute(self.0.load(Ordering::SeqCst))
    }
}

fn minute(n: i64) -> Time {
    Time::from_second(1_804_636_800 + 60 * n).expect("a time")
}

fn empty_site() -> Site {
    let public = json!({"provider": "Example Hosting", "url": "https://status.example.org", "mail": "help@example.org"});
    let public: PublicSettings = serde_json::from_value(public).expect("settings");
    Site::new(public.page(&texts::shipped()), Vec::new(), Vec::new(), &[], minute(0))
}

fn written(site: &Site, draft: Value, now: Time) -> Result<Post, Vec<String>> {
    serde_json::from_value::<Draft>(draft).expect("a draft").post(site, random_hex::<ID_BYTES>(), now)
}

fn add(site: &mut Site, draft: Value, now: Time) -> Post {
    let post = written(site, draft, now).expect("a good draft");
    site.add(vec![post.clone()]);
    post
}

struct Night {
    dir: tempfile::TempDir,
    clock: Arc<Minutes>,
    store: Arc<MemoryStore>,
    pitlane: Option<(Arc<Publisher>, Copier)>,
    history: Vec<String>,
    /// What the copy said when it was last read.
    seen: String,
}

impl Night {
    fn begin() -> Self {
        let (dir, clock) = (tempfile::tempdir().expect("a directory"), Arc::new(Minutes::default()));
        fs::create_dir(dir.path().join("web")).expect("writable");
        let store = Arc::new(MemoryStore::in_memory(clock.clone()));
        let mut night = Self { dir, clock, store, pitlane: None, history: Vec::new(), seen: String::new() };
        night.start_pitlane();
        night
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn start_pitlane(&mut self) {
        let page = Arc::new(StatusPage::default());
        page.settings.send_replace(Some(empty_site().settings));
        let notify = NotifyRules {
            page: vec!["pager".into()],
            incidents: ["pager".into()].into(),
            ..Default::default()
        };
        let leader = Leader { store: self.store.clone(), notify, delivery: Arc::default() };
        let publisher = Arc::new(Publisher::new(page, self.store.clone(), self.clock.clone(), move || {
            Some(leader.clone())
        }));
        self.pitlane = Some((publisher.clone(), Copier::new(publisher, &self.path("state"))));
    }

    /// Minute by minute. What the pager gets and what the copy says goes into the history.
    async fn until(&mut self, end: i64) {
        let pull = "test ! -e ../../../cut; cp -R ../../../web/. .".to_owned();
        let copy = CopySettings {
            url: None,
            pull,
            push: "cp -R . ../../../web".to_owned(),
            timeout: Period::mins(1),
        };
        while self.clock.now() < minute(end) {
            if let Some((publisher, copier)) = &mut self.pitlane {
                copier.round(&copy).await;
                publisher.round().await.expect("the store works");
            }
            let (now, banner) = (self.clock.now(), self.banner());
            if banner != self.seen {
                self.history.push(format!("{} copy: {banner}", now.strftime("%H:%M")));
                self.seen = banner;
            }
            for owed in self.store.undelivered().await.expect("the outbox") {
                self.history.push(format!(
                    "{} {}: {}",
                    now.strftime("%H:%M"),
                    owed.channel,
                    owed.notice.title
                ));
                self.store.delivered(&owed.notice.id, &owed.channel, now, &Ok(())).await.expect("stored");
            }
            self.clock.0.fetch_add(1, Ordering::SeqCst);
        }
    }

    /// The headline, the promise and the lead on the copy's first page.
    fn banner(&self) -> String {
        let page = fs::read_to_string(self.path("web/index.html")).expect("the copy");
        let part = |start: &str| page[page.find(start)?..].trim_start_matches("<h1>").split('<').next();
        let parts = ["<h1>", "Next update", "The update that", "Shift lead"].into_iter().filter_map(part);
        parts.collect::<Vec<_>>().join(" | ")
    }

    async fn site(&self) -> Site {
        let (publisher, _) = self.pitlane.as_ref().expect("it runs");
        publisher.refresh().await.expect("the store works").expect("a page").site.clone()
    }

    async fn post(&self, draft: Value) {
        let post = add(&mut self.site().await, draft, self.clock.now());
        self.store.write(vec![post.put()]).await.expect("stored");
    }

    fn carry(&self, from: &str, to: &str) {
        let copied =
            std::process::Command::new("cp").arg("-RT").args([self.path(from), self.path(to)]).status();
        assert!(copied.expect("cp is there").success());
    }

    fn post_from(&self, laptop: &str, draft: Value) {
        let copy = LocalCopy::open(&self.path(laptop));
        let (mut site, _) = copy.read().expect("a copy");
        add(&mut site, draft, self.clock.now());
        copy.write(&site, self.clock.now()).expect("writable");
        self.carry(laptop, "web");
    }
}

const HISTORY: &str = "\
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
async fn the_news_outlives_the_site() {
    let mut night = Night::begin();
    night.until(2).await;
    night
        .post(json!({"say": "known", "title": "Fire", "impact": "down", "lead": "Kim", "text": "Smoke."}))
        .await;
    night.until(14).await;
    // A restart does not repeat the reminder.
    night.start_pitlane();
    night.until(20).await;
    night.post(json!({"say": "found", "text": "Hall 2 burns."})).await;
    night.until(22).await;
    // The power is cut before this one is pushed.
    night.post(json!({"text": "We switch off."})).await;
    night.pitlane = None;
    night.until(35).await;
    night.carry("web", "noor");
    night.carry("web", "sam");
    night.post_from("noor", json!({"lead": "Noor", "text": "The fire is out."}));
    night.until(50).await;
    // Sam forgets to fetch, and pushes over Noor's pages.
    night.post_from("sam", json!({"lead": "Sam", "text": "We may go in."}));
    night.until(65).await;
    night.carry("web", "sam");
    night.post_from("sam", json!({"say": "watching", "text": "Power is back."}));
    night.until(70).await;
    night.start_pitlane();
    night.until(76).await;
    night.post(json!({"say": "resolved", "text": "All run."})).await;
    night.until(78).await;

    assert_eq!(night.history.join("\n"), HISTORY);
    let site = night.site().await;
    let texts: Vec<&str> = site.posts.iter().map(|post| post.text.as_str()).collect();
    assert_eq!(
        texts.join(" "),
        "Smoke. Hall 2 burns. We switch off. The fire is out. We may go in. Power is back. All run."
    );
    assert_eq!(site.incidents().len(), 1);
    assert_eq!(site_copy::read(&night.path("web")).site, Ok(site));
}

#[tokio::test]
async fn nothing_is_pushed_while_the_copy_cannot_be_read() {
    let mut night = Night::begin();
    night.until(1).await;
    fs::write(night.path("cut"), "").expect("writable");
    night.post(json!({"say": "known", "next": "01:00"})).await;
    night.until(8).await;
    fs::remove_file(night.path("cut")).expect("removable");
    night.until(9).await;
    assert_eq!(
        night.history,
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
    let (mut site, dir) = (empty_site(), tempfile::tempdir().expect("a directory"));
    let (link, spare, old) = (dir.path().join("site"), dir.path().join("site.b"), render(&site, minute(0)));
    add(&mut site, json!({"say": "known"}), minute(1));
    let new = render(&site, minute(1));
    let shows = |files: &Files| {
        files.iter().all(|(path, text)| fs::read_to_string(link.join(path)).is_ok_and(|is| is == *text))
    };
    site_copy::replace(&link, &old).expect("writable");
    for path in new.keys() {
        // A directory in the file's place ends the export there.
        let _ = fs::remove_file(spare.join(path));
        fs::create_dir_all(spare.join(path)).expect("writable");
        assert!(site_copy::replace(&link, &new).is_err() && shows(&old), "{path}");
        fs::remove_dir(spare.join(path)).expect("removable");
    }
    site_copy::replace(&link, &new).expect("writable");
    assert!(shows(&new));
}

#[test]
fn a_laptop_whose_clock_is_behind_still_writes_the_newest_post() {
    let mut site = empty_site();
    add(&mut site, json!({"say": "known"}), minute(60));
    add(&mut site, json!({"say": "resolved"}), minute(5));
    assert_eq!(site.open_incidents().count(), 0);
}

#[test]
fn a_maintenance_that_stands_still_does_not_hide_the_promise_of_the_shift_lead() {
    let mut site = empty_site();
    let latest = json!({
        "at": minute(0), "begins": minute(0), "ends": minute(10), "change": "stage", "stage": "working", "eta": "on-time",
        "harm": "nothing", "emergency": false,
    });
    site.maintenances.push(
        serde_json::from_value(json!({"case": 1, "earlier": [], "latest": latest})).expect("a maintenance"),
    );
    assert!(render(&site, minute(30))["index.html"].contains("promised by 00:10 UTC is late"));
    add(&mut site, json!({"say": "known"}), minute(30));
    let page = &render(&site, minute(30))["index.html"];
    assert!(page.contains("Next update by 00:45") && !page.contains("On time"), "{page}");
    assert!(page.contains("<li>Announced"), "it never was, so the step has no tick: {page}");
}

#[test]
fn the_end_is_on_time_late_or_unknown() {
    let mut site = empty_site();
    for (eta, sign) in [("unknown", Eta::Unknown), ("1h", Eta::OnTime), ("02:00", Eta::Late)] {
        add(&mut site, json!({"text": "a", "eta": eta}), minute(0));
        assert_eq!(site.incidents()[0].eta(minute(1)), sign, "{eta}");
    }
    assert_eq!(site.incidents()[0].eta(minute(121)), Eta::Unknown, "the estimate has passed");
}

#[test]
fn a_corrected_text_and_a_former_title_are_in_no_file() {
    let mut site = empty_site();
    let wrong = add(&mut site, json!({"text": "pve7 burns", "title": "pve7"}), minute(0));
    add(&mut site, json!({"say": "resolved", "title": "Fire"}), minute(5));
    let naming =
        |site: &Site| render(site, minute(9)).into_iter().filter(|(_, text)| text.contains("pve7")).count();
    assert_ne!(naming(&site), 0);
    add(&mut site, json!({"corrects": wrong.id, "text": "A machine burns"}), minute(6));
    assert_eq!((naming(&site), site.open_incidents().count()), (0, 0));
}

#[test]
fn all_mistakes_of_a_post_are_told_at_once() {
    let mut site = empty_site();
    assert!(written(&site, json!({"say": "resolved"}), minute(0)).is_err(), "none is open");
    add(&mut site, json!({"say": "known"}), minute(0));
    add(&mut site, json!({"say": "known", "incident": "new"}), minute(0));
    let draft = json!({"text": " \n", "next": "00:20", "eta": "soon", "services": ["Mail"], "title": "x".repeat(101)});
    let mistakes = written(&site, draft, minute(21)).expect_err("mistakes");
    let fields: BTreeSet<_> = mistakes.iter().filter_map(|mistake| mistake.split(':').next()).collect();
    assert_eq!(fields, ["incident", "next", "eta", "services", "text", "title"].into(), "{mistakes:?}");
}
