//! Messages for TLS failures, with a remedy where one is known.

use rustls::{AlertDescription, CertificateError, Error};

use super::CertificateFingerprint;
use super::trusted::UntrustedCertificate;

/// The fingerprint of the server's certificate, if the error is that it is not trusted.
pub fn find_untrusted_fingerprint(error: &Error) -> Option<CertificateFingerprint> {
    let Error::InvalidCertificate(CertificateError::Other(other)) = error else { return None };
    other.0.downcast_ref::<UntrustedCertificate>().map(|untrusted| untrusted.observed)
}

/// Describes a TLS error for the operator, falling back to rustls's own message.
pub fn describe_tls_error(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(CertificateError::Other(other)) => other.to_string(),
        Error::InvalidMessage(_) => format!("it does not speak TLS on this port ({error})"),
        Error::AlertReceived(AlertDescription::CertificateRequired) => {
            "it requires a client certificate; name it as cert_file, and its key as key_file".to_owned()
        }
        Error::AlertReceived(
            alert @ (AlertDescription::BadCertificate
            | AlertDescription::UnsupportedCertificate
            | AlertDescription::CertificateRevoked
            | AlertDescription::CertificateExpired
            | AlertDescription::CertificateUnknown
            | AlertDescription::UnknownCA),
        ) => format!("it does not trust pitlane's client certificate ({alert:?})"),
        other => other.to_string(),
    }
}
