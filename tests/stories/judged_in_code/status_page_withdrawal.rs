//! Tests that a withdrawn incident or post leaves every public file, also in a static copy from which no file is deleted.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane::adapters::status_page::{read_status_page_copy, write_changed_files};
use pitlane::adapters::store::SqlStore;
use pitlane::model::record::{Record as _, RecordFilter, RecordWrite};
use pitlane::model::seen::PortError;
use pitlane::model::status_page::{Level, StatusPageData, StatusWithdrawal, WithdrawalDraft};
use pitlane::model::time::Time;
use pitlane::ports::{ArchivePort as _, Clock, RecordPort};
use pitlane::service::status_page::StatusPagePublisher;
use pitlane::web::status_page::render_site_files;
use serde_json::json;

use super::status_page_fire::{add_post, at_minute, empty_site};

struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Time {
        at_minute(60)
    }
}

fn withdraw(site: &mut StatusPageData, id: &str) -> Result<StatusWithdrawal, Vec<String>> {
    let draft = WithdrawalDraft { id: id.to_owned(), reason: "Wrong cluster".to_owned() };
    let withdrawal = draft.to_withdrawal(site, Some("mara".into()), at_minute(30))?;
    site.merge_posts(withdrawal.to_tombstones());
    Ok(withdrawal)
}

#[test]
fn a_withdrawn_incident_overwrites_every_file_that_told_of_it() {
    let mut site = empty_site();
    let now = at_minute(60);
    let first = add_post(&mut site, json!({"say": "known", "title": "Blaze", "text": "Blaze in hall 2"}), at_minute(0));
    add_post(&mut site, json!({"say": "resolved", "text": "Blaze over", "lead": "Blaze"}), at_minute(5));
    let before = render_site_files(&site, now);
    withdraw(&mut site, &first.id).expect("withdrawn");
    let after = render_site_files(&site, now);
    assert!(before.keys().eq(after.keys()), "a push deletes no file, so each must be overwritten");
    for (path, text) in &after {
        assert!(["Blaze", "Wrong cluster", "mara"].iter().all(|word| !text.contains(word)), "{path}");
    }
    for (path, text) in render_site_files(&empty_site(), now).iter().filter(|(path, _)| *path != "state.json") {
        assert_eq!(&after[path], text, "{path} is as if there had been no incident");
    }
    assert!(after[&format!("i/{}.html", first.id)].contains("published by mistake"));
}

#[test]
fn a_withdrawn_post_takes_its_earlier_versions_and_leaves_the_incident() {
    let mut site = empty_site();
    let first = add_post(&mut site, json!({"say": "known"}), at_minute(0));
    let wrong = add_post(&mut site, json!({"say": "resolved", "text": "Al good"}), at_minute(5));
    let corrected = add_post(&mut site, json!({"corrects": wrong.id, "text": "All good"}), at_minute(6));
    withdraw(&mut site, &corrected.id).expect("withdrawn");
    assert_eq!((site.posts.clone(), site.service_status_level(None)), (vec![first.clone()], Level::Partial));
    assert!(withdraw(&mut site, &corrected.id).expect_err("twice")[0].contains("already withdrawn"));
    let opening = add_post(&mut site, json!({"corrects": first.id, "text": "A switch"}), at_minute(7));
    assert!(withdraw(&mut site, &opening.id).expect_err("the first post")[0].contains("the whole incident"));
}

#[tokio::test]
async fn a_withdrawal_in_a_copy_reaches_store_and_journal_once_and_no_old_copy_undoes_it() {
    let mut laptop = empty_site();
    let dir = tempfile::tempdir().expect("a directory");
    let store = Arc::new(SqlStore::in_memory(Arc::new(FixedClock)));
    let records: Arc<dyn RecordPort> = store.clone();
    let first = add_post(&mut laptop, json!({"say": "known"}), at_minute(0));
    records.write_records(vec![first.to_write()]).await.expect("stored");
    let mut outdated = laptop.clone();
    add_post(&mut outdated, json!({"say": "found"}), at_minute(40));
    withdraw(&mut laptop, &first.id).expect("withdrawn");

    let publisher = StatusPagePublisher::new(Arc::default(), records.clone(), Arc::new(FixedClock), || None);
    for (copy, added) in [(&laptop, 1), (&laptop, 0), (&outdated, 1)] {
        write_changed_files(dir.path(), &render_site_files(copy, at_minute(60))).expect("writable");
        let posts = read_status_page_copy(dir.path()).posts;
        assert_eq!(records.import_new_status_posts(posts).await.expect("merged"), added);
        publisher.write_withdrawals_to_journal(&*store).await.expect("written");
        let site = records.load_status_page(empty_site().settings, at_minute(60)).await.expect("loaded");
        assert_eq!(site.posts, []);
    }
    assert_eq!(records.read_published_status_posts().await.expect("read"), []);
    let kept: Vec<StatusWithdrawal> = records.read_records(RecordFilter::All).await.expect("read");
    assert_eq!(kept[0].posts, std::slice::from_ref(&first));
    let journal = store.read_journal(None, 0, 10).await.expect("the journal");
    let [(_, entry)] = &journal[..] else { panic!("one entry: {journal:?}") };
    assert!(entry.what.to_string().contains(&format!("withdraws incident {}", first.id)));
}

/// A store that fails when a withdrawal is written.
struct FailingWithdrawals(SqlStore);

#[async_trait]
impl RecordPort for FailingWithdrawals {
    async fn read_records_as_json(&self, kind: &'static str, filter: RecordFilter) -> Result<Vec<String>, PortError> {
        self.0.read_records_as_json(kind, filter).await
    }

    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError> {
        self.0.write_records(writes).await
    }

    async fn compare_and_write_record(&self, _: Option<String>, _: RecordWrite) -> Result<bool, PortError> {
        Err(PortError::Refused("the disk is full".to_owned()))
    }

    async fn erase_deleted_records(&self) -> Result<(), PortError> {
        self.0.erase_deleted_records().await
    }
}

#[tokio::test]
async fn an_interrupted_merge_does_not_publish_a_post_without_its_withdrawal() {
    let mut laptop = empty_site();
    let post = add_post(&mut laptop, json!({"say": "known"}), at_minute(0));
    let tombstones = withdraw(&mut laptop, &post.id).expect("withdrawn").to_tombstones();
    let records: &dyn RecordPort = &FailingWithdrawals(SqlStore::in_memory(Arc::new(FixedClock)));
    records.import_new_status_posts([vec![post], tombstones].concat()).await.expect_err("the store fails");
    assert_eq!(records.read_published_status_posts().await.expect("read"), []);
}
