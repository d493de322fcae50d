//! The tokens file, which gives each API token a name and a role. Tokens are identified by their SHA-256.

use std::collections::BTreeSet;

use hex::FromHex as _;
use pitlane_model::api::access::KnownToken;
use pitlane_model::ids::ClusterName;
use pitlane_model::roles::Role;
use schemars::JsonSchema;
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::formats;
use super::mistakes::Mistakes;
use super::reader::parse_document;
use super::section::SectionChecker;

/// The access tokens. Only the service's user should be able to read this file.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane tokens")]
pub struct TokensFile {
    /// One entry per token.
    tokens: Vec<TokenEntry>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Token")]
struct TokenEntry {
    /// The name recorded in the journal for requests with this token.
    name: String,
    /// What the token may do.
    role: Role,
    /// The token's SHA-256 hash in hexadecimal. `pitlane token add` creates a token and writes its entry.
    #[schemars(with = "formats::Sha256")]
    sha256: String,
    /// With several clusters: those for which the token is valid. Default: all.
    #[schemars(length(min = 1))]
    clusters: Option<Vec<ClusterName>>,
}

/// Blank texts that must not be accepted as tokens. A shell command hashes one of these by accident if the token
/// generator is missing or the variable is misspelt.
const EMPTY_TOKENS: [&str; 5] = ["", "\n", "\r\n", " ", " \n"];

pub fn parse_tokens_file(text: &str, mistakes: &mut Mistakes) -> Vec<KnownToken> {
    let Some(document) = parse_document::<TokensFile>(text, mistakes) else { return Vec::new() };
    let all = document.deserialize_if_valid::<TokensFile>(mistakes).map(|file| file.tokens).unwrap_or_default();
    let mut file = SectionChecker::for_document(&document, mistakes);
    let nothing = EMPTY_TOKENS.map(|text| <[u8; 32]>::from(Sha256::digest(text)));
    let mut known: Vec<KnownToken> = Vec::new();
    let mut seen = BTreeSet::new();
    for (i, token) in all.into_iter().enumerate() {
        let Ok(sha256) = <[u8; 32]>::from_hex(&token.sha256) else { continue };
        let key = format!("tokens.{i}.sha256");
        if nothing.contains(&sha256) {
            let text = "this is the SHA-256 of an empty token, with which everybody would be this person; make a token, see that \
                        `echo \"$TOKEN\"` shows it, and hash it again: printf %s \"$TOKEN\" | sha256sum";
            file.report_mistake(&key, text);
            continue;
        }
        if !seen.insert(sha256) {
            file.report_mistake(&key, "this token is there twice; give each person a token of their own");
        }
        let clusters = token.clusters.map(|all| all.into_iter().collect());
        known.push(KnownToken { name: token.name, role: token.role, sha256, clusters });
    }
    known
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_of_an_empty_token_is_refused_with_its_position() {
        // These are the hashes of an empty token. They result from `TOKEN=$(missing-program); printf %s "$TOKEN" |
        // sha256sum`, or from the same command with `echo`.
        for hash in [
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
            "E3:B0:C4:42:98:FC:1C:14:9A:FB:F4:C8:99:6F:B9:24:27:AE:41:E4:64:9B:93:4C:A4:95:99:1B:78:52:B8:55",
            "01ba4719c80b6fe911b091a7c05124b64eeece964e09c058ef8f9805daca546b",
        ] {
            let mut mistakes = Mistakes::for_file("tokens.yaml");
            let text = format!("tokens:\n  - {{name: alice, role: operate, sha256: \"{hash}\"}}\n");
            assert!(parse_tokens_file(&text, &mut mistakes).is_empty(), "{hash}");
            let said = mistakes.to_string();
            assert!(said.starts_with("tokens.yaml:2:"), "{said}");
            assert!(said.contains("empty token") && said.contains("printf %s"), "{said}");
        }
    }
}
