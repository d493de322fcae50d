//! Verifies the certificate of a cluster's node by the node's names, at whichever of its addresses it is reached.
//!
//! The certificate that Proxmox makes has the node's name, but only the one address that the node had at that time.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, RootCertStore};

use super::trusted::{HostNameCheck, TrustedCertificates, explain_rejection};
use super::{TlsSetupError, add_pem_roots, read_pem_file, system_roots};

/// Which authorities may vouch for a node, and under which names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeTrust {
    pub node: String,
    /// These authorities vouch for the URL's host, `node` and `certificate_name`. Without the file, the system's
    /// authorities vouch for the URL's host.
    pub ca_file: Option<PathBuf>,
    /// The system's authorities vouch for this name.
    pub certificate_name: Option<String>,
    /// What the error advises if a certificate is rejected although it is the right one.
    pub remedy: &'static str,
}

#[derive(Debug)]
pub(super) struct NodeCertificates {
    accepted: Vec<(TrustedCertificates, ExpectedName)>,
    remedy: &'static str,
}

#[derive(Debug)]
enum ExpectedName {
    HostOfUrl,
    Fixed(ServerName<'static>),
}

impl NodeCertificates {
    pub(super) fn new(provider: &Arc<CryptoProvider>, trust: &NodeTrust) -> Result<Self, TlsSetupError> {
        let system = || TrustedCertificates::new(provider, system_roots(), Vec::new(), HostNameCheck::MustMatch);
        let certificate_name = trust.certificate_name.as_deref().map(parse_name).transpose()?;
        let mut accepted = Vec::new();

        if let Some(path) = &trust.ca_file {
            let pem = read_pem_file(path)?;
            let (roots, listed) = add_pem_roots(RootCertStore::empty(), &pem, &path.display().to_string())?;
            let of_file = TrustedCertificates::new(provider, roots, listed, HostNameCheck::MustMatch)?;

            // A node whose name is no DNS name can still be verified by its address.
            let names = parse_name(&trust.node).into_iter().chain(certificate_name.clone());
            accepted.extend(names.map(|name| (of_file.clone(), ExpectedName::Fixed(name))));
            accepted.push((of_file, ExpectedName::HostOfUrl));
        } else {
            accepted.push((system()?, ExpectedName::HostOfUrl));
        }

        if let Some(name) = certificate_name {
            accepted.push((system()?, ExpectedName::Fixed(name)));
        }
        Ok(Self { accepted, remedy: trust.remedy })
    }

    /// # Errors
    /// The certificate is not trusted. If an authority knows it, the error is that authority's objection.
    pub(super) fn verify_certificate(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let mut objection = CertificateError::UnknownIssuer;
        for (authorities, expected) in &self.accepted {
            let name = match expected {
                ExpectedName::HostOfUrl => host,
                ExpectedName::Fixed(name) => name,
            };
            let Some(why) = authorities.find_objection(leaf, intermediates, name, ocsp, now)? else { return Ok(()) };
            if objection == CertificateError::UnknownIssuer {
                objection = why;
            }
        }
        Err(explain_rejection(leaf, &objection, self.remedy))
    }
}

fn parse_name(name: &str) -> Result<ServerName<'static>, TlsSetupError> {
    ServerName::try_from(name.to_owned())
        .map_err(|_| TlsSetupError(format!("{name:?} is no name of a server; write for example pve1.example.org")))
}
