//! Authentication by TLS client certificate. A certificate is optional, because people use tokens. A client gets a role
//! if its certificate is signed by the configured authority and carries a name that is configured for that role. Every
//! other client needs a token.

use std::path::Path;
use std::sync::Arc;

use pitlane_model::api::access::KnownClient;
use rustls::RootCertStore;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};

use super::serve::{ServerTlsError, read_certificates};

/// The clients that may authenticate with a certificate instead of a token.
#[derive(Clone, Debug, Default)]
pub struct CertificateClients {
    known: Arc<[(ServerName<'static>, KnownClient)]>,
}

impl CertificateClients {
    /// Builds the list from pairs of a certificate name (a DNS name or an address) and the client that this name
    /// identifies.
    ///
    /// # Errors
    /// [`ServerTlsError::ClientName`] if a name is invalid.
    pub fn from_names(named_clients: Vec<(String, KnownClient)>) -> Result<Self, ServerTlsError> {
        let read = |(name, client): (String, KnownClient)| match ServerName::try_from(name.clone()) {
            Ok(read) => Ok((read, client)),
            Err(_) => Err(ServerTlsError::ClientName(name)),
        };
        Ok(Self { known: named_clients.into_iter().map(read).collect::<Result<_, _>>()? })
    }

    /// Finds the configured client that the certificate names. The chain was already verified in the handshake.
    pub(crate) fn identify_client(&self, chain: Option<&[CertificateDer<'_>]>) -> Option<KnownClient> {
        let leaf = ParsedCertificate::try_from(chain?.first()?).ok()?;
        let found = self.known.iter().find(|(name, _)| verify_server_name(&leaf, name).is_ok())?;
        Some(found.1.clone())
    }
}

/// Builds a verifier that checks client certificates against the authority in `ca_file`, and also admits clients
/// without one.
///
/// # Errors
/// The file cannot be read or holds no valid authority.
pub(super) fn optional_client_verifier(ca_file: &Path) -> Result<Arc<dyn ClientCertVerifier>, ServerTlsError> {
    let mut roots = RootCertStore::empty();
    for certificate in read_certificates(ca_file)? {
        roots.add(certificate).map_err(|e| ServerTlsError::ClientCa(ca_file.display().to_string(), e.to_string()))?;
    }
    #[expect(deprecated, reason = "deny.toml says why the provider is ring")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider)
        .allow_unauthenticated()
        .build()
        .map_err(|e| ServerTlsError::ClientCa(ca_file.display().to_string(), e.to_string()))
}
