//! Asks whether the service listens on the network, under which name, and with which certificate.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};
use std::path::Path;

use pitlane_config::{ClusterConfig, read_server_certificate};
use pitlane_model::message::{Message, message};
use pitlane_model::time::Time;
use serde_json::{Value, json};
use tokio::net::lookup_host;
use tokio::process::Command;

use super::relay::parse_host_and_port;
use super::{AnsweredPart, CurrentConfig};
use crate::exit::CliError;
use crate::init::config_dir::ConfigDir;
use crate::init::own_certificate::{
    AUTHORITY_FILE, CERTIFICATE_FILE, KEY_FILE, NewFile, is_made_by_init, make_certificate,
};
use crate::init::questions::{CERTIFICATE, CERTIFICATE_KEY, FOREIGN_HOST_NAME, HOST_NAME, LISTEN, NONE, is_none};
use crate::init::terminal::Questions;

/// A brief dialogue takes this host's name and a certificate of pitlane's own, and says so in its one question.
pub(super) async fn ask_for_listener(
    current: &CurrentConfig,
    config_dir: &ConfigDir,
    is_brief: bool,
    questions: &mut dyn Questions,
) -> Result<AnsweredPart, CliError> {
    let config = &current.loaded;
    let mut part = AnsweredPart::default();
    let earlier_host = find_public_host(config);
    if let (Some(url), None) = (&config.http.public_url, &earlier_host) {
        questions.print_line(message!("\nThe web UI stays at {url}."));
        return Ok(part);
    }

    let mut listen = config.http.listen;
    let proposal = if earlier_host.is_some() { earlier_host.clone() } else { propose_host(config).await };
    let place = proposal.iter().map(|host| message!(" Its address is then {}.", format_url(host, listen.port())));
    let choice = LISTEN.with_default(!listen.ip().is_loopback());
    let mut public_url = None;
    if questions.ask_choice(&choice, place.collect::<Message>()).await {
        let host = match proposal {
            Some(host) if is_brief => host,
            proposal => ask_for_host(proposal, questions).await?,
        };
        if listen.ip().is_loopback() {
            let has_ipv6 = resolve(&host).await.iter().any(|address| address.is_ipv6() && !address.is_loopback());
            listen.set_ip(if has_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() });
        }
        if config.http.tls.as_ref().is_none_or(|tls| tls.cert.ends_with(CERTIFICATE_FILE)) {
            part.files = choose_certificate(&host, config_dir, is_brief, questions).await?;
        }
        if is_made_by_init(config_dir) && part.files.iter().any(|(name, _)| name == AUTHORITY_FILE) {
            questions.print_line(message!(
                "The new name needs a new {AUTHORITY_FILE}, which browsers and phones have to trust anew."
            ));
        }
        if config.http.tls.is_none() {
            part.change_setting("http.tls", &Value::Null, json!({"cert": CERTIFICATE_FILE, "key": KEY_FILE}));
        }
        public_url = Some(format_url(&host, listen.port()));
    } else if !listen.ip().is_loopback() {
        listen.set_ip(Ipv4Addr::LOCALHOST.into());
        let tls = &current.written["http"]["tls"];
        if is_made_by_init(config_dir) && tls.as_object().is_some_and(|keys| keys.len() == 2) {
            part.change_setting("http.tls", tls, Value::Null);
        }
        questions.print_line("The links to job sheets in open tickets will no longer work.".into());
    }

    part.change_setting("http.listen", &json!(config.http.listen.to_string()), json!(listen.to_string()));
    part.change_setting("http.public_url", &json!(config.http.public_url), json!(public_url));
    Ok(part)
}

/// The host in `http.public_url`, if that is an address as `init` writes it, and not that of a proxy.
pub(in crate::init) fn find_public_host(config: &ClusterConfig) -> Option<String> {
    let url = config.http.public_url.as_ref().filter(|_| config.http.tls.is_some())?;
    let (host, _) = parse_host_and_port(url.strip_prefix("https://")?)?;
    (format_url(&host, config.http.listen.port()) == *url).then_some(host)
}

fn format_url(host: &str, port: u16) -> String {
    if host.contains(':') { format!("https://[{host}]:{port}") } else { format!("https://{host}:{port}") }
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

/// Returns the files that are to be written.
async fn choose_certificate(
    host: &str,
    config_dir: &ConfigDir,
    is_brief: bool,
    questions: &mut dyn Questions,
) -> Result<Vec<NewFile>, CliError> {
    let own_file = config_dir.path(CERTIFICATE_FILE);
    let own_key = config_dir.path(KEY_FILE);
    let is_usable = read_server_certificate(&own_file, &own_key, host).is_ok();
    // Enter must not replace a certificate that somebody has put there.
    let is_operators = own_file.exists() && !is_made_by_init(config_dir);
    let keep_or_make =
        || if is_usable && !is_operators { Ok(Vec::new()) } else { make_certificate(host, config_dir, Time::now()) };
    if is_brief && !is_operators {
        return keep_or_make();
    }

    let mut file = if is_operators { own_file.display().to_string() } else { NONE.to_owned() };
    let mut key = is_operators.then(|| own_key.display().to_string());
    questions.explain(&CERTIFICATE);
    loop {
        file = questions.ask_line(CERTIFICATE.prompt, Some(&file)).await?;
        if is_none(&file) {
            return keep_or_make();
        }
        if Path::new(&file) == own_file && is_usable {
            return Ok(Vec::new());
        }
        let typed_key = questions.ask_line(CERTIFICATE_KEY.prompt, key.as_deref()).await?;
        let key = key.insert(typed_key);

        match read_server_certificate(Path::new(&file), Path::new(key), host) {
            Ok(certificate) => {
                questions.print_line(message!(
                    "pitlane uses copies. After a renewal, replace {} and {}, and run [$ systemctl reload pitlane]",
                    own_file.display().to_string(),
                    own_key.display().to_string()
                ));
                return Ok(vec![
                    (KEY_FILE.to_owned(), certificate.key),
                    (CERTIFICATE_FILE.to_owned(), certificate.chain),
                ]);
            }
            Err(why) => questions.object(&why),
        }
    }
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
            let made = make_certificate(host, &config_dir, Time::now()).expect("a certificate");
            let [.., (_, key), (_, chain)] = &made[..] else { panic!("no key and chain") };
            config_dir.write_file(&format!("{host}.pem"), chain, false).expect("ours");
            config_dir.write_file(&format!("{host}.key"), key, true).expect("ours");
            [key.trim().to_owned(), chain.trim().to_owned()]
        };
        let right = save("watch1");
        save("other");

        let typed = "@/none.pem|@/other.key|@/other.pem||@/watch1.pem|||@/watch1.key";
        let mut answers = ScriptedAnswers::new(&typed.replace('@', &dir.path().display().to_string()));
        let taken = choose_certificate("watch1", &config_dir, false, &mut answers).await.expect("no Ctrl-C");

        assert_eq!(Vec::from_iter(taken.iter().map(|(_, text)| text.trim())), right);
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
