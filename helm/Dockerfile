# The image that the chart runs, from pitlane's Debian package. In the top directory of pitlane:
#
#   docs/debian/build
#   docker build -t registry.example.org/pitlane:0.2.0 -f helm/Dockerfile target/debian
FROM debian:13-slim

# Before the package, which would take another id. ssh wants the user to have a name.
RUN useradd --uid 10001 --user-group --home-dir /var/lib/pitlane --shell /usr/sbin/nologin pitlane

# ssh for the helper, ceph for a cluster with OSDs, ipmi-* for BMCs without Redfish.
RUN --mount=type=bind,target=/package \
    apt-get update \
 && apt-get install -y --no-install-recommends \
        /package/pitlane_*.deb ca-certificates ceph-common freeipmi-tools openssh-client \
 && rm -rf /var/lib/apt/lists/*

USER 10001:10001
ENTRYPOINT ["pitlane"]
