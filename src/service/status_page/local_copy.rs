//! A local copy of the status page, for example on a laptop. It needs no service, configuration or network.

use std::fs::File;
use std::path::{Path, PathBuf};

use pitlane_adapters::status_page::{self, StatusPageCopyContents};
use pitlane_cli::{CliError, StatusPageCopy};
use pitlane_config::texts;
use pitlane_model::status_page::StatusPageData;
use pitlane_model::time::Time;
use pitlane_web::status_page::render_site_files;

use crate::service::{command_failed_error, usage_error};

pub struct LocalStatusPageCopy {
    dir: PathBuf,
    _lock: Option<File>,
}

impl LocalStatusPageCopy {
    /// Locks the directory, waiting while another command has it locked.
    pub fn open_and_lock(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), _lock: status_page::lock_directory(dir) }
    }
}

impl StatusPageCopy for LocalStatusPageCopy {
    fn read_page_data_and_skip_reasons(&self) -> Result<(StatusPageData, Vec<String>), CliError> {
        let StatusPageCopyContents { site, posts, skipped } = status_page::read_status_page_copy(&self.dir);
        let mut site = site.map_err(|why| {
            usage_error(format!("{why}; fetch the copy of the status page into this directory first"))
        })?;
        site.merge_posts(posts);
        // Fill in missing texts from the built-in ones, because an older pitlane may have written these status page
        // files.
        let shipped = texts::shipped_texts();
        for language in [&mut site.settings.language].into_iter().chain(&mut site.settings.other_languages) {
            let own = std::mem::replace(
                &mut language.texts,
                shipped.language_or_default(&language.code).status_page_subset().texts,
            );
            language.texts.extend(own);
        }
        Ok((site, skipped))
    }

    fn write_static_site(&self, site: &StatusPageData, now: Time) -> Result<(), CliError> {
        status_page::write_changed_files(&self.dir, &render_site_files(site, now))
            .map_err(|why| command_failed_error(&format!("writing to {}", self.dir.display()), why))
    }
}
