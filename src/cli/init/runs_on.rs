//! Where pitlane itself runs: from `--runs-on`, from the configuration that is there, or from the person at the terminal.

use std::io::{IsTerminal as _, Write as _};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rules::Declared;
use pitlane_model::words::list;

use super::{Global, InitArgs, usage};
use crate::exit::Stop;

const QUESTION: &str =
    "pitlane must not drain the node that it runs on. Is this machine outside of the cluster?
Write y; or its ID if it is a guest of the cluster; or its name if it is a member. Enter leaves it open: ";

pub async fn find(global: &Global, args: &InitArgs, members: &[&NodeName]) -> Result<Declared, Stop> {
    if let Some(text) = &args.runs_on {
        return parse(text, members).map_err(|why| usage(format!("--runs-on: {why}")));
    }
    if global.config.exists() {
        return Ok(configured(global).unwrap_or_default());
    }
    if args.yes || !std::io::stdin().is_terminal() {
        return Ok(Declared::Unset);
    }
    let mut question = format!("\n{QUESTION}");
    loop {
        let _ = write!(std::io::stderr(), "{question}");
        match parse(&typed_line().await, members) {
            Ok(declared) => return Ok(declared),
            Err(why) => question = format!("{why}: "),
        }
    }
}

fn configured(global: &Global) -> Option<Declared> {
    let service = pitlane_config::serve(&global.config).ok()?;
    Some(service.cluster(global.cluster.as_deref()).ok()?.rules.own.declared.clone())
}

/// Empty at the end of the input. Read by a thread of its own, so that Ctrl-C ends the program meanwhile.
async fn typed_line() -> String {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || sender.send(std::io::stdin().lines().next().and_then(Result::ok)));
    receiver.await.ok().flatten().unwrap_or_default()
}

fn parse(text: &str, members: &[&NodeName]) -> Result<Declared, String> {
    let text = text.trim();
    if let Some(&member) = members.iter().find(|member| member.as_str() == text) {
        return Ok(Declared::Node(member.clone()));
    }
    match (text.to_ascii_lowercase().as_str(), text.parse()) {
        ("", _) => Ok(Declared::Unset),
        ("outside" | "y" | "yes", _) => Ok(Declared::Outside),
        (_, Ok(id @ 100..=999_999_999)) => Ok(Declared::Guest(GuestId(id))),
        _ => Err(format!("write outside, a guest's ID such as 105, or a member's name ({})", list(members))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_is_outside_a_guest_or_a_member() {
        let pve1 = NodeName::from("pve1");
        for (text, expected) in [
            ("Y\r", Some(Declared::Outside)),
            ("105", Some(Declared::Guest(GuestId(105)))),
            ("pve1", Some(Declared::Node(pve1.clone()))),
            ("", Some(Declared::Unset)),
            ("n", None),
            ("99", None),
            ("pve9", None),
        ] {
            assert_eq!(parse(text, &[&pve1]).ok(), expected, "{text}");
        }
    }
}
