//! Asks whether the service listens on the network, under which name, and with which certificate.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::Path;

use pitlane_config::{ClusterConfig, ServerCertificate, read_server_certificate};
use pitlane_model::message::{Message, message};
use pitlane_model::time::Time;
use tokio::net::lookup_host;
use tokio::process::Command;

use super::relay::parse_host_and_port;
use crate::exit::{CliError, CliExit};
use crate::init::config_dir::ConfigDir;
use crate::init::questions::{CERTIFICATE, CERTIFICATE_KEY, FOREIGN_HOST_NAME, HOST_NAME, LISTEN, NONE, is_none};
use crate::init::terminal::Questions;

pub(super) const CERTIFICATE_FILE: &str = "tls.pem";
pub(super) const KEY_FILE: &str = "secrets/tls.key";
/// Browsers warn of such a certificate whatever its dates, so an early end would only add work.
const CERTIFICATE_YEARS: i32 = 10;

#[derive(Clone)]
pub(super) struct NetworkSetup {
    pub listen: SocketAddr,
    pub public_url: String,
    /// `None` if the configuration has one.
    pub certificate: Option<ServerCertificate>,
}

/// Returns `None` if the service stays on loopback.
pub(super) async fn ask_for_listener(
    config: &ClusterConfig,
    config_dir: &ConfigDir,
    questions: &mut dyn Questions,
) -> Result<Option<NetworkSetup>, CliError> {
    let mut listen = config.http.listen;
    if listen.ip().is_loopback() && !questions.ask_choice(&LISTEN, Message::new()).await {
        return Ok(None);
    }

    let host = ask_for_host(propose_host(config).await, questions).await?;
    if listen.ip().is_loopback() {
        let has_ipv6 = resolve(&host).await.iter().any(|address| address.is_ipv6() && !address.is_loopback());
        listen.set_ip(if has_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() });
    }
    let certificate = match config.http.tls {
        Some(_) => None,
        None => Some(ask_for_certificate(&host, config_dir, questions).await?),
    };

    let host = if host.contains(':') { format!("[{host}]") } else { host };
    Ok(Some(NetworkSetup { listen, public_url: format!("https://{host}:{}", listen.port()), certificate }))
}

async fn ask_for_host(proposal: Option<String>, questions: &mut dyn Questions) -> Result<String, CliError> {
    loop {
        let typed = questions.ask_line(HOST_NAME.prompt, proposal.as_deref()).await?;
        let Some((host, None)) = parse_host_and_port(typed.trim_start_matches("https://").trim_end_matches('/')) else {
            questions.object("write a name such as watch1.example.org, without a port");
            continue;
        };
        if host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback() || ip.is_unspecified()) {
            questions.object("other hosts do not reach this one there");
            continue;
        }

        // Behind a NAT or with split DNS, the right name leads elsewhere from here.
        let is_own = resolve(&host).await.into_iter().any(is_own_address);
        if is_own || questions.ask_choice(&FOREIGN_HOST_NAME, Message::new()).await {
            return Ok(host);
        }
    }
}

/// The host's full name if it leads to one of its addresses on a network, or else its address towards the cluster.
async fn propose_host(config: &ClusterConfig) -> Option<String> {
    let output = Command::new("hostname").arg("-f").output().await.ok();
    let name = output.and_then(|output| String::from_utf8(output.stdout).ok()).unwrap_or_default();
    let name = name.trim();
    if name.contains('.') && resolve(name).await.into_iter().any(|ip| !ip.is_loopback() && is_own_address(ip)) {
        return Some(name.to_owned());
    }

    let url: http::Uri = config.proxmox.as_ref()?.endpoints.first()?.url.parse().ok()?;
    let node = *resolve(url.host()?.trim_matches(['[', ']'])).await.first()?;
    // Connecting a UDP socket only chooses the route.
    let socket = UdpSocket::bind(if node.is_ipv6() { "[::]:0" } else { "0.0.0.0:0" }).ok()?;
    socket.connect((node, 1)).ok()?;
    Some(socket.local_addr().ok()?.ip()).filter(|ip| !ip.is_loopback()).map(|ip| ip.to_string())
}

async fn resolve(host: &str) -> Vec<IpAddr> {
    lookup_host((host, 0)).await.into_iter().flatten().map(|address| address.ip()).collect()
}

fn is_own_address(address: IpAddr) -> bool {
    UdpSocket::bind((address, 0)).is_ok()
}

async fn ask_for_certificate(
    host: &str,
    config_dir: &ConfigDir,
    questions: &mut dyn Questions,
) -> Result<ServerCertificate, CliError> {
    let own_file = config_dir.path(CERTIFICATE_FILE);
    let own_key = config_dir.path(KEY_FILE);
    // Enter must not replace a certificate that somebody has put there.
    let [mut file, mut key] = if own_file.exists() {
        [&own_file, &own_key].map(|path| path.display().to_string())
    } else {
        [NONE.to_owned(), String::new()]
    };

    questions.explain(&CERTIFICATE);
    loop {
        file = questions.ask_line(CERTIFICATE.prompt, Some(&file)).await?;
        if is_none(&file) {
            return generate_certificate(host);
        }
        key = questions.ask_line(CERTIFICATE_KEY.prompt, Some(key.as_str()).filter(|key| !key.is_empty())).await?;

        match read_server_certificate(Path::new(&file), Path::new(&key), host) {
            Ok(certificate) => {
                questions.print_line(message!(
                    "pitlane uses copies. After a renewal, replace {} and {}, and run [$ systemctl reload pitlane]",
                    own_file.display().to_string(),
                    own_key.display().to_string()
                ));
                return Ok(certificate);
            }
            Err(why) => questions.object(&why),
        }
    }
}

fn generate_certificate(host: &str) -> Result<ServerCertificate, CliError> {
    let failed = |why: rcgen::Error| CliError::new(CliExit::Failed, format!("no certificate can be made: {why}"));
    let year = i32::from(Time::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).year());

    let mut parameters = rcgen::CertificateParams::new([host.to_owned()]).map_err(failed)?;
    parameters.distinguished_name.push(rcgen::DnType::CommonName, host);
    parameters.extended_key_usages = vec![rcgen::ExtendedKeyUsagePurpose::ServerAuth];
    parameters.not_before = rcgen::date_time_ymd(year - 1, 12, 31);
    parameters.not_after = rcgen::date_time_ymd(year + CERTIFICATE_YEARS, 12, 31);

    let key = rcgen::KeyPair::generate().map_err(failed)?;
    let chain = parameters.self_signed(&key).map_err(failed)?.pem();
    Ok(ServerCertificate { chain, key: key.serialize_pem() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::terminal::ScriptedAnswers;

    #[tokio::test]
    async fn a_certificate_must_be_for_the_name_and_belong_to_its_key() {
        let dir = tempfile::tempdir().expect("a directory");
        let config_dir = ConfigDir::for_current_user(dir.path());
        let save = |host: &str| {
            let certificate = generate_certificate(host).expect("a certificate");
            config_dir.write_file(&format!("{host}.pem"), &certificate.chain, false).expect("ours");
            config_dir.write_file(&format!("{host}.key"), &certificate.key, true).expect("ours");
            certificate
        };
        let right = save("watch1");
        save("other");

        let typed = "@/none.pem|@/other.key|@/other.pem||@/watch1.pem|||@/watch1.key";
        let mut answers = ScriptedAnswers::new(&typed.replace('@', &dir.path().display().to_string()));
        let taken = ask_for_certificate("watch1", &config_dir, &mut answers).await.expect("no Ctrl-C");

        assert_eq!((taken.chain.trim(), taken.key.trim()), (right.chain.trim(), right.key.trim()));
        let shown = answers.shown.join("\n");
        for objection in ["cannot read", "browsers would refuse", "belongs to another certificate"] {
            assert!(shown.contains(objection), "{objection} is not in\n{shown}");
        }
    }

    #[tokio::test]
    async fn an_address_of_another_host_needs_a_yes() {
        let mut answers = ScriptedAnswers::new("localhost|192.0.2.99:80|192.0.2.98||https://192.0.2.99/|y");
        assert_eq!(ask_for_host(None, &mut answers).await.ok().as_deref(), Some("192.0.2.99"));
    }
}
