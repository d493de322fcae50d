//! A TCP proxy that simulates network faults in front of one address.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// How the proxy treats traffic. A change also affects connections that are already open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProxyMode {
    Forward,
    /// Accepts connections and data but never responds, like a half-open connection or a firewall that lost its state.
    Blackhole,
    /// Forwards responses at one byte per second.
    Trickle,
    /// Resets the connection after the first bytes of a response.
    Reset,
    /// Resets new and open connections.
    Refuse,
}

pub const FAULTY_MODES: [ProxyMode; 4] =
    [ProxyMode::Blackhole, ProxyMode::Trickle, ProxyMode::Reset, ProxyMode::Refuse];

/// The bytes that [`ProxyMode::Reset`] lets through: the TLS handshake on a new connection, less than one response on
/// an open one.
const RESET_AFTER_BYTES: usize = 1_000;

/// A running proxy; dropping it closes its listener and connections.
pub struct FaultProxy {
    pub address: SocketAddr,
    mode: watch::Sender<ProxyMode>,
    stop: CancellationToken,
}

impl Drop for FaultProxy {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl FaultProxy {
    /// Starts a proxy to `target` on a free loopback port.
    pub async fn in_front_of(target: SocketAddr) -> Self {
        Self::listen_at("127.0.0.1:0", target).await
    }

    pub async fn listen_at(address: &str, target: SocketAddr) -> Self {
        let listener = TcpListener::bind(address).await.expect("a free port");
        let address = listener.local_addr().expect("bound");
        let (mode, watched) = watch::channel(ProxyMode::Forward);
        let stop = CancellationToken::new();
        tokio::spawn(stop.clone().run_until_cancelled_owned(accept_connections(listener, target, watched)));
        Self { address, mode, stop }
    }

    pub fn set_mode(&self, mode: ProxyMode) {
        self.mode.send_replace(mode);
    }
}

async fn accept_connections(listener: TcpListener, target: SocketAddr, mode: watch::Receiver<ProxyMode>) {
    let mut open = tokio::task::JoinSet::new();
    while let Ok((client, _)) = listener.accept().await {
        let mode = mode.clone();
        open.spawn(async move {
            if *mode.borrow() == ProxyMode::Refuse {
                return reset_connection(client);
            }
            let Ok(server) = TcpStream::connect(target).await else { return };
            relay_traffic(client, server, mode).await;
        });
        while open.try_join_next().is_some() {}
    }
}

/// Closes the connection with RST instead of FIN.
fn reset_connection(stream: TcpStream) {
    let _ = stream.set_zero_linger();
}

async fn relay_traffic(mut client: TcpStream, mut server: TcpStream, mut mode: watch::Receiver<ProxyMode>) {
    let mut asked = vec![0; 16 << 10];
    let mut answered = vec![0; 16 << 10];
    let mut bytes_forwarded = 0;
    loop {
        let now = *mode.borrow_and_update();
        if now == ProxyMode::Refuse {
            return reset_connection(client);
        }
        tokio::select! {
            _ = mode.changed() => bytes_forwarded = 0,
            read = client.read(&mut asked) => match read {
                Ok(0) | Err(_) => return,
                Ok(_) if now == ProxyMode::Blackhole => {}
                Ok(n) => if server.write_all(&asked[..n]).await.is_err() { return },
            },
            read = server.read(&mut answered), if now != ProxyMode::Blackhole => match read {
                Ok(0) | Err(_) => return,
                Ok(n) if now == ProxyMode::Trickle => {
                    for byte in &answered[..n] {
                        if client.write_all(&[*byte]).await.is_err() { return }
                        tokio::select! {
                            () = tokio::time::sleep(Duration::from_secs(1)) => {}
                            _ = mode.changed() => return,
                        }
                    }
                }
                Ok(n) if now == ProxyMode::Reset && bytes_forwarded + n > RESET_AFTER_BYTES => {
                    let _ = client.write_all(&answered[..n / 2]).await;
                    return reset_connection(client);
                }
                Ok(n) => {
                    bytes_forwarded += n;
                    if client.write_all(&answered[..n]).await.is_err() { return }
                }
            },
        }
    }
}
