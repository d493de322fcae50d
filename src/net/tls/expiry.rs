//! Reads the certificate of a server, to compare it with a pin. Only the TLS handshake is made; no request is sent.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::certificate_pin::PinState;
use pitlane_model::time::Time;
use rustls::CertificateError;
use rustls::pki_types::ServerName;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::{NotPinned, TlsTrust};

const HANDSHAKE_MAX: Duration = Duration::from_secs(5);

/// DER tags: the certificate's explicit version field, and `UTCTime`.
const EXPLICIT_VERSION: u8 = 0xA0;
const UTC_TIME: u8 = 0x17;

/// Connects and reports whether the server's certificate still matches its pinned fingerprint, and when it expires.
/// Returns `None` if nothing is pinned or the server does not answer.
pub async fn fetch_pin_state(url: &str, dns_override: Option<SocketAddr>, trust: &TlsTrust) -> Option<PinState> {
    if !matches!(trust, TlsTrust::Pinned(_)) {
        return None;
    }
    make_tls_handshake(url, dns_override, trust).await?.unwrap_or_else(|error| pin_mismatch_from_error(&error))
}

/// Whether the server answers with a certificate that this host's certificate authorities vouch for.
pub async fn is_trusted_by_system(url: &str) -> bool {
    matches!(make_tls_handshake(url, None, &TlsTrust::System).await, Some(Ok(_)))
}

/// Returns `None` if the URL is not one of HTTPS, or the server does not answer in time.
async fn make_tls_handshake(
    url: &str,
    dns_override: Option<SocketAddr>,
    trust: &TlsTrust,
) -> Option<std::io::Result<Option<PinState>>> {
    let url = url.parse::<http::Uri>().ok().filter(|url| url.scheme_str() == Some("https"))?;
    let host = url.host()?.trim_matches(['[', ']']);
    let name = ServerName::try_from(host.to_owned()).ok()?;
    let connector = TlsConnector::from(Arc::new(trust.client_config(None).ok()?));
    let handshake = async {
        let stream = match dns_override {
            Some(dns_override) => TcpStream::connect(dns_override).await?,
            None => TcpStream::connect((host, url.port_u16().unwrap_or(443))).await?,
        };
        let mut stream = connector.connect(name, stream).await?;
        let state = stream.get_ref().1.peer_certificates().and_then(|chain| parse_pinned_certificate(chain.first()?));
        let _ = stream.shutdown().await;
        Ok::<_, std::io::Error>(state)
    };
    tokio::time::timeout(HANDSHAKE_MAX, handshake).await.ok()
}

fn pin_mismatch_from_error(error: &std::io::Error) -> Option<PinState> {
    let rustls::Error::InvalidCertificate(CertificateError::Other(other)) = error.get_ref()?.downcast_ref()? else {
        return None;
    };
    Some(PinState::Replaced { sha256: other.0.downcast_ref::<NotPinned>()?.observed.to_string() })
}

/// Reads the expiry and issuer from a DER certificate. The fields are those of `TBSCertificate` in RFC 5280, section
/// 4.1.
fn parse_pinned_certificate(mut certificate: &[u8]) -> Option<PinState> {
    let (_, mut signed) = take_der_tag_and_contents(&mut certificate)?;
    let (_, mut fields) = take_der_tag_and_contents(&mut signed)?;
    if fields.first() == Some(&EXPLICIT_VERSION) {
        take_der_tag_and_contents(&mut fields)?;
    }
    let [_serial, _algorithm, issuer, validity, subject] =
        std::array::from_fn(|_| take_der_tag_and_contents(&mut fields));
    let (_, mut validity) = validity?;
    let _not_before = take_der_tag_and_contents(&mut validity)?;
    let (tag, not_after) = take_der_tag_and_contents(&mut validity)?;
    Some(PinState::Matches { expires_at: parse_der_date(tag, not_after)?, self_signed: issuer? == subject? })
}

/// Consumes one DER element from the front, and returns its tag and contents.
fn take_der_tag_and_contents<'a>(der: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let (&[tag, first], rest) = der.split_first_chunk()?;
    let (length, rest) = match first {
        0..=0x7F => (usize::from(first), rest),
        0x81..=0x83 => {
            let (bytes, rest) = rest.split_at_checked(usize::from(first & 0x7F))?;
            (bytes.iter().fold(0, |length, byte| (length << 8) | usize::from(*byte)), rest)
        }
        _ => return None,
    };
    let (contents, rest) = rest.split_at_checked(length)?;
    *der = rest;
    Some((tag, contents))
}

/// Parses `YYMMDDhhmmssZ` (until 2049) or `YYYYMMDDhhmmssZ`, ignoring the time of day.
fn parse_der_date(tag: u8, text: &[u8]) -> Option<Time> {
    let century = match (tag, text.first()?) {
        (UTC_TIME, b'5'..=b'9') => "19",
        (UTC_TIME, _) => "20",
        _ => "",
    };
    let digits = format!("{century}{}", std::str::from_utf8(text).ok()?);
    format!("{}-{}-{}T00:00:00Z", digits.get(..4)?, digits.get(4..6)?, digits.get(6..8)?).parse().ok()
}
