//! The connection to a mail server. TLS is set up here because the mail library supports neither pinned fingerprints
//! nor self-signed certificates.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::Starttls;
use lettre::transport::smtp::extension::ClientId;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::settings::mail::{MailTls, is_fully_qualified_name};
use pitlane_net::tls::{describe_tls_error, find_untrusted_fingerprint, pin_mismatch_from_error, read_pin_state};
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpStream, lookup_host};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::{SmtpConfig, SmtpError, connection_error};

/// The mail server's address and TLS settings.
pub(super) struct SmtpServer {
    host: String,
    port: u16,
    mode: TransportMode,
    helo_name: Option<String>,
}

enum TransportMode {
    Clear,
    Starttls(SmtpTls),
    Tls(SmtpTls),
}

struct SmtpTls {
    name: ServerName<'static>,
    connector: TlsConnector,
}

impl SmtpServer {
    /// # Errors
    /// The configured host name or certificates are invalid.
    pub(super) fn new(config: &SmtpConfig) -> Result<Self, SmtpError> {
        let mode = match config.tls {
            MailTls::None | MailTls::Unencrypted => TransportMode::Clear,
            MailTls::Starttls => TransportMode::Starttls(SmtpTls::new(config)?),
            MailTls::Tls => TransportMode::Tls(SmtpTls::new(config)?),
        };
        Ok(Self { host: config.host.clone(), port: config.port, mode, helo_name: config.helo_name.clone() })
    }

    /// Connects and exchanges greetings. `timeout` applies to each of the host's addresses separately.
    pub(super) async fn connect(&self, timeout: Duration) -> Result<AsyncSmtpConnection, SmtpError> {
        let (tcp, helo) = self.connect_and_choose_greeting(timeout).await?;
        match &self.mode {
            TransportMode::Clear => exchange_greetings(Box::new(tcp), &helo).await,
            TransportMode::Tls(tls) => exchange_greetings(Box::new(tls.start_tls(tcp, b"").await?), &helo).await,
            TransportMode::Starttls(tls) => {
                let tcp = send_starttls(tcp, &helo).await?;
                // The server does not repeat its greeting after STARTTLS, but the library waits for one, so supply it.
                exchange_greetings(Box::new(tls.start_tls(tcp, b"220 ready\r\n").await?), &helo).await
            }
        }
    }

    /// Makes only the TLS handshake. The server must be configured with a pin.
    pub(super) async fn fetch_pin_state(&self, timeout: Duration) -> Option<PinState> {
        let (tcp, helo) = self.connect_and_choose_greeting(timeout).await.ok()?;
        let (tls, tcp) = match &self.mode {
            TransportMode::Clear => return None,
            TransportMode::Tls(tls) => (tls, tcp),
            TransportMode::Starttls(tls) => (tls, send_starttls(tcp, &helo).await.ok()?),
        };
        match tls.connector.connect(tls.name.clone(), tcp).await {
            Ok(stream) => read_pin_state(stream.get_ref().1),
            Err(error) => pin_mismatch_from_error(&error),
        }
    }

    async fn connect_and_choose_greeting(&self, timeout: Duration) -> Result<(TcpStream, ClientId), SmtpError> {
        let tcp = self.connect_tcp(timeout).await.map_err(|e| SmtpError::NoConnection(e.to_string()))?;
        let own_address = tcp.local_addr().map_err(|e| SmtpError::NoConnection(e.to_string()))?.ip();
        // The library's default is the machine's name, which often lacks its domain.
        Ok((tcp, choose_greeting(self.helo_name.as_deref(), ClientId::default(), own_address)))
    }

    async fn connect_tcp(&self, timeout: Duration) -> io::Result<TcpStream> {
        let mut last = io::Error::new(io::ErrorKind::NotFound, "its name has no address");
        for address in lookup_host((self.host.as_str(), self.port)).await? {
            match tokio::time::timeout(timeout, TcpStream::connect(address)).await {
                Ok(Ok(tcp)) => return Ok(tcp),
                Ok(Err(why)) => last = why,
                Err(_) => last = io::ErrorKind::TimedOut.into(),
            }
        }
        Err(last)
    }
}

/// Chooses the name for EHLO. It must be a name with its domain or an address literal (RFC 5321, 4.1.4).
fn choose_greeting(configured: Option<&str>, machine_name: ClientId, own_address: IpAddr) -> ClientId {
    let literal = |address: IpAddr| match address.to_canonical() {
        IpAddr::V4(address) => ClientId::Ipv4(address),
        IpAddr::V6(address) => ClientId::Ipv6(address),
    };
    match (configured, machine_name) {
        (Some(name), _) => name.parse::<IpAddr>().map_or_else(|_| ClientId::Domain(name.to_owned()), literal),
        (None, ClientId::Domain(name)) if is_fully_qualified_name(&name) && !name.starts_with("localhost.") => {
            ClientId::Domain(name)
        }
        (None, _) => literal(own_address),
    }
}

async fn exchange_greetings(
    stream: Box<dyn AsyncTokioStream>,
    helo: &ClientId,
) -> Result<AsyncSmtpConnection, SmtpError> {
    AsyncSmtpConnection::connect_with_transport(stream, helo).await.map_err(|e| connection_error(&e))
}

/// Sends STARTTLS. Any buffered plaintext is dropped with the temporary connection, so a man in the middle cannot
/// inject replies into the encrypted session.
async fn send_starttls(tcp: TcpStream, helo: &ClientId) -> Result<TcpStream, SmtpError> {
    let (tcp, same) = duplicate_stream(tcp).map_err(|e| SmtpError::NoConnection(e.to_string()))?;
    let mut clear = exchange_greetings(Box::new(same), helo).await?;
    // Never fall back to plaintext: a man in the middle may have removed the STARTTLS offer.
    if !clear.can_starttls() {
        return Err(SmtpError::NoStartTls);
    }
    clear.command(Starttls).await.map_err(|e| connection_error(&e))?;
    Ok(tcp)
}

/// Returns two handles to one connection, because the library takes ownership of the one it is given.
fn duplicate_stream(tcp: TcpStream) -> io::Result<(TcpStream, TcpStream)> {
    let one = tcp.into_std()?;
    let other = one.try_clone()?;
    Ok((TcpStream::from_std(one)?, TcpStream::from_std(other)?))
}

impl SmtpTls {
    fn new(config: &SmtpConfig) -> Result<Self, SmtpError> {
        let wrong = |why: String| SmtpError::Setup(format!("TLS to the mail server: {why}"));
        let name = ServerName::try_from(config.host.clone()).map_err(|e| wrong(e.to_string()))?;
        let client = config.trust.client_config(None).map_err(|e| wrong(e.to_string()))?;
        Ok(Self { name, connector: TlsConnector::from(Arc::new(client)) })
    }

    async fn start_tls(&self, tcp: TcpStream, greeting: &'static [u8]) -> Result<GreetingTlsStream, SmtpError> {
        let stream = self.connector.connect(self.name.clone(), tcp).await.map_err(|error| {
            let Some(tls) = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>()) else {
                return SmtpError::NoConnection(error.to_string());
            };
            let why = describe_tls_error(tls);
            match find_untrusted_fingerprint(tls) {
                Some(fingerprint) => SmtpError::UntrustedCertificate { why, fingerprint: fingerprint.to_string() },
                None => SmtpError::NoConnection(format!("TLS fails: {why}")),
            }
        })?;
        Ok(GreetingTlsStream { greeting, stream })
    }
}

/// A TLS stream that yields `greeting` before any data from the server.
#[derive(Debug)]
struct GreetingTlsStream {
    greeting: &'static [u8],
    stream: TlsStream<TcpStream>,
}

impl AsyncTokioStream for GreetingTlsStream {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.get_ref().0.peer_addr()
    }
}

impl AsyncRead for GreetingTlsStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.greeting.is_empty() {
            return Pin::new(&mut self.stream).poll_read(cx, buf);
        }
        Pin::new(&mut self.greeting).poll_read(cx, buf)
    }
}

impl AsyncWrite for GreetingTlsStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_greeting_is_a_name_with_its_domain_or_an_address_literal() {
        for (configured, machine, address, greeting) in [
            (None, "pitlane.example.org", "192.0.2.7", "pitlane.example.org"),
            (None, "pitlane", "192.0.2.7", "[192.0.2.7]"),
            (None, "localhost.localdomain", "::ffff:192.0.2.7", "[192.0.2.7]"),
            (None, "my_box.example.org", "2001:db8::7", "[IPv6:2001:db8::7]"),
            (Some("out.example.org"), "pitlane.example.org", "192.0.2.7", "out.example.org"),
            (Some("198.51.100.1"), "pitlane", "192.0.2.7", "[198.51.100.1]"),
        ] {
            let machine = ClientId::Domain(machine.to_owned());
            let address = address.parse().expect("an address");
            assert_eq!(choose_greeting(configured, machine, address).to_string(), greeting);
        }
    }
}
