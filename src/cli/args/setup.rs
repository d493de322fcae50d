//! Arguments of the commands that set pitlane up and manage its files.

use std::path::PathBuf;

use clap::{Args, Subcommand};

#[derive(Debug, Subcommand)]
pub enum PolicyCommand {
    /// Feed recorded alerts to the policies and compare the decisions.
    Test {
        /// Test files or directories; if none is given, those beside the configured policies, or the shipped ones.
        paths: Vec<PathBuf>,
        /// Instead: what each alert of this file means (as `pitlane resolve`).
        #[arg(long, value_name = "FILE", conflicts_with = "paths")]
        alert: Option<PathBuf>,
        /// The members that the alerts may mean; if not given, the service is asked.
        #[arg(long, value_name = "LIST", requires = "alert")]
        members: Option<String>,
    },
    /// The policies in the order in which they are asked.
    List {
        /// A directory of policies; if not given, the configured or the shipped ones.
        dir: Option<PathBuf>,
    },
    /// The JSON Schema of a policy file.
    Schema {
        /// That of a policy's test file instead; with --calendar of a calendar's.
        #[arg(long)]
        tests: bool,
        /// That of a calendar's file instead.
        #[arg(long)]
        calendar: bool,
    },
}

#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Read the configuration and everything it names; all mistakes at once.
    Check {
        /// Also send a test notice to each channel, and ask every other system whether it lets pitlane do its work.
        #[arg(long)]
        send: bool,
    },
    /// Ask a cluster through one member what there is, and print a whole configuration for it. Changes nothing.
    Discover(DiscoverArgs),
    /// The JSON Schema of the configuration file.
    Schema {
        /// That of the tokens file instead.
        #[arg(long)]
        tokens: bool,
    },
}

#[derive(Clone, Debug, Args)]
pub struct InitArgs {
    /// A member with a login as root, such as root@192.0.2.11.
    pub member: Option<String>,
    /// Only print the script that runs there.
    #[arg(long, conflicts_with_all = ["member", "answer"])]
    pub print: bool,
    /// What the printed script answered, if it was run by hand; `-` reads from standard input.
    #[arg(long, value_name = "FILE")]
    pub answer: Option<PathBuf>,
    /// The address of its API, where it is not port 8006 of the member.
    #[arg(long, value_name = "URL")]
    pub endpoint: Option<String>,
    /// Where pitlane itself runs: outside, the ID of a guest, or the name of a member. Asked if not given.
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["print", "undo"])]
    pub runs_on: Option<String>,
    /// Ask nothing.
    #[arg(long)]
    pub yes: bool,
    /// Take back what `init` made on the members. Configuration and state stay.
    #[arg(long, conflicts_with = "endpoint")]
    pub undo: bool,
}

#[derive(Clone, Debug, Args)]
pub struct DiscoverArgs {
    /// Any member's API, such as https://192.0.2.11:8006.
    #[arg(long, value_name = "URL")]
    pub endpoint: String,
    /// A file with the API token: USER@REALM!NAME=UUID.
    #[arg(long, value_name = "FILE")]
    pub api_token_file: PathBuf,
    /// The cluster's own authority (a copy of /etc/pve/pve-root-ca.pem). Else --fingerprint, else the system's.
    #[arg(long, value_name = "FILE", conflicts_with = "fingerprint")]
    pub api_ca_file: Option<PathBuf>,
    /// SHA-256 of the certificate that the member shows.
    #[arg(long, value_name = "SHA256")]
    pub fingerprint: Option<String>,
}

#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Walk the journal's chain and say whether anything was changed.
    Verify,
    /// Write the journal to standard output, a line of JSON for each entry, with the hashes of its chain.
    Export {
        /// Of this case alone.
        #[arg(long, value_name = "CASE")]
        case: Option<u64>,
    },
}

#[derive(Debug, Subcommand)]
pub enum StoreCommand {
    /// Copy the store to a new file, beside a running service or without one. The copy is verified; nothing is overwritten.
    Backup {
        /// Must not be there yet.
        file: PathBuf,
    },
    /// Read everything that is stored and say whether it is whole: pages, indexes, seals, the journal's chain, every row.
    Verify {
        /// A backup; the store of the configuration if not given.
        file: Option<PathBuf>,
    },
    /// Put a backup in the store's place. The service must be stopped, and begins paused; what was there is kept.
    Restore { file: PathBuf },
    /// Move the state from its directory into the database that the configuration names as store.postgres. The service must be
    /// stopped. Everything is read back before it stays, and the directory is marked, so that nobody believes it any more.
    Migrate,
}
