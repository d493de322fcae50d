//! Reads a BMC's address as a person writes it, and finds the settings with which the login works.

use async_trait::async_trait;
use pitlane_config::{BmcNode, Secret};
use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;
use pitlane_model::text::address::ensure_unambiguous_host;

use crate::LocalBackend;

/// Recent BMCs accept only this one, and older ones only the default.
const RECENT_CIPHER_SUITE: u8 = 17;

/// A BMC's settings without its account.
#[derive(Debug)]
pub(super) struct BmcAddress(BmcNode);

impl BmcAddress {
    /// For an address without a protocol, Redfish comes first, because IPMI protects the password less well.
    pub(super) fn parse_with_any_protocol(text: &str) -> Result<Vec<Self>, &'static str> {
        if text.contains("://") {
            return Ok(vec![Self::parse(text)?]);
        }
        ["https", "ipmi"].iter().map(|scheme| Self::parse(&format!("{scheme}://{text}"))).collect()
    }

    /// An error does not repeat the text, which may hold a password.
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let usage = "write https://ADDRESS for Redfish, or ipmi://ADDRESS for IPMI";
        let (scheme, rest) = text.trim().split_once("://").ok_or(usage)?;
        // A path is dropped: it is that of a page in the BMC's web UI, or /redfish/v1.
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        if rest.contains('@') {
            return Err("write the address without a user and password");
        }
        if host.parse::<http::uri::Authority>().is_err() || host.starts_with(['-', ':']) || host.contains(',') {
            return Err(usage);
        }
        ensure_unambiguous_host(host).map_err(|_| "write an IPv4 address as four numbers without leading zeros")?;
        let mut bmc = BmcNode {
            redfish: None,
            ipmi: None,
            user: String::new(),
            password: Secret::default(),
            ca_pem: None,
            fingerprint: None,
            system: None,
            cipher_suite: None,
            workarounds: Vec::new(),
            power: None,
        };
        let setting = rest.split_once('?').map(|(_, query)| query);
        match (scheme.to_ascii_lowercase().as_str(), setting) {
            ("https", _) => {
                bmc.redfish = Some(format!("https://{host}"));
                bmc.system = setting.and_then(|query| query.strip_prefix("system=")).map(str::to_owned);
            }
            ("ipmi", None) => bmc.ipmi = Some(host.to_owned()),
            ("ipmi", Some(query)) => {
                let flags =
                    query.strip_prefix("workarounds=").ok_or("only ?workarounds=FLAG,FLAG may follow the address")?;
                bmc.ipmi = Some(host.to_owned());
                bmc.workarounds = flags.split(',').map(str::to_owned).collect();
            }
            _ => return Err(usage),
        }
        Ok(Self(bmc))
    }

    pub(super) fn with_account(self, user: &str, password: &str) -> BmcNode {
        BmcNode { user: user.to_owned(), password: Secret(password.to_owned()), ..self.0 }
    }
}

#[async_trait]
pub(super) trait BmcTester: Sync {
    async fn try_login(&self, node: &NodeName, bmc: &BmcNode) -> Result<(), PortError>;

    /// The fingerprint of the certificate at `url`, unless this host's certificate authorities trust it. It sends no
    /// request.
    async fn find_untrusted_fingerprint(&self, url: &str) -> Option<String>;
}

pub(super) struct SystemBmcTester<'a>(pub &'a dyn LocalBackend);

#[async_trait]
impl BmcTester for SystemBmcTester<'_> {
    async fn try_login(&self, node: &NodeName, bmc: &BmcNode) -> Result<(), PortError> {
        self.0.test_bmc_login(node, bmc).await
    }

    async fn find_untrusted_fingerprint(&self, url: &str) -> Option<String> {
        pitlane_net::tls::fetch_untrusted_fingerprint(url).await
    }
}

#[derive(Debug)]
pub(super) enum LoginFailure {
    /// No password was sent. Holds the certificate's fingerprint, for a person to confirm.
    UntrustedCertificate(String),
    /// The BMC has answered, and refuses the account. Holds the reason, for people.
    Refused(String),
    Other(String),
}

/// Returns the settings with which the login worked.
pub(super) async fn test_bmc_login(
    tester: &dyn BmcTester,
    node: &NodeName,
    bmc: BmcNode,
) -> Result<BmcNode, LoginFailure> {
    if let (Some(url), None) = (&bmc.redfish, &bmc.fingerprint)
        && let Some(fingerprint) = tester.find_untrusted_fingerprint(url).await
    {
        return Err(LoginFailure::UntrustedCertificate(fingerprint));
    }
    let why = match tester.try_login(node, &bmc).await {
        Ok(()) => return Ok(bmc),
        Err(why) => why,
    };
    let needs_workaround_hint = bmc.ipmi.is_some() && bmc.workarounds.is_empty();
    let describe = |why: PortError| match why {
        PortError::Refused(_) if needs_workaround_hint => LoginFailure::Refused(format!(
            "{why}; if the account is right, the BMC may need ipmi://ADDRESS?workarounds=opensesspriv"
        )),
        PortError::Refused(_) => LoginFailure::Refused(why.to_string()),
        why => LoginFailure::Other(why.to_string()),
    };
    // A refused password is not sent again, because BMCs lock an account after a few attempts.
    if bmc.ipmi.is_some() && matches!(why, PortError::Unreachable(_) | PortError::BadResponse(_)) {
        let recent = BmcNode { cipher_suite: Some(RECENT_CIPHER_SUITE), ..bmc };
        match tester.try_login(node, &recent).await {
            Ok(()) => return Ok(recent),
            Err(refusal @ PortError::Refused(_)) => return Err(describe(refusal)),
            Err(_) => {}
        }
    }
    Err(describe(why))
}
