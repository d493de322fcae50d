//! The certificate that `init` makes for the web UI. A phone can trust only an authority, and Apple's accept a server's
//! certificate only if it lasts at most 825 days. So `init` makes a lasting authority for this one host, and renews the
//! certificate below it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{Span, ToSpan as _};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_net::tls::read_certificate_expiry;
use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, NameConstraints,
};

use super::config_dir::ConfigDir;
use crate::exit::{CliError, CliExit};

pub(super) const CERTIFICATE_FILE: &str = "tls.pem";
pub(super) const KEY_FILE: &str = "secrets/tls.key";
pub(super) const AUTHORITY_FILE: &str = "tls-authority.pem";
const AUTHORITY_KEY_FILE: &str = "secrets/tls-authority.key";

const CERTIFICATE_DAYS: i32 = 820;
const AUTHORITY_YEARS: i32 = 20;
/// So early that the `init` of an ordinary upgrade renews it.
const RENEW_BEFORE: Period = Period::hours(640 * 24);

/// A file's name in the configuration's directory, and its text. Those in `secrets` are only for the service.
pub(super) type NewFile = (String, String);

/// The files of a new authority and its certificate, in the order in which they are to be written.
pub(super) fn make_certificate(host: &str, dir: &ConfigDir, now: Time) -> Result<Vec<NewFile>, CliError> {
    // With the same key, no moment has a key and a certificate that do not belong together.
    let key = read_key(dir, KEY_FILE).or_else(|_| KeyPair::generate()).map_err(explain_failure)?;
    let authority_key = KeyPair::generate().map_err(explain_failure)?;
    let authority = describe_authority(host, now).self_signed(&authority_key).map_err(explain_failure)?.pem();
    let chain = issue_certificate(host, &key, &authority_key, now).map_err(explain_failure)? + &authority;

    let files = [
        (AUTHORITY_KEY_FILE, authority_key.serialize_pem()),
        (AUTHORITY_FILE, authority),
        (KEY_FILE, key.serialize_pem()),
        (CERTIFICATE_FILE, chain),
    ];
    Ok(files.map(|(name, text)| (name.to_owned(), text)).into())
}

pub(super) fn is_made_by_init(dir: &ConfigDir) -> bool {
    match [AUTHORITY_FILE, CERTIFICATE_FILE].map(|file| dir.read_file_if_present(file)) {
        [Ok(authority), Ok(chain)] => !authority.is_empty() && chain.ends_with(&authority),
        _ => false,
    }
}

/// Returns whether it was renewed.
pub(super) fn renew_certificate_if_due(host: &str, dir: &ConfigDir, now: Time) -> Result<bool, CliError> {
    if !is_made_by_init(dir) {
        return Ok(false);
    }
    let end = read_certificate_expiry(&dir.read_file_if_present(CERTIFICATE_FILE)?);
    if end.is_some_and(|end| end > time_after(now, RENEW_BEFORE.0)) {
        return Ok(false);
    }

    let issue = || issue_certificate(host, &read_key(dir, KEY_FILE)?, &read_key(dir, AUTHORITY_KEY_FILE)?, now);
    let chain = issue().map_err(explain_failure)? + &dir.read_file_if_present(AUTHORITY_FILE)?;
    dir.write_file(CERTIFICATE_FILE, &chain, false).map(|()| true)
}

fn read_key(dir: &ConfigDir, file: &str) -> Result<KeyPair, rcgen::Error> {
    KeyPair::from_pem(&dir.read_file_if_present(file).unwrap_or_default())
}

/// It can vouch for no other host, so a stolen key gives nobody a way into the phones that trust it.
fn describe_authority(host: &str, now: Time) -> CertificateParams {
    let network = |address: IpAddr, bits| GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, bits));
    let constraints = match host.parse() {
        Ok(address) => NameConstraints {
            permitted_subtrees: vec![
                network(address, if address.is_ipv4() { 32 } else { 128 }),
                GeneralSubtree::DnsName("invalid".to_owned()),
            ],
            excluded_subtrees: Vec::new(),
        },
        Err(_) => NameConstraints {
            permitted_subtrees: vec![GeneralSubtree::DnsName(host.to_owned())],
            excluded_subtrees: vec![network(Ipv4Addr::UNSPECIFIED.into(), 0), network(Ipv6Addr::UNSPECIFIED.into(), 0)],
        },
    };

    let mut authority = CertificateParams::default();
    authority.distinguished_name.push(DnType::CommonName, format!("pitlane on {host}"));
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    authority.name_constraints = Some(constraints);
    set_validity(&mut authority, now, AUTHORITY_YEARS.years());
    authority
}

fn issue_certificate(host: &str, key: &KeyPair, authority_key: &KeyPair, now: Time) -> Result<String, rcgen::Error> {
    let mut certificate = CertificateParams::new([host.to_owned()])?;
    certificate.distinguished_name.push(DnType::CommonName, "pitlane");
    certificate.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    certificate.use_authority_key_identifier_extension = true;
    // The library derives it from the key, and Firefox refuses a serial number that is used twice.
    certificate.serial_number = Some(now.as_second().unsigned_abs().into());
    set_validity(&mut certificate, now, CERTIFICATE_DAYS.days());

    let issuer = Issuer::new(describe_authority(host, now), authority_key);
    Ok(certificate.signed_by(key, &issuer)?.pem())
}

fn set_validity(certificate: &mut CertificateParams, now: Time, length: Span) {
    let to_time =
        |day: Date| rcgen::date_time_ymd(day.year().into(), day.month().unsigned_abs(), day.day().unsigned_abs());
    let yesterday = TimeZone::UTC.to_datetime(now).date().saturating_sub(1.day());
    certificate.not_before = to_time(yesterday);
    certificate.not_after = to_time(yesterday.saturating_add(length));
}

fn explain_failure(why: rcgen::Error) -> CliError {
    CliError::new(CliExit::Failed, format!("no certificate can be made in {CERTIFICATE_FILE}: {why}"))
}

#[cfg(test)]
mod tests {
    use pitlane_model::time::{age_at, time_before};

    use super::*;

    #[test]
    fn a_certificate_lasts_as_long_as_phones_allow_and_is_renewed_below_the_same_authority() {
        let dir = tempfile::tempdir().expect("a directory");
        let dir = ConfigDir::for_current_user(dir.path());
        let read = |file| dir.read_file_if_present(file).expect("ours");
        let now = Time::now();
        let made_at = time_before(now, Period::hours(365 * 24).0);
        for (file, text) in make_certificate("watch1", &dir, made_at).expect("a certificate") {
            dir.write_file(&file, &text, false).expect("ours");
        }
        let authority = read(AUTHORITY_FILE);

        assert_eq!(renew_certificate_if_due("watch1", &dir, made_at), Ok(false));
        assert_eq!(renew_certificate_if_due("watch1", &dir, now), Ok(true));

        let days = age_at(read_certificate_expiry(&read(CERTIFICATE_FILE)).expect("an end"), now).as_secs() / 86_400;
        assert!((800..824).contains(&days), "{days}");
        assert!(read(CERTIFICATE_FILE).ends_with(&authority));

        dir.write_file(CERTIFICATE_FILE, "the operator's own", false).expect("ours");
        assert_eq!(renew_certificate_if_due("watch1", &dir, now), Ok(false));
    }
}
