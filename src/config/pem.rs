//! Validates certificates and keys when the configuration is read. Otherwise a bad one would be noticed only when TLS
//! or ssh needs it.

use std::path::Path;

use rustls::RootCertStore;
use rustls::client::verify_server_name;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;

pub(crate) const CERTIFICATE_BEGIN: &str = "-----BEGIN CERTIFICATE-----";
/// The first line of an OpenSSH private key. OpenSSH needs this line and `SSH_END` exactly so, with Unix line endings.
const SSH_BEGIN: &str = "-----BEGIN OPENSSH PRIVATE KEY-----\n";
const SSH_END: &str = "\n-----END OPENSSH PRIVATE KEY-----\n";
/// The Base64 prefix of every OpenSSH key without a passphrase: the format's name and the cipher `none`.
const SSH_UNENCRYPTED_PREFIX: &str = "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU";

/// A certificate with its chain, and its private key, both in PEM.
#[derive(Clone)]
pub struct ServerCertificate {
    pub chain: String,
    pub key: String,
}

/// Reads the two files for a listener that is reached as `host`.
///
/// # Errors
/// A file cannot be used, the two do not belong together, or the certificate is for other names.
pub fn read_server_certificate(chain_file: &Path, key_file: &Path, host: &str) -> Result<ServerCertificate, String> {
    let chain = super::files::read_pem(chain_file)?;
    validate_certificate_chain_returning_warning(&chain, chain_file)?;
    let key = super::files::read_pem(key_file)?;
    validate_private_key(&key, key_file)?;
    validate_key_pair(&chain, &key)?;

    let leaf = CertificateDer::from_pem_slice(chain.as_bytes()).map_err(|why| why.to_string())?;
    let name = ServerName::try_from(host).map_err(|why| format!("{host}: {why}"))?;
    let verified = ParsedCertificate::try_from(&leaf).and_then(|leaf| verify_server_name(&leaf, &name));
    verified.map_err(|why| format!("browsers would refuse {} for {host}: {why}", chain_file.display()))?;
    Ok(ServerCertificate { chain, key })
}

/// # Errors
/// `pem` holds no certificate, or one that cannot be parsed.
pub(crate) fn validate_certificates(pem: &str, file: &Path) -> Result<(), String> {
    let shown = file.display();
    let mut found = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
        let added = certificate
            .map_err(|why| why.to_string())
            .and_then(|certificate| found.add(certificate).map_err(|why| why.to_string()));
        added.map_err(|why| format!("{shown} holds a certificate that cannot be read: {why}; copy it again"))?;
    }
    if found.is_empty() {
        return Err(format!(
            "{shown} holds no certificate; it must be PEM (from DER: openssl x509 -inform der -in FILE -out FILE.pem)"
        ));
    }
    Ok(())
}

/// Validates pitlane's own certificate and its chain. A problem with a later certificate is returned as a warning,
/// because clients may not need it.
///
/// # Errors
/// The first certificate is missing or cannot be parsed.
pub(crate) fn validate_certificate_chain_returning_warning(pem: &str, file: &Path) -> Result<Option<String>, String> {
    let Err(why) = validate_certificates(pem, file) else { return Ok(None) };
    let second = pem.match_indices(CERTIFICATE_BEGIN).nth(1).map_or(pem.len(), |(at, _)| at);
    validate_certificates(&pem[..second], file).map(|()| Some(why))
}

/// # Errors
/// `pem` holds no readable private key, or one that needs a passphrase.
pub(crate) fn validate_private_key(pem: &str, file: &Path) -> Result<(), String> {
    let shown = file.display();
    if pem.contains("-----BEGIN ENCRYPTED PRIVATE KEY") || pem.contains("Proc-Type: 4,ENCRYPTED") {
        return Err(format!("{shown} is locked with a password; write the key without one"));
    }
    match PrivateKeyDer::from_pem_slice(pem.as_bytes()) {
        Ok(_) => Ok(()),
        Err(rustls::pki_types::pem::Error::NoItemsFound) => {
            Err(format!("{shown} holds no private key; it must be PEM"))
        }
        Err(why) => Err(format!("{shown} holds a private key that cannot be read: {why}; copy it again")),
    }
}

/// # Errors
/// The key belongs to another certificate, or TLS does not support its type.
pub(crate) fn validate_key_pair(certificates: &str, key: &str) -> Result<(), String> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificates.as_bytes()).collect();
    // An unparsable certificate or key was already reported at its own setting.
    let (Ok(chain), Ok(key)) = (chain, PrivateKeyDer::from_pem_slice(key.as_bytes())) else { return Ok(()) };
    #[expect(deprecated, reason = "deny.toml says why the provider is ring")]
    let provider = ring::default_provider();
    match CertifiedKey::from_der(chain, key, &provider) {
        Ok(_) => Ok(()),
        Err(rustls::Error::InconsistentKeys(_)) => {
            Err("this key belongs to another certificate; name the two that were made together".to_owned())
        }
        Err(why) => Err(format!("TLS cannot use this key: {why}")),
    }
}

/// Validates a private key by the rules of ssh, which are stricter than those of TLS.
///
/// # Errors
/// Explains why ssh would reject the key; ssh itself only says "error in libcrypto".
pub(crate) fn validate_ssh_key(text: &str, file: &Path) -> Result<(), String> {
    let shown = file.display();
    if text.starts_with("PuTTY-User-Key-File") {
        return Err(format!("{shown} is PuTTY's; write it for OpenSSH: puttygen FILE -O private-openssh -o KEY"));
    }
    let Some(at) = text.find(SSH_BEGIN.trim_end()) else {
        let public = text.starts_with("ssh-") || text.starts_with("ecdsa-");
        let hint = if public { "; this is the public half, name the file without .pub" } else { "" };
        return validate_private_key(text, file).map_err(|why| format!("{why}{hint}"));
    };
    let wrong = if text.contains('\r') {
        "has the line ends of Windows, with which ssh refuses it; write it with plain ones: sed -i 's/\\r$//' FILE"
    } else if at > 0 {
        "has something before its first line, with which ssh refuses it; copy the key again"
    } else if !text.ends_with('\n') {
        "lacks the end of its last line, without which ssh refuses it: echo >> FILE"
    } else if !text.starts_with(SSH_BEGIN) || !text.contains(SSH_END) {
        "is not a complete key; copy it again, with its first and its last line"
    } else if !text[SSH_BEGIN.len()..].starts_with(SSH_UNENCRYPTED_PREFIX) {
        "is locked with a passphrase, which a service cannot type; take it off: ssh-keygen -p -f FILE"
    } else {
        return Ok(());
    };
    Err(format!("{shown} {wrong}"))
}
