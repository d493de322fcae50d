//! Arguments of the commands that set pitlane up and manage its files.

use std::path::PathBuf;

use clap::{Args, Subcommand};

#[derive(Debug, Subcommand)]
pub enum PolicyCommand {
    /// Run the policies' tests: feed recorded alerts, compare the decisions.
    Test {
        /// Test files or directories; if none is given, those beside the configured policies, or the shipped ones.
        paths: Vec<PathBuf>,
        /// Show what each alert of this file means instead, as `pitlane resolve` does.
        #[arg(long, value_name = "FILE", conflicts_with = "paths")]
        alert: Option<PathBuf>,
        /// The nodes that the alerts may mean. Default: ask the service.
        #[arg(long, value_name = "LIST", requires = "alert")]
        members: Option<String>,
    },
    /// List the policies in the order in which they are matched.
    List {
        /// A directory of policies; if not given, the configured or the shipped ones.
        dir: Option<PathBuf>,
    },
    /// Print the JSON Schema of a policy file.
    Schema {
        /// Print the schema of a policy's test file; with --calendar, of a calendar's.
        #[arg(long)]
        tests: bool,
        /// Print the schema of a calendar file.
        #[arg(long)]
        calendar: bool,
    },
}

#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Check the configuration and all files that it names.
    ///
    /// It reports all mistakes at once, says what was read of each CSV table, and shows when each calendar next opens
    /// or closes. Exits with 2 for a mistake, and with 1 if a table cannot be read.
    Check {
        /// Also send a test notification to each channel, and test the ticket system (without writing), the Proxmox
        /// token, Ceph, each node's helper, Alertmanager and Prometheus. Nothing in the cluster changes.
        #[arg(long)]
        send: bool,
        /// Also list how each of Ceph's health codes affects a drain.
        #[arg(long, conflicts_with = "send")]
        health_codes: bool,
    },
    /// Ask a cluster what it has, and print a configuration for it.
    ///
    /// It changes nothing.
    Discover(DiscoverArgs),
    /// Print the JSON Schema of the configuration file.
    Schema {
        /// Print the schema of the tokens file.
        #[arg(long)]
        tokens: bool,
    },
}

#[derive(Clone, Debug, Args)]
pub struct InitArgs {
    /// A node on which you can sign in as root by SSH, such as root@192.0.2.11 or root@pve1:2222.
    pub member: Option<String>,
    /// Only print the script that would run on the node.
    #[arg(long, conflicts_with_all = ["member", "answer"])]
    pub print: bool,
    /// The output of the printed script, if you ran it yourself; `-` reads from standard input.
    #[arg(long, value_name = "FILE")]
    pub answer: Option<PathBuf>,
    /// The address of the Proxmox API, if it is not port 8006 of the node.
    #[arg(long, value_name = "URL")]
    pub endpoint: Option<String>,
    /// Where pitlane itself runs: outside, the ID of a guest, or the name of a node. Asked if not given.
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["print", "undo"])]
    pub runs_on: Option<String>,
    /// Let pitlane watch disks, ZFS pools and the nodes' own BMCs. With --yes it installs no package, and reads the
    /// BMCs of the nodes that have freeipmi-tools.
    #[arg(long, conflicts_with_all = ["print", "undo"])]
    pub monitor: bool,
    /// Also watch this node's BMC: NODE=https://ADDRESS for Redfish, or NODE=ipmi://ADDRESS. Repeat it for each node.
    /// Each login is tested. It implies --monitor.
    #[arg(long, value_name = "NODE=ADDRESS", requires_all = ["bmc_user", "bmc_password_file"], conflicts_with_all = ["print", "undo"])]
    pub bmc: Vec<String>,
    /// pitlane's account on the BMCs. It needs only to read.
    #[arg(long, value_name = "USER", requires = "bmc")]
    pub bmc_user: Option<String>,
    /// A file with that account's password; `-` reads from standard input.
    #[arg(long, value_name = "FILE", requires = "bmc")]
    pub bmc_password_file: Option<PathBuf>,
    /// Trust the certificate with this fingerprint for the node's BMC. Without it, an untrusted one is shown.
    #[arg(long, value_name = "NODE=SHA256", requires = "bmc")]
    pub bmc_fingerprint: Vec<String>,
    /// Switch HA maintenance through the API of Proxmox VE 9.3. This gives the token Sys.Modify on /, with which a
    /// thief could also destroy Ceph pools.
    #[arg(long, conflicts_with = "undo")]
    pub maintenance_api: bool,
    /// Also install the restore script on the nodes, with a key of its own. pitlane can then test backups and, after an
    /// approval, recover the guests of a failed node.
    #[arg(long, conflicts_with = "undo")]
    pub restore_key: bool,
    /// Also install the script for rolling updates on the nodes, with a key of its own. pitlane can then update and
    /// reboot the nodes, and show their pending packages.
    #[arg(long, conflicts_with = "undo")]
    pub update_key: bool,
    /// Let `pitlane cluster stop` disarm HA and switch the nodes off. This gives the token Sys.PowerMgmt on /nodes.
    #[arg(long, conflicts_with = "undo")]
    pub cluster_stop: bool,
    /// Only create the user pitlane, its directories and its systemd unit on this host, unless it has a unit. Without
    /// the package, `init` offers this at a terminal.
    #[arg(long, conflicts_with_all = [
        "member", "print", "answer", "endpoint", "runs_on", "monitor", "bmc", "maintenance_api", "restore_key",
        "update_key", "cluster_stop", "undo",
    ])]
    pub host_only: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
    /// Remove what `init` created on the nodes. The configuration, the store and freeipmi-tools stay.
    #[arg(long, conflicts_with = "endpoint")]
    pub undo: bool,
}

#[derive(Clone, Debug, Args)]
pub struct DiscoverArgs {
    /// The API of any node, such as https://192.0.2.11:8006.
    #[arg(long, value_name = "URL")]
    pub endpoint: String,
    /// A file with the API token: USER@REALM!NAME=UUID.
    #[arg(long, value_name = "FILE")]
    pub api_token_file: PathBuf,
    /// The cluster's certificate authority, a copy of /etc/pve/pve-root-ca.pem. Default: the system's authorities.
    #[arg(long, value_name = "FILE", conflicts_with = "fingerprint")]
    pub api_ca_file: Option<PathBuf>,
    /// Trust the certificate with this SHA-256 fingerprint.
    #[arg(long, value_name = "SHA256")]
    pub fingerprint: Option<String>,
}

#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Check the journal's chain of hashes for changed entries.
    Verify,
    /// Print the journal as JSON lines, with its chain of hashes.
    ///
    /// Each entry has `seq`, `before` and `hash` (the chain), `case`, `at` and `note`.
    Export {
        /// Only the entries of the case with this number.
        #[arg(long, value_name = "CASE")]
        case: Option<u64>,
    },
}

#[derive(Debug, Subcommand)]
pub enum StoreCommand {
    /// Copy the store to a new file, with or without a running service.
    ///
    /// The copy is verified, and nothing is overwritten.
    Backup {
        /// The file to create.
        file: PathBuf,
    },
    /// Check that the store or a backup is intact.
    ///
    /// It reads every row and the journal's chain, and counts each kind of record, so that you can compare before and
    /// after an upgrade or a move.
    Verify {
        /// A backup. Default: the store that the configuration names.
        file: Option<PathBuf>,
    },
    /// Replace the store by a backup.
    ///
    /// Stop the service first. It then starts paused, and with new case numbers. The previous store is kept. See
    /// docs/how-to/troubleshooting.md#the-store-is-damaged.
    Restore {
        /// The backup.
        file: PathBuf,
    },
    /// Move the store from its directory into PostgreSQL.
    ///
    /// Stop the service first. The database is the one in store.postgres. Everything is read back and compared, and the
    /// directory is marked so that it is not used again.
    Migrate,
}
