//! Trusts a certificate by its fingerprint, typically a self-signed one.
//!
//! The server must present exactly this certificate and prove that it has the key; names and dates are not checked.

use std::{fmt, str::FromStr, sync::Arc};

use hex::FromHex as _;
use pitlane_model::certificate_pin::strip_fingerprint_label;
use rustls::{CertificateError, OtherError, pki_types::CertificateDer};
use sha2::{Digest, Sha256};

/// The SHA-256 of a certificate in DER, written as `AB:CD:…`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CertificateFingerprint([u8; 32]);

impl CertificateFingerprint {
    pub fn from_certificate(certificate: &CertificateDer<'_>) -> CertificateFingerprint {
        CertificateFingerprint(Sha256::digest(certificate.as_ref()).into())
    }
}

impl fmt::Display for CertificateFingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, byte) in self.0.iter().enumerate() {
            let colon = if i == 0 { "" } else { ":" };
            write!(f, "{colon}{byte:02X}")?;
        }
        Ok(())
    }
}

/// The text is not a SHA-256 fingerprint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{given:?} is not a SHA-256 fingerprint: write 64 hexadecimal digits, in pairs with colons between them or without"
)]
pub struct BadFingerprint {
    given: String,
}

impl FromStr for CertificateFingerprint {
    type Err = BadFingerprint;

    fn from_str(text: &str) -> Result<CertificateFingerprint, BadFingerprint> {
        let digits = strip_fingerprint_label(text).replace(':', "");
        <[u8; 32]>::from_hex(digits).map(CertificateFingerprint).map_err(|_| BadFingerprint { given: text.to_owned() })
    }
}

/// Accepts the certificate only if its fingerprint is one of `pins`.
pub(super) fn verify_certificate_is_pinned(
    pins: &[CertificateFingerprint],
    leaf: &CertificateDer<'_>,
) -> Result<(), CertificateError> {
    let observed = CertificateFingerprint::from_certificate(leaf);
    if pins.contains(&observed) {
        return Ok(());
    }
    Err(CertificateError::Other(OtherError(Arc::new(NotPinned { observed }))))
}

/// The server's certificate matches no pin. It is passed inside rustls's error, so that the caller can report the
/// fingerprint.
#[derive(Debug, thiserror::Error)]
#[error("its certificate is not pinned, SHA-256 {observed}; if it was renewed, pin this fingerprint")]
pub struct NotPinned {
    pub observed: CertificateFingerprint,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fingerprint_is_read_with_and_without_colons_and_written_with_them() {
        let written = "76:AB:86:25:EE:EB:9B:91:C9:38:D7:3F:1B:3B:D2:E1:D9:7E:81:75:1E:98:C3:39:F4:AC:8F:36:FC:85:C0:1C";
        let read: CertificateFingerprint = written.parse().expect("as the node list prints it");
        assert_eq!(read.to_string(), written);
        assert_eq!(written.replace(':', "").to_lowercase().parse(), Ok(read));
    }

    #[test]
    fn what_is_no_fingerprint_is_refused_with_what_to_write() {
        for wrong in ["", "AB:CD", "zz", "é", &"A".repeat(63), &"A".repeat(66)] {
            let error = wrong.parse::<CertificateFingerprint>().expect_err(wrong);
            assert!(error.to_string().contains("64 hexadecimal digits"));
        }
    }
}
