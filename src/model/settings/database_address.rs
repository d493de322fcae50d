//! Parses the TLS parameters of a PostgreSQL URL as libpq does: `?sslmode=verify-full&sslrootcert=/etc/pitlane/ca.pem`.

use std::path::PathBuf;

use percent_encoding::percent_decode_str;

/// The value of the `sslmode` parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SslMode {
    Disable,
    Allow,
    Prefer,
    Require,
    /// The certificate must be signed by a trusted authority, but its name is not checked.
    VerifyCa,
    VerifyFull,
}

const MODES: [(&str, SslMode); 6] = [
    ("disable", SslMode::Disable),
    ("allow", SslMode::Allow),
    ("prefer", SslMode::Prefer),
    ("require", SslMode::Require),
    ("verify-ca", SslMode::VerifyCa),
    ("verify-full", SslMode::VerifyFull),
];

/// Parameters that do not concern TLS and are passed on to the database client.
const NON_TLS_PARAMETERS: [&str; 16] = [
    "user",
    "password",
    "dbname",
    "options",
    "application_name",
    "host",
    "hostaddr",
    "port",
    "connect_timeout",
    "tcp_user_timeout",
    "keepalives",
    "keepalives_idle",
    "keepalives_interval",
    "keepalives_retries",
    "target_session_attrs",
    "load_balance_hosts",
];

/// The value of the `sslrootcert` parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RootCert {
    /// The system's certificate authorities.
    System,
    File(PathBuf),
}

/// A PostgreSQL URL with its TLS parameters separated out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DatabaseAddress {
    /// The URL without its TLS parameters.
    pub url_without_tls: String,
    pub mode: Option<SslMode>,
    pub root: Option<RootCert>,
    /// The client certificate and key (`sslcert` and `sslkey`).
    pub client_identity: Option<(PathBuf, PathBuf)>,
}

impl DatabaseAddress {
    /// Parses a PostgreSQL URL and separates out its TLS parameters.
    ///
    /// # Errors
    /// Lists every parameter that cannot be honoured, with what to write instead.
    pub fn parse(url: &str) -> Result<Self, String> {
        let Some((before, query)) = url.split_once('?').filter(|(before, _)| before.contains("://")) else {
            return Ok(Self { url_without_tls: url.to_owned(), ..Self::default() });
        };
        let mut address = Self::default();
        let mut rest = Vec::new();
        let mut wrong = Vec::new();
        let mut cert = None;
        let mut key = None;
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let value = percent_decode_str(value).decode_utf8_lossy().into_owned();
            let mut file = || {
                if value.starts_with('/') {
                    Some(PathBuf::from(&value))
                } else {
                    wrong.push(format!("{name}={value} is not an absolute path; start it with /"));
                    None
                }
            };
            match name {
                "sslmode" => match MODES.iter().find(|(word, _)| *word == value) {
                    Some((_, mode)) => address.mode = Some(*mode),
                    None => {
                        let known: Vec<&str> = MODES.iter().map(|(word, _)| *word).collect();
                        wrong.push(format!("sslmode={value} is not known; write one of {}", known.join(", ")));
                    }
                },
                "sslrootcert" if value == "system" => address.root = Some(RootCert::System),
                "sslrootcert" => address.root = file().map(RootCert::File),
                "sslcert" => cert = file(),
                "sslkey" => key = file(),
                // The next three parameters are accepted and ignored if their values match what pitlane does anyway.
                "gssencmode" if value != "require" => {}
                "sslnegotiation" if value == "postgres" => {}
                "channel_binding" if value != "require" => {}
                _ if NON_TLS_PARAMETERS.contains(&name) => rest.push(pair),
                _ => wrong.push(format!("{name} cannot be honoured by pitlane; leave it out")),
            }
        }
        match (cert, key) {
            (Some(cert), Some(key)) => address.client_identity = Some((cert, key)),
            (None, None) => {}
            _ if wrong.is_empty() => wrong.push("sslcert and sslkey need each other".to_owned()),
            _ => {}
        }
        if !wrong.is_empty() {
            return Err(wrong.join("; "));
        }
        address.url_without_tls =
            if rest.is_empty() { before.to_owned() } else { format!("{before}?{}", rest.join("&")) };
        Ok(address)
    }

    /// The certificate and key files that the URL names, each with its parameter.
    pub fn tls_files_by_url_parameter(&self) -> impl Iterator<Item = (&'static str, &PathBuf)> {
        let root = match &self.root {
            Some(RootCert::File(path)) => Some(("sslrootcert", path)),
            _ => None,
        };
        let own = self.client_identity.iter().flat_map(|(cert, key)| [("sslcert", cert), ("sslkey", key)]);
        root.into_iter().chain(own)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_parameters_are_removed_from_the_address() {
        let url = "postgres://a@db/p?sslmode=verify-full&connect_timeout=3&sslrootcert=%2Fetc%2Fca%20x.pem\
                   &sslcert=/c.pem&sslkey=/k.pem&gssencmode=disable";
        let address = DatabaseAddress::parse(url).expect("as libpq has it");
        assert_eq!(address.url_without_tls, "postgres://a@db/p?connect_timeout=3");
        assert_eq!(address.mode, Some(SslMode::VerifyFull));
        assert_eq!(address.root, Some(RootCert::File("/etc/ca x.pem".into())));
        assert_eq!(address.client_identity, Some(("/c.pem".into(), "/k.pem".into())));
        let plain = DatabaseAddress::parse("postgres://a@db/p?sslmode=require").expect("as libpq has it");
        assert_eq!(plain.url_without_tls, "postgres://a@db/p");
    }

    #[test]
    fn what_cannot_be_honoured_is_named_all_at_once() {
        let url = "postgres://a@db/p?sslmode=full&sslcrl=/x&sslrootcert=ca.pem&channel_binding=require";
        let message = DatabaseAddress::parse(url).expect_err("four mistakes");
        for part in [
            "sslmode=full is not known",
            "verify-full",
            "sslcrl cannot",
            "ca.pem is not an absolute path",
            "channel_binding",
        ] {
            assert!(message.contains(part), "{part} is not in {message}");
        }
        let message = DatabaseAddress::parse("postgres://a@db/p?sslcert=/c.pem").expect_err("no key");
        assert!(message.contains("need each other"), "{message}");
    }
}
