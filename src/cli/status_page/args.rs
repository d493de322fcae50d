//! The commands for the status page, and their help.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use pitlane_model::status_page::{Impact, PostDraft, Sentence};

#[derive(Debug, Subcommand)]
pub enum NewsCommand {
    /// Open an incident on the status page, or update the open one.
    Post(Box<PostArgs>),
    /// Name the lead of the next shift, and leave a hand-over note.
    Shift {
        /// The name that customers see.
        lead: String,
        /// What the next shift has to know. It is not published.
        #[arg(long, default_value = "")]
        note: String,
        #[command(flatten)]
        options: PublishOptions,
    },
    /// Show the status page, withdraw a mistake, export or merge.
    ///
    /// It shows the incidents, the next promised update, the shift and the state of the copy.
    News {
        /// Read this copy of the page instead of asking the service.
        #[arg(long, value_name = "DIR")]
        copy: Option<PathBuf>,
        #[command(subcommand)]
        subcommand: Option<NewsSubcommand>,
    },
}

#[derive(Debug, Subcommand)]
pub enum NewsSubcommand {
    /// Withdraw an incident or a post that was published by mistake.
    ///
    /// It disappears from the status page, its history, its feeds and its copy. Operators and the journal keep who
    /// withdrew it and why. This cannot be undone.
    Withdraw {
        /// The incident or the post, as `pitlane news` shows it.
        id: String,
        /// Why, for operators and the journal. It is not published.
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Write into this copy of the page instead of asking the service.
        #[arg(long, value_name = "DIR")]
        copy: Option<PathBuf>,
        #[command(flatten)]
        options: PublishOptions,
    },
    /// Write the whole status page as static files. Posts that are in the directory already stay.
    Export {
        /// The directory to write to.
        dir: PathBuf,
    },
    /// Give the service the posts that were written into a copy.
    Merge {
        /// The directory of the copy.
        dir: PathBuf,
        /// Show the posts that would be merged, and change nothing.
        #[arg(long, short = 'n')]
        dry_run: bool,
    },
}

#[derive(Clone, Copy, Debug, Args)]
pub struct PublishOptions {
    /// Show what customers would read, and change nothing.
    #[arg(long, short = 'n')]
    pub dry_run: bool,
    /// Do not ask first. Only a terminal is asked.
    #[arg(long, short = 'y')]
    pub yes: bool,
}

#[derive(Clone, Debug, Args)]
pub struct PostArgs {
    /// Your own words. Everybody can read them. Alone they open no incident.
    #[arg(required_unless_present = "say")]
    text: Option<String>,
    /// A prepared sentence, which also says how far the incident is: known, found, no-news, watching, resolved, post-mortem.
    #[arg(long, value_name = "NAME")]
    say: Option<Sentence>,
    /// When the next update comes: 30m, or 14:20 in the time zone of the page. Default: 15m.
    #[arg(long, value_name = "TIME")]
    next: Option<String>,
    /// The expected end: 2h, 16:30 or unknown. Default: as before.
    #[arg(long, value_name = "TIME")]
    eta: Option<String>,
    /// The incident's title. Default: as before, or the names of the services.
    #[arg(long)]
    title: Option<String>,
    /// slow, partial or down. Default: as before, or partial.
    #[arg(long)]
    impact: Option<Impact>,
    /// An affected service; may be repeated. Default: as before, or all.
    #[arg(long = "service", value_name = "NAME")]
    services: Vec<String>,
    /// Which incident to update; `new` opens one. Default: the only open one.
    #[arg(long, value_name = "ID|new")]
    incident: Option<String>,
    /// Replace the text of this post.
    #[arg(long, value_name = "ID", conflicts_with = "incident")]
    corrects: Option<String>,
    /// Who leads the shift from this post on.
    #[arg(long, value_name = "NAME")]
    lead: Option<String>,
    /// Publish it although it contains the name of a node, a guest or a customer.
    #[arg(long)]
    allow_names: bool,
    /// Write into this copy of the page. Needs no service, configuration or network.
    #[arg(long, value_name = "DIR")]
    pub copy: Option<PathBuf>,
    #[command(flatten)]
    pub options: PublishOptions,
}

impl PostArgs {
    pub(crate) fn to_draft(&self) -> PostDraft {
        let Self { text, say, next, eta, title, impact, services, incident, corrects, lead, allow_names, .. } =
            self.clone();
        PostDraft {
            text: text.unwrap_or_default(),
            say,
            next,
            eta,
            title,
            impact,
            services,
            incident,
            corrects,
            lead,
            allow_names,
        }
    }
}
