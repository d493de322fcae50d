//! Keeps a static copy of the status page at another site up to date. Each sync pulls the copy, merges its posts,
//! writes the new files and pushes them.
//!
//! The pull comes first because people may have added posts to the copy while pitlane was down. A push alone would
//! replace those posts with "Everything works".

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::status_page;
use pitlane_config::CopySettings;
use pitlane_model::status_page::StaticCopyStatus;
use pitlane_web::status_page::{StatusPageSnapshot, render_site_files};
use prometheus::Gauge;
use tokio::sync::watch;
use tokio::task::spawn_blocking;

use super::StatusPagePublisher;

/// How often the static copy is pulled while the status page is unchanged. It is also the pause before a failed sync is
/// retried.
const PULL_EVERY: Duration = Duration::from_secs(60);
/// How often a standby instance checks whether it has become the leader.
const STANDBY_CHECK_EVERY: Duration = Duration::from_secs(2);

pub struct StatusPageCopier {
    publisher: Arc<StatusPagePublisher>,
    /// The working directory. Its subdirectory `site` holds the files to push, and `pulled` holds the files that were
    /// pulled.
    dir: PathBuf,
    pushed: Option<Arc<StatusPageSnapshot>>,
    /// The errors about corrupt files that have already been logged.
    skipped: Vec<String>,
}

impl StatusPageCopier {
    /// Creates the copier, which works in a subdirectory of the cluster's state directory.
    pub fn new(publisher: Arc<StatusPagePublisher>, state_dir: &Path) -> Self {
        let state_dir = std::path::absolute(state_dir).unwrap_or_else(|_| state_dir.to_owned());
        Self { publisher, dir: state_dir.join("public"), pushed: None, skipped: Vec::new() }
    }

    /// Syncs the status page's static copy periodically and whenever the page changes. Never returns.
    pub(crate) async fn run_sync_loop(
        mut self,
        mut settings: watch::Receiver<Option<CopySettings>>,
        last_success: Gauge,
    ) {
        let page = self.publisher.page.clone();
        let mut editions = page.rendered.subscribe();
        loop {
            let current = settings.borrow_and_update().clone();
            let untried = current.as_ref().map(|_| StaticCopyStatus::default());
            let Some(current) = current.filter(|_| (self.publisher.leader)().is_some()) else {
                page.copy.send_replace(untried);
                self.pushed = None;
                tokio::time::sleep(STANDBY_CHECK_EVERY).await;
                continue;
            };
            if self.try_sync_static_copy(&current).await {
                last_success.set(self.publisher.clock.now().as_second() as f64);
            }
            tokio::select! {
                () = tokio::time::sleep(PULL_EVERY) => {}
                _ = editions.changed() => {}
                Ok(()) = settings.changed() => self.pushed = None,
            }
        }
    }

    /// Syncs the status page's static copy once and records the result. Returns whether that copy is now up to date.
    pub async fn try_sync_static_copy(&mut self, settings: &CopySettings) -> bool {
        let page = self.publisher.page.clone();
        let before = page.copy.borrow().clone().unwrap_or_default();
        let error = self.pull_merge_and_push(settings).await.err();
        let now = self.publisher.clock.now();
        if let Some(why) = error.as_ref().filter(|_| error != before.error) {
            tracing::warn!("the copy of the status page is not updated: {why}");
        }
        let good = error.is_none();
        page.copy.send_replace(Some(if good {
            StaticCopyStatus { good_at: Some(now), failing_since: None, error }
        } else {
            StaticCopyStatus { failing_since: before.failing_since.or(Some(now)), error, ..before }
        }));
        good
    }

    async fn pull_merge_and_push(&mut self, settings: &CopySettings) -> Result<(), String> {
        let site = self.dir.join("site");
        let pulled = self.dir.join("pulled");
        let limit = settings.timeout.0;
        let unwritable = |why: std::io::Error| format!("writing to {}: {why}", self.dir.display());
        tokio::fs::create_dir_all(&pulled).await.map_err(unwritable)?;
        status_page::run_shell_command(&settings.pull, &pulled, &self.dir, limit)
            .await
            .map_err(|why| format!("public.copy.pull: {why}"))?;
        // Also read the local site directory: somebody on this machine may have added a status update to it.
        let dirs = [pulled, site.clone()];
        let [theirs, ours] = spawn_blocking(|| dirs.map(|dir| status_page::read_status_page_copy(&dir)))
            .await
            .map_err(|why| why.to_string())?;
        for why in theirs.skipped.iter().filter(|why| !self.skipped.contains(why)) {
            tracing::warn!("a post in the copy of the status page is left out: {why}");
        }
        self.skipped = theirs.skipped;
        let added = self
            .publisher
            .records
            .import_new_status_posts([theirs.posts, ours.posts].concat())
            .await
            .map_err(|why| why.to_string())?;
        if added > 0 {
            tracing::info!("{added} posts from the copy of the status page are merged");
        }
        let Some(edition) = self.publisher.refresh_page().await.map_err(|why| why.to_string())? else {
            return Ok(());
        };
        let pushed = self.pushed.as_ref().is_some_and(|pushed| Arc::ptr_eq(pushed, &edition));
        if pushed && theirs.site.is_ok_and(|site| site == edition.site) {
            return Ok(());
        }
        self.pushed = None;
        let link = site.clone();
        let written = edition.clone();
        let write = spawn_blocking(move || {
            status_page::replace_linked_directory_atomically(
                &link,
                &render_site_files(&written.site, written.rendered_at),
            )
        });
        write.await.map_err(|why| why.to_string())?.map_err(unwritable)?;
        if (self.publisher.leader)().is_none() {
            return Err("this instance no longer leads the cluster".to_owned());
        }
        status_page::run_shell_command(&settings.push, &site, &self.dir, limit)
            .await
            .map_err(|why| format!("public.copy.push: {why}"))?;
        self.pushed = Some(edition);
        Ok(())
    }
}
