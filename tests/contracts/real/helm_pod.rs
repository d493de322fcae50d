//! Starts the Helm chart's pod as Kubernetes would: the rendered command, as its user, with its files and a read-only
//! root. The pod must become ready. This needs root, and helm, which `tests/lab/tool` installs.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};

use crate::child_test::{assert_child_passed, current_test_name};
use crate::contracts::sim_world::{ApiLab, SECRET, recorded_cluster};

/// The environment variable with the pod's directory. It is set only in the child process, which has its own network,
/// mount and PID namespaces.
const POD_DIR_VAR: &str = "PITLANE_TEST_POD";

/// The pod listens on all addresses, so it runs in a network namespace that ends with the test.
#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn the_rendered_pod_becomes_ready() {
    if let Some(dir) = std::env::var_os(POD_DIR_VAR) {
        run_program("ip", &["link", "set", "lo", "up"]);
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        return runtime.block_on(assert_pod_becomes_ready(Path::new(&dir)));
    }
    run_helm(&["version"]);
    // The parent removes the directory, because inside the namespace parts of this machine are mounted in it.
    let dir = tempfile::tempdir().expect("a directory");
    let program = std::env::current_exe().expect("this test");
    let mut inside = Command::new("unshare");
    inside.args(["--mount", "--propagation", "private", "--net", "--pid", "--fork", "--kill-child"]);
    inside.arg("--mount-proc").arg(program).arg("--nocapture");
    inside.args(["--exact", &current_test_name(), "--include-ignored"]);
    let out = inside.env(POD_DIR_VAR, dir.path()).output().expect("unshare");
    assert_child_passed(&out);
}

async fn assert_pod_becomes_ready(dir: &Path) {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let endpoints: Vec<Value> = lab.api.endpoints.iter().map(|(node, url)| json!({"node": node, "url": url})).collect();
    let values = json!({
        "config": {"proxmox": {"endpoints": endpoints}},
        "files": {"pve-root-ca.pem": lab.api.ca_pem},
    });
    let file = dir.join("values.yaml");
    fs::write(&file, values.to_string()).expect("writable");
    let small = "helm/examples/small.yaml";
    let rendered = run_helm(&["template", "release", "helm", "-f", small, "-f", file.to_str().expect("text")]);
    let documents: Vec<Value> = serde_saphyr::from_multiple(&rendered).expect("YAML");

    let pod = ChrootPod::create_root(dir, &documents);
    let log = fs::File::create(dir.join("log")).expect("writable");
    let mut started = pod.start_command().stderr(log).spawn().expect("chroot");
    let probe = &pod.container["readinessProbe"]["httpGet"];
    let port = &pod.container["ports"][0]["containerPort"];
    let url = format!("https://127.0.0.1:{port}{}", probe["path"].as_str().expect("a path"));
    let mut last = String::new();
    for _ in 0..120 {
        tokio::time::sleep(Duration::from_millis(500)).await;
        // Probe as kubelet does, without verifying the certificate.
        let asked = Command::new("curl").args(["-ksS", "-w", " %{http_code}", &url]).output().expect("curl");
        last = String::from_utf8_lossy(&[asked.stdout, asked.stderr].concat()).into_owned();
        if last.ends_with(" 200") || started.try_wait().expect("a child").is_some() {
            break;
        }
    }
    let log = fs::read_to_string(dir.join("log")).expect("the log");
    assert!(last.ends_with(" 200"), "not ready: {last}\n{log}");
}

struct ChrootPod {
    root: PathBuf,
    container: Value,
    /// The user id and the group id, as text.
    ids: [String; 2],
}

impl ChrootPod {
    /// Creates the pod's root file system: the program, this machine's libraries, and the volumes as kubelet mounts
    /// them.
    fn create_root(dir: &Path, documents: &[Value]) -> Self {
        let of = |kind: &str, name: &Value| {
            let named = |d: &&Value| d["kind"] == kind && (name.is_null() || d["metadata"]["name"] == *name);
            documents.iter().find(named).unwrap_or_else(|| panic!("no {kind} {name}"))
        };
        let spec = &of("StatefulSet", &Value::Null)["spec"]["template"]["spec"];
        let container = spec["containers"][0].clone();
        let id = |key: &str| spec["securityContext"][key].as_u64().expect("an id") as u32;
        let user = id("runAsUser");
        let group = id("fsGroup");

        let root = dir.join("root");
        fs::create_dir(&root).expect("writable");
        // Make the root its own mount, so that it can be read-only while the volumes in it are writable.
        bind_mount(&root, &root, false);
        for name in ["usr", "dev", "proc", "bin", "etc", "var/lib/pitlane", "tmp"] {
            fs::create_dir_all(root.join(name)).expect("writable");
        }
        for name in ["lib", "lib64"] {
            symlink(format!("usr/{name}"), root.join(name)).expect("new");
        }
        for name in ["usr", "dev", "proc"] {
            bind_mount(&Path::new("/").join(name), &root.join(name), true);
        }
        fs::write(root.join("bin/pitlane"), "").expect("writable");
        bind_mount(Path::new(env!("CARGO_BIN_EXE_pitlane")), &root.join("bin/pitlane"), true);
        fs::write(root.join("etc/passwd"), format!("pitlane:x:{user}:{group}::/var/lib/pitlane:/bin/false\n"))
            .expect("writable");

        for wanted in container["volumeMounts"].as_array().expect("mounts") {
            let volumes = spec["volumes"].as_array().expect("volumes");
            // A volume that the spec does not describe is the persistent volume claim for the state.
            let volume = volumes.iter().find(|volume| volume["name"] == wanted["name"]);
            let volume = volume.cloned().unwrap_or_default();
            let source = dir.join("volumes").join(wanted["name"].as_str().expect("a name"));
            fs::create_dir_all(&source).expect("writable");
            if let Some(map) = volume.get("configMap") {
                write_volume_files(&source, &of("ConfigMap", &map["name"])["data"], 0o644, group);
            } else if let Some(secret) = volume.get("secret") {
                // 0440 is the chart's `defaultMode`. It is fixed here because YAML parsers disagree about it;
                // `tests/helm/judge.py` checks it.
                write_volume_files(&source, &secret_data(&secret["secretName"]), 0o440, group);
            }
            chown(&source, None, Some(group)).expect("root");
            fs::set_permissions(&source, Permissions::from_mode(0o2775)).expect("ours");
            let at = root.join(wanted["mountPath"].as_str().expect("a path").trim_start_matches('/'));
            let source = match wanted["subPath"].as_str() {
                Some(file) => {
                    fs::create_dir_all(at.parent().expect("a directory")).expect("writable");
                    fs::write(&at, "").expect("writable");
                    source.join(file).canonicalize().expect("the file")
                }
                None => {
                    fs::create_dir_all(&at).expect("writable");
                    source
                }
            };
            bind_mount(&source, &at, wanted["readOnly"] == true);
        }
        remount_read_only(&root);
        let ids = [user, group].map(|id| id.to_string());
        Self { root, container, ids }
    }

    fn start_command(&self) -> Command {
        let [user, group] = &self.ids;
        let mut command = Command::new("chroot");
        command.arg(&self.root).args(["setpriv", "--reuid", user, "--regid", group, "--groups", group]);
        command.args(["--no-new-privs", "--bounding-set=-all", "--inh-caps=-all"]);
        for part in ["command", "args"] {
            command.args(self.container[part].as_array().expect("words").iter().filter_map(Value::as_str));
        }
        command.env_clear().env("PATH", "/usr/sbin:/usr/bin:/bin");
        let variables = self.container["env"].as_array().expect("variables").iter();
        command.envs(variables.filter_map(|one| Some((one["name"].as_str()?, one["value"].as_str()?))));
        command
    }
}

/// Returns the content that an operator puts into one of the two Secrets.
fn secret_data(name: &Value) -> Value {
    if name == "pitlane-tls" {
        let pair = rcgen::generate_simple_self_signed(["pitlane".to_owned()]).expect("a certificate");
        return json!({"tls.crt": pair.cert.pem(), "tls.key": pair.signing_key.serialize_pem()});
    }
    let tokens = format!("tokens:\n  - {{name: alice, role: read, sha256: {}}}\n", "0a".repeat(32));
    json!({"tokens.yaml": tokens, "proxmox": format!("pitlane@pve!ctl={SECRET}\n")})
}

/// Writes a volume's files as kubelet does: as links into a directory that it replaces as a whole.
fn write_volume_files(volume: &Path, data: &Value, mode: u32, group: u32) {
    let version = "..2026_01_01_00_00_00.1";
    fs::create_dir(volume.join(version)).expect("new");
    symlink(version, volume.join("..data")).expect("new");
    for (name, text) in data.as_object().expect("files") {
        let file = volume.join(version).join(name);
        fs::write(&file, text.as_str().expect("a text")).expect("writable");
        chown(&file, None, Some(group)).expect("root");
        fs::set_permissions(&file, Permissions::from_mode(mode)).expect("ours");
        symlink(Path::new("..data").join(name), volume.join(name)).expect("new");
    }
}

fn bind_mount(from: &Path, to: &Path, ro: bool) {
    run_program("mount", &["--bind", from.to_str().expect("text"), to.to_str().expect("text")]);
    if ro {
        remount_read_only(to);
    }
}

fn remount_read_only(mounted: &Path) {
    run_program("mount", &["-o", "remount,bind,ro", mounted.to_str().expect("text")]);
}

fn run_helm(args: &[&str]) -> String {
    run_program(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/tool"), &[&["helm"], args].concat())
}

/// Runs a program and returns its standard output. If it fails, this panics with all its output.
fn run_program(program: &str, args: &[&str]) -> String {
    let out = Command::new(program).args(args).current_dir(env!("CARGO_MANIFEST_DIR")).output();
    let out = out.unwrap_or_else(|why| panic!("{program}: {why}"));
    let [text, error] = [out.stdout, out.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    assert!(out.status.success(), "{program} {args:?}: {text}{error}");
    text
}
