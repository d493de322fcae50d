//! Verifies certificates that a trusted authority signed, and self-signed ones that are listed individually.
//!
//! `openssl req -x509` creates a CA certificate, which rustls rejects as a server's. But an operator who lists exactly
//! the certificate that the server presents means to trust that server. Its dates are still checked, and so are its
//! names if it has any.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::client::verify_server_name;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, OtherError, RootCertStore};

use super::{CertificateFingerprint, TlsSetupError};

/// Why a certificate is not trusted, with the fingerprint by which it could be pinned.
#[derive(Debug, thiserror::Error)]
#[error(
    "{why}; its SHA-256 is {observed}: if it is the right one, write that as fingerprint, or name its file as ca_file"
)]
struct UntrustedCertificate {
    why: String,
    observed: CertificateFingerprint,
}

/// Whether a certificate must match the host name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HostNameCheck {
    /// The certificate must be valid for the requested host.
    MustMatch,
    Any,
}

#[derive(Debug)]
pub(super) struct TrustedCertificates {
    /// `None` if no authority is trusted.
    authorities: Option<Arc<WebPkiServerVerifier>>,
    listed: Vec<CertificateDer<'static>>,
    names: HostNameCheck,
}

impl TrustedCertificates {
    /// Creates the verifier. `server_certificates` are trusted when a server presents one of them as its own.
    pub(super) fn new(
        provider: &Arc<CryptoProvider>,
        authorities: Arc<RootCertStore>,
        server_certificates: Vec<CertificateDer<'static>>,
        host_name_check: HostNameCheck,
    ) -> Result<Self, TlsSetupError> {
        // If no authority is trusted, verifying a certificate chain always fails. The client can still use plain HTTP.
        let authorities = if authorities.is_empty() {
            None
        } else {
            let verifier = WebPkiServerVerifier::builder_with_provider(authorities, Arc::clone(provider));
            Some(verifier.build().map_err(|e| TlsSetupError(format!("the authorities cannot be used: {e}")))?)
        };
        Ok(Self { authorities, listed: server_certificates, names: host_name_check })
    }

    /// # Errors
    /// The certificate is not trusted. The message includes its fingerprint.
    pub(crate) fn verify_certificate(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let verified = match &self.authorities {
            Some(authorities) => authorities.verify_server_cert(leaf, intermediates, name, ocsp, now),
            None => Err(CertificateError::UnknownIssuer.into()),
        };
        let why = match verified {
            Err(rustls::Error::InvalidCertificate(why)) => why,
            other => return other.map(drop),
        };
        let Err(why) = self.override_rejection_if_allowed(leaf, name, why) else { return Ok(()) };
        let why = match why {
            CertificateError::UnknownIssuer => "no authority that is trusted here signed its certificate".to_owned(),
            CertificateError::BadSignature => {
                "its certificate was signed by another authority of the same name".to_owned()
            }
            CertificateError::Other(_) => {
                format!("its certificate is signed by itself, or is no server's ({why})")
            }
            why => why.to_string(),
        };
        let observed = CertificateFingerprint::from_certificate(leaf);
        Err(CertificateError::Other(OtherError(Arc::new(UntrustedCertificate { why, observed }))).into())
    }

    /// Accepts a certificate that rustls rejected with the error `why`, in two cases: the operator listed exactly this
    /// certificate, or the host name need not match. Otherwise returns the reason for rejecting it.
    fn override_rejection_if_allowed(
        &self,
        leaf: &CertificateDer<'_>,
        name: &ServerName<'_>,
        why: CertificateError,
    ) -> Result<(), CertificateError> {
        let listed = self.listed.iter().any(|one| one.as_ref() == leaf.as_ref());
        let why = match why {
            // rustls has already checked the dates at this point, but not yet the name.
            CertificateError::Other(_) | CertificateError::UnknownIssuer if listed => {
                match verify_host_name(leaf, name) {
                    Ok(()) => return Ok(()),
                    Err(why) => why,
                }
            }
            why => why,
        };
        match &why {
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }
                if self.names == HostNameCheck::Any =>
            {
                Ok(())
            }
            CertificateError::NotValidForNameContext { presented, .. } if listed && presented.is_empty() => Ok(()),
            _ => Err(why),
        }
    }
}

fn verify_host_name(leaf: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), CertificateError> {
    let verified = ParsedCertificate::try_from(leaf).and_then(|parsed| verify_server_name(&parsed, name));
    verified.map_err(|error| match error {
        rustls::Error::InvalidCertificate(why) => why,
        _ => CertificateError::BadEncoding,
    })
}
