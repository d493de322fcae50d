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
#[error("{why}; its SHA-256 is {observed}: if it is the right one, {remedy}")]
pub(super) struct UntrustedCertificate {
    why: String,
    pub observed: CertificateFingerprint,
    remedy: &'static str,
}

/// Whether a certificate must match the host name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HostNameCheck {
    /// The certificate must be valid for the requested host.
    MustMatch,
    Any,
}

#[derive(Clone, Debug)]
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
        let Some(why) = self.find_objection(leaf, intermediates, name, ocsp, now)? else { return Ok(()) };
        let remedy = match why {
            CertificateError::UnknownIssuer | CertificateError::BadSignature | CertificateError::Other(_) => {
                "add its issuer's certificate to ca_file, or write that SHA-256 as fingerprint instead of ca_file"
            }
            // No authority helps against a wrong name or date.
            _ => "write that as fingerprint instead of ca_file",
        };
        Err(explain_rejection(leaf, &why, remedy))
    }

    /// Returns why the certificate is not trusted for `name`, or `None` if it is.
    pub(super) fn find_objection(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<Option<CertificateError>, rustls::Error> {
        let verified = match &self.authorities {
            Some(authorities) => authorities.verify_server_cert(leaf, intermediates, name, ocsp, now),
            None => Err(CertificateError::UnknownIssuer.into()),
        };
        match verified {
            Err(rustls::Error::InvalidCertificate(why)) => {
                Ok(self.override_rejection_if_allowed(leaf, name, why).err())
            }
            other => other.map(|_| None),
        }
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
            // The command still has to reach its own service after that service's certificate has ended.
            CertificateError::Expired | CertificateError::ExpiredContext { .. }
                if listed && self.names == HostNameCheck::Any =>
            {
                return Ok(());
            }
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

pub(super) fn explain_rejection(
    leaf: &CertificateDer<'_>,
    why: &CertificateError,
    remedy: &'static str,
) -> rustls::Error {
    let why = match why {
        CertificateError::UnknownIssuer => "no authority that is trusted here signed its certificate".to_owned(),
        CertificateError::BadSignature => "its certificate was signed by another authority of the same name".to_owned(),
        CertificateError::Other(_) => {
            format!("its certificate is signed by itself, or is no server's ({why})")
        }
        why => why.to_string(),
    };
    let observed = CertificateFingerprint::from_certificate(leaf);
    CertificateError::Other(OtherError(Arc::new(UntrustedCertificate { why, observed, remedy }))).into()
}

fn verify_host_name(leaf: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), CertificateError> {
    let verified = ParsedCertificate::try_from(leaf).and_then(|parsed| verify_server_name(&parsed, name));
    verified.map_err(|error| match error {
        rustls::Error::InvalidCertificate(why) => why,
        _ => CertificateError::BadEncoding,
    })
}
