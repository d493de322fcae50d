//! One TLS listener per simulated member, behaving like Proxmox's HTTP server: HTTP/1.1 only, and a connection is
//! closed silently when idle, after 100 requests, or after an error.
//!
//! A member without power drops its open connections and closes new ones at once. The listening socket stays open, so
//! that no other process can take the port in the meantime.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use pitlane_model::ids::NodeName;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::api::SimApi;
use super::cert::MemberCertificate;
use super::response::LastOnConnection;

/// How long an idle connection stays open. This is real time at any simulation speed, because clients also time their
/// idle connections in real time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);
/// The real time allowed for a TLS handshake, so that a stalled client does not hold a connection slot.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const REQUESTS_PER_CONNECTION: usize = 100;
/// The connection limit per member, as in Proxmox.
const CONNECTIONS_MAX: usize = 500;

/// Accepts connections for `member` until `stop` is cancelled.
pub(super) async fn accept_connections(
    api: Arc<SimApi>,
    member: NodeName,
    listener: TcpListener,
    certificate: MemberCertificate,
    stop: CancellationToken,
) {
    let tls = TlsAcceptor::from(certificate.tls);
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let Ok((stream, _)) = accepted else {
            // Probably out of file descriptors: wait for some to be released before trying again.
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        let Ok(place) = Arc::clone(&slots).try_acquire_owned() else { continue };
        if !api.is_reachable(&member) {
            continue;
        }
        let api = Arc::clone(&api);
        let member = member.clone();
        let tls = tls.clone();
        let stop = stop.clone();
        tokio::spawn(async move {
            let _place = place;
            tokio::select! {
                () = stop.cancelled() => {}
                () = api.wait_for_power_loss(&member) => {}
                () = serve_connection(&api, &member, stream, tls) => {}
            }
        });
    }
}

async fn serve_connection(api: &SimApi, member: &NodeName, stream: TcpStream, tls: TlsAcceptor) {
    let mut first = [0; 1];
    let peeked = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.peek(&mut first)).await;
    // A TLS handshake starts with 0x16. Anything else is a client that used http instead of https.
    match peeked {
        Ok(Ok(1)) if first[0] == 0x16 => {}
        Ok(Ok(1)) => return redirect_to_https(stream).await,
        _ => return,
    }
    let Ok(Ok(stream)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await else { return };
    let (busy, idle) = watch::channel(0_usize);
    let served = AtomicUsize::new(0);
    let service = service_fn(|request: Request<Incoming>| {
        let last = if served.fetch_add(1, Ordering::Relaxed) + 1 >= REQUESTS_PER_CONNECTION {
            LastOnConnection::Yes
        } else {
            LastOnConnection::No
        };
        busy.send_modify(|count| *count += 1);
        let busy = &busy;
        async move {
            let response = respond_if_powered(api, member, request, last).await;
            busy.send_modify(|count| *count -= 1);
            response
        }
    });
    let serving = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
    tokio::pin!(serving);
    tokio::select! {
        // Ignore connection errors. They affect only the client, whose calls have already taken effect in the
        // simulation.
        _ = serving.as_mut() => return,
        () = wait_until_idle(idle) => {}
    }
    serving.as_mut().graceful_shutdown();
    let _ = serving.await;
}

/// Returns when no request has been in flight for [`IDLE_TIMEOUT`].
async fn wait_until_idle(mut requests_in_flight: watch::Receiver<usize>) {
    loop {
        let idle = *requests_in_flight.borrow_and_update() == 0;
        let changed = requests_in_flight.changed();
        let closed = if idle {
            match tokio::time::timeout(IDLE_TIMEOUT, changed).await {
                Err(_) => return,
                Ok(changed) => changed.is_err(),
            }
        } else {
            changed.await.is_err()
        };
        if closed {
            return;
        }
    }
}

/// Handles one request. If the member loses power meanwhile, no response is sent, even if one was ready.
async fn respond_if_powered(
    api: &SimApi,
    member: &NodeName,
    request: Request<Incoming>,
    last_on_connection: LastOnConnection,
) -> Result<Response<Full<Bytes>>, PoweredOff> {
    let request = super::request::parse_request(request).await;
    if !api.is_reachable(member) {
        return Err(PoweredOff);
    }
    let answer = match request {
        Ok(parsed) => api.handle_request(member, &parsed),
        Err(refusal) => refusal,
    };
    tokio::time::sleep(api.real_duration(answer.delay)).await;
    if api.is_reachable(member) {
        Ok(answer.into_http_response(api.error_text_placement, last_on_connection))
    } else {
        Err(PoweredOff)
    }
}

/// The member lost power while it handled a request.
#[derive(Debug, thiserror::Error)]
#[error("the member has no power")]
struct PoweredOff;

/// Answers a plain HTTP request on the TLS port with a redirect to HTTPS.
async fn redirect_to_https(mut stream: TcpStream) {
    let mut head = [0; 8];
    let Ok(Ok(read)) = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.read(&mut head)).await else { return };
    let is_read = head[..read].starts_with(b"GET ") || head[..read].starts_with(b"HEAD ");
    let status = if is_read { "301 Moved Permanently" } else { "308 Permanent Redirect" };
    let place = stream.local_addr().map(|addr| addr.to_string()).unwrap_or_default();
    let text =
        format!("HTTP/1.1 {status}\r\nLocation: https://{place}/\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    // The write fails if the client has gone, and then there is nobody to report it to.
    let _ = stream.write_all(text.as_bytes()).await;
    let _ = stream.shutdown().await;
}
