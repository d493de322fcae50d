#!/bin/sh
# Creates the service's user and directories on pitlane's own host. It can be repeated.
set -eu
# After a plain `su`, root has the PATH of an ordinary user.
PATH=$PATH:/usr/sbin:/sbin

if ! getent passwd pitlane >/dev/null; then
    getent group pitlane >/dev/null || groupadd --system pitlane
    useradd --system --gid pitlane --home-dir /var/lib/pitlane --no-create-home --shell /usr/sbin/nologin pitlane
fi

[ -d /etc/pitlane ] || install -d -m 0755 /etc/pitlane
[ -d /etc/pitlane/secrets ] || install -d -m 0700 /etc/pitlane/secrets
[ -d /var/lib/pitlane ] || install -d -m 0700 /var/lib/pitlane

# Earlier commands have left files that only root can read. Those of another owner stay, because a service of theirs may run.
# The final slashes lead into a directory that is a link; links inside are not followed.
chown --recursive --from=0:0 pitlane: /etc/pitlane/ /var/lib/pitlane/
