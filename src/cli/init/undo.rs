//! `init --undo`: takes back what `init` made on the members, and removes the secrets here that opened them. Configuration,
//! policies and state stay.

use std::io::Write as _;

use pitlane_config::Whereabouts;
use pitlane_model::shown::OwedView;

use super::place::Place;
use super::{agree, on_member, script, usage};
use crate::args::InitArgs;
use crate::exit::{Ended, Exit, Stop};
use crate::{CASES_MAX, Global, Local, Say, state_dir, unit};

const SCRIPT: &str = include_str!("undo.sh");
/// Worthless without what they opened; a later `init` makes new ones.
const SECRETS: [&str; 4] =
    ["secrets/proxmox", "secrets/ceph.client.pitlane.keyring", "secrets/hand", "secrets/hand.pub"];

const QUESTION: &str = "as root, pitlane will remove:
  the user pitlane@pve with its API tokens, and its roles
  the Ceph key client.pitlane
  the SSH keys of the helper, and /usr/local/sbin/pitlane-hand on every member
If pitlane also runs on another machine, it loses its access, too.
Every command of it: pitlane init --undo --print";

pub async fn run(global: &Global, args: &InitArgs, place: &Place, local: &dyn Local, say: Say) -> Ended {
    let script = script(SCRIPT, "");
    if args.print {
        let _ = std::io::stdout().write_all(script.as_bytes());
        say.hint("When it has run: pitlane init --undo --answer FILE, with what it printed, removes the secrets here.");
        return Ok(Exit::Done);
    }
    nothing_owed(global, local).await?;
    let text = match (&args.answer, &args.member) {
        (Some(file), _) => crate::input::text(file)?,
        (None, Some(member)) => {
            agree(member, QUESTION, args.yes)?;
            // Whatever of the rest is done, the token is the first to go.
            place.remove("secrets/proxmox")?;
            on_member(member, &script).await?
        }
        (None, None) => {
            return Err(usage(
                "which cluster? Write one of its members: pitlane init --undo root@192.0.2.11",
            ));
        }
    };
    if !text.lines().any(|line| line.trim_end() == "--- end") {
        return Err(usage("the member did not come to the end; run the same command again"));
    }
    for secret in SECRETS {
        place.remove(secret)?;
    }
    say.hint(&format!(
        "pitlane has no access to the cluster any more; pitlane init MEMBER gives it back. The secrets that opened it are removed here; \
         configuration and state are not. \
         To remove them too: {}",
        unit::how_to_remove()
    ));
    Ok(Exit::Done)
}

/// Without its rights pitlane could not give back what it took.
async fn nothing_owed(global: &Global, local: &dyn Local) -> Result<(), Stop> {
    let never_ran =
        |state: &Whereabouts| matches!(state, Whereabouts::Dir(dir) if !dir.join("pitlane.db").exists());
    if !global.config.exists() {
        return Ok(());
    }
    let state = state_dir(global)?;
    if never_ran(&state) {
        return Ok(());
    }
    let unseen = |trouble: pitlane_model::seen::Trouble| {
        Stop::new(
            Exit::Unseen,
            format!("{trouble}; so it is unknown whether something is still taken from the cluster"),
        )
    };
    let archive = local.archive(&state).await.map_err(unseen)?;
    let cases = archive.cases(CASES_MAX).await.map_err(unseen)?;
    if cases.iter().any(|case| OwedView::of(case).is_some()) {
        return Err(Stop::new(
            Exit::Refused,
            "pitlane still holds something in the cluster, and needs its rights to give it back. See: pitlane owed",
        ));
    }
    Ok(())
}
