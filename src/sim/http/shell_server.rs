//! Serves the members' shells to the fake commands in `tests/lab/bin`, over plain HTTP on a separate port. Commands run
//! as root, and every call needs the bearer token.
//!
//! The routes are `POST /shell/MEMBER/TOOL`, with one argument per line, and `GET /etc/MEMBER/FILE`.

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

use super::api::{SharedSimCluster, SimStopped};
use super::shell;

/// Serves the shell routes until `stop` is cancelled.
pub(super) async fn serve_shells(
    shared: Arc<SharedSimCluster>,
    listener: TcpListener,
    token: String,
    stop: CancellationToken,
) {
    let expected: Arc<str> = format!("Bearer {token}").into();
    let router = Router::new()
        .route("/shell/{member}/{tool}", post(run_shell_command))
        .route("/etc/{member}/{*file}", get(read_state_file))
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
    // The server runs until `stop` is cancelled. A broken connection affects only its client.
    let _ = axum::serve(listener, router).with_graceful_shutdown(stop.cancelled_owned()).await;
}

/// Why a call to the shell server failed.
enum ShellError {
    NotFound(String),
    Stopped(SimStopped),
}

impl From<SimStopped> for ShellError {
    fn from(stopped: SimStopped) -> Self {
        Self::Stopped(stopped)
    }
}

impl IntoResponse for ShellError {
    fn into_response(self) -> Response {
        match self {
            Self::NotFound(name) => (StatusCode::NOT_FOUND, format!("there is no {name}")).into_response(),
            Self::Stopped(stopped) => (StatusCode::INTERNAL_SERVER_ERROR, stopped.to_string()).into_response(),
        }
    }
}

/// Runs a command in a member's shell. The response is in a form that a shell script can parse without other tools.
/// Lines of stdout start with `1`, and lines of stderr with `2`. The last line is `0` followed by the exit code.
async fn run_shell_command(
    State(shared): State<Arc<SharedSimCluster>>,
    Path((name, tool)): Path<(String, String)>,
    body: String,
) -> Result<String, ShellError> {
    let member = NodeName::from(name);
    if !shared.read_cluster(|world| world.nodes.contains_key(&member))? {
        return Err(ShellError::NotFound(format!("member {member}")));
    }
    let args: Vec<&str> = body.lines().collect();
    Ok(shared.change_cluster(|world| shell::run_command(world, &member, &tool, &args).encode_lines())?)
}

/// Returns one of a member's state files below `/etc/pve`.
async fn read_state_file(
    State(shared): State<Arc<SharedSimCluster>>,
    Path((name, file)): Path<(String, String)>,
) -> Result<String, ShellError> {
    let files =
        shared.read_cluster(|world| shell::member_state_file_paths_and_contents(world, &NodeName::from(name)))?;
    let path = format!("etc/{file}");
    let found = files.into_iter().find(|(name, _)| *name == path);
    found.map(|(_, text)| text).ok_or(ShellError::NotFound(format!("file {path}")))
}
