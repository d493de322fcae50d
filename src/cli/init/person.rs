//! The first person who may ask pitlane: whoever runs `init`. The token stays in their home directory, the service gets its hash.

use std::path::{Path, PathBuf};

use pitlane_config::secret_in;
use pitlane_model::hex;
use pitlane_ports::random_hex;
use sha2::{Digest as _, Sha256};

use super::place::Place;
use super::usage;
use crate::client::own_token_file;
use crate::exit::Stop;

/// Writes `tokens.yaml`, unless there is one. The file with the token, if one was made.
pub fn admit(place: &Place) -> Result<Option<PathBuf>, Stop> {
    let Some(file) = own_token_file().filter(|_| !place.has("tokens.yaml")) else { return Ok(None) };
    if !file.exists() {
        write(&file)?;
    }
    let token = secret_in(&file).map_err(|why| usage(why.to_string()))?;
    let name = ["SUDO_USER", "USER"]
        .iter()
        .find_map(|name| std::env::var(name).ok())
        .filter(|name| !name.is_empty());
    let name = serde_json::to_string(&name.unwrap_or_else(|| "root".to_owned())).unwrap_or_default();
    let sha256 = hex::encode(Sha256::digest(token.as_bytes()));
    let text = format!(
        "# Who may ask what: docs/ACCESS.md#tokens. Only the hash of a token stands here.\ntokens:\n  - {{name: {name}, role: operate, \
         sha256: {}}}\n",
        sha256
    );
    place.write("tokens.yaml", &text, true)?;
    Ok(Some(file))
}

fn write(file: &Path) -> Result<(), Stop> {
    let home = file.parent().unwrap_or(Path::new("/"));
    let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
    Place::of_a_person(home).write(&name, &format!("{}\n", random_hex::<32>()), true)
}
