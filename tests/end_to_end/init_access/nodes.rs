//! Three nodes in the sandbox, each with its own name, host key and certificate. They answer at 198.51.100.1 to 3, while
//! the cluster reports addresses in 203.0.113.0/24, to which pitlane has no route.

use std::fs;
use std::process::{Command, Stdio};
use std::sync::Arc;

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use rustls::ServerConfig;
use serde_json::json;
use tokio::sync::watch;

use crate::end_to_end::lab::write_script;
use crate::end_to_end::pages::sandbox::SandboxCluster;
use crate::end_to_end::tls_proxy::{TestAuthority, TestCertificate, start_tls_proxy};

pub const CONFIG: &str = "/etc/pitlane/pitlane.yaml";

pub struct SeparateNodes {
    cluster: SandboxCluster,
    pub cluster_authority: TestAuthority,
    /// The only one that the system trusts.
    pub public_authority: TestAuthority,
    certificates: Vec<watch::Sender<Arc<ServerConfig>>>,
}

/// Returns both outputs.
#[track_caller]
pub fn run_expecting(code: i32, line: &str) -> String {
    let mut shell = Command::new("sh");
    shell.args(["-ec", line]).env("SSL_CERT_FILE", "/etc/public.pem").env_remove("SSL_CERT_DIR");
    let output = shell.stdin(Stdio::null()).output().expect("a shell");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{line}: {text}");
    text
}

pub fn read_config() -> String {
    fs::read_to_string(CONFIG).expect("init wrote it")
}

pub fn write_file(path: &str, text: &str) {
    fs::write(path, text).expect("our own machine");
}

impl SeparateNodes {
    pub async fn start(api_port: u16, ssh_port: u16) -> Self {
        let mut world = SimCluster::builder(3).starting_at(Time::now());
        for number in 1..=3 {
            world = world.with_vm(100 + number, &format!("pve{number}"));
        }
        let cluster = SandboxCluster::serve(world.with_ha_guests(&[101, 102, 103]).build(), 1.0).await;
        report_unreachable_addresses(&cluster);

        let mut nodes = Self {
            cluster,
            cluster_authority: TestAuthority::new("cluster"),
            public_authority: TestAuthority::new("public"),
            certificates: Vec::new(),
        };
        write_file("/etc/pve/pve-root-ca.pem", &nodes.cluster_authority.pem);
        write_file("/etc/public.pem", &nodes.public_authority.pem);
        run_expecting(0, r#"ln -s "$PITLANE_PROGRAM" /usr/bin/pitlane; rm /etc/pve/ceph.conf"#);
        run_expecting(0, "ip address flush dev lo scope global; echo 'hosts: files' >/etc/nsswitch.conf");

        for number in 1..=3 {
            start_sshd(number, ssh_port);
            let certificate = nodes.cluster_authority.issue(&format!("pve{number}"), 700);
            write_file(&format!("/etc/pve/nodes/pve{number}/pve-ssl.pem"), &certificate.pem);
            let presented = nodes.serve_api(number, api_port, &certificate).await;
            nodes.certificates.push(presented);
        }
        nodes
    }

    pub async fn serve_api(
        &self,
        number: usize,
        port: u16,
        certificate: &TestCertificate,
    ) -> watch::Sender<Arc<ServerConfig>> {
        let api = &self.cluster.api;
        let url = api.endpoints.values().nth(number - 1).expect("one of three");
        let target = url.trim_start_matches("https://").parse().expect("an address");
        let (sender, presented) = watch::channel(certificate.tls.clone());
        start_tls_proxy(&format!("198.51.100.{number}:{port}"), presented, target, api.ca_pem.clone()).await;
        sender
    }

    /// Installs or renews a certificate in place of the one that Proxmox made.
    pub fn certify(&self, number: usize, authority: &TestAuthority, name: &str) {
        let certificate = authority.issue(name, 90);
        write_file(&format!("/etc/pve/nodes/pve{number}/pveproxy-ssl.pem"), &certificate.pem);
        self.certificates[number - 1].send_replace(certificate.tls);
    }
}

fn report_unreachable_addresses(cluster: &SandboxCluster) {
    let mut rows = Vec::new();
    for ((name, node), number) in cluster.world.lock().expect("unhurt").nodes.iter_mut().zip(1..) {
        node.address = format!("203.0.113.{number}");
        rows.push(json!({"type": "node", "name": name, "ip": node.address}));
    }
    let script = format!("case $2 in /cluster/status) echo '{}' ;; *) echo '[]' ;; esac", json!(rows));
    write_script("/usr/bin/pvesh".as_ref(), &script);
}

/// The nodes reach each other through root's SSH configuration, which pitlane does not read. They share one network
/// interface, so each reports the others' addresses as its own, too.
fn start_sshd(number: usize, port: u16) {
    let node = format!("pve{number}");
    let dir = format!("/etc/pve/nodes/{node}");
    let script = format!(
        r#"mkdir {dir}; cd {dir}
        ip address add 198.51.100.{number}/32 dev lo
        ssh-keygen -q -t ed25519 -N '' -f key
        echo "{node} $(cat key.pub)" >ssh_known_hosts
        echo "203.0.113.{number} {node}.site.test {node}" >hosts
        printf 'Host 203.0.113.{number} alias{number}\nHostName 198.51.100.{number}\nPort {port}\n' >>~/.ssh/config
        printf 'Host *\nStrictHostKeyChecking accept-new\n' >>~/.ssh/config
        sed 's|^ListenAddress.*|ListenAddress 198.51.100.{number}:{port}|; s|^HostKey.*|HostKey {dir}/key|; s|^PidFile.*|PidFile {dir}/pid|' \
            /etc/ssh/{node} >sshd_config
        unshare --mount --uts sh -ec 'hostname {node}; mount --bind hosts /etc/hosts
            mount --bind key.pub /etc/ssh/ssh_host_ed25519_key.pub; mount --bind sshd_config /etc/ssh/sshd_config; /usr/sbin/sshd'
        timeout 30 sh -c 'until [ -s pid ]; do sleep 0.1; done'"#
    );
    run_expecting(0, &script);
}

/// Restarts a node's sshd with this value of `PermitRootLogin`.
pub fn permit_root_login(number: usize, value: &str) {
    let script = format!(
        "cd /etc/pve/nodes/pve{number}; sed '/^PermitRootLogin/d' sshd_config >rest; {{ echo PermitRootLogin {value}; cat rest; }} >sshd_config
        pid=$(cat pid); rm pid; kill -HUP $pid
        timeout 30 sh -c 'until [ -s pid ]; do sleep 0.1; done'"
    );
    run_expecting(0, &script);
}
