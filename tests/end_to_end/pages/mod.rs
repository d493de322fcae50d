//! The pages that lead from nothing to a working pitlane, carried out: every command that they show runs, in its order, on a machine of
//! its own (`machine`) beside a simulated cluster, and prints what the page says. Proxmox's programs are small ones in `bin`. Needs root.

mod blocks;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use pitlane::model::time::Time;
use pitlane::sim::World;
use pitlane::sim::http::{Options, Running, Token, serve};
use tokio::io::AsyncWriteExt as _;

use self::blocks::{Block, Kind};
use crate::end_to_end::proxy::Proxy;
use crate::end_to_end::site::MANUAL;

/// Set in the process that has the machine.
const INSIDE: &str = "PITLANE_TEST_PAGES";
/// For one block of commands.
const BLOCK_MAX: Duration = Duration::from_secs(180);
/// Within this a look shows what the page says: alarms and guests need their time.
const SEEN_MAX: Duration = Duration::from_secs(90);
/// Spans short enough for a test.
const QUICK: &str = "limits: {clean_for: 2s, turn_busy: 1s, turn_quiet: 2s, step_for: 30s, fresh_for: 30s}\n";

#[test]
fn from_nothing_to_the_service_and_back() {
    carried_out(
        "from_nothing_to_the_service_and_back",
        &["FIRST-VERDICT.md", "ACCESS.md#The program", "INTO-SERVICE.md"],
    );
}

#[test]
fn access_by_hand() {
    carried_out("access_by_hand", &["ACCESS.md", "CONFIGURATION.md", "ALERTS.md"]);
}

/// Runs the test once more, on its machine.
fn carried_out(test: &str, pages: &[&str]) {
    if std::env::var_os(INSIDE).is_some() {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        return runtime.block_on(read(pages));
    }
    let dir = tempfile::tempdir().expect("a directory");
    let machine = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/end_to_end/pages/machine");
    let mut inside = Command::new(machine);
    inside.arg(dir.path()).arg(std::env::current_exe().expect("this test"));
    inside.args(["--nocapture", "--exact", &format!("end_to_end::pages::{test}")]).env(INSIDE, "yes");
    inside
        .env("PITLANE_PROGRAM", env!("CARGO_BIN_EXE_pitlane"))
        .env("PITLANE_SOURCE", env!("CARGO_MANIFEST_DIR"));
    inside.env("CARGO", std::env::var_os("CARGO").unwrap_or_else(|| env!("CARGO").into()));
    let out = inside.stdin(Stdio::null()).output().expect("it starts");
    let said = [out.stdout, out.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat();
    assert!(out.status.success(), "{said}");
}

/// Does what the pages say, from top to bottom.
async fn read(pages: &[&str]) {
    let site = Site::open().await;
    let mut said = String::new();
    let mut before = String::new();
    for block in pages.iter().flat_map(|page| blocks::of(page)) {
        match block.kind {
            Kind::Commands => {
                let commands = filled(&block, &said);
                said = site.run(&block.at, &commands).await;
                before = commands;
            }
            Kind::Output => {
                let end = Instant::now() + SEEN_MAX;
                while let Some(line) = block.missing_in(&said) {
                    let again = last_look(&before).filter(|_| Instant::now() < end);
                    let again = again
                        .unwrap_or_else(|| panic!("{}: nothing printed {line:?}, but:\n{said}", block.at));
                    tokio::time::sleep(Duration::from_secs(1)).await;
                    said = site.run(&block.at, again).await;
                }
            }
            Kind::File => {
                if let Some((path, text)) = block.file() {
                    let old = fs::read_to_string(path).unwrap_or_default();
                    fs::write(path, format!("{old}{text}"))
                        .unwrap_or_else(|why| panic!("{}: {path}: {why}", block.at));
                }
            }
        }
        assert_eq!(site.api.violation(), None, "{}", block.at);
    }
}

/// The last command, if it only looks: then it may be repeated until there is something to see.
fn last_look(commands: &str) -> Option<&str> {
    let last = commands.lines().last()?;
    let looks = ["alerts", "cases", "check", "owed", "plan", "show", "status"];
    let command = last.strip_prefix("pitlane ")?.split_whitespace().next()?;
    looks.contains(&command).then_some(last)
}

/// What a person puts in the place of a word in capitals: the plan's hash, as it was just shown.
fn filled(block: &Block, said: &str) -> String {
    let hash = said
        .split(|c: char| !c.is_ascii_alphanumeric())
        .find(|word| word.len() >= 12 && word.chars().all(|c| c.is_ascii_hexdigit()));
    match hash {
        Some(hash) => block.text.replace("HASH", hash),
        None => block.text.clone(),
    }
}

/// The simulated cluster at the members' addresses.
struct Site {
    api: Running,
    _members: Vec<Proxy>,
}

impl Site {
    async fn open() -> Self {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let mut world = World::builder(3)
            .at(Time::now())
            .vm(101, "pve1")
            .vm(201, "pve2")
            .guest(202, "pve2", |guest| guest.devices = vec!["hostpci0".to_owned()])
            .vm(301, "pve3")
            .ct(302, "pve3")
            .ceph(1)
            .build();
        for (node, host) in world.nodes.values_mut().zip(11..) {
            node.address = format!("192.0.2.{host}");
        }
        let world = Arc::new(Mutex::new(world));
        // pitlane's token may do what the page's commands allow, and nothing else.
        let asked = Arc::clone(&world);
        tokio::spawn(async move {
            loop {
                asked.lock().expect("unhurt").token = rights(&asked_of_pveum());
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        });
        let options = Options { speed: 10.0, tokens: vec![Token::pitlane("secret")], ..Options::default() };
        let api = serve(Arc::clone(&world), options).await.expect("loopback has free ports");
        let mut members = Vec::new();
        for ((node, url), host) in api.endpoints.iter().zip(11..) {
            let target: SocketAddr = url.trim_start_matches("https://").parse().expect("an address");
            members.push(Proxy::at(&format!("192.0.2.{host}:8006"), target).await);
            if host == 11 {
                members.push(Proxy::at("192.0.2.21:443", target).await);
            }
            api.prepare_root(node, &Path::new("/var/lib/members").join(node.as_str()))
                .expect("our own machine");
        }
        let put = |path: &str, text: &str| fs::write(path, text).expect("our own machine");
        put("/usr/lib/member/sim", &format!("{} {} pve1\n", api.control_url, api.control_token));
        for path in ["/etc/pve/pve-root-ca.pem", "/etc/pve/local/pve-ssl.pem"] {
            put(path, &api.ca_pem);
        }
        put("/etc/pve/ceph.conf", "");
        Self { api, _members: members }
    }

    /// Runs the commands in a terminal, and says yes if it is asked, twice at most; what they print.
    async fn run(&self, at: &str, commands: &str) -> String {
        let script = format!(
            "stty cols 160\nset -eu -o pipefail\ntrap 'echo \"in line $((LINENO - 3))\"' ERR\n{commands}"
        );
        fs::write("/run/commands", script).expect("our own machine");
        let mut shell = tokio::process::Command::new("script");
        shell.args(["--quiet", "--return", "--command", "bash /run/commands", "/dev/null"]);
        shell.env("NO_COLOR", "1").env("TERM", "dumb").env_remove(INSIDE);
        let mut shell =
            shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("script, of util-linux");
        let mut stdin = shell.stdin.take().expect("piped");
        stdin.write_all(b"y\ny\n").await.expect("it listens");
        let out = tokio::time::timeout(BLOCK_MAX, shell.wait_with_output()).await;
        drop(stdin);
        let out = out.unwrap_or_else(|_| panic!("{at}: this does not end:\n{commands}")).expect("it started");
        let said = String::from_utf8_lossy(&out.stdout).replace('\r', "");
        // A look also says no, or that there is nothing to see yet.
        let done =
            out.status.success() || last_look(commands).is_some() && matches!(out.status.code(), Some(3 | 4));
        assert!(
            done,
            "{at}: the commands fail:\n{commands}\n{said}\nIf a program is not found, tests/end_to_end/pages/bin needs one in its place."
        );
        println!("{at}\n{commands}{said}");
        self.as_a_person_does();
        said
    }

    /// What the pages say in words, and what only a test needs.
    fn as_a_person_does(&self) {
        let secret = Path::new("/etc/pitlane/secrets/proxmox");
        if asked_of_pveum().contains("token add") && !secret.exists() {
            let _ = fs::write(secret, "pitlane@pve!ctl=secret\n");
        }
        let config = Path::new("/etc/pitlane/pitlane.yaml");
        if let Ok(text) = fs::read_to_string(config)
            && !text.contains(QUICK)
        {
            fs::write(config, text + QUICK).expect("our own machine");
            let _ = fs::write("/etc/pitlane/policies/manual.yaml", MANUAL);
        }
    }
}

fn asked_of_pveum() -> String {
    fs::read_to_string("/var/lib/pveum/asked").unwrap_or_default()
}

/// What `pveum` was asked to allow: path → privileges.
fn rights(asked: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut roles = BTreeMap::<&str, BTreeSet<String>>::new();
    let mut rights = BTreeMap::<String, BTreeSet<String>>::new();
    for line in asked.lines() {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["role", "add" | "modify", role, "--privs", privileges] => {
                roles.insert(role, privileges.split(',').map(str::to_owned).collect());
            }
            ["role", "modify", role, "--privs", privileges, "--append", "1"] => {
                roles.entry(role).or_default().extend(privileges.split(',').map(str::to_owned));
            }
            ["acl", "modify", path, "--users", "pitlane@pve", "--roles", role] => {
                let privileges = roles.get(role).expect("a role that was added").clone();
                rights.entry(path.to_owned()).or_default().extend(privileges);
            }
            ["user", "delete", "pitlane@pve"] => rights.clear(),
            _ => {}
        }
    }
    rights
}
