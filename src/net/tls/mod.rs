//! Whom we believe at the other end of a connection: authorities, or one certificate by its fingerprint.
//!
//! There is deliberately no way to switch verification off.

mod believed;
mod expiry;
mod pins;
mod reason;
mod verifier;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use believed::{Believed, Names};
pub use expiry::pin_state;
pub use pins::{BadFingerprint, Fingerprint, NotPinned};
use pitlane_model::encoding::unmarked;
pub use reason::reason;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use verifier::{Judge, Verifier};

/// What is wrong with them is told under this name.
const AUTHORITIES: &str = "the certificate authorities";

/// The machine's authorities are read again after this.
const FRESH: Duration = Duration::from_secs(10);

/// What the other side's certificate is checked against.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    /// The authorities that the machine trusts.
    #[default]
    System,
    /// Only these authorities (PEM), or these very certificates.
    Authorities(Vec<u8>),
    /// The same, whatever name a certificate has.
    AuthoritiesForAnyName(Vec<u8>),
    /// Only the authorities of this file (PEM), for example a copy of the cluster's `pve-root-ca.pem`.
    File(PathBuf),
    /// The machine's authorities, and those of this file (PEM).
    SystemAndFile(PathBuf),
    /// Only these certificates; their names and dates do not matter. Certificates are renewed, so there may be several.
    Pinned(Vec<Fingerprint>),
}

/// The certificate by which the other side knows us, with its chain, and its key (PEM).
#[derive(Clone, PartialEq, Eq)]
pub struct OwnCertificate {
    pub chain: Vec<u8>,
    pub key: Vec<u8>,
}

impl fmt::Debug for OwnCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(certificate and key)")
    }
}

/// The trust cannot be set up; its words name the file, if there is one.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct BadTrust(String);

impl Trust {
    /// These authorities (PEM), or the machine's.
    pub fn of(pem: Option<Vec<u8>>) -> Self {
        pem.map_or(Self::System, Self::Authorities)
    }

    /// What a section of the configuration says: these certificates alone where there are fingerprints, else as [`Self::of`].
    ///
    /// # Errors
    /// One of them is no fingerprint.
    pub fn chosen(pem: Option<Vec<u8>>, fingerprints: &[String]) -> Result<Self, BadFingerprint> {
        match fingerprints {
            [] => Ok(Self::of(pem)),
            pins => pins.iter().map(|pin| pin.parse()).collect::<Result<_, _>>().map(Self::Pinned),
        }
    }

    /// Shows `own` to a server that asks for a certificate.
    ///
    /// # Errors
    /// A file cannot be read or holds no certificate, there is nothing to trust, or `own` has another key.
    pub fn client_config(&self, own: Option<&OwnCertificate>) -> Result<ClientConfig, BadTrust> {
        let provider = Arc::new(ring::default_provider());
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(|e| BadTrust(format!("TLS cannot be set up: {e}")))?;
        let none = RootCertStore::empty;
        let listed = |roots, pem: &[u8], what: &str, names| {
            let (authorities, listed) = listed(roots, pem, what)?;
            Believed::new(&provider, authorities, listed, names).map(Judge::Believed)
        };
        let judge = match self {
            Self::System => {
                Judge::Believed(Believed::new(&provider, of_the_machine(), Vec::new(), Names::Asked)?)
            }
            // Nobody is believed, and plain HTTP works all the same.
            Self::Authorities(pem) if pem.is_empty() => {
                Judge::Believed(Believed::new(&provider, Arc::new(none()), Vec::new(), Names::Asked)?)
            }
            Self::Authorities(pem) => listed(none(), pem, AUTHORITIES, Names::Asked)?,
            Self::AuthoritiesForAnyName(pem) => listed(none(), pem, AUTHORITIES, Names::Any)?,
            Self::File(path) => listed(none(), &read(path)?, &path.display().to_string(), Names::Asked)?,
            Self::SystemAndFile(path) => {
                let machine = of_the_machine().as_ref().clone();
                listed(machine, &read(path)?, &path.display().to_string(), Names::Asked)?
            }
            Self::Pinned(pins) if pins.is_empty() => {
                return Err(BadTrust("the list of fingerprints is empty".to_owned()));
            }
            Self::Pinned(pins) => Judge::Pins(pins.clone()),
        };
        let verifier = Arc::new(Verifier { provider, judge });
        let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
        let Some(own) = own else { return Ok(builder.with_no_client_auth()) };
        let wrong = |why: String| BadTrust(format!("our own certificate cannot be used: {why}"));
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&own.chain).collect();
        let chain = chain.map_err(|why| wrong(why.to_string()))?;
        let key = PrivateKeyDer::from_pem_slice(&own.key).map_err(|why| wrong(format!("its key: {why}")))?;
        builder.with_client_auth_cert(chain, key).map_err(|why| wrong(why.to_string()))
    }
}

/// One copy for all clients that are made together; a later reload reads them anew.
fn of_the_machine() -> Arc<RootCertStore> {
    static READ: Mutex<Option<(Instant, Arc<RootCertStore>)>> = Mutex::new(None);
    let mut read = READ.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, roots)) = read.as_ref().filter(|(at, _)| at.elapsed() < FRESH) {
        return Arc::clone(roots);
    }
    let mut roots = RootCertStore::empty();
    // A machine may hold one certificate that cannot be parsed among a hundred good ones.
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let roots = Arc::new(roots);
    *read = Some((Instant::now(), Arc::clone(&roots)));
    roots
}

fn read(path: &Path) -> Result<Vec<u8>, BadTrust> {
    std::fs::read(path).map(unmarked).map_err(|e| BadTrust(format!("{} cannot be read: {e}", path.display())))
}

/// These authorities, and those of `pem`, which servers may also show as their own certificates.
fn listed(
    mut roots: RootCertStore,
    pem: &[u8],
    what: &str,
) -> Result<(Arc<RootCertStore>, Vec<CertificateDer<'static>>), BadTrust> {
    let wrong = |why: String| BadTrust(format!("{what} cannot be used: {why}"));
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    let all = all.map_err(|e| wrong(e.to_string()))?;
    if all.is_empty() {
        return Err(wrong("there is no certificate in PEM".to_owned()));
    }
    for certificate in &all {
        roots.add(certificate.clone()).map_err(|e| wrong(e.to_string()))?;
    }
    Ok((Arc::new(roots), all))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(trust: &Trust) -> String {
        trust.client_config(None).expect_err("nothing to trust").to_string()
    }

    #[test]
    fn unusable_trust_is_refused_with_its_reason() {
        assert!(refused(&Trust::Pinned(vec![])).contains("fingerprints is empty"));
        assert!(refused(&Trust::Authorities(b"hello".to_vec())).contains("no certificate in PEM"));
        let missing = refused(&Trust::File("/does/not/exist.pem".into()));
        assert!(missing.contains("/does/not/exist.pem cannot be read"), "{missing}");
    }
}
