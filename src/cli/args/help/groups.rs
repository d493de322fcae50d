//! The groups in which the help and the reference list the commands.

pub(super) struct CommandGroup {
    pub title: &'static str,
    pub commands: &'static [&'static str],
}

/// The overview shows only these.
pub(super) const MAIN_GROUP: CommandGroup = CommandGroup {
    title: "Commands",
    commands: &[
        "init", "doctor", "status", "check", "drain", "approve", "done", "cancel", "show", "update", "recovery",
    ],
};

/// `pitlane help --all` and the reference add these.
const OTHER_GROUPS: [CommandGroup; 10] = [
    CommandGroup { title: "Look", commands: &["cases", "alerts", "hardware", "patches", "report", "owed"] },
    CommandGroup { title: "Intervene", commands: &["pause", "resume", "retry", "heal", "accept", "note"] },
    CommandGroup { title: "Power work", commands: &["cluster"] },
    CommandGroup { title: "Set up", commands: &["demo", "config", "policy", "run", "reload", "drill"] },
    CommandGroup { title: "Access", commands: &["token", "session", "calls"] },
    CommandGroup { title: "Stored data", commands: &["store", "audit"] },
    CommandGroup { title: "Debug", commands: &["resolve", "explain", "planner"] },
    CommandGroup { title: "Files", commands: &["files", "completions", "man"] },
    CommandGroup { title: "Technicians", commands: &["sheet", "conversation", "answer", "say", "photos", "vendor"] },
    CommandGroup {
        title: "Hosting providers",
        commands: &["customers", "proceed", "post", "news", "shift", "clusters"],
    },
];

pub(super) fn all_groups() -> impl Iterator<Item = &'static CommandGroup> {
    std::iter::once(&MAIN_GROUP).chain(&OTHER_GROUPS)
}
