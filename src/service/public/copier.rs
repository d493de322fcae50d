//! Keeps the static copy at another site up to date: pull, merge, write, push.
//!
//! Nothing is pushed without a pull before it. People may have posted into the copy while pitlane was away, and a push would
//! replace their news by "Everything works".

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::site_copy;
use pitlane_config::CopySettings;
use pitlane_model::news::CopyStatus;
use pitlane_web::public::{Edition, render};
use prometheus::Gauge;
use tokio::sync::watch;
use tokio::task::spawn_blocking;

use super::Publisher;

/// Between two pulls while nothing changes here, and between two tries.
const PULL_EVERY: Duration = Duration::from_secs(60);
/// An instance that does not lead asks so often whether it does.
const STANDBY: Duration = Duration::from_secs(2);

pub struct Copier {
    publisher: Arc<Publisher>,
    /// Holds `site` and `pulled`.
    dir: PathBuf,
    pushed: Option<Arc<Edition>>,
    /// Damaged files that are in the log already.
    skipped: Vec<String>,
}

impl Copier {
    /// `state`: the cluster's state directory.
    pub fn new(publisher: Arc<Publisher>, state: &Path) -> Self {
        let state = std::path::absolute(state).unwrap_or_else(|_| state.to_owned());
        Self { publisher, dir: state.join("public"), pushed: None, skipped: Vec::new() }
    }

    /// Never ends.
    pub async fn run(mut self, mut settings: watch::Receiver<Option<CopySettings>>, last_success: Gauge) {
        let page = self.publisher.page.clone();
        let mut editions = page.edition.subscribe();
        loop {
            let current = settings.borrow_and_update().clone();
            let untried = current.as_ref().map(|_| CopyStatus::default());
            let Some(current) = current.filter(|_| (self.publisher.leader)().is_some()) else {
                page.copy.send_replace(untried);
                self.pushed = None;
                tokio::time::sleep(STANDBY).await;
                continue;
            };
            if self.round(&current).await {
                last_success.set(self.publisher.clock.now().as_second() as f64);
            }
            tokio::select! {
                () = tokio::time::sleep(PULL_EVERY) => {}
                _ = editions.changed() => {}
                Ok(()) = settings.changed() => self.pushed = None,
            }
        }
    }

    /// Returns whether the copy is up to date.
    pub async fn round(&mut self, settings: &CopySettings) -> bool {
        let page = self.publisher.page.clone();
        let before = page.copy.borrow().clone().unwrap_or_default();
        let (error, now) = (self.update(settings).await.err(), self.publisher.clock.now());
        if let Some(why) = error.as_ref().filter(|_| error != before.error) {
            tracing::warn!("the copy of the status page is not updated: {why}");
        }
        let good = error.is_none();
        page.copy.send_replace(Some(match good {
            true => CopyStatus { good_at: Some(now), failing_since: None, error },
            false => CopyStatus { failing_since: before.failing_since.or(Some(now)), error, ..before },
        }));
        good
    }

    async fn update(&mut self, settings: &CopySettings) -> Result<(), String> {
        let (site, pulled, limit) = (self.dir.join("site"), self.dir.join("pulled"), settings.timeout.0);
        let unwritable = |why: std::io::Error| format!("writing to {}: {why}", self.dir.display());
        tokio::fs::create_dir_all(&pulled).await.map_err(unwritable)?;
        site_copy::run(&settings.pull, &pulled, &self.dir, limit)
            .await
            .map_err(|why| format!("public.copy.pull: {why}"))?;
        // A person on this machine may have posted into our own files.
        let dirs = [pulled, site.clone()];
        let [theirs, ours] =
            spawn_blocking(|| dirs.map(|dir| site_copy::read(&dir))).await.map_err(|why| why.to_string())?;
        for why in theirs.skipped.iter().filter(|why| !self.skipped.contains(why)) {
            tracing::warn!("a post in the copy of the status page is left out: {why}");
        }
        self.skipped = theirs.skipped;
        let added = self
            .publisher
            .records
            .merge_posts([theirs.posts, ours.posts].concat())
            .await
            .map_err(|why| why.to_string())?;
        if added > 0 {
            tracing::info!("{added} posts from the copy of the status page are merged");
        }
        let Some(edition) = self.publisher.refresh().await.map_err(|why| why.to_string())? else {
            return Ok(());
        };
        let pushed = self.pushed.as_ref().is_some_and(|pushed| Arc::ptr_eq(pushed, &edition));
        if pushed && theirs.site.is_ok_and(|site| site == edition.site) {
            return Ok(());
        }
        self.pushed = None;
        let (link, written) = (site.clone(), edition.clone());
        let write = spawn_blocking(move || site_copy::replace(&link, &render(&written.site, written.made)));
        write.await.map_err(|why| why.to_string())?.map_err(unwritable)?;
        if (self.publisher.leader)().is_none() {
            return Err("this instance no longer leads the cluster".to_owned());
        }
        site_copy::run(&settings.push, &site, &self.dir, limit)
            .await
            .map_err(|why| format!("public.copy.push: {why}"))?;
        self.pushed = Some(edition);
        Ok(())
    }
}
