//! The shells of the members, for the fake commands of `tests/lab/bin`: plain HTTP on a port of its own. What they do, root
//! does; every call needs the bearer token.
//!
//! `POST /shell/MEMBER/TOOL` (arguments, one in each line) · `GET /etc/MEMBER/FILE`

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use pitlane_model::ids::NodeName;
use subtle::ConstantTimeEq;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::api::{Shared, Stopped};
use super::shell;

/// Serves until `stop`.
pub(super) async fn serve(
    shared: Arc<Shared>,
    listener: TcpListener,
    token: String,
    stop: CancellationToken,
) {
    let expected: Arc<str> = format!("Bearer {token}").into();
    let router = Router::new()
        .route("/shell/{member}/{tool}", post(run))
        .route("/etc/{member}/{*file}", get(file))
        .with_state(shared)
        .layer(middleware::from_fn(move |request: Request, next: Next| {
            let expected = Arc::clone(&expected);
            async move {
                let given = request.headers().get("authorization").map(|value| value.as_bytes());
                if given.is_some_and(|given| bool::from(given.ct_eq(expected.as_bytes()))) {
                    next.run(request).await
                } else {
                    StatusCode::UNAUTHORIZED.into_response()
                }
            }
        }));
    // It ends with `stop`; a broken connection is its client's business.
    let _ = axum::serve(listener, router).with_graceful_shutdown(stop.cancelled_owned()).await;
}

/// What was wrong with a call.
enum ShellError {
    Unknown(String),
    Stopped(Stopped),
}

impl From<Stopped> for ShellError {
    fn from(stopped: Stopped) -> Self {
        Self::Stopped(stopped)
    }
}

impl IntoResponse for ShellError {
    fn into_response(self) -> Response {
        match self {
            Self::Unknown(name) => (StatusCode::NOT_FOUND, format!("there is no {name}")).into_response(),
            Self::Stopped(stopped) => {
                (StatusCode::INTERNAL_SERVER_ERROR, stopped.to_string()).into_response()
            }
        }
    }
}

/// A command on a member's shell. The answer's lines begin with 1 (its stdout), 2 (its stderr), and last 0 with its
/// exit code, so that a shell can take them apart without any tool.
async fn run(
    State(shared): State<Arc<Shared>>,
    Path((name, tool)): Path<(String, String)>,
    body: String,
) -> Result<String, ShellError> {
    let member = NodeName(name);
    if !shared.look(|world| world.nodes.contains_key(&member))? {
        return Err(ShellError::Unknown(format!("member {member}")));
    }
    let words: Vec<&str> = body.lines().collect();
    Ok(shared.act(|world| shell::run(world, &member, &tool, &words).lines())?)
}

/// A state file below `/etc/pve` of a member.
async fn file(
    State(shared): State<Arc<Shared>>,
    Path((name, file)): Path<(String, String)>,
) -> Result<String, ShellError> {
    let files = shared.look(|world| shell::files(world, &NodeName(name)))?;
    let path = format!("etc/{file}");
    let found = files.into_iter().find(|(name, _)| *name == path);
    found.map(|(_, text)| text).ok_or(ShellError::Unknown(format!("file {path}")))
}
