//! Checks that a server's certificate is trusted, and that the server has the certificate's key.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, SignatureScheme};

use super::node::NodeCertificates;
use super::pins::{self, CertificateFingerprint};
use super::trusted::TrustedCertificates;

#[derive(Debug)]
pub(super) enum VerificationRule {
    Trusted(TrustedCertificates),
    Node(NodeCertificates),
    Pins(Vec<CertificateFingerprint>),
    PinOrTrusted(CertificateFingerprint, TrustedCertificates),
}

#[derive(Debug)]
pub(super) struct CertificateVerifier {
    pub provider: Arc<CryptoProvider>,
    pub rule: VerificationRule,
}

impl ServerCertVerifier for CertificateVerifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        match &self.rule {
            VerificationRule::PinOrTrusted(pin, _) if *pin == CertificateFingerprint::from_certificate(leaf) => {}
            VerificationRule::Trusted(trusted) | VerificationRule::PinOrTrusted(_, trusted) => {
                trusted.verify_certificate(leaf, intermediates, name, ocsp, now)?
            }
            VerificationRule::Node(node) => node.verify_certificate(leaf, intermediates, name, ocsp, now)?,
            VerificationRule::Pins(pins) => pins::verify_certificate_is_pinned(pins, leaf)?,
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, leaf, signed, &self.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, leaf, signed, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
