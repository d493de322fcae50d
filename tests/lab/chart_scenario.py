"""What kubernetes-test does inside kubernetes-lab: one release from its installation to its removal."""
import base64
import copy
import json
import os
import pathlib
import re
import shlex
import socket
import subprocess
import sys
import urllib.request

import chart_proxmox
import first_drain
import labkit
import served_proxmox
import yaml
from chart_user import (
    TOP,
    Readme,
    create_object,
    enter_working_directory,
    find_note_commands,
    get_object,
    get_uid,
    paste,
    run_pitlane,
    try_commands,
    wait_for_crashing_pod,
    wait_for_pod,
    wait_for_ready_pod,
    write_values,
)
from checks import check, finish

readme = Readme()
[BUILD_IMAGE] = readme.take("1. Build an image")
[MAKE_TOKEN, CREATE_SECRETS] = readme.take("2. Create two Secrets")
[INSTALL] = readme.take("3. Write the values and install")
[STATUS] = readme.take("Run a command")
[UPGRADE] = readme.take("Change the values, or upgrade")
[UPDATE_TOKENS] = readme.take("Change a token or another Secret")
[LIST_OWED, UNINSTALL] = readme.take("Uninstall")
[STOP_SERVICE, OPEN_STORE, RESTORE_STORE, CLOSE_STORE, START_SERVICE] = readme.take("Open the store without the service")


def enforce_pod_security(image: str) -> None:
    paste("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
    plain_pod = try_commands("kubectl run plain --dry-run=server --image " + image)
    check("Pod Security refuses a pod without restrictions", "violates PodSecurity" in plain_pod.stdout, plain_pod.stdout)


def create_volume(name: str) -> None:
    os.mkdir(name)
    this_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [socket.gethostname()]}
    spec = {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "local": {"path": os.path.abspath(name)},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [this_node]}]}},
    }
    create_object({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec})


def with_empty_certificate(values: dict) -> dict:
    example = yaml.safe_load((TOP / "helm/examples/small.yaml").read_text())
    return values | {"files": values["files"] | example["files"]}


def check_wrong_values_can_be_corrected(values: dict) -> str:
    """Installs the release, and returns the output of its last upgrade."""
    write_values(with_empty_certificate(values))
    paste(INSTALL)
    wait_for_crashing_pod()

    # With a port where nothing listens, the pod runs and is not ready.
    unreachable = copy.deepcopy(values)
    unreachable["config"]["proxmox"]["endpoints"] = [{"node": "pve1", "url": "https://%s:8007" % served_proxmox.FIRST_NODE}]
    write_values(unreachable)
    paste(UPGRADE)
    wait_for_pod("a pod that runs and is not ready", lambda container: container["started"] and not container["ready"])

    write_values(values)
    output = paste(UPGRADE)
    wait_for_ready_pod()
    check("a new release gets no warning", "WARNING" not in output, output)
    return output


def check_commands(upgrade_output: str) -> None:
    status = paste(STATUS)
    check("a command in the pod reaches the service", "pve3" in status, status)
    check("the image has Ceph's client", "ceph version" in paste("kubectl exec pitlane-0 -- ceph --version"))

    forward_port, ask_status, list_owed = find_note_commands(upgrade_output)
    with subprocess.Popen(shlex.split(forward_port), stdout=subprocess.PIPE, text=True) as other_terminal:
        try:
            assert other_terminal.stdout
            print(other_terminal.stdout.readline(), end="")
            status = paste(ask_status)
        finally:
            other_terminal.kill()
    check("the notes' command reaches the service", "pve3" in status, status)
    paste(list_owed)


def check_service_monitor() -> None:
    """A real Prometheus gets the settings that its operator would derive from the ServiceMonitor."""
    rendered = paste("helm template pitlane helm -f values.yaml --show-only templates/servicemonitor.yaml "
                     "--set serviceMonitor.enabled=true --set serviceMonitor.bearerTokenSecret.name=unused")
    [endpoint] = yaml.safe_load(rendered)["spec"]["endpoints"]
    authority = endpoint["tlsConfig"]["ca"]["secret"]
    pathlib.Path("ca.crt").write_bytes(base64.b64decode(get_object("secret", authority["name"])["data"][authority["key"]]))

    slices = paste("kubectl get endpointslices --selector kubernetes.io/service-name=pitlane --output json", is_shown=False)
    [behind_service] = json.loads(slices)["items"]
    [address] = behind_service["endpoints"][0]["addresses"]
    [port] = [port["port"] for port in behind_service["ports"] if port["name"] == endpoint["port"]]
    job = {
        "job_name": "pitlane",
        "scrape_interval": "5s",
        "scheme": endpoint["scheme"],
        "metrics_path": endpoint["path"],
        "authorization": {"credentials_file": "token"},
        "tls_config": {"ca_file": "ca.crt", "server_name": endpoint["tlsConfig"]["serverName"]},
        "static_configs": [{"targets": ["%s:%d" % (address, port)]}],
    }
    pathlib.Path("prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))

    def list_scraped_targets() -> list[dict]:
        with urllib.request.urlopen("http://127.0.0.1:9090/api/v1/targets", timeout=10) as answer:
            return [target for target in json.load(answer)["data"]["activeTargets"] if target["health"] != "unknown"]

    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=metrics", "--web.listen-address=127.0.0.1:9090", "--log.level=error"]
    with subprocess.Popen(["prometheus", *options]) as prometheus:
        try:
            [target] = labkit.wait_for("a scrape", 90, list_scraped_targets)
        finally:
            prometheus.kill()
    check("Prometheus reads the metrics", target["health"] == "up", target["lastError"])


def check_token_is_replaced() -> None:
    os.rename("token", "removed-token")
    paste(MAKE_TOKEN)
    paste(UPDATE_TOKENS)

    check("a new token is accepted", try_commands(STATUS).returncode == 0)
    removed = try_commands(STATUS.replace("<token", "<removed-token"))
    check("a removed token is refused", removed.returncode == 2 and "token" in removed.stdout, removed.stdout)


def check_drain_outlives_its_pod() -> None:
    guests = served_proxmox.list_guests("pve3")
    first_pod = get_uid("pod", "pitlane-0")
    run_pitlane("drain pve3 --yes")
    labkit.wait_for("the first migration", 180, served_proxmox.list_migrated_guests)

    paste("kubectl delete pod pitlane-0")
    begun = served_proxmox.list_migrated_guests()
    check("the pod was gone before the last migration began", len(begun) < len(guests), begun)

    wait_for_ready_pod()
    check("another pod has taken over", get_uid("pod", "pitlane-0") != first_pod)

    # Only watches: a second `drain` could hide that the new pod has forgotten the first.
    labkit.wait_for("pve3 to be empty", 300, lambda: not served_proxmox.list_guests("pve3"))
    labkit.wait_for("the end of the drain", 120, lambda: "Safe to power off" in run_pitlane("show pve3", is_shown=False))
    run_pitlane("show pve3")

    migrated = served_proxmox.list_migrated_guests()
    check("each guest was migrated once", migrated == guests, migrated)


def check_store_is_restored() -> None:
    paste("kubectl exec pitlane-0 -- pitlane store backup /tmp/backup.db; kubectl exec pitlane-0 -- cat /tmp/backup.db >backup.db")
    beside_service = try_commands(OPEN_STORE)
    check("no second pod opens the store", beside_service.returncode != 0 and "AlreadyExists" in beside_service.stdout)

    paste(STOP_SERVICE + OPEN_STORE + RESTORE_STORE + CLOSE_STORE + START_SERVICE)
    wait_for_ready_pod()
    status = paste(STATUS)
    check("the service runs on the restored store", "Paused by store restore" in status, status)
    run_pitlane("resume")


def check_volume_outlives_the_release() -> None:
    check("the drain's changes are listed before the uninstall", "noout" in paste(LIST_OWED))
    paste(UNINSTALL)
    paste("kubectl wait --for=delete pod/pitlane-0 --timeout=2m")
    check("the drain's changes are listed after the uninstall", "noout" in paste(OPEN_STORE))

    own_pod = get_uid("pod", "pitlane-0")
    paste(INSTALL)
    labkit.wait_for("the StatefulSet's controller", 60, lambda: get_object("statefulset", "pitlane")["status"]["observedGeneration"])
    pods = paste("kubectl get pods --output 'jsonpath={.items[*].metadata.uid}'")
    check("the service does not start beside a pod of one's own", pods == own_pod, pods)

    paste(CLOSE_STORE)
    wait_for_ready_pod()
    run_pitlane("cancel pve3 --yes --hands-off --timeout 4m")
    check("the new release takes the drain back", served_proxmox.list_guests("pve3") == [301, 302])


def check_chart(image: str) -> None:
    enforce_pod_security(image)
    create_volume("volume")
    values = chart_proxmox.grant_access(image)
    paste(MAKE_TOKEN + CREATE_SECRETS)

    upgrade_output = check_wrong_values_can_be_corrected(values)
    check_commands(upgrade_output)
    check_service_monitor()
    check_token_is_replaced()
    check_drain_outlives_its_pod()
    check_store_is_restored()
    check_volume_outlives_the_release()
    check("every section of the README was pasted", not readme.unused, readme.unused)


def find_image_name() -> str:
    [name] = re.findall(r"^docker push (\S+)$", BUILD_IMAGE, re.MULTILINE)
    return name


def main() -> None:
    directory, package, test_program = sys.argv[1:]
    enter_working_directory(pathlib.Path(directory))
    paste("dpkg --install " + shlex.quote(package))

    command = [test_program, "--ignored", "--exact", first_drain.SERVING_TEST]
    with subprocess.Popen(command, env=os.environ | {"PITLANE_TEST_SERVE": "yes"}, stdin=subprocess.PIPE) as cluster:
        # The cluster writes this file last.
        labkit.wait_for("the simulated cluster", 60, pathlib.Path("/etc/pve/ceph.conf").exists)
        try:
            check_chart(find_image_name())
        except BaseException:
            try_commands("kubectl get events | tail -n 20; kubectl get pods; kubectl logs --tail 30 pitlane-0")
            raise

    check("the simulated cluster is as it was", cluster.returncode == 0)
    finish("kubernetes-test")


if __name__ == "__main__":
    labkit.main("kubernetes-test", main)
