//! `init`: from nothing to a verdict for each node. One script makes pitlane known to the cluster, run as root on one member; its
//! answer and what the cluster then says of itself become the configuration. Each step can be repeated, so that what was
//! interrupted goes on.

mod answer;
mod names;
mod news;
mod person;
mod place;
mod runs_on;
mod undo;
mod written;

use std::collections::BTreeMap;
use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::path::Path;
use std::process::Stdio;

use pitlane_config::shipped;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::hex;
use place::Place;
use sha2::{Digest as _, Sha256};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use super::args::{DiscoverArgs, InitArgs};
use super::check::{self, Question};
use super::discover::{Ready, yaml};
use super::exit::{Ended, Exit, Stop};
use super::files::HELPER;
use super::{Global, Local, Say, input, unit};

const MEMBER_SCRIPT: &str = include_str!("member.sh");
/// What both scripts begin with.
const CLUSTER_SCRIPT: &str = include_str!("cluster.sh");
const QUESTION: &str = "as root, pitlane will make:
  two roles, the user pitlane@pve and an API token: it can read settings and states (not the guests' data), move guests, and
    switch them off and on
  a Ceph key: it can read, set noout for single hosts, and have another manager take over. Before Ceph 19.2.6 and 20.2.4 a
    thief can do much more with any key: docs/ACCESS.md#ceph
  /usr/local/sbin/pitlane-hand on every member, and an SSH key that can run this alone: it sets HA maintenance and takes it back
It begins in mode observe, in which pitlane uses these to read, and changes nothing.
Every command of it: pitlane init --print";
/// The API token's name; its user is `pitlane@pve`.
const TOKEN: &str = "ctl";

fn usage(text: impl Into<String>) -> Stop {
    Stop::new(Exit::Usage, text)
}

pub async fn run(global: &Global, args: &InitArgs, local: &dyn Local, say: Say) -> Ended {
    let dir = global.config.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    args.member.as_deref().map_or(Ok(()), root_login)?;
    if args.undo {
        let place = Place::open(dir)?;
        return unless_interrupted(
            undo::run(global, args, &place, local, say),
            "The same command goes on where it was",
        )
        .await;
    }
    match (&args.member, &args.answer) {
        (Some(member), None) => agree(member, QUESTION, args.yes)?,
        (None, None) if !args.print => {
            return Err(usage(
                "which cluster? Write one of its members: pitlane init root@192.0.2.11\nWithout a root login from here: pitlane init \
                 --print > setup.sh, run it as root on a member, and bring its output back: pitlane init --answer FILE",
            ));
        }
        _ => {}
    }
    let place = Place::open(dir)?;
    let again = "The same command goes on where it was; pitlane init --undo MEMBER takes back what was made";
    unless_interrupted(make(global, args, &place, local, say), again).await
}

/// `again`: how to go on.
async fn unless_interrupted(steps: impl Future<Output = Ended>, again: &str) -> Ended {
    tokio::select! {
        ended = steps => ended,
        _ = tokio::signal::ctrl_c() => Err(Stop::new(Exit::Interrupted, format!("interrupted. {again}"))),
    }
}

/// Everything after the question. Each step can be repeated.
async fn make(global: &Global, args: &InitArgs, place: &Place, local: &dyn Local, say: Say) -> Ended {
    let key = ssh_key(place).await?;
    let script = script(MEMBER_SCRIPT, &parameters(&key, !place.has("secrets/proxmox")));
    if args.print {
        let _ = std::io::stdout().write_all(script.as_bytes());
        return Ok(Exit::Done);
    }
    let text = match (&args.answer, &args.member) {
        (Some(file), _) => input::text(file)?,
        (None, member) => on_member(member.as_deref().unwrap_or_default(), &script).await?,
    };
    let parts = answer::parts(&text).ok_or_else(|| {
        let again = match args.answer {
            Some(_) => "Copy the file again, or run the script again on the member",
            None => "Run the same command again",
        };
        usage(format!("the member's answer is not whole: it has to end with `--- end`. {again}"))
    })?;
    keep(place, &parts)?;
    let token = person::admit(place)?;
    let mut urls = names::trusted_urls(place, &parts, local).await;
    if args.endpoint.as_ref().is_some_and(|given| !urls.values().any(|url| url == given)) {
        urls.clear();
    }
    let asked = match urls.values().next() {
        Some(url) => names::by_name(place, url),
        None => ask(place, &parts, args)?,
    };
    let found = match local.discover(&asked).await {
        // Somebody removed it there, and nobody else has use for its secret.
        Err(stop) if stop.text.contains("not authenticated") && !parts.contains_key("proxmox") => {
            place.remove("secrets/proxmox")?;
            let text = format!(
                "{stop}\nThe API token here counts no more, and was removed. The same again makes a new one"
            );
            return Err(Stop::new(stop.exit, text));
        }
        found => found?,
    };
    let in_file = DiscoverArgs {
        api_token_file: "secrets/proxmox".into(),
        api_ca_file: asked.api_ca_file.as_ref().map(|_| "pve-root-ca.pem".into()),
        ..asked
    };
    let ready = Ready {
        helper: !parts.get("known_hosts").is_none_or(String::is_empty),
        ceph_key: place.has("secrets/ceph.client.pitlane.keyring"),
        tokens: place.has("tokens.yaml"),
        policies: true,
        fingerprints: pairs(&parts, "fingerprints"),
        urls,
        domains: names::domains(&parts),
        runs_on: runs_on::find(global, args, &found.nodes.keys().collect::<Vec<_>>()).await?,
    };
    let written = written::configuration(global, place, &yaml(&found, &in_file, &ready))?;
    say.hint(&format!("\n{}\n", written.text));
    let question = Question { node: None, all: false, standalone: true };
    let global = Global { config: written.file, ..global.clone() };
    warn_of_pins(&global, local, say).await;
    check::run(&global, &question, local, say).await?;
    if let Some(token) = token {
        say.hint(&format!("\nYour token for the service is in {}.", token.display()));
    }
    if args.answer.is_some() {
        say.hint("\nThe member's answer holds secrets: delete it here, and on the member.");
    }
    say.hint(&format!(
        "\nStart the service: {}\nThen connect your alarms: docs/INTO-SERVICE.md#2-connect-your-alarms",
        unit::how_to_start()
    ));
    Ok(Exit::Done)
}

/// Says when the first of the pinned certificates expires.
async fn warn_of_pins(global: &Global, local: &dyn Local, say: Say) {
    let Ok(service) = pitlane_config::serve(&global.config) else { return };
    let Ok(config) = service.cluster(global.cluster.as_deref()) else { return };
    let pins = local.test_pins(config).await;
    let first = pins.iter().min_by_key(|(_, pin)| match pin {
        PinState::Matches { expires_at, .. } => Some(*expires_at),
        PinState::Replaced { .. } => None,
    });
    if let Some((server, pin)) = first {
        say.hint(&format!("WARNING: {}\n", pin.describe(server)));
    }
}

/// `root@192.0.2.11`, or an address alone.
fn root_login(member: &str) -> Result<(), Stop> {
    let (user, host) = member.split_once('@').unwrap_or(("root", member));
    let host = host.split_once("://").map_or(host, |(_, rest)| rest);
    let bare = match host.split_once(':') {
        Some((name, port)) if port.trim_end_matches('/').bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    let meant = format!("root@{}", bare.trim_end_matches('/'));
    if user != "root" {
        return Err(usage(format!("it needs a login as root: pitlane init {meant}")));
    }
    if member != meant && member != bare {
        return Err(usage(format!("write the member as ssh knows it: pitlane init {meant}")));
    }
    Ok(())
}

/// The public half of the key that may run the helper; made once.
async fn ssh_key(place: &Place) -> Result<String, Stop> {
    let (private, public) = (place.path("secrets/hand"), place.path("secrets/hand.pub"));
    if !public.exists() {
        // Without its public half nobody knows it yet, and ssh-keygen would ask whether to replace it.
        let _ = std::fs::remove_file(&private);
        let mut keygen = Command::new("ssh-keygen");
        keygen.args(["-q", "-t", "ed25519", "-N", "", "-C", "pitlane", "-f"]).arg(&private);
        let made = keygen.stdin(Stdio::null()).output().await;
        let made = made.map_err(|why| usage(format!("ssh-keygen: {why}; install openssh-client")))?;
        if !made.status.success() {
            return Err(usage(format!("ssh-keygen: {}", String::from_utf8_lossy(&made.stderr).trim())));
        }
    }
    place.give(&private)?;
    let line =
        std::fs::read_to_string(&public).map_err(|why| usage(format!("{}: {why}", public.display())))?;
    Ok(line.trim().to_owned())
}

/// What runs on the member: the script's own comment first, for whoever reads it there.
fn script(text: &str, parameters: &str) -> String {
    let (comment, rest) = text.split_once("set -eu\n").unwrap_or(("", text));
    let (_, shared) = CLUSTER_SCRIPT.split_once('\n').unwrap_or(("", CLUSTER_SCRIPT));
    format!("{comment}{parameters}set -eu\n{shared}{rest}")
}

fn parameters(key: &str, needs_token: bool) -> String {
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
    let token = if needs_token { TOKEN } else { "" };
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let here: String = host.trim().chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
    // The key is this installation's own; machines may have the same name.
    let id = hex::encode(&Sha256::digest(key)[..4]);
    format!(
        "TOKEN={token}\nHERE={}\nID={id}\nKEY={}\nHELPER={}\n",
        quoted(&here),
        quoted(key),
        quoted(HELPER)
    )
}

/// A person says yes before anything happens.
fn agree(member: &str, question: &str, yes: bool) -> Result<(), Stop> {
    if yes {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return Err(usage(format!("nobody is here to agree; write pitlane init {member} --yes")));
    }
    let mut err = std::io::stderr();
    let _ = write!(err, "On {member}, {question}\nGo on? [y/N] ");
    let _ = err.flush();
    let mut line = String::new();
    let read = std::io::stdin().lock().read_line(&mut line);
    if read.is_ok() && matches!(line.trim().to_ascii_lowercase().as_str(), "y" | "yes") {
        return Ok(());
    }
    Err(Stop::new(Exit::Refused, "nothing was changed"))
}

/// Runs the script by ssh, which asks for a password and shows the host's key by itself.
async fn on_member(member: &str, script: &str) -> Result<String, Stop> {
    let (user, host) = member.split_once('@').unwrap_or(("root", member));
    let mut ssh = Command::new("ssh");
    ssh.args(["-l", user, "--", host, "sh", "-s"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let failed = |why: &dyn std::fmt::Display| Stop::new(Exit::Failed, format!("ssh {member}: {why}"));
    let mut child = ssh.spawn().map_err(|why| failed(&why))?;
    if let Some(mut stdin) = child.stdin.take() {
        // If the other side ended early, its own words say why.
        let _ = stdin.write_all(script.as_bytes()).await;
    }
    let output = child.wait_with_output().await.map_err(|why| failed(&why))?;
    if !output.status.success() {
        let what = match output.status.code() {
            Some(255) => "there was no login".to_owned(),
            _ => format!("the script ended with {}", output.status),
        };
        return Err(failed(&format!("{what}; mend what it says above, and run the same command again")));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Writes what the member gave.
fn keep(place: &Place, parts: &BTreeMap<String, String>) -> Result<(), Stop> {
    let files = [
        ("proxmox", "secrets/proxmox", true),
        ("ceph.client.pitlane.keyring", "secrets/ceph.client.pitlane.keyring", true),
        ("ceph.conf", "ceph.conf", false),
        ("pve-root-ca.pem", "pve-root-ca.pem", false),
        ("known_hosts", "known_hosts", false),
    ];
    for (part, file, secret) in files {
        if let Some(text) = parts.get(part).filter(|text| !text.is_empty()) {
            place.write(file, text, secret)?;
        }
    }
    // What a person changed stays.
    for (path, text) in
        shipped::POLICIES.iter().chain(&shipped::CALENDARS).filter(|(path, _)| !place.has(path))
    {
        place.write(path, text, false)?;
    }
    Ok(())
}

/// How the cluster is reached: by the address that a person gave, or the first member's.
fn ask(place: &Place, parts: &BTreeMap<String, String>, args: &InitArgs) -> Result<DiscoverArgs, Stop> {
    let members = pairs(parts, "members");
    let host = args.member.as_deref().map(|member| member.rsplit('@').next().unwrap_or(member));
    let (node, address) = members
        .iter()
        .find(|(node, address)| Some(node.as_str()) == host || Some(address.as_str()) == host)
        .or_else(|| members.iter().next())
        .ok_or_else(|| usage("the member's answer names no members; is it a cluster?"))?;
    let pins = pairs(parts, "fingerprints");
    let fingerprint = pins.get(node).cloned();
    let shown = if address.contains(':') { format!("[{address}]") } else { address.clone() };
    Ok(DiscoverArgs {
        endpoint: args.endpoint.clone().unwrap_or_else(|| format!("https://{shown}:8006")),
        api_token_file: place.path("secrets/proxmox"),
        api_ca_file: fingerprint.is_none().then(|| place.path("pve-root-ca.pem")),
        fingerprint,
    })
}

/// Lines of two words.
fn pairs(parts: &BTreeMap<String, String>, name: &str) -> BTreeMap<String, String> {
    let lines = parts.get(name).into_iter().flat_map(|text| text.lines());
    lines.filter_map(|line| line.split_once(' ')).map(|(a, b)| (a.to_owned(), b.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use pitlane_decide::NEEDED_PRIVILEGES;
    use pitlane_model::observed::Privileges;
    use pitlane_model::rights::{CEPH_CAPABILITIES, TokenRights};

    use super::{MEMBER_SCRIPT, root_login};

    fn found(on_root: &[&str], on_vms: &[&str]) -> TokenRights {
        let owned = |all: &[&str]| all.iter().map(|&one| one.to_owned()).collect();
        let granted = [("/".to_owned(), owned(on_root)), ("/vms".to_owned(), owned(on_vms))].into();
        TokenRights::of(&Privileges { granted }, &NEEDED_PRIVILEGES)
    }

    #[test]
    fn the_roles_are_enough_and_each_privilege_that_is_taken_away_has_its_name() {
        let audit =
            MEMBER_SCRIPT.lines().find_map(|line| line.strip_prefix("AUDIT=")).expect("the first role");
        let more = MEMBER_SCRIPT.lines().find_map(|line| line.strip_prefix("role PitlaneDrain \"$AUDIT,"));
        let audit: Vec<&str> = audit.split(',').collect();
        let more = more.expect("the second role").trim_end_matches('"').split(',');
        let drain: Vec<&str> = audit.iter().copied().chain(more).collect();
        assert_eq!(found(&audit, &drain), TokenRights::default());
        for role in [&audit, &drain] {
            let by_hand = format!("--privs \"{}\"", role.join(","));
            assert!(include_str!("../../../docs/ACCESS.md").contains(&by_hand), "ACCESS.md lacks {by_hand}");
        }
        // `doctor` names Pool.Audit; a drain does not depend on it.
        for privilege in drain.iter().filter(|one| **one != "Pool.Audit") {
            let without = |all: &[&'static str]| -> Vec<&str> {
                all.iter().copied().filter(|one| one != privilege).collect()
            };
            let found = found(&without(&audit), &without(&drain));
            let mut named = found.lacks.iter().chain(&found.also_lacks);
            assert!(
                named.clone().count() > 0 && named.all(|line| line.starts_with(privilege)),
                "{privilege}: {found:?}"
            );
        }
    }

    #[test]
    fn a_member_is_written_as_ssh_knows_it_and_the_login_is_roots() {
        for right in ["root@192.0.2.11", "pve1", "root@pve1.example.org", "2001:db8::1", "root@2001:db8::1"] {
            assert_eq!(root_login(right), Ok(()), "{right}");
        }
        for wrong in
            ["admin@192.0.2.11", "https://192.0.2.11:8006", "https://192.0.2.11:8006/", "192.0.2.11:8006"]
        {
            let told = root_login(wrong).expect_err(wrong).text;
            assert!(told.ends_with("pitlane init root@192.0.2.11"), "{told}");
        }
    }

    #[test]
    fn the_ceph_key_has_the_capabilities_that_are_checked() {
        let mon =
            MEMBER_SCRIPT.lines().find_map(|line| line.trim().strip_prefix("mon=")).expect("its rights");
        assert_eq!(format!("mon {mon} mgr 'allow r'"), CEPH_CAPABILITIES);
    }
}
