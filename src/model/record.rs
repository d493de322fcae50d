//! Records are small documents that are stored by kind and key. A new kind implements [`Record`] and needs no schema
//! migration.
//!
//! Writing a key again replaces its document, so each record must have one writer at a time, which its type's
//! documentation names.

use serde::{Deserialize, Serialize};

use super::ids::CaseId;
use super::json::ToJson;

pub trait Record: ToJson {
    /// The kind under which documents are stored. It must never change.
    const KIND: &'static str;

    fn key(&self) -> String;

    /// The case to which the record belongs. Such a record is deleted 400 days after the case is closed; others stay
    /// until they are removed.
    fn owning_case(&self) -> Option<CaseId> {
        None
    }

    /// Whether the record stands for unfinished work. The store can select such records without reading the others.
    fn is_unfinished_work(&self) -> bool {
        false
    }

    /// Returns the write that stores this record.
    fn to_write(&self) -> RecordWrite {
        let doc = self.to_json().expect("texts, numbers and times always serialise");
        RecordWrite { doc: Some(doc), ..self.to_removal() }
    }

    /// Returns the write that removes this record.
    fn to_removal(&self) -> RecordWrite {
        let kind = Self::KIND.to_owned();
        let key = self.key();
        RecordWrite { kind, key, case: self.owning_case(), pending: self.is_unfinished_work(), doc: None }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordWrite {
    pub kind: String,
    pub key: String,
    pub case: Option<CaseId>,
    pub pending: bool,
    /// The document as JSON; `None` removes the record.
    pub doc: Option<String>,
}

/// Which records of a kind are read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordFilter {
    All,
    Key(String),
    /// The records whose keys begin with this text.
    Prefix(String),
    OfCase(CaseId),
    Pending,
}
