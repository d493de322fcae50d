//! Where the database is, and how the way there is kept private.

use std::fmt;
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::database_address::{DatabaseAddress, RootCert, SslMode as Mode};
use pitlane_net::tls::{OwnCertificate, Trust};
use rustls::ClientConfig;
use tokio_postgres::Config;
use tokio_postgres::config::{Host, SslMode, TargetSessionAttrs};

use super::super::error::StoreError;

/// A lease lasts so long without being renewed.
pub const LEASE: Duration = Duration::from_secs(15);

/// A database that does not let us in within this is away.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// Where the database is, and who we are there.
#[derive(Clone)]
pub struct PostgresSettings {
    /// `postgres://USER@HOST:PORT/DATABASE`, without a password; several hosts with commas between them.
    pub url: String,
    pub password: Option<String>,
    /// Whom to believe, instead of the machine's authorities or those that the address names.
    pub trust: Option<Trust>,
    /// Shown to a server that asks for one.
    pub certificate: Option<OwnCertificate>,
    /// This life of this process, for people who look at the leases. Must never be used again.
    pub holder: String,
    pub lease: Duration,
}

impl fmt::Debug for PostgresSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The password stays where it is.
        f.debug_struct("PostgresSettings").field("url", &self.url).field("holder", &self.holder).finish()
    }
}

/// The address as it is dialled.
pub(super) struct Dial {
    pub(super) config: Config,
    pub(super) tls: Option<Arc<ClientConfig>>,
}

/// Is this an address that can be used?
///
/// # Errors
/// What to write instead.
pub fn postgres_url(url: &str) -> Result<(), StoreError> {
    parsed(url).map(drop)
}

pub(super) fn dial(settings: &PostgresSettings) -> Result<Dial, StoreError> {
    let (mut config, address) = parsed(&settings.url)?;
    if let Some(password) = &settings.password {
        config.password(password);
    }
    config
        .application_name("pitlane")
        .connect_timeout(CONNECT_MAX)
        .tcp_user_timeout(Duration::from_secs(10))
        .keepalives_idle(Duration::from_secs(30))
        // A standby answers, too, and takes nothing.
        .target_session_attrs(TargetSessionAttrs::ReadWrite);
    let tls = match believed(settings, &address, config.get_hosts())? {
        Some(trust) => {
            let own = own_certificate(settings, &address)?;
            let tls = trust.client_config(own.as_ref()).map_err(|e| StoreError::Address(e.to_string()))?;
            Some(Arc::new(tls))
        }
        None => None,
    };
    config.ssl_mode(if tls.is_some() { SslMode::Require } else { SslMode::Disable });
    Ok(Dial { config, tls })
}

fn parsed(url: &str) -> Result<(Config, DatabaseAddress), StoreError> {
    let refuse = |why: &str| StoreError::Address(why.to_owned());
    let address = DatabaseAddress::parse(url).map_err(StoreError::Address)?;
    let config: Config = address
        .rest
        .parse()
        .map_err(|_| refuse("it is no address of a database; write postgres://USER@HOST:5432/DATABASE"))?;
    if config.get_password().is_some() {
        return Err(refuse(
            "the password does not belong into it; put it into a file and name that as password_file",
        ));
    }
    if config.get_hosts().is_empty() {
        return Err(refuse("it names no host; write postgres://USER@HOST:5432/DATABASE"));
    }
    if config.get_dbname().is_none() {
        return Err(refuse("it names no database; write postgres://USER@HOST:5432/DATABASE"));
    }
    let clear = match address.mode {
        Some(Mode::Disable) => Some("disable"),
        Some(Mode::Allow) => Some("allow"),
        _ if config.get_ssl_mode() == SslMode::Disable => Some("disable"),
        _ => None,
    };
    if let Some(word) = clear.filter(|_| config.get_hosts().iter().any(far)) {
        return Err(refuse(&format!("sslmode={word} would carry everything in the clear; leave it out")));
    }
    Ok((config, address))
}

/// Whose certificate the server must show. `None`: without TLS, which never leaves this machine.
///
/// As libpq has it, but for two things: what `require` and `prefer` leave unchecked is checked beyond this machine, and no file of
/// the user's home directory is read.
fn believed(
    settings: &PostgresSettings,
    address: &DatabaseAddress,
    hosts: &[Host],
) -> Result<Option<Trust>, StoreError> {
    let refuse = |why: &str| StoreError::Address(why.to_owned());
    let any_name = matches!(
        (address.mode, &address.root),
        (Some(Mode::VerifyCa), _) | (Some(Mode::Require), Some(RootCert::File(_)))
    );
    let named = match (&settings.trust, &address.root) {
        (Some(_), Some(_)) => {
            return Err(refuse("sslrootcert and ca_file or fingerprint all say whom to believe; leave one"));
        }
        (Some(Trust::Authorities(pem)), None) if any_name => Some(Trust::AuthoritiesForAnyName(pem.clone())),
        (Some(trust), None) => Some(trust.clone()),
        (None, Some(RootCert::File(path))) if any_name => {
            Some(Trust::AuthoritiesForAnyName(file("sslrootcert", path)?))
        }
        (None, Some(RootCert::File(path))) => Some(Trust::File(path.clone())),
        (None, _) if address.mode == Some(Mode::VerifyCa) => {
            return Err(refuse(
                "sslmode=verify-ca says nothing while every authority counts; name yours with sslrootcert or ca_file, or write \
                 verify-full",
            ));
        }
        (None, Some(RootCert::System)) => Some(Trust::System),
        (None, None) => None,
    };
    let own = address.own.is_some() || settings.certificate.is_some();
    let wanted = named.is_some() || own || address.mode == Some(Mode::VerifyFull);
    let over_sockets = hosts.iter().all(|host| matches!(host, Host::Unix(_)));
    if over_sockets || address.mode == Some(Mode::Disable) || !(wanted || hosts.iter().any(far)) {
        return Ok(None);
    }
    Ok(Some(named.unwrap_or_default()))
}

fn own_certificate(
    settings: &PostgresSettings,
    address: &DatabaseAddress,
) -> Result<Option<OwnCertificate>, StoreError> {
    match (&settings.certificate, &address.own) {
        (Some(_), Some(_)) => {
            Err(StoreError::Address("sslcert and cert_file both name our certificate; leave one".to_owned()))
        }
        (own, None) => Ok(own.clone()),
        (None, Some((chain, key))) => {
            Ok(Some(OwnCertificate { chain: file("sslcert", chain)?, key: file("sslkey", key)? }))
        }
    }
}

fn file(word: &str, path: &Path) -> Result<Vec<u8>, StoreError> {
    let read = std::fs::read(path);
    read.map_err(|why| StoreError::Address(format!("{word}: cannot read {}: {why}", path.display())))
}

/// Beyond this machine.
fn far(host: &Host) -> bool {
    match host {
        Host::Tcp(name) => {
            name != "localhost" && !name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
        }
        Host::Unix(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(url: &str) -> PostgresSettings {
        PostgresSettings {
            url: url.to_owned(),
            password: Some("a b'c".to_owned()),
            trust: None,
            certificate: None,
            holder: "me".to_owned(),
            lease: LEASE,
        }
    }

    #[test]
    fn nothing_leaves_this_machine_in_the_clear() {
        for (url, tls) in [
            ("postgres://pitlane@db.example.org/pitlane", true),
            ("postgres://pitlane@127.0.0.1:5433,db.example.org/pitlane", true),
            ("postgres://pitlane@127.0.0.1:5433/pitlane", false),
            ("postgres://pitlane@localhost/pitlane", false),
            ("host=/run/postgresql user=pitlane dbname=pitlane", false),
            ("postgres://pitlane@db.example.org/pitlane?sslmode=prefer", true),
            ("postgres://pitlane@localhost/pitlane?sslmode=require", false),
            ("postgres://pitlane@localhost/pitlane?sslmode=verify-full", true),
            ("postgres://pitlane@localhost/pitlane?sslrootcert=system", true),
        ] {
            let dial = dial(&settings(url)).expect(url);
            assert_eq!(dial.tls.is_some(), tls, "{url}");
            assert_eq!(dial.config.get_ssl_mode() == SslMode::Require, tls, "{url}");
        }
    }

    #[test]
    fn an_unusable_url_is_refused_with_a_remedy() {
        for (url, want) in [
            ("mysql://db/pitlane", "postgres://USER@HOST"),
            ("postgres://pitlane:secret@db/pitlane", "password_file"),
            ("postgres:///pitlane", "names no host"),
            ("postgres://pitlane@db", "names no database"),
            (
                "postgres://pitlane@db/pitlane?sslmode=disable",
                "sslmode=disable would carry everything in the clear",
            ),
            (
                "postgres://pitlane@db/pitlane?sslmode=allow",
                "sslmode=allow would carry everything in the clear",
            ),
            ("host=db dbname=pitlane sslmode=disable", "in the clear"),
            ("postgres://pitlane@db/pitlane?sslcrl=/crl.pem", "sslcrl cannot be honoured"),
        ] {
            let error = postgres_url(url).expect_err(url).to_string();
            assert!(error.contains(want) && !error.contains("secret"), "{url}: {error}");
        }
        for (url, want) in [
            ("postgres://pitlane@db/pitlane?sslmode=verify-ca", "every authority counts"),
            ("postgres://pitlane@db/pitlane?sslrootcert=/nowhere/ca.pem", "/nowhere/ca.pem cannot be read"),
            (
                "postgres://pitlane@db/pitlane?sslcert=/nowhere/c.pem&sslkey=/nowhere/k.pem",
                "sslcert: cannot read",
            ),
        ] {
            let error = dial(&settings(url)).err().expect(url).to_string();
            assert!(error.contains(want), "{url}: {error}");
        }
        assert!(!format!("{:?}", settings("postgres://pitlane@db/pitlane")).contains("a b'c"));
    }
}
