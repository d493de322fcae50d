//! Encrypts what a provider needs to renew a session, such as a refresh token, with the session's secret. Only the
//! browser holds that secret, so the store and its backups contain nothing that a provider would accept.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use pitlane_ports::{SignInSecret, random_hex};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;

pub(super) fn seal_renewal(session_secret: &str, renewal: &SignInSecret) -> SignInSecret {
    let salt = random_hex::<16>();
    let mut bytes = renewal.0.clone().into_bytes();
    let (key, nonce) = derive_key(session_secret, &salt);
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes).expect("only gigabytes are too long to encrypt");
    SignInSecret(format!("{salt}.{}", BASE64_STANDARD.encode(bytes)))
}

/// Returns `None` if `sealed` was altered or belongs to another session.
pub(super) fn open_renewal(session_secret: &str, sealed: &SignInSecret) -> Option<SignInSecret> {
    let (salt, encoded) = sealed.0.split_once('.')?;
    let mut bytes = BASE64_STANDARD.decode(encoded).ok()?;
    let (key, nonce) = derive_key(session_secret, salt);
    let plain = key.open_in_place(nonce, Aad::empty(), &mut bytes).ok()?;
    String::from_utf8(plain.to_vec()).ok().map(SignInSecret)
}

/// Each salt gives a key that encrypts only one text, so the nonce can be constant.
fn derive_key(session_secret: &str, salt: &str) -> (LessSafeKey, Nonce) {
    let bytes = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, session_secret.as_bytes()), salt.as_bytes());
    let key = UnboundKey::new(&CHACHA20_POLY1305, bytes.as_ref()).expect("SHA-256 has the length of the key");
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; NONCE_LEN]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_sessions_own_secret_opens_a_renewal() {
        let renewal = SignInSecret("refresh-token".to_owned());
        let sealed = seal_renewal("secret", &renewal);
        assert_ne!(sealed.0, seal_renewal("secret", &renewal).0);
        assert_eq!(open_renewal("secret", &sealed), Some(renewal.clone()));
        assert_eq!((open_renewal("another", &sealed), open_renewal("secret", &renewal)), (None, None));
    }
}
