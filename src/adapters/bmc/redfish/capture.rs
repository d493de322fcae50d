//! Records a BMC's resources for a capture, and answers from one. Logins happen below this layer, and are not recorded.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use http::Response;
use pitlane_net::http::HttpCallError;
use serde_json::Value;

use super::session::BmcConnection;
use super::{RedfishClient, RedfishConfig, RedfishRequest, RedfishTransport};
use crate::bmc::error::BmcError;
use crate::capture::{AnswerRecorder, CapturedAnswer, CapturedAnswers, parse_response_body, replay_response};

impl RedfishClient {
    pub(in crate::bmc) fn with_recorder(config: RedfishConfig, recorder: AnswerRecorder) -> Result<Self, BmcError> {
        let system = config.system.clone();
        let transport = RecordingTransport { connection: BmcConnection::shared_for(config)?, recorder };
        Ok(Self::with_transport(Box::new(transport), system))
    }

    pub(in crate::bmc) fn from_capture(answers: CapturedAnswers, system: Option<String>) -> Self {
        Self::with_transport(Box::new(ReplayTransport(answers)), system)
    }
}

struct RecordingTransport {
    connection: Arc<BmcConnection>,
    recorder: AnswerRecorder,
}

#[async_trait]
impl RedfishTransport for RecordingTransport {
    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<Response<Bytes>, BmcError> {
        let result = self.connection.send_request(request).await;
        let answer = match &result {
            Ok(response) => {
                CapturedAnswer::Http { status: response.status().as_u16(), body: parse_response_body(response) }
            }
            Err(BmcError::LoginPaused(_)) => CapturedAnswer::Http { status: 401, body: Value::Null },
            Err(BmcError::Forbidden { .. }) => CapturedAnswer::Http { status: 403, body: Value::Null },
            Err(BmcError::Call { failure: HttpCallError::TooLarge(limit), .. }) => {
                CapturedAnswer::TooLarge { bytes_max: *limit }
            }
            Err(BmcError::Call { failure, .. }) => CapturedAnswer::Failed { why: failure.to_string() },
            Err(error) => CapturedAnswer::Failed { why: error.to_string() },
        };
        self.recorder.record_answer(request.path.to_owned(), answer);
        result
    }
}

struct ReplayTransport(CapturedAnswers);

#[async_trait]
impl RedfishTransport for ReplayTransport {
    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<Response<Bytes>, BmcError> {
        // Unlike a broken connection, this does not make the client give up on the other resources.
        if let Some(CapturedAnswer::TooLarge { bytes_max }) = self.0.get(request.path) {
            return Err(BmcError::Call { path: request.path.to_owned(), failure: HttpCallError::TooLarge(*bytes_max) });
        }
        replay_response(&self.0, request.path)
            .map_err(|why| BmcError::Call { path: request.path.to_owned(), failure: HttpCallError::Broken(why) })
    }
}
