//! Keeps public traffic from delaying alerts and turns. The public listener runs on one low-priority thread and gets
//! only a share of the file descriptors.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::runtime::{Builder, Handle};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::{BoundListener, ConnectionLimits, serve_with_limits};

const CONNECTIONS_MAX: u64 = 2_048;
/// The open file limit that the process requests; systemd starts services with 1,024.
const OPEN_FILES_WANTED: u64 = 65_536;
/// The most customer requests that use the store at once.
const STORE_REQUESTS_MAX: usize = 4;
const FORM_MAX: usize = 16 << 10;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Serves the public pages on a new thread until `stop` is cancelled. `listener_count` is the number of public
/// listeners in this process.
///
/// # Errors
/// The thread cannot be spawned.
pub fn spawn_public_listener(
    listener: BoundListener,
    router: Router,
    listener_count: usize,
    stop: CancellationToken,
) -> io::Result<()> {
    let connections_max =
        (raise_open_file_limit() / 4 / listener_count.max(1) as u64).clamp(4, CONNECTIONS_MAX) as usize;
    // The limit per address is high, because behind a proxy all visitors share one address.
    let bounds =
        ConnectionLimits { connections_max, per_address_max: connections_max / 4, ..ConnectionLimits::default() };
    let serve = move || -> io::Result<()> {
        #[cfg(target_os = "linux")]
        set_idle_priority();
        Builder::new_current_thread().enable_all().build()?.block_on(async {
            serve_with_limits(bounds, listener.move_to_current_runtime()?, router, stop).await;
            Ok(())
        })
    };
    let logged = move || serve().inspect_err(|why| tracing::error!("the public pages are not served: {why}"));
    std::thread::Builder::new().name("public".to_owned()).spawn(logged).map(drop)
}

/// Gives this thread the scheduling policy `SCHED_IDLE`, so that it is preempted as soon as another thread wakes. A
/// high nice value is not enough: the thread would first finish its time slice, which would delay alerts.
#[cfg(target_os = "linux")]
fn set_idle_priority() {
    // SAFETY: `sched_param` holds only integers, and the call only reads it.
    let error = unsafe { libc::pthread_setschedparam(libc::pthread_self(), libc::SCHED_IDLE, &std::mem::zeroed()) };
    if error != 0 {
        let why = io::Error::from_raw_os_error(error);
        tracing::debug!("the public listener keeps the priority of the service: {why}");
    }
}

/// Raises the open file limit if that is allowed, and returns the resulting limit.
fn raise_open_file_limit() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let current = current.unwrap_or(u64::MAX);
    let wanted = maximum.unwrap_or(u64::MAX).min(OPEN_FILES_WANTED);
    let raised = current < wanted && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok();
    if raised { wanted } else { current }
}

#[derive(Clone)]
pub(crate) struct MainRuntime {
    handle: Handle,
    slots: Arc<Semaphore>,
}

impl MainRuntime {
    pub(crate) fn capture_current() -> Self {
        Self { handle: Handle::current(), slots: Arc::new(Semaphore::new(STORE_REQUESTS_MAX)) }
    }
}

/// Middleware that runs a handler on the main runtime, because a low-priority thread must not hold the store's locks or
/// own its connections.
pub(crate) async fn run_on_main_runtime(State(main): State<MainRuntime>, request: Request, next: Next) -> Response {
    let answer = async {
        // Read the body before taking one of the few slots for store access, so that a slow client cannot occupy a
        // slot.
        let (parts, body) = request.into_parts();
        let body = to_bytes(body, FORM_MAX).await.map_err(|_| StatusCode::PAYLOAD_TOO_LARGE)?;
        let slot = main.slots.acquire_owned().await;
        let handler = main.handle.spawn(async move {
            let _slot = slot;
            next.run(Request::from_parts(parts, body.into())).await
        });
        handler.await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
    };
    tokio::time::timeout(RESPONSE_TIMEOUT, answer).await.map_err(|_| StatusCode::GATEWAY_TIMEOUT).into_response()
}
