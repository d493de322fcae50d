//! Names who must act, for users whose own role does not allow it.

use maud::{Html, html};
use pitlane_model::roles::{AccessRight, Role};

use crate::auth::Caller;

/// Names the roles that have `right`: `somebody with the role approve or operate`.
pub(crate) fn who_may(right: AccessRight) -> String {
    let roles: Vec<&str> = Role::ALL.into_iter().filter(|role| role.has_right(right)).map(Role::name).collect();
    format!("somebody with the role {}", roles.join(" or "))
}

/// Renders a line that says who must act. It is empty if the caller has the right.
pub(crate) fn render_who_must_act(caller: &Caller, right: AccessRight) -> Html {
    html! { @if !caller.role.has_right(right) {
        p { small { "This needs " (who_may(right)) ". Your role is " (caller.role.name()) "." } }
    } }
}
