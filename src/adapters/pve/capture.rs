//! Records Proxmox's answers about disks for a capture, and answers from one.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
use pitlane_model::ids::NodeName;
use pitlane_net::http::HttpCallError;
use pitlane_ports::Clock;
use serde_json::{Value, json};

use super::classify::error_text;
use super::monitor::ceph_devices::{DEVICE_CHECKS, MODULE_CHECKS, MODULE_FAILURE};
use super::proxmox::build_https_transport;
use super::{
    ApiToken, HttpTransport, HttpsTransport, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveEndpoint, PveError,
    TlsTrust, TransportError, calls,
};
use crate::capture::{AnswerRecorder, CapturedAnswer, CapturedAnswers, parse_response_body, replay_response};

impl ProxmoxAdapter {
    /// Creates an adapter that records the answers about the disks of `node`.
    ///
    /// # Errors
    /// See [`Self::with_https`].
    pub fn with_recorder(
        settings: ProxmoxOptions,
        node: &NodeName,
        recorder: AnswerRecorder,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, PveError> {
        let https = build_https_transport(&settings)?;
        let transport = RecordingTransport { https, disks_path: format!("/nodes/{node}/disks/"), recorder };
        Ok(Self::with_transport(Arc::new(transport), settings, clock))
    }

    /// Creates an adapter that uses no network.
    pub fn from_capture(node: &NodeName, answers: CapturedAnswers, clock: Arc<dyn Clock>) -> Self {
        let member = ProxmoxMember { node: node.clone(), url: String::new(), trust: TlsTrust::default() };
        let settings = ProxmoxOptions::new(vec![member], ApiToken::new("", ""));
        Self::with_transport(Arc::new(ReplayTransport(answers)), settings, clock)
    }
}

struct RecordingTransport {
    https: HttpsTransport,
    disks_path: String,
    recorder: AnswerRecorder,
}

#[async_trait]
impl HttpTransport for RecordingTransport {
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>, TransportError> {
        let uri = request.uri().to_string();
        let response = self.https.send_request(endpoint, request).await?;
        let is_about_ceph = uri.ends_with(&calls::ceph_health().path);
        if is_about_ceph || uri.contains(&self.disks_path) {
            let mut body = parse_response_body(&response);
            if !response.status().is_success() {
                body = json!({"message": error_text(&response, body["message"].as_str().map(str::to_owned))});
            } else if is_about_ceph {
                body = json!({"data": {"health": {"checks": select_device_checks(&body["data"]["health"]["checks"])}}});
            }
            self.recorder.record_answer(uri, CapturedAnswer::Http { status: response.status().as_u16(), body });
        }
        Ok(response)
    }
}

/// The rest of Ceph's status describes the whole cluster.
fn select_device_checks(checks: &Value) -> Value {
    let mut selected = json!({});
    for code in DEVICE_CHECKS {
        if let Some(check) = checks.get(code) {
            selected[code] = check.clone();
        }
    }
    for code in MODULE_CHECKS {
        let mut lines = checks[code]["detail"].as_array().into_iter().flatten();
        if lines.any(|line| line["message"].as_str().is_some_and(|text| text.starts_with(MODULE_FAILURE))) {
            selected[code] = json!({"detail": [{"message": MODULE_FAILURE}]});
        }
    }
    selected
}

struct ReplayTransport(CapturedAnswers);

#[async_trait]
impl HttpTransport for ReplayTransport {
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>, TransportError> {
        replay_response(&self.0, &request.uri().to_string())
            .map_err(|why| TransportError { node: endpoint.node.clone(), failure: HttpCallError::Broken(why) })
    }
}
