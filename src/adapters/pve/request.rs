//! One API request, as data.
//!
//! A [`PveCall`] holds its path, its parameters and its response type, but not the member that it is sent to. The
//! contract test can therefore check every call against Proxmox's published schema without a cluster.

use std::{fmt, marker::PhantomData, time::Duration};

use bytes::Bytes;
use http::{HeaderValue, Method, header};
use pitlane_net::http::percent_encode;

use super::error::PveError;

/// The name of a parameter and its value, not yet encoded.
pub type CallParameter = (&'static str, String);

/// An API request whose response decodes to `T`.
pub struct PveCall<T> {
    pub method: Method,
    /// The path below `/api2/json`, with each segment already percent-encoded.
    pub path: String,
    /// The call's parameters. GET and DELETE must not have a body, so they send them in the query. Other methods send a
    /// form.
    pub parameters: Vec<CallParameter>,
    /// The node to which the contacted member forwards the call; `None` if that member answers it itself.
    pub executes_on: Option<String>,
    /// Overrides the client's default deadline.
    pub deadline: Option<Duration>,
    /// False for the calls that Proxmox answers before anybody has signed in.
    pub sends_token: bool,
    response_type: PhantomData<fn() -> T>,
}

/// A call without its response type. The code that sends calls takes this, so that it is compiled once.
pub(super) type UntypedCall = PveCall<()>;

impl<T> PveCall<T> {
    /// A call that the contacted member answers itself.
    pub fn new(method: Method, segments: &[&str]) -> PveCall<T> {
        let path = segments.iter().fold(String::new(), |path, segment| path + "/" + &percent_encode(segment));
        PveCall {
            method,
            path,
            parameters: Vec::new(),
            executes_on: None,
            deadline: None,
            sends_token: true,
            response_type: PhantomData,
        }
    }

    pub fn get(segments: &[&str]) -> PveCall<T> {
        PveCall::new(Method::GET, segments)
    }

    /// Creates a call below `/nodes/NODE`, which that node executes whichever member receives it.
    pub fn on_node(method: Method, node: &str, segments: &[&str]) -> PveCall<T> {
        let path = [&["nodes", node], segments].concat();
        PveCall { executes_on: Some(node.to_owned()), ..PveCall::new(method, &path) }
    }

    pub(super) fn to_untyped(&self) -> UntypedCall {
        PveCall {
            method: self.method.clone(),
            path: self.path.clone(),
            parameters: self.parameters.clone(),
            executes_on: self.executes_on.clone(),
            deadline: self.deadline,
            sends_token: self.sends_token,
            response_type: PhantomData,
        }
    }

    /// The same request, with its response decoded to another type.
    pub(super) fn with_response_type<U>(self) -> PveCall<U> {
        let Self { method, path, parameters, executes_on, deadline, sends_token, response_type: _ } = self;
        PveCall { method, path, parameters, executes_on, deadline, sends_token, response_type: PhantomData }
    }

    pub(crate) fn without_token(self) -> PveCall<T> {
        PveCall { sends_token: false, ..self }
    }

    pub(crate) fn with_param(mut self, name: &'static str, value: impl fmt::Display) -> PveCall<T> {
        self.parameters.push((name, value.to_string()));
        self
    }

    /// Adds the parameter only if it has a value.
    pub(crate) fn with_optional_param(self, name: &'static str, value: Option<impl fmt::Display>) -> PveCall<T> {
        match value {
            Some(value) => self.with_param(name, value),
            None => self,
        }
    }

    /// Whether the call only reads, so that repeating it is harmless.
    pub(crate) fn is_read(&self) -> bool {
        self.method == Method::GET
    }

    /// Builds the HTTP request; its URI has no host.
    ///
    /// # Errors
    /// [`PveError::Setup`] when the token is not a valid header value.
    pub(crate) fn to_http(&self, token: &ApiToken) -> Result<http::Request<Bytes>, PveError> {
        let setup = |e: http::Error| PveError::Setup { what: format!("writing the request {self}"), source: e.into() };
        let parameters = encode_form(&self.parameters);
        let in_query = matches!(self.method, Method::GET | Method::DELETE);
        let question_mark = if in_query && !parameters.is_empty() { "?" } else { "" };
        let query = if in_query { parameters.as_str() } else { "" };
        let mut request = http::Request::builder()
            .method(self.method.clone())
            .uri(format!("/api2/json{}{question_mark}{query}", self.path))
            .header(header::ACCEPT, "application/json");
        if self.sends_token {
            request = request.header(header::AUTHORIZATION, token.authorization_header()?);
        }
        if !in_query {
            request = request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        }
        let body = if in_query { Bytes::new() } else { Bytes::from(parameters) };
        request.body(body).map_err(setup)
    }
}

impl<T> fmt::Display for PveCall<T> {
    /// Prints the method and path, such as `POST /nodes/pve1/qemu/100/migrate`, without the parameters.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.path)
    }
}

/// A Proxmox API token: `USER@REALM!TOKENID` and its secret. Neither `Debug` nor `Display` shows the secret.
#[derive(Clone)]
pub struct ApiToken {
    id: String,
    secret: String,
}

impl ApiToken {
    pub fn new(id: impl Into<String>, secret: impl Into<String>) -> ApiToken {
        ApiToken { id: id.into(), secret: secret.into() }
    }

    /// Returns the ID, such as `pitlane@pve!ctl`, as it appears in task lists and permission errors.
    pub fn id(&self) -> &str {
        &self.id
    }

    fn authorization_header(&self) -> Result<HeaderValue, PveError> {
        // The server percent-decodes the value, so a literal percent sign must be encoded, and nothing else need be.
        let text = format!("PVEAPIToken={}={}", self.id, self.secret).replace('%', "%25");
        let mut value = HeaderValue::from_str(&text)
            .map_err(|e| PveError::Setup { what: "writing the API token as a header".to_owned(), source: e.into() })?;
        value.set_sensitive(true);
        Ok(value)
    }
}

impl fmt::Debug for ApiToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ApiToken({}, …)", self.id)
    }
}

fn encode_form(parameters: &[CallParameter]) -> String {
    let pairs: Vec<String> =
        parameters.iter().map(|(name, value)| format!("{}={}", percent_encode(name), percent_encode(value))).collect();
    pairs.join("&")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_token() -> ApiToken {
        ApiToken::new("pitlane@pve!ctl", "se%cret")
    }

    #[test]
    fn a_read_carries_its_parameters_in_the_query_and_no_body() {
        let call: PveCall<()> =
            PveCall::on_node(Method::GET, "pve1", &["tasks"]).with_param("source", "all").with_param("vmid", 100);
        let request = call.to_http(&test_token()).expect("a request");
        assert_eq!(request.uri(), "/api2/json/nodes/pve1/tasks?source=all&vmid=100");
        assert!(request.body().is_empty());
        assert_eq!(request.headers().get(header::CONTENT_TYPE), None);
    }

    #[test]
    fn a_post_carries_its_parameters_as_a_form() {
        let call: PveCall<()> =
            PveCall::on_node(Method::POST, "pve1", &["qemu", "100", "migrate"]).with_param("target", "a&b c");
        let request = call.to_http(&test_token()).expect("a request");
        assert_eq!(request.uri(), "/api2/json/nodes/pve1/qemu/100/migrate");
        assert_eq!(request.body().as_ref(), b"target=a%26b%20c");
    }

    #[test]
    fn a_task_id_is_one_encoded_segment() {
        let call: PveCall<()> = PveCall::get(&["nodes", "pve1", "tasks", "UPID:pve1:0:a@pve!ctl:", "status"]);
        assert_eq!(call.path, "/nodes/pve1/tasks/UPID%3Apve1%3A0%3Aa%40pve%21ctl%3A/status");
    }

    #[test]
    fn the_token_is_encoded_for_the_server_and_never_shown() {
        let call: PveCall<()> = PveCall::get(&["version"]);
        let request = call.to_http(&test_token()).expect("a request");
        let header = &request.headers()[header::AUTHORIZATION];
        assert_eq!(header.as_bytes(), b"PVEAPIToken=pitlane@pve!ctl=se%25cret");
        assert!(header.is_sensitive());
        assert!(!format!("{:?} {request:?}", test_token()).contains("cret"));
    }
}
