//! Renders shell commands that are meant to be pasted.

use std::fmt::Display;

use maud::{Html, html};

/// Renders `text` above a block of commands with a copy button. Without scripts the button is hidden, and a click
/// selects the block.
pub(crate) fn render_command_block(text: &str, commands: &[impl Display]) -> Html {
    html! { div.advice {
        div.row { p.whole.grows { (text) } @if !commands.is_empty() { button.btn type="button" data-copy { "Copy" } } }
        @if !commands.is_empty() { pre { @for command in commands { (command) "\n" } } }
    } }
}
