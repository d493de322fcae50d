//! Certificates of the simulated members: one CA for the cluster and one leaf per member, as in Proxmox. They are
//! generated at each start and never written to disk.

use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use sha2::{Digest, Sha256};

use super::SimApiError;

/// The cluster's certificate authority.
pub(super) struct SimCertAuthority {
    issuer: Issuer<'static, KeyPair>,
    /// The CA certificate, which clients use as their CA file.
    pub pem: String,
}

/// A member's leaf certificate with its TLS configuration.
pub(super) struct MemberCertificate {
    pub tls: Arc<ServerConfig>,
    /// The SHA-256 of the certificate in upper-case hex with colons, as `/nodes` reports it.
    pub fingerprint: String,
}

impl SimCertAuthority {
    pub(super) fn new() -> Result<Self, SimApiError> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.distinguished_name.push(DnType::CommonName, "Proxmox Virtual Environment");
        params.distinguished_name.push(DnType::OrganizationName, "PVE Cluster Manager CA");
        let key = KeyPair::generate()?;
        let pem = params.self_signed(&key)?.pem();
        Ok(Self { issuer: Issuer::new(params, key), pem })
    }

    /// Issues a certificate for the member's name and address, and for loopback, where all members listen.
    pub(super) fn issue_leaf(&self, member: &str, address: &str) -> Result<MemberCertificate, SimApiError> {
        let names = [member, address, "localhost", "127.0.0.1", "::1"].map(str::to_owned).to_vec();
        let mut params = CertificateParams::new(names)?;
        params.distinguished_name.push(DnType::CommonName, member);
        let key = KeyPair::generate()?;
        let leaf: CertificateDer<'static> = params.signed_by(&key, &self.issuer)?.into();
        let fingerprint = sha256_fingerprint(&leaf);
        let secret = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
        #[expect(deprecated, reason = "deny.toml says why the provider is ring")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        // No ALPN is offered: Proxmox supports only HTTP/1.1 and does not advertise it.
        let tls = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(vec![leaf], secret)?;
        Ok(MemberCertificate { tls: Arc::new(tls), fingerprint })
    }
}

fn sha256_fingerprint(leaf: &CertificateDer<'_>) -> String {
    let digest = Sha256::digest(leaf.as_ref());
    digest.iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":")
}
