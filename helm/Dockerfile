# The image that the chart runs, from pitlane's Debian package. In the top directory of pitlane:
#
#   .ci/release
#   docker build -t registry.example.org/pitlane:1.3.0 -f helm/Dockerfile target/release-files
FROM debian:13-slim

# Before the package, which would take another id. ssh wants the user to have a name.
RUN useradd --uid 10001 --user-group --home-dir /var/lib/pitlane --shell /usr/sbin/nologin pitlane

# Debian's client is Ceph 18. With --build-arg CEPH_RELEASE=squid or tentacle, it comes from Proxmox's repository instead.
ARG CEPH_RELEASE=
RUN if [ -n "$CEPH_RELEASE" ]; then \
        keyring=/usr/share/keyrings/proxmox-archive-keyring.gpg \
     && apt-get update \
     && apt-get install -y --no-install-recommends ca-certificates curl \
     && curl -fsSL -o "$keyring" https://enterprise.proxmox.com/debian/proxmox-archive-keyring-trixie.gpg \
     && echo "deb [signed-by=$keyring] http://download.proxmox.com/debian/ceph-$CEPH_RELEASE trixie no-subscription" \
            >/etc/apt/sources.list.d/ceph.list \
     && rm -rf /var/lib/apt/lists/*; \
    fi

# ssh for the helper, ceph for ceph.client, ipmi-* for BMCs without Redfish.
RUN --mount=type=bind,target=/package \
    apt-get update \
 && apt-get install -y --no-install-recommends \
        /package/pitlane_*.deb ca-certificates ceph-common freeipmi-tools openssh-client \
 && rm -rf /var/lib/apt/lists/*

USER 10001:10001
ENTRYPOINT ["pitlane"]
