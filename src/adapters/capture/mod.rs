//! A capture holds what one node's BMC and disks answered, so that the adapters can read it again without the machine.

mod anonymize;
mod fields;
mod pseudonyms;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

pub use anonymize::PrivateValues;
use bytes::Bytes;
use http::{Response, StatusCode};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::rules::DiskThresholds;
use pitlane_model::text::sanitize::sanitize_name;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub const CAPTURE_FORMAT: u64 = 1;
/// A BMC's tree and a page of its log may have 8 MiB each, and the file is indented.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// The answer to each request.
pub type CapturedAnswers = BTreeMap<String, CapturedAnswer>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HardwareCapture {
    /// The version of the file's format.
    pub pitlane_capture: u64,
    pub pitlane_version: String,
    pub node: NodeName,
    pub thresholds: DiskThresholds,
    pub proxmox: Option<CapturedAnswers>,
    pub bmc: Option<CapturedBmc>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CapturedBmc {
    pub protocol: CapturedProtocol,
    /// The configured ID of the Redfish system.
    pub system: Option<String>,
    pub answers: CapturedAnswers,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CapturedProtocol {
    Redfish,
    Ipmi,
}

/// Headers are never kept, because they carry the credentials.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CapturedAnswer {
    Http { status: u16, body: Value },
    Program { exit_code: i32, stdout: String, stderr: String },
    Failed { why: String },
    TooLarge { bytes_max: usize },
}

/// Collects the latest answer to each request. Its clones share the answers.
#[derive(Clone, Default)]
pub struct AnswerRecorder(Arc<Mutex<CapturedAnswers>>);

impl AnswerRecorder {
    pub(crate) fn record_answer(&self, request: String, answer: CapturedAnswer) {
        self.0.lock_ignoring_poison().insert(request, answer);
    }

    pub fn take_answers(&self) -> CapturedAnswers {
        std::mem::take(&mut *self.0.lock_ignoring_poison())
    }
}

impl HardwareCapture {
    /// # Errors
    /// Why the file cannot be used, without its name.
    pub fn read_from_file(path: &Path) -> Result<Self, String> {
        let bytes = pitlane_files::read_bytes(path, FILE_BYTES_MAX).map_err(|why| why.to_string())?;
        let text = pitlane_files::decode_text(&bytes).map_err(|why| format!("it is not a capture: {why}"))?;
        let header: CaptureHeader = match serde_json::from_str(&text) {
            Ok(header) => header,
            Err(why) if why.is_data() => CaptureHeader::default(),
            Err(why) => return Err(format!("it is not complete JSON: {why}")),
        };
        match header.pitlane_capture {
            Some(CAPTURE_FORMAT) => {}
            Some(other) => {
                return Err(format!("it has format {other}, and this pitlane reads format {CAPTURE_FORMAT}"));
            }
            None => return Err("it was not written by `pitlane hardware NODE --capture FILE`".to_owned()),
        }
        // The name is printed, and becomes a part of requests.
        if header.node.is_empty() || !header.node.chars().all(|c| c.is_ascii_graphic()) {
            return Err("it is damaged: `node` is no node's name".to_owned());
        }
        serde_json::from_str(&text).map_err(|why| format!("it is damaged: {}", sanitize_name(&why.to_string())))
    }
}

/// Read before the rest, so that other JSON is refused without being built up in memory.
#[derive(Default, Deserialize)]
#[serde(default)]
struct CaptureHeader {
    pitlane_capture: Option<u64>,
    node: String,
}

/// A body that is not JSON becomes `null`, because nobody can tell what is private in it.
pub(crate) fn parse_response_body(response: &Response<Bytes>) -> Value {
    serde_json::from_str(&String::from_utf8_lossy(response.body())).unwrap_or_default()
}

/// # Errors
/// Why there is no response to this request.
pub(crate) fn replay_response(answers: &CapturedAnswers, request: &str) -> Result<Response<Bytes>, String> {
    let answer = answers.get(request);
    let Some(CapturedAnswer::Http { status, body }) = answer else { return Err(describe_missing_answer(answer)) };
    let mut response = Response::new(Bytes::from(body.to_string()));
    *response.status_mut() = StatusCode::from_u16(*status).map_err(|why| why.to_string())?;
    Ok(response)
}

pub(crate) fn describe_missing_answer(answer: Option<&CapturedAnswer>) -> String {
    match answer {
        Some(CapturedAnswer::Failed { why }) => sanitize_name(why),
        _ => "the capture holds no answer".to_owned(),
    }
}
