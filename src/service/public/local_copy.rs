//! A copy of the status page on a laptop. It needs no service, configuration or network.

use std::fs::File;
use std::path::{Path, PathBuf};

use pitlane_adapters::site_copy::{self, Contents};
use pitlane_cli::{SiteCopy, Stop};
use pitlane_config::texts;
use pitlane_model::news::Site;
use pitlane_model::time::Time;
use pitlane_web::public::render;

use crate::service::{failed, usage};

pub struct LocalCopy {
    dir: PathBuf,
    _lock: Option<File>,
}

impl LocalCopy {
    /// Waits while another command works in this directory.
    pub fn open(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), _lock: site_copy::lock(dir) }
    }
}

impl SiteCopy for LocalCopy {
    fn read(&self) -> Result<(Site, Vec<String>), Stop> {
        let Contents { site, posts, skipped } = site_copy::read(&self.dir);
        let mut site = site.map_err(|why| {
            usage(format!("{why}; fetch the copy of the status page into this directory first"))
        })?;
        site.add(posts);
        // An older pitlane may have written the copy, with fewer texts.
        let shipped = texts::shipped();
        for language in [&mut site.settings.language].into_iter().chain(&mut site.settings.other_languages) {
            let own = std::mem::replace(
                &mut language.texts,
                shipped.language(&language.code).of_the_status_page().texts,
            );
            language.texts.extend(own);
        }
        Ok((site, skipped))
    }

    fn write(&self, site: &Site, now: Time) -> Result<(), Stop> {
        site_copy::update(&self.dir, &render(site, now))
            .map_err(|why| failed(&format!("writing to {}", self.dir.display()), why))
    }
}
