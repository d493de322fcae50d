//! The groups in which the help and the reference list the commands.

pub(super) struct CommandGroup {
    pub title: &'static str,
    pub commands: &'static [&'static str],
}

/// The first commands of a new user, with what they are for.
pub(super) const FIRST_COMMANDS: [(&str, &str); 3] = [
    ("pitlane demo", "Watch a whole maintenance on a simulated cluster"),
    ("pitlane init root@NODE", "Connect your own cluster, and check each node"),
    ("pitlane help COMMAND", "Show the options and examples of a command"),
];

/// The overview describes these at every width.
pub(super) const DAILY_GROUP: CommandGroup = CommandGroup {
    title: "Daily work",
    commands: &["status", "nodes", "check", "drain", "approve", "done", "abort", "show", "round", "recovery"],
};

/// On a narrow terminal the overview only names these.
pub(super) const OTHER_GROUPS: [CommandGroup; 9] = [
    CommandGroup {
        title: "Look",
        commands: &["cases", "plan", "alerts", "hardware", "patches", "report", "owed", "clusters"],
    },
    CommandGroup { title: "Intervene", commands: &["pause", "resume", "undrain", "retry", "heal", "accept", "retire"] },
    CommandGroup {
        title: "Technicians",
        commands: &["sheet", "conversation", "answer", "say", "photos", "note", "vendor"],
    },
    CommandGroup { title: "Customers", commands: &["customers", "proceed", "post", "news", "shift"] },
    CommandGroup { title: "Set up", commands: &["demo", "init", "doctor", "config", "policy", "run", "reload"] },
    CommandGroup { title: "Access", commands: &["token", "session", "calls"] },
    CommandGroup { title: "Stored data", commands: &["store", "audit"] },
    CommandGroup { title: "Debug", commands: &["resolve", "explain", "planner"] },
    CommandGroup { title: "Files", commands: &["files", "completions", "man"] },
];

pub(super) fn all_groups() -> impl Iterator<Item = &'static CommandGroup> {
    std::iter::once(&DAILY_GROUP).chain(&OTHER_GROUPS)
}
