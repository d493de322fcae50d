//! Which server certificates are trusted: those signed by certain authorities, or those pinned by fingerprint.
//!
//! There is deliberately no way to switch verification off.

mod expiry;
mod node;
mod pins;
mod reason;
mod trusted;
mod verifier;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub use expiry::{
    fetch_pin_state, fetch_untrusted_fingerprint, pin_mismatch_from_error, read_certificate_expiry, read_pin_state,
};
use node::NodeCertificates;
pub use node::NodeTrust;
pub use pins::{BadFingerprint, CertificateFingerprint, NotPinned};
use pitlane_model::locks::MutexExt;
pub use reason::{describe_tls_error, find_untrusted_fingerprint};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use trusted::{HostNameCheck, TrustedCertificates};
use verifier::{CertificateVerifier, VerificationRule};

/// What error messages call the certificate authorities if they were given as PEM text and so have no file name.
const AUTHORITIES_LABEL: &str = "the certificate authorities";

/// How long the system's authorities are cached.
const SYSTEM_ROOTS_TTL: Duration = Duration::from_secs(10);

/// What a server's certificate is verified against.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TlsTrust {
    /// The authorities that the machine trusts.
    #[default]
    System,
    /// Only these certificates (PEM), as authorities or as the server's own certificate.
    Authorities(Vec<u8>),
    /// Like `Authorities`, but the host name is not checked.
    AuthoritiesForAnyName(Vec<u8>),
    /// Only the authorities of this file (PEM), for example a copy of the cluster's `pve-root-ca.pem`.
    File(PathBuf),
    /// The machine's authorities, and those of this file (PEM).
    SystemAndFile(PathBuf),
    /// Like `SystemAndFile` for the file that the server itself presents: its first certificate counts whatever its names.
    ServersOwnFile(PathBuf),
    /// A certificate for one of the names of a cluster's node.
    Node(NodeTrust),
    /// Only these certificates, whatever their names and dates. There may be several, to allow for renewal.
    Pinned(Vec<CertificateFingerprint>),
}

/// A client certificate with its chain and its private key, in PEM.
#[derive(Clone, PartialEq, Eq)]
pub struct ClientCertificate {
    pub chain: Vec<u8>,
    pub key: Vec<u8>,
}

impl fmt::Debug for ClientCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(certificate and key)")
    }
}

/// TLS cannot be set up as configured. The message names the file, if there is one.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct TlsSetupError(String);

impl TlsTrust {
    /// Trusts the given authorities (PEM), or the system's if there are none.
    pub fn from_pem(pem: Option<Vec<u8>>) -> Self {
        pem.map_or(Self::System, Self::Authorities)
    }

    /// Trusts only the pinned fingerprints if there are any, and otherwise behaves like [`Self::from_pem`].
    ///
    /// # Errors
    /// A fingerprint is malformed.
    pub fn from_config(pem: Option<Vec<u8>>, fingerprints: &[String]) -> Result<Self, BadFingerprint> {
        match fingerprints {
            [] => Ok(Self::from_pem(pem)),
            pins => pins.iter().map(|pin| pin.parse()).collect::<Result<_, _>>().map(Self::Pinned),
        }
    }

    /// Builds the rustls configuration. `client_certificate` is presented to servers that ask for one.
    ///
    /// # Errors
    /// A file is unreadable or holds no certificate, there is nothing to trust, or the client certificate does not
    /// match its key.
    pub fn client_config(&self, client_certificate: Option<&ClientCertificate>) -> Result<ClientConfig, TlsSetupError> {
        let provider = Arc::new(crypto_provider());
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(|e| TlsSetupError(format!("TLS cannot be set up: {e}")))?;
        let none = RootCertStore::empty;
        let listed = |roots, pem: &[u8], what: &str, names| {
            let (authorities, listed) = add_pem_roots(roots, pem, what)?;
            TrustedCertificates::new(&provider, authorities, listed, names).map(VerificationRule::Trusted)
        };
        let rule = match self {
            Self::System => VerificationRule::Trusted(TrustedCertificates::new(
                &provider,
                system_roots(),
                Vec::new(),
                HostNameCheck::MustMatch,
            )?),
            // With an empty list of authorities, no certificate is trusted. The client can still use plain HTTP.
            Self::Authorities(pem) if pem.is_empty() => VerificationRule::Trusted(TrustedCertificates::new(
                &provider,
                Arc::new(none()),
                Vec::new(),
                HostNameCheck::MustMatch,
            )?),
            Self::Authorities(pem) => listed(none(), pem, AUTHORITIES_LABEL, HostNameCheck::MustMatch)?,
            Self::AuthoritiesForAnyName(pem) => listed(none(), pem, AUTHORITIES_LABEL, HostNameCheck::Any)?,
            Self::File(path) => {
                listed(none(), &read_pem_file(path)?, &path.display().to_string(), HostNameCheck::MustMatch)?
            }
            Self::SystemAndFile(path) => {
                let machine = system_roots().as_ref().clone();
                listed(machine, &read_pem_file(path)?, &path.display().to_string(), HostNameCheck::MustMatch)?
            }
            Self::ServersOwnFile(path) => {
                let machine = system_roots().as_ref().clone();
                let (authorities, chain) = add_pem_roots(machine, &read_pem_file(path)?, &path.display().to_string())?;
                let own = CertificateFingerprint::from_certificate(&chain[0]);
                let others = TrustedCertificates::new(&provider, authorities, chain, HostNameCheck::MustMatch)?;
                VerificationRule::PinOrTrusted(own, others)
            }
            Self::Node(trust) => VerificationRule::Node(NodeCertificates::new(&provider, trust)?),
            Self::Pinned(pins) if pins.is_empty() => {
                return Err(TlsSetupError("the list of fingerprints is empty".to_owned()));
            }
            Self::Pinned(pins) => VerificationRule::Pins(pins.clone()),
        };
        let verifier = Arc::new(CertificateVerifier { provider, rule });
        let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
        let Some(client_certificate) = client_certificate else { return Ok(builder.with_no_client_auth()) };
        let wrong = |why: String| TlsSetupError(format!("the client certificate cannot be used: {why}"));
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&client_certificate.chain).collect();
        let chain = chain.map_err(|why| wrong(why.to_string()))?;
        let key =
            PrivateKeyDer::from_pem_slice(&client_certificate.key).map_err(|why| wrong(format!("its key: {why}")))?;
        builder.with_client_auth_cert(chain, key).map_err(|why| wrong(why.to_string()))
    }
}

/// The system's authorities. They are cached briefly, so that clients built together share one copy while a later
/// reload reads them again.
fn system_roots() -> Arc<RootCertStore> {
    static CACHE: Mutex<Option<(Instant, Arc<RootCertStore>)>> = Mutex::new(None);
    let mut read = CACHE.lock_ignoring_poison();
    if let Some((_, roots)) = read.as_ref().filter(|(at, _)| at.elapsed() < SYSTEM_ROOTS_TTL) {
        return Arc::clone(roots);
    }
    let mut roots = RootCertStore::empty();
    // Skip unparsable certificates: one bad entry must not disable a hundred good ones.
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let roots = Arc::new(roots);
    *read = Some((Instant::now(), Arc::clone(&roots)));
    roots
}

fn read_pem_file(path: &Path) -> Result<Vec<u8>, TlsSetupError> {
    pitlane_files::read_pem(path).map_err(|e| TlsSetupError(format!("{} cannot be read: {e}", path.display())))
}

/// Adds the certificates in `pem` to `roots`. Also returns them as a list, since a server may present one of them as
/// its own.
fn add_pem_roots(
    mut roots: RootCertStore,
    pem: &[u8],
    source_name: &str,
) -> Result<(Arc<RootCertStore>, Vec<CertificateDer<'static>>), TlsSetupError> {
    let wrong = |why: String| TlsSetupError(format!("{source_name} cannot be used: {why}"));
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

#[expect(deprecated, reason = "deny.toml says why the provider is ring")]
pub fn crypto_provider() -> CryptoProvider {
    ring::default_provider()
}

/// Sets the default provider of the process, unless it has one.
pub fn install_crypto_provider() {
    drop(crypto_provider().install_default());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expect_tls_setup_error_message(trust: &TlsTrust) -> String {
        trust.client_config(None).expect_err("nothing to trust").to_string()
    }

    #[test]
    fn unusable_trust_is_refused_with_its_reason() {
        assert!(expect_tls_setup_error_message(&TlsTrust::Pinned(vec![])).contains("fingerprints is empty"));
        assert!(
            expect_tls_setup_error_message(&TlsTrust::Authorities(b"hello".to_vec())).contains("no certificate in PEM")
        );
        let missing = expect_tls_setup_error_message(&TlsTrust::File("/does/not/exist.pem".into()));
        assert!(missing.contains("/does/not/exist.pem cannot be read"), "{missing}");
    }
}
