//! The connection to a mail server. TLS is spoken here and not by the mail library, which knows neither fingerprints nor
//! certificates that signed themselves.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::Starttls;
use lettre::transport::smtp::extension::ClientId;
use pitlane_model::mail::MailTls;
use pitlane_net::tls::reason;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpStream, lookup_host};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::{PostConfig, SmtpError, not_there};

/// Where the mail server is, and whom to believe there.
pub(super) struct Server {
    host: String,
    port: u16,
    mode: Mode,
}

enum Mode {
    Clear,
    Starttls(Tls),
    Tls(Tls),
}

struct Tls {
    name: ServerName<'static>,
    connector: TlsConnector,
}

impl Server {
    /// # Errors
    /// A matter of configuration: the host's name or the certificates.
    pub fn new(config: &PostConfig) -> Result<Self, SmtpError> {
        let mode = match config.tls {
            MailTls::None | MailTls::Unencrypted => Mode::Clear,
            MailTls::Starttls => Mode::Starttls(Tls::new(config)?),
            MailTls::Tls => Mode::Tls(Tls::new(config)?),
        };
        Ok(Self { host: config.host.clone(), port: config.port, mode })
    }

    /// After the greetings. `within`: for each address of the host.
    pub async fn connect(&self, within: Duration) -> Result<AsyncSmtpConnection, SmtpError> {
        let tcp = self.dial(within).await.map_err(|e| SmtpError::NoConnection(e.to_string()))?;
        match &self.mode {
            Mode::Clear => greet(Box::new(tcp)).await,
            Mode::Tls(tls) => greet(Box::new(tls.over(tcp, b"").await?)).await,
            Mode::Starttls(tls) => {
                let tcp = ready_for_tls(tcp).await?;
                // The server greeted before TLS began and does not do so again, but the library waits for a greeting.
                greet(Box::new(tls.over(tcp, b"220 ready\r\n").await?)).await
            }
        }
    }

    async fn dial(&self, within: Duration) -> io::Result<TcpStream> {
        let mut last = io::Error::new(io::ErrorKind::NotFound, "its name has no address");
        for address in lookup_host((self.host.as_str(), self.port)).await? {
            match tokio::time::timeout(within, TcpStream::connect(address)).await {
                Ok(Ok(tcp)) => return Ok(tcp),
                Ok(Err(why)) => last = why,
                Err(_) => last = io::ErrorKind::TimedOut.into(),
            }
        }
        Err(last)
    }
}

async fn greet(stream: Box<dyn AsyncTokioStream>) -> Result<AsyncSmtpConnection, SmtpError> {
    AsyncSmtpConnection::connect_with_transport(stream, &ClientId::default()).await.map_err(|e| not_there(&e))
}

/// Has the server begin TLS. What it said in the clear is forgotten with the connection that read it, so that nobody in between
/// can put words before the encrypted ones.
async fn ready_for_tls(tcp: TcpStream) -> Result<TcpStream, SmtpError> {
    let (tcp, same) = twice(tcp).map_err(|e| SmtpError::NoConnection(e.to_string()))?;
    let mut clear = greet(Box::new(same)).await?;
    // A server that offers none today, and somebody in between who takes the offer away, look the same.
    if !clear.can_starttls() {
        return Err(SmtpError::NoStartTls);
    }
    clear.command(Starttls).await.map_err(|e| not_there(&e))?;
    Ok(tcp)
}

/// Two handles of one connection: the library keeps what it is given.
fn twice(tcp: TcpStream) -> io::Result<(TcpStream, TcpStream)> {
    let one = tcp.into_std()?;
    let other = one.try_clone()?;
    Ok((TcpStream::from_std(one)?, TcpStream::from_std(other)?))
}

impl Tls {
    fn new(config: &PostConfig) -> Result<Self, SmtpError> {
        let wrong = |why: String| SmtpError::Setup(format!("TLS to the mail server: {why}"));
        let name = ServerName::try_from(config.host.clone()).map_err(|e| wrong(e.to_string()))?;
        let client = config.trust.client_config(None).map_err(|e| wrong(e.to_string()))?;
        Ok(Self { name, connector: TlsConnector::from(Arc::new(client)) })
    }

    async fn over(&self, tcp: TcpStream, greeting: &'static [u8]) -> Result<Private, SmtpError> {
        let stream = self.connector.connect(self.name.clone(), tcp).await.map_err(|error| {
            let tls = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
            SmtpError::NoConnection(match tls {
                Some(why) => format!("TLS fails: {}", reason(why)),
                None => error.to_string(),
            })
        })?;
        Ok(Private { greeting, stream })
    }
}

/// An encrypted connection, with a greeting that is read before everything else.
#[derive(Debug)]
struct Private {
    greeting: &'static [u8],
    stream: TlsStream<TcpStream>,
}

impl AsyncTokioStream for Private {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.get_ref().0.peer_addr()
    }
}

impl AsyncRead for Private {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.greeting.is_empty() {
            return Pin::new(&mut self.stream).poll_read(cx, buf);
        }
        Pin::new(&mut self.greeting).poll_read(cx, buf)
    }
}

impl AsyncWrite for Private {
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
