//! Keeps a crowd of visitors away from alerts and turns: the public listener has one thread of its own, at a low priority,
//! and a part of the file descriptors.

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

use crate::{Bounds, Listening, serve_within};

const CONNECTIONS_MAX: u64 = 2_048;
/// The limit of open files that is asked for. systemd starts services with 1,024.
const DESCRIPTORS: u64 = 65_536;
/// Requests of customers that use the store at once.
const AT_ONCE: usize = 4;
const FORM_MAX: usize = 16 << 10;
const ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// Serves until `stop`. `listeners`: how many public listeners this process has.
///
/// # Errors
/// The system gives no thread.
pub fn serve(
    listening: Listening,
    router: Router,
    listeners: usize,
    stop: CancellationToken,
) -> io::Result<()> {
    let connections_max = (descriptors() / 4 / listeners.max(1) as u64).clamp(4, CONNECTIONS_MAX) as usize;
    // Many, because behind a proxy all visitors have one address.
    let bounds = Bounds { connections_max, per_address_max: connections_max / 4, ..Bounds::default() };
    let serve = move || -> io::Result<()> {
        #[cfg(target_os = "linux")]
        give_way();
        Builder::new_current_thread().enable_all().build()?.block_on(async {
            serve_within(bounds, listening.on_this_runtime()?, router, stop).await;
            Ok(())
        })
    };
    let logged = move || serve().inspect_err(|why| tracing::error!("the public pages are not served: {why}"));
    std::thread::Builder::new().name("public".to_owned()).spawn(logged).map(drop)
}

/// This thread leaves its core as soon as another one wakes. With a high nice value it would first use up its time slice, and each
/// alert would wait for that.
#[cfg(target_os = "linux")]
fn give_way() {
    // SAFETY: `sched_param` holds only integers, and the call only reads it.
    let error =
        unsafe { libc::pthread_setschedparam(libc::pthread_self(), libc::SCHED_IDLE, &std::mem::zeroed()) };
    if error != 0 {
        let why = io::Error::from_raw_os_error(error);
        tracing::debug!("the public listener keeps the priority of the service: {why}");
    }
}

/// Raises the limit of open files where that is allowed, and returns it.
fn descriptors() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let (current, wanted) = (current.unwrap_or(u64::MAX), maximum.unwrap_or(u64::MAX).min(DESCRIPTORS));
    let raised =
        current < wanted && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok();
    if raised { wanted } else { current }
}

#[derive(Clone)]
pub struct MainRuntime {
    handle: Handle,
    slots: Arc<Semaphore>,
}

impl MainRuntime {
    pub fn current() -> Self {
        Self { handle: Handle::current(), slots: Arc::new(Semaphore::new(AT_ONCE)) }
    }
}

/// For handlers that use the store: a thread of low priority must not hold its locks or own its connections.
pub async fn on_main_runtime(State(main): State<MainRuntime>, request: Request, next: Next) -> Response {
    let answer = async {
        // The body is read first, so that a slow visitor holds no slot.
        let (parts, body) = request.into_parts();
        let body = to_bytes(body, FORM_MAX).await.map_err(|_| StatusCode::PAYLOAD_TOO_LARGE)?;
        let slot = main.slots.acquire_owned().await;
        let handler = main.handle.spawn(async move {
            let _slot = slot;
            next.run(Request::from_parts(parts, body.into())).await
        });
        handler.await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
    };
    tokio::time::timeout(ANSWER_WITHIN, answer).await.map_err(|_| StatusCode::GATEWAY_TIMEOUT).into_response()
}
