//! The words of a notice, and its urgency.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::need::NoticeKind;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::wait::{ApprovalWait, RoundWait, Wait};
use sha2::{Digest as _, Sha256};

/// The maximum length of a notice's title. An alert's label may be 5,000 characters long, which is too much for a
/// subject line.
const TITLE_MAX: usize = 160;

/// What a notice says, before it has recipients.
pub(crate) struct NoticeText {
    pub kind: NoticeKind,
    /// The notice's ID. For a case or a round, only its last part until the notice is drafted.
    pub subject: String,
    pub title: String,
    /// What pitlane does, as a sentence without its subject.
    pub does: String,
    pub todo: String,
    /// Lines that say what the work is about, such as its reason and its date.
    pub facts: Vec<String>,
    /// Paragraphs that few readers need, such as the commands that undo a drain.
    pub appendix: Vec<String>,
    /// The page on which the reader acts, unless that is the page of the notice's case or node.
    pub links_to: Option<ConsolePage>,
}

impl NoticeText {
    pub(crate) fn one_line_title(&self) -> String {
        self.title.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TITLE_MAX).collect()
    }

    /// The action follows the title at once, because a locked phone shows little more.
    pub(super) fn render_body(&self) -> String {
        let first = [self.one_line_title(), format!("What to do: {}", self.todo), self.facts.join("\n")];
        let paragraphs = first.into_iter().chain([format!("pitlane {}", self.does)]).chain(self.appendix.clone());
        paragraphs.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("\n\n") + "\n"
    }

    pub(crate) fn linking_to(self, page: ConsolePage) -> Self {
        Self { links_to: Some(page), ..self }
    }
}

pub(crate) fn notice_text(
    kind: NoticeKind,
    subject: &str,
    title: String,
    pitlane_action: &str,
    operator_action: String,
) -> NoticeText {
    NoticeText {
        kind,
        subject: subject.to_owned(),
        title,
        does: pitlane_action.to_owned(),
        todo: operator_action,
        facts: Vec::new(),
        appendix: Vec::new(),
        links_to: None,
    }
}

/// A wait for a title. It leaves out a plan's hash, which the command in the body has.
pub(crate) fn summarize_wait(wait: &Wait) -> String {
    match wait {
        Wait::Approval(ApprovalWait::Approval { .. }) | Wait::Round(RoundWait::RoundApproval { second: false, .. }) => {
            "its plan needs an approval".to_owned()
        }
        Wait::Approval(ApprovalWait::SecondPerson { .. }) | Wait::Round(RoundWait::RoundApproval { .. }) => {
            "its plan needs a second person's approval".to_owned()
        }
        _ => wait.to_string(),
    }
}

/// A short hash for a notice's id, so that different texts get separate notices and a repeated text does not.
pub(crate) fn short_hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..4])
}

/// The most characters of one line. Chats cut a long notice.
const LINE_MAX: usize = 400;

/// The most warnings in one notice; the rest are counted.
const WARNINGS_MAX: usize = 4;

pub(crate) fn format_warnings(warnings: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = warnings.iter().take(WARNINGS_MAX).map(|text| format_line("Warning", text)).collect();
    if warnings.len() > WARNINGS_MAX {
        lines.push(format_line("Warning", &format!("{} more in the web UI", warnings.len() - WARNINGS_MAX)));
    }
    lines
}

/// Keeps the text on one line, so that a typed reason or a guest's name cannot imitate another line of the notice.
pub(crate) fn format_line(label: &str, text: &str) -> String {
    let text = join_into_one_line(text);
    let cut = if text.chars().count() > LINE_MAX { "..." } else { "" };
    format!("{label}: {}{cut}", text.chars().take(LINE_MAX).collect::<String>())
}
