//! pitlane's silences in Alertmanager, and how they are told apart from those of people.
//!
//! A silence works like a lease: it is short, is renewed while the work continues, and otherwise expires. It spares
//! operators the alerts that pitlane's own work causes. Safety must never depend on it.

use std::fmt;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::ids::{CaseId, NodeName};
use crate::time::{Period, Time};

/// The creator's name that Alertmanager shows for pitlane's silences.
pub const CREATED_BY: &str = "pitlane";
/// The shortest allowed duration of a silence. A shorter silence could expire before a failed renewal is retried.
/// `LEASE_MAX` is the upper limit, so that a silence does not last long after the work.
pub const LEASE_MIN: Period = Period::mins(10);
pub const LEASE_MAX: Period = Period::hours(4);
/// The maximum number of alert names in a silence. Alertmanager compares each name with every alert.
pub const ALERTNAMES_MAX: usize = 50;

/// What may be silenced while a node is out, and for how long at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilenceRules {
    /// The cluster's name. Several clusters may share an Alertmanager, and each ends only its own silences.
    pub cluster: String,
    pub lease: Period,
    /// The label that names the cluster. It is needed if clusters with equally named nodes share an Alertmanager.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_label: Option<String>,
    /// The label that holds the node's name.
    pub label: String,
    /// The exact names of the alerts to silence. Patterns are not allowed, so a silence never covers all alerts of a
    /// node.
    pub alertnames: Vec<String>,
}

/// Identifies the cluster, case and node of a silence. It is stored in the silence's comment, where a restarted process
/// finds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilenceMark {
    pub cluster: String,
    pub case: CaseId,
    pub node: NodeName,
}

/// A silence that pitlane wants to exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DesiredSilence {
    pub mark: SilenceMark,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_label: Option<String>,
    pub label: String,
    pub alertnames: Vec<String>,
}

/// One condition of a silence, as Alertmanager's API writes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SilenceMatcher {
    pub name: String,
    pub value: String,
    pub is_regex: bool,
    /// Defaults to true, because Alertmanager before 0.22 had only equality matchers and omits this field.
    #[serde(default = "default_is_equal")]
    pub is_equal: bool,
}

fn default_is_equal() -> bool {
    true
}

impl DesiredSilence {
    /// Matchers that select only the configured alerts of this node.
    pub fn matchers(&self) -> Vec<SilenceMatcher> {
        let names: Vec<String> = self.alertnames.iter().map(|name| regex::escape(name)).collect();
        let matcher =
            |name: &str, value, is_regex| SilenceMatcher { name: name.into(), value, is_regex, is_equal: true };
        let mut all =
            vec![matcher("alertname", names.join("|"), true), matcher(&self.label, self.mark.node.to_string(), false)];
        all.extend(self.cluster_label.iter().map(|label| matcher(label, self.mark.cluster.clone(), false)));
        all
    }

    /// The silence's comment: an explanation for people, followed by pitlane's mark.
    pub fn render_comment(&self) -> String {
        let SilenceMark { cluster, case, node } = &self.mark;
        format!(
            "{node} is under maintenance (case {case}); pitlane renews this silence and ends it. {MARK_PREFIX}{cluster}/{case}/{node}/{}]",
            matchers_checksum(&self.matchers())
        )
    }
}

const MARK_PREFIX: &str = "[pitlane ";

/// An order-independent checksum of the matchers. If it differs from the one in the comment, somebody edited the
/// silence.
fn matchers_checksum(matchers: &[SilenceMatcher]) -> String {
    let mut sorted = matchers.to_vec();
    sorted.sort();
    let mut hash = Sha256::new();
    for SilenceMatcher { name, value, is_regex, is_equal } in &sorted {
        for part in [name.as_str(), value.as_str(), &is_regex.to_string(), &is_equal.to_string()] {
            hash.update(part.len().to_le_bytes());
            hash.update(part);
        }
    }
    hex::encode(&hash.finalize()[..8])
}

impl SilenceMark {
    /// Parses a silence's mark, and reports whether its matchers were edited. Returns `None` if the silence is not
    /// pitlane's.
    pub fn parse_mark_and_detect_matcher_edit(
        created_by: &str,
        comment: &str,
        matchers: &[SilenceMatcher],
    ) -> Option<(Self, bool)> {
        if created_by != CREATED_BY {
            return None;
        }
        let (_, mark) = comment.rsplit_once(MARK_PREFIX)?;
        let mut parts = mark.strip_suffix(']')?.split('/');
        let cluster = parts.next()?;
        let case = parts.next()?;
        let node = parts.next()?;
        let sealed = parts.next()?;
        if parts.next().is_some() {
            return None;
        }
        let mark = Self { cluster: cluster.to_owned(), case: CaseId(case.parse().ok()?), node: node.into() };
        Some((mark, matchers_checksum(matchers) != sealed))
    }
}

impl fmt::Display for SilenceMark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "case {} of {}, {}", self.case, self.cluster, self.node)
    }
}

/// All silences in Alertmanager that carry a pitlane mark, of any cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilencesView {
    pub silences: Vec<ListedSilence>,
    /// Messages about Alertmanager instances that did not answer. One answer suffices, because the instances share
    /// their silences.
    pub silent: Vec<String>,
}

/// A silence with a pitlane mark, as Alertmanager lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedSilence {
    pub id: String,
    pub mark: SilenceMark,
    /// A person changed the matchers, so pitlane leaves this silence alone.
    pub edited: bool,
    /// The silence is active or pending.
    pub active: bool,
    pub ends_at: Time,
}

impl SilencesView {
    /// The active, unedited silences with this mark.
    pub fn active_silences<'a>(&'a self, mark: &'a SilenceMark) -> impl Iterator<Item = &'a ListedSilence> {
        self.silences.iter().filter(move |silence| silence.active && !silence.edited && silence.mark == *mark)
    }

    pub fn find_by_id(&self, id: &str) -> Option<&ListedSilence> {
        self.silences.iter().find(|silence| silence.id == id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_silence() -> DesiredSilence {
        let mark = SilenceMark { cluster: "lab".into(), case: CaseId(7), node: "pve2".into() };
        let alertnames = ["NodeDown", "Ceph.Osd-Down"].map(str::to_owned).to_vec();
        DesiredSilence { mark, cluster_label: None, label: "node".into(), alertnames }
    }

    #[test]
    fn own_silence_is_recognized_in_any_matcher_order() {
        let silence = test_silence();
        let mut matchers = silence.matchers();
        assert_eq!(
            SilenceMark::parse_mark_and_detect_matcher_edit("pitlane", &silence.render_comment(), &matchers),
            Some((silence.mark.clone(), false))
        );
        matchers.reverse();
        assert_eq!(
            SilenceMark::parse_mark_and_detect_matcher_edit("pitlane", &silence.render_comment(), &matchers),
            Some((silence.mark, false))
        );
    }

    #[test]
    fn edited_and_foreign_silences_are_detected() {
        let silence = test_silence();
        let comment = silence.render_comment();
        let mut wider = silence.matchers();
        wider[0].value = ".+".to_owned();
        let read = SilenceMark::parse_mark_and_detect_matcher_edit("pitlane", &comment, &wider);
        assert_eq!(read.map(|(_, edited)| edited), Some(true));
        let whole = silence.matchers();
        assert_eq!(SilenceMark::parse_mark_and_detect_matcher_edit("alice", &comment, &whole), None);
        for foreign in
            ["", "maintenance of pve2", "[pitlane lab/7/pve2]", "[pitlane lab/x/pve2/00]", "[pitlane a/1/b/c/d]"]
        {
            assert_eq!(SilenceMark::parse_mark_and_detect_matcher_edit("pitlane", foreign, &whole), None, "{foreign}");
        }
    }

    #[test]
    fn alert_names_are_escaped_in_the_regex() {
        let [names, node] = &test_silence().matchers()[..] else { panic!("two conditions") };
        assert_eq!((names.value.as_str(), names.is_regex), (r"NodeDown|Ceph\.Osd\-Down", true));
        assert_eq!((node.name.as_str(), node.value.as_str(), node.is_regex), ("node", "pve2", false));
    }
}
