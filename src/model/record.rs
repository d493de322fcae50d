//! Records: small documents that are stored by kind and key. A new kind implements [`Record`] and needs no migration.
//!
//! Writing a key again replaces its document. So each record has one writer at a time, which its type names.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::ids::CaseId;

pub trait Record: Serialize + DeserializeOwned {
    /// Stored with each document: it never changes.
    const KIND: &'static str;

    fn key(&self) -> String;

    /// A record of a case is forgotten 400 days after the case is closed. Other records stay until they are removed.
    fn case(&self) -> Option<CaseId> {
        None
    }

    /// Work on it remains. Such records are found without reading the others.
    fn pending(&self) -> bool {
        false
    }

    /// The write that stores it.
    fn put(&self) -> RecordWrite {
        let doc = serde_json::to_string(self).expect("texts, numbers and times always serialise");
        RecordWrite { doc: Some(doc), ..self.remove() }
    }

    /// The write that removes it.
    fn remove(&self) -> RecordWrite {
        let (kind, key) = (Self::KIND.to_owned(), self.key());
        RecordWrite { kind, key, case: self.case(), pending: self.pending(), doc: None }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordWrite {
    pub kind: String,
    pub key: String,
    pub case: Option<CaseId>,
    pub pending: bool,
    /// JSON; `None` removes the record.
    pub doc: Option<String>,
}

/// Which records of a kind are read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Select {
    All,
    Key(String),
    /// Their keys begin with this text.
    Prefix(String),
    OfCase(CaseId),
    Pending,
}
