//! Answers the requests to a served BMC. Its first account may only read and log in.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use base64::Engine;
use serde_json::{Value, json};

use super::{BrokenAnswer, POWER_PASSWORD, POWER_USER, SESSIONS, ServedBmc, ServedVendor, USER};

pub(super) async fn handle_request(
    State(state): State<Arc<Mutex<ServedBmc>>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let response = {
        let mut bmc = state.lock().expect("no panic while held");
        bmc.requests.push(format!("{method} {uri}"));
        let commands = bmc.power.commands.len();
        let response = (!bmc.hangs).then(|| bmc.answer_request(&method, &uri, &headers, &body));
        response.filter(|_| !bmc.power.hangs || bmc.power.commands.len() == commands)
    };
    match response {
        Some(response) => response,
        None => std::future::pending().await,
    }
}

impl ServedBmc {
    fn answer_request(&mut self, method: &Method, uri: &Uri, headers: &HeaderMap, body: &[u8]) -> Response {
        let path = uri.path();
        if method == Method::POST && path == SESSIONS {
            return self.open_session(body);
        }
        if path != "/redfish/v1/" && !self.is_authenticated(headers) {
            return StatusCode::UNAUTHORIZED.into_response();
        }
        if method == Method::DELETE
            && let Some(id) = path.strip_prefix(SESSIONS).and_then(|rest| rest.trim_matches('/').parse::<usize>().ok())
        {
            self.open_sessions.remove(&id);
            return StatusCode::NO_CONTENT.into_response();
        }
        if method == Method::POST
            && let Some(status) = self.answer_reset(path, session_of(headers), body)
        {
            return status.into_response();
        }
        if method != Method::GET {
            return StatusCode::FORBIDDEN.into_response();
        }
        let parameter =
            |name: &str| uri.query()?.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        let skip = parameter("$skip").map_or(0, |skip| skip.parse().expect("a number"));
        if let Some(broken) = self.broken.get(&uri.to_string()).or(self.broken.get(path)) {
            return broken.to_response(path, skip);
        }
        let resource = if path == self.vendor.log_path() {
            self.list_log(skip)
        } else if let Some(expand) = parameter("$expand") {
            self.expand_collection(path, expand)
        } else {
            let entry = || self.log.iter().find(|entry| entry["@odata.id"] == path);
            self.tree.get(path).or_else(entry).cloned().ok_or(StatusCode::NOT_FOUND)
        };
        resource.map(axum::Json).into_response()
    }

    fn open_session(&mut self, body: &[u8]) -> Response {
        let account: Value = serde_json::from_slice(body).expect("a login is JSON");
        let is_power_account = account["UserName"] == POWER_USER && account["Password"] == POWER_PASSWORD;
        if !is_power_account && (account["UserName"] != USER || account["Password"] != self.password.as_str()) {
            self.wrong_passwords += 1;
            if self.vendor == ServedVendor::Hpe {
                let message =
                    json!({"error": {"@Message.ExtendedInfo": [{"MessageId": "iLO.2.0.UnauthorizedLoginAttempt"}]}});
                return (StatusCode::BAD_REQUEST, axum::Json(message)).into_response();
            }
            return StatusCode::UNAUTHORIZED.into_response();
        }
        if self.open_sessions.len() >= self.session_slots {
            return StatusCode::SERVICE_UNAVAILABLE.into_response();
        }
        self.logins += 1;
        self.open_sessions.insert(self.logins);
        self.power.sessions.extend(is_power_account.then_some(self.logins));
        // HPE's BMCs give the session's address with their own host name, which the client may not know.
        let host = if self.vendor == ServedVendor::Hpe { "https://localhost:1" } else { "" };
        let headers = [
            ("x-auth-token", format!("token-{}", self.logins)),
            ("location", format!("{host}{SESSIONS}/{}", self.logins)),
        ];
        (StatusCode::CREATED, headers, "{}").into_response()
    }

    fn is_authenticated(&mut self, headers: &HeaderMap) -> bool {
        if let Some(given) = headers.get(header::AUTHORIZATION) {
            let account = base64::engine::general_purpose::STANDARD.encode(format!("{USER}:{}", self.password));
            let is_right = given.as_bytes() == format!("Basic {account}").as_bytes();
            *(if is_right { &mut self.basic_requests } else { &mut self.wrong_passwords }) += 1;
            return is_right;
        }
        session_of(headers).is_some_and(|id| self.open_sessions.contains(&id))
    }

    fn expand_collection(&self, path: &str, expand: &str) -> Result<Value, StatusCode> {
        if Some(expand) != self.vendor.working_expand() {
            return Err(StatusCode::INTERNAL_SERVER_ERROR);
        }
        let mut collection = self.tree.get(path).cloned().ok_or(StatusCode::NOT_FOUND)?;
        for member in collection["Members"].as_array_mut().into_iter().flatten() {
            if let Some(resource) = member["@odata.id"].as_str().and_then(|path| self.tree.get(path)) {
                *member = resource.clone();
            }
        }
        Ok(collection)
    }

    fn list_log(&self, skip: usize) -> Result<Value, StatusCode> {
        if skip > 0 && self.vendor == ServedVendor::Hpe {
            return Err(StatusCode::BAD_REQUEST);
        }
        let mut entries: Vec<&Value> = self.log.iter().collect();
        match self.vendor {
            ServedVendor::Dell => entries.reverse(),
            ServedVendor::OpenBmc => entries.sort_by_key(|entry| entry["Id"].as_str()),
            _ => {}
        }
        let to_member = |entry: &Value| {
            if self.lists_only_links { json!({"@odata.id": entry["@odata.id"]}) } else { entry.clone() }
        };
        let members: Vec<Value> = entries.into_iter().skip(skip).take(self.log_page_size).map(to_member).collect();
        let end = skip + members.len();
        let mut page = json!({"Members": members, "Members@odata.count": self.log.len()});
        if end < self.log.len() {
            page["Members@odata.nextLink"] = format!("{}?$skip={end}", self.vendor.log_path()).into();
        }
        Ok(page)
    }
}

fn session_of(headers: &HeaderMap) -> Option<usize> {
    headers.get("x-auth-token")?.to_str().ok()?.strip_prefix("token-")?.parse().ok()
}

impl BrokenAnswer {
    fn to_response(&self, path: &str, skip: usize) -> Response {
        match self {
            Self::Status(status, body) => {
                (StatusCode::from_u16(*status).expect("a status"), body.clone()).into_response()
            }
            Self::Flood => {
                let chunk = Bytes::from(vec![b' '; 1 << 16]);
                Body::from_stream(futures::stream::repeat(Ok::<_, Infallible>(chunk))).into_response()
            }
            Self::Drip => Body::from_stream(futures::stream::unfold((), |()| async {
                tokio::time::sleep(Duration::from_secs(1)).await;
                Some((Ok::<_, Infallible>(Bytes::from_static(b" ")), ()))
            }))
            .into_response(),
            Self::EndlessPages => {
                let next = format!("{path}?$skip={}", skip + 1);
                let member = json!({"Id": (skip + 1).to_string(), "Message": "Nothing happened."});
                axum::Json(json!({"Members": [member], "Members@odata.nextLink": next})).into_response()
            }
        }
    }
}
