//! Where the configuration that was found goes. One that is there already is a person's, and stays.

use std::path::PathBuf;

use pitlane_model::words::list;

use super::place::Place;
use super::{Global, news};
use crate::exit::Stop;

pub struct Written {
    /// What was found now.
    pub file: PathBuf,
    /// What became of it, for people.
    pub text: String,
}

pub fn configuration(global: &Global, place: &Place, text: &str) -> Result<Written, Stop> {
    let name = global.config.file_name();
    let name = name.map_or_else(|| "pitlane.yaml".into(), |name| name.to_string_lossy().into_owned());
    let file = place.path(&name);
    let shown = file.display();
    if !place.has(&name) {
        place.write(&name, text, false)?;
        let text = format!("{shown} is written, in mode observe: pitlane changes nothing in the cluster.");
        return Ok(Written { file, text });
    }
    let existing = std::fs::read_to_string(&file).unwrap_or_default();
    let news = news::keys(&existing, text);
    if existing == text || news.is_empty() && pitlane_config::serve(&global.config).is_ok() {
        let text = format!("{shown} says all this already, and is unchanged.");
        return Ok(Written { file, text });
    }
    let differs = if news.is_empty() { String::new() } else { format!(" It differs in {}.", list(news)) };
    let beside = format!("{name}.new");
    place.write(&beside, text, false)?;
    let text = format!(
        "{shown} is unchanged, and counts{}. What was found now lies beside it, in {beside}: take over what you want.{differs}",
        how_it_stands(global)
    );
    Ok(Written { file: place.path(&beside), text })
}

/// Of the file that is there.
fn how_it_stands(global: &Global) -> String {
    match pitlane_config::serve(&global.config) {
        Err(_) => "; but it has mistakes, which pitlane config check tells".to_owned(),
        Ok(service) => match service.cluster(global.cluster.as_deref()) {
            Ok(config) => format!(", in mode {}", config.mode),
            Err(_) => String::new(),
        },
    }
}
