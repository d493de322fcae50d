//! Reads the certificate of a server, to compare it with a pin. Only the TLS handshake is made; no request is sent.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use der::asn1::{AnyRef, GeneralizedTime, UtcTime};
use der::{Decode as _, Tag, Tagged as _};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::time::Time;
use rustls::CertificateError;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::{NotPinned, TlsTrust};

const HANDSHAKE_MAX: Duration = Duration::from_secs(5);

/// Connects and reports whether the server's certificate still matches its pinned fingerprint, and when it expires.
/// Returns `None` if nothing is pinned or the server does not answer.
pub async fn fetch_pin_state(url: &str, dns_override: Option<SocketAddr>, trust: &TlsTrust) -> Option<PinState> {
    if !matches!(trust, TlsTrust::Pinned(_)) {
        return None;
    }
    make_tls_handshake(url, dns_override, trust).await?.unwrap_or_else(|error| pin_mismatch_from_error(&error))
}

/// The fingerprint of the server's certificate, unless this host's certificate authorities vouch for it.
pub async fn fetch_untrusted_fingerprint(url: &str) -> Option<String> {
    if matches!(make_tls_handshake(url, None, &TlsTrust::System).await, Some(Ok(_))) {
        return None;
    }
    // No certificate has this fingerprint, so the server's own is reported.
    let nothing = TlsTrust::from_config(None, &["00".repeat(32)]).ok()?;
    match fetch_pin_state(url, None, &nothing).await? {
        PinState::Replaced { sha256 } => Some(sha256),
        PinState::Matches { .. } => None,
    }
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
        let state = read_pin_state(stream.get_ref().1);
        let _ = stream.shutdown().await;
        Ok::<_, std::io::Error>(state)
    };
    tokio::time::timeout(HANDSHAKE_MAX, handshake).await.ok()
}

/// For a connection that was made with a pin.
pub fn read_pin_state(connection: &rustls::ClientConnection) -> Option<PinState> {
    parse_pinned_certificate(connection.peer_certificates()?.first()?)
}

/// The day on which the first certificate of a PEM file ends.
pub fn read_certificate_expiry(pem: &str) -> Option<Time> {
    match parse_pinned_certificate(&CertificateDer::from_pem_slice(pem.as_bytes()).ok()?)? {
        PinState::Matches { expires_at, .. } => Some(expires_at),
        PinState::Replaced { .. } => None,
    }
}

pub fn pin_mismatch_from_error(error: &std::io::Error) -> Option<PinState> {
    let rustls::Error::InvalidCertificate(CertificateError::Other(other)) = error.get_ref()?.downcast_ref()? else {
        return None;
    };
    Some(PinState::Replaced { sha256: other.0.downcast_ref::<NotPinned>()?.observed.to_string() })
}

/// Reads the expiry and issuer from a DER certificate. The fields are those of `TBSCertificate` in RFC 5280, section
/// 4.1. The others stay unread, so that a flaw in a BMC's certificate does not hide its expiry.
fn parse_pinned_certificate(certificate: &[u8]) -> Option<PinState> {
    let parts = Vec::<AnyRef>::from_der(certificate).ok()?;
    let mut fields: Vec<AnyRef> = parts.first()?.decode_as().ok()?;
    // This removes the optional fields, of which the version comes first.
    fields.retain(|field| !field.tag().is_context_specific());
    let [_serial, _algorithm, issuer, validity, subject, ..] = fields[..] else { return None };

    let [_not_before, not_after] = validity.decode_as::<Vec<AnyRef>>().ok()?[..] else { return None };
    let end = match not_after.tag() {
        Tag::UtcTime => not_after.decode_as::<UtcTime>().ok()?.to_date_time(),
        _ => not_after.decode_as::<GeneralizedTime>().ok()?.to_date_time(),
    };
    let expires_at = format!("{}-{:02}-{:02}T00:00:00Z", end.year(), end.month(), end.day()).parse().ok()?;
    Some(PinState::Matches { expires_at, self_signed: issuer == subject })
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, Issuer, KeyPair, date_time_ymd};

    use super::*;

    /// From 2050 on, a certificate writes its dates in another form.
    #[test]
    fn the_day_of_expiry_and_the_signer_are_read() {
        let key = KeyPair::generate().expect("a key");
        let mut authority = CertificateParams::default();
        authority.distinguished_name.push(DnType::CommonName, "authority");
        let authority = Issuer::new(authority, &key);

        for year in [1999, 2049, 2050, 9999] {
            let mut params = CertificateParams::default();
            params.not_after = date_time_ymd(year, 3, 4) + Duration::from_secs(4000);
            let own = params.self_signed(&key).expect("a certificate");
            let issued = params.signed_by(&key, &authority).expect("a certificate");

            let expires_at = format!("{year}-03-04T00:00:00Z").parse().expect("a time");
            assert_eq!(parse_pinned_certificate(own.der()), Some(PinState::Matches { expires_at, self_signed: true }));
            assert_eq!(
                parse_pinned_certificate(issued.der()),
                Some(PinState::Matches { expires_at, self_signed: false })
            );
            assert_eq!(parse_pinned_certificate(&own.der()[..100]), None);
        }
    }
}
