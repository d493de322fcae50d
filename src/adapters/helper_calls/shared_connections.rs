//! Lets repeated reads use one SSH connection, because each login writes a dozen lines to the node's journal.

use std::fs::DirBuilder;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use super::{HelperConfig, HelperMember};

/// Keys are checked only at a login, so a connection is replaced after this time. With the first login, that makes at
/// most four in any hour.
const CONNECTION_USED_FOR: Duration = Duration::from_secs(20 * 60);

/// Where OpenSSH keeps its control sockets, and for how long.
#[derive(Clone, Debug)]
pub struct SharedConnections {
    pub directory: PathBuf,
    /// A connection that is unused for this long ends by itself, also if pitlane was killed.
    pub idle_time: Duration,
}

impl SharedConnections {
    /// Two names take turns, and the connection with the unused one ends.
    pub(super) fn socket_name(config: &HelperConfig, member: &HelperMember) -> String {
        let mut hasher = DefaultHasher::new();
        (&member.address, member.port, &config.user, &config.key, &config.known_hosts).hash(&mut hasher);

        // Each member has its own moment for the change, so that few have two connections at once.
        let offset = hasher.finish() % CONNECTION_USED_FOR.as_secs();
        let period = (UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() + offset) / CONNECTION_USED_FOR.as_secs();
        format!("{:016x}-{}", hasher.finish(), period % 2)
    }

    /// Returns ssh's options, or `None` if there can be no directory for the socket.
    pub(super) fn prepare_options(&self, socket_name: &str) -> Option<[String; 3]> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.directory).ok()?;

        let socket = self.directory.join(socket_name).to_str()?.replace('%', "%%");
        // To ssh, 0 would mean for ever.
        let idle_secs = self.idle_time.min(CONNECTION_USED_FOR / 2).as_secs().max(1);
        Some([
            "ControlMaster=auto".to_owned(),
            format!("ControlPath=\"{socket}\""),
            format!("ControlPersist={idle_secs}"),
        ])
    }
}
