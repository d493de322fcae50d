//! Lets repeated reads use one SSH connection, because each login writes a dozen lines to the node's journal.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, UNIX_EPOCH};

use pitlane_model::locks::MutexExt;
use tokio::time::{Instant, sleep};

use super::{HelperConfig, HelperMember};

/// Keys are checked only at a login, so a connection is replaced after this time. With the first login, that makes at
/// most four in any hour.
const CONNECTION_USED_FOR: Duration = Duration::from_secs(20 * 60);

/// A read waits this long at most for the login of another, which usually takes a fifth of a second.
const LOGIN_AWAITED_FOR: Duration = Duration::from_secs(2);
const SOCKET_POLL_INTERVAL: Duration = Duration::from_millis(20);

static OPENING_READS: Mutex<BTreeMap<PathBuf, Weak<OpeningRead>>> = Mutex::new(BTreeMap::new());

/// Held by the read that logs in, until that read ends.
pub(super) struct OpeningRead;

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

    /// Reads that begin together would each log in. So the first one opens the connection, and the others wait for it.
    pub(super) async fn claim_or_await_login(&self, socket_name: &str) -> Option<Arc<OpeningRead>> {
        let socket = self.directory.join(socket_name);
        if socket.exists() {
            return None;
        }

        let earlier_read = {
            let mut reads = OPENING_READS.lock_ignoring_poison();
            reads.retain(|_, read| read.strong_count() > 0);
            let Some(earlier_read) = reads.get(&socket) else {
                let read = Arc::new(OpeningRead);
                reads.insert(socket, Arc::downgrade(&read));
                return Some(read);
            };
            earlier_read.clone()
        };

        let until = Instant::now() + LOGIN_AWAITED_FOR;
        while !socket.exists() && earlier_read.strong_count() > 0 && Instant::now() < until {
            sleep(SOCKET_POLL_INTERVAL).await;
        }
        None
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
