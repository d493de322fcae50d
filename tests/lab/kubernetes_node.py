"""The first process in the sandbox of kubernetes-lab: starts Kubernetes as plain processes, and runs the command.

Everything here ends with this process, so nothing is stopped or unmounted.
"""
import json
import os
import pathlib
import socket
import subprocess
import sys

import kubernetes_images
import labkit

VERSION = "1.34.3"
ADDRESS = "192.0.2.5"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
PKI = "/etc/kubernetes/pki"
KUBECONFIG = "/etc/kubernetes/super-admin.conf"
RUNTIME_SOCKET = "/run/containerd/containerd.sock"
START_SECONDS = 300

# The kubelet wants these values, which belong to the whole host. It is shown plain files in their place.
KERNEL_SETTINGS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1000000,
    "kernel/keys/root_maxbytes": 25000000,
}

CONTAINERD_CONFIG = """\
version = 2
root = "%(dir)s/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "%(pause_image)s"
restrict_oom_score_adj = true
# It would load a profile into the host's kernel.
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "%(dir)s/cni"}
"""

POD_NETWORK = {
    "cniVersion": "1.0.0",
    "name": "pods",
    "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "198.51.100.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}],
}

KUBELET_CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "address": ADDRESS,
    "authentication": {"x509": {"clientCAFile": PKI + "/ca.crt"}},
    "containerRuntimeEndpoint": "unix://" + RUNTIME_SOCKET,
    "cgroupDriver": "cgroupfs",
    "protectKernelDefaults": True,
    "makeIPTablesUtilChains": False,
    "failSwapOn": False,
    "oomScoreAdj": 0,
    # Lets the kubelet start where it may not read the kernel's log.
    "featureGates": {"KubeletInUserNamespace": True},
    # A well filled disk must cost neither a pod nor an image, which could not be pulled again.
    "evictionHard": {"nodefs.available": "100Mi"},
    "imageGCHighThresholdPercent": 100,
}


def run(*command: object) -> None:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise labkit.Trouble("%s failed:\n%s" % (" ".join(done.args), done.stderr))


def succeeds(*command: str) -> bool:
    return subprocess.run(command, capture_output=True).returncode == 0


def list_cgroup_mounts() -> list[tuple[pathlib.Path, str, str]]:
    """The mount point, type and options of each hierarchy."""
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    hierarchies = [(pathlib.Path(point), kind, options) for _, point, kind, options, *_ in mounts if kind in ("cgroup", "cgroup2")]
    return [hierarchy for hierarchy in hierarchies if hierarchy[0].is_relative_to(CGROUPS)]


def has_only_cgroup_v2() -> bool:
    return (CGROUPS / "cgroup.controllers").exists()


def mount_own_cgroups() -> None:
    """Afterwards /sys shows the sandbox's network, and the lab's control groups as the topmost ones."""
    hierarchies = list_cgroup_mounts()
    is_v2 = has_only_cgroup_v2()
    run("umount", "--lazy", "/sys")
    run("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")

    if is_v2:
        run("mount", "-t", "cgroup2", "cgroup2", CGROUPS)
        return

    run("mount", "-t", "tmpfs", "tmpfs", CGROUPS)
    for mount_point, kind, options in hierarchies:
        mount_point.mkdir()
        run("mount", "-t", kind, "-o", options, kind, mount_point)


def protect_kernel_settings(node: labkit.Lab) -> None:
    for directory in ("/proc/sys/vm", "/proc/sys/kernel"):
        run("mount", "--bind", "-o", "ro", directory, directory)

    for name, value in KERNEL_SETTINGS.items():
        labkit.put(node.dir / "sysctl" / name, "%d\n" % value)
        run("mount", "--bind", node.dir / "sysctl" / name, "/proc/sys/" + name)


def prepare_sandbox(node: labkit.Lab) -> None:
    mount_own_cgroups()
    protect_kernel_settings(node)

    # The host may have a Kubernetes or a containerd of its own.
    for directory in ("/etc/kubernetes", "/run/containerd", "/var/lib/kubelet", "/var/lib/cni", "/var/log"):
        os.makedirs(directory, exist_ok=True)
        run("mount", "-t", "tmpfs", "tmpfs", directory)

    # The kubelet wants shared mounts. They are private by now, so this does not connect them with the host's.
    run("mount", "--make-rshared", "/")
    run("ip", "address", "add", ADDRESS + "/32", "dev", "lo")


def start_runtime(node: labkit.Lab, images: list[str]) -> None:
    labkit.put(node.dir / "cni/pods.conflist", json.dumps(POD_NETWORK))
    labkit.put(node.dir / "containerd.toml", CONTAINERD_CONFIG % {"dir": node.dir, "pause_image": kubernetes_images.PAUSE_IMAGE})
    node.spawn("containerd", ["containerd", "--config", node.dir / "containerd.toml"])
    wait_for_command(node, "containerd", "ctr", "version")

    for image in images:
        run("ctr", "--namespace", "k8s.io", "images", "import", image)


def start_control_plane(node: labkit.Lab) -> None:
    for phase in ("certs", "kubeconfig"):
        run("kubeadm", "init", "phase", phase, "all", "--kubernetes-version", VERSION, "--apiserver-advertise-address", ADDRESS)

    # In memory, because etcd gives up on a disk that is busy with images.
    node.spawn("etcd", ["etcd", "--data-dir", "/etc/kubernetes/etcd"])
    node.spawn("kube-apiserver", [
        "kube-apiserver",
        "--etcd-servers=http://127.0.0.1:2379",
        "--advertise-address=" + ADDRESS,
        "--bind-address=" + ADDRESS,
        "--service-cluster-ip-range=10.96.0.0/24",
        "--authorization-mode=RBAC",
        "--client-ca-file=%s/ca.crt" % PKI,
        "--tls-cert-file=%s/apiserver.crt" % PKI,
        "--tls-private-key-file=%s/apiserver.key" % PKI,
        "--kubelet-client-certificate=%s/apiserver-kubelet-client.crt" % PKI,
        "--kubelet-client-key=%s/apiserver-kubelet-client.key" % PKI,
        "--kubelet-preferred-address-types=InternalIP",
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=%s/sa.pub" % PKI,
        "--service-account-signing-key-file=%s/sa.key" % PKI,
    ])
    wait_for_command(node, "kube-apiserver", "kubectl", "get", "--raw", "/readyz")

    common = ["--kubeconfig=" + KUBECONFIG, "--leader-elect=false", "--secure-port=0"]
    node.spawn("kube-controller-manager", ["kube-controller-manager", *common, "--root-ca-file=%s/ca.crt" % PKI])
    node.spawn("kube-scheduler", ["kube-scheduler", *common])


def start_kubelet(node: labkit.Lab) -> None:
    # The API server's certificate for the kubelet has no rights until kubeadm's last phases.
    config = KUBELET_CONFIG | {"authorization": {"mode": "AlwaysAllow"}}
    labkit.put(node.dir / "kubelet.json", json.dumps(config))
    node.spawn("kubelet", ["kubelet", "--config", node.dir / "kubelet.json", "--kubeconfig", KUBECONFIG,
                           "--root-dir", node.dir / "kubelet", "--node-ip", ADDRESS])

    wait_for_command(node, "kubelet", "kubectl", "wait", "--for=condition=Ready", "--timeout=5s", "node/" + socket.gethostname())
    wait_for_command(node, "kube-controller-manager", "kubectl", "get", "serviceaccount", "default")


def wait_for_command(node: labkit.Lab, daemon: str, *command: str) -> None:
    def has_started() -> bool:
        node.must_live(*node.pids())
        return succeeds(*command)

    labkit.wait_for(daemon, START_SECONDS, has_started)


def run_as_first_process(command: list[str]) -> int:
    """Meanwhile reaps the orphans, such as containerd's shims."""
    child = subprocess.Popen(command)
    while True:
        pid, status = os.wait()
        if pid == child.pid:
            return os.waitstatus_to_exitcode(status)


def main() -> None:
    if os.getpid() != 1:
        raise labkit.Trouble("this changes mounts and addresses, so only kubernetes-lab may start it")

    directory, *command = sys.argv[1:]
    settings = json.loads(pathlib.Path(directory, "node.json").read_text())
    os.environ["PATH"] = "%s:%s" % (settings["programs"], os.environ["PATH"])
    os.environ["KUBECONFIG"] = KUBECONFIG
    node = labkit.Lab(pathlib.Path(directory, "node"), "kubernetes-node")
    node.create()

    code = 1
    try:
        prepare_sandbox(node)
        start_runtime(node, settings["images"])
        start_control_plane(node)
        start_kubelet(node)
        code = run_as_first_process(command)
    finally:
        if code != 0:
            for name in node.pids():
                print("### The end of the log of %s\n%s" % (name, node.log_tail(name)), file=sys.stderr)
    sys.exit(code)


if __name__ == "__main__":
    labkit.main("kubernetes-lab", main)
