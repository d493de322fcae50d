"""Container images without a registry or a daemon: buildah builds them on a Debian from mmdebstrap, and writes archives."""
import pathlib
import subprocess

import debian_system
import labkit

BASE_IMAGE = "docker.io/library/debian:13-slim"
PAUSE_IMAGE = "localhost/pause:1"
# Debian's own image has it, and mmdebstrap's variant does not.
INCLUDED = "passwd"

# buildah's mounts, and what it writes beside its storage, vanish with its namespaces.
ALONE = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
PRELUDE = """\
mount -t tmpfs tmpfs /var/lib
export BUILDAH_ISOLATION=chroot TMPDIR=$STORAGE/tmp
mkdir -p "$TMPDIR"
buildah() { command buildah --root "$STORAGE/root" --runroot "$STORAGE/run" --storage-driver overlay "$@"; }

base=$(buildah from scratch)
buildah add --quiet "$base" "$DEBIAN_ARCHIVE" / >/dev/null
buildah config --env "PATH=$IMAGE_PATH" "$base"
buildah commit --quiet "$base" "$BASE_IMAGE" >/dev/null

# Stands in for `docker build` and `docker push`.
docker() {
    case $1 in
    build) buildah build --pull-never --network host "${@:2}" ;;
    push) buildah push --quiet "$2" "docker-archive:$ARCHIVE:$2" ;;
    *) return 2 ;;
    esac
}
"""


def make_debian_archive() -> pathlib.Path:
    return debian_system.archive("trixie", labkit.cache_directory("kubernetes-base", INCLUDED), INCLUDED)


def build_image(directory: pathlib.Path, commands: str, cwd: pathlib.Path) -> pathlib.Path:
    """Runs shell commands that build and push one image, and returns its archive in the new `directory`."""
    directory.mkdir()
    archive = directory / "image.tar"
    variables = {
        "STORAGE": directory / "storage",
        "ARCHIVE": archive,
        "DEBIAN_ARCHIVE": make_debian_archive(),
        "BASE_IMAGE": BASE_IMAGE,
        "IMAGE_PATH": debian_system.PATH,
    }
    environment = ["env", *("%s=%s" % variable for variable in variables.items())]

    build = subprocess.run([*ALONE, *environment, "bash", "-euc", PRELUDE + commands], cwd=cwd,
                           stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    subprocess.run(["rm", "-rf", "--one-file-system", directory / "storage"], check=True)
    if build.returncode != 0:
        raise labkit.Trouble("the image was not built:\n" + build.stdout[-3000:])
    return archive


def build_pause_image(directory: pathlib.Path) -> pathlib.Path:
    """The image of the process that keeps a pod's namespaces alive."""
    commands = """\
        buildah config --entrypoint '["sleep", "infinity"]' "$base"
        buildah commit --quiet "$base" {0}
        docker push {0}
    """
    return build_image(directory, commands.format(PAUSE_IMAGE), directory)
