//! Status marks. Each combines a word, an icon and a colour, so that no status relies on one of them alone.

use maud::{Html, html};

/// A status, shown as an icon and a CSS class from style.css.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatusMark {
    /// Healthy, or in service.
    Good,
    /// pitlane or the technician is at work.
    Working,
    /// A person has to act.
    ActionNeeded,
    /// A person should know about this.
    Warning,
    /// Paused by an operator.
    Paused,
    Stop,
    Unknown,
    /// Nothing has happened yet, or the status is unimportant.
    Idle,
    NotStarted,
}

impl StatusMark {
    pub(crate) fn css_class(self) -> &'static str {
        match self {
            Self::Good => "ok",
            Self::Working => "pit",
            Self::ActionNeeded | Self::Warning | Self::Paused => "you",
            Self::Stop => "no",
            Self::Unknown => "eye",
            Self::Idle | Self::NotStarted => "idle",
        }
    }

    pub(crate) fn render_icon(self) -> Html {
        render_svg_icon(match self {
            Self::Good => r#"<circle cx="12" cy="12" r="9"/><path d="m8 12.4 2.8 2.8L16 9.6"/>"#,
            Self::Working => {
                r#"<rect x="3.5" y="3.5" width="17" height="17" rx="4"/><rect x="9.5" y="9.5" width="5" height="5" rx="1" fill="currentColor"/>"#
            }
            Self::ActionNeeded => r#"<path d="M12 2.6 21.4 12 12 21.4 2.6 12zM12 7.8v4.8M12 16v.1"/>"#,
            Self::Warning => r#"<path d="M12 4 21.2 20H2.8zM12 10v4.2M12 17v.1"/>"#,
            Self::Paused => {
                r#"<path d="M7 12V6.2a1.5 1.5 0 0 1 3 0V11m0-6.8a1.5 1.5 0 0 1 3 0V11m0-5.5a1.5 1.5 0 0 1 3 0V12m0-3.6a1.5 1.5 0 0 1 3 0V15c0 4-2.6 6.5-6.2 6.5-3 0-4.5-1.2-6-3.7L4.3 14a1.5 1.5 0 0 1 2.5-1.7L8.3 14"/>"#
            }
            Self::Stop => r#"<path d="M8.3 3h7.4L21 8.3v7.4L15.7 21H8.3L3 15.7V8.3zM8 12h8"/>"#,
            Self::Unknown => {
                r#"<circle cx="12" cy="12" r="9.3" stroke-dasharray="3.4 2.5"/><path d="M9.6 9.6a2.5 2.5 0 1 1 3.6 2.2c-.8.4-1.2.9-1.2 1.7M12 16.6v.1"/>"#
            }
            Self::Idle => r#"<circle cx="12" cy="12" r="9"/><path d="M12 7v5l3.2 2"/>"#,
            Self::NotStarted => r#"<circle cx="12" cy="12" r="8" stroke-dasharray="1.5 4"/>"#,
        })
    }

    /// Renders the icon and `label` as a framed badge.
    pub(crate) fn render_tag(self, label: &str) -> Html {
        html! { span class={ "tag " (self.css_class()) } { (self.render_icon()) (label) } }
    }

    /// Renders the icon and `label` for use inside a sentence.
    pub(crate) fn render_inline(self, label: &str) -> Html {
        html! { span class={ "say " (self.css_class()) } { (self.render_icon()) (label) } }
    }
}

pub(crate) fn render_progress_bar(percent: u8) -> Html {
    html! { svg.bar aria-hidden="true" { rect.new width={ (percent.min(100)) "%" } height="8" rx="2" {} } }
}

/// The arrow between a guest and its target node.
pub(crate) fn render_arrow() -> Html {
    render_svg_icon(r#"<path d="M4 12h15M13 6l6 6-6 6"/>"#)
}

/// The logo: a lane with a dip, and a node in the dip.
pub(crate) fn render_logo() -> Html {
    html! {
        svg viewBox="0 0 44 24" fill="none" stroke="currentColor" stroke-width="3.2" stroke-linecap="round" aria-hidden="true" {
            path d="M2 7C10 7 9 20 17 20H27C35 20 34 7 42 7" {}
            rect x="16.5" y="4" width="11" height="11" rx="3" fill="#2f6bea" stroke="none" {}
        }
    }
}

fn render_svg_icon(shapes: &'static str) -> Html {
    html! { svg.i viewBox="0 0 24 24" aria-hidden="true" { (Html::from_already_escaped_const(shapes)) } }
}
