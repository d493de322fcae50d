//! Script commands about automatic restore tests. They need the setup lines `recovery` and `restore-script`.
//!
//! - `restore-tests [KEY VALUE]...`: turns them on, with `local-lvm` as the scratch storage. As an event it reloads the
//!   configuration. The keys are `storage`, `only-on`, `every`, `per-day`, `time-per-day`, `keep-free-space`,
//!   `keep-free-memory` (both in GiB), `skip`, `first-id`, `last-id`, `time-limit`, `slowest-rate` (MiB/s) and
//!   `agent-wait`. `calendar NAME` takes the calendar of an earlier `when` line away from the policies.
//! - `at 1m restore-tests off`
//! - `at 1m restore-tests show`: the schedule; `owed`: what `pitlane owed` lists; `guests`: the guests that pitlane counts.
//! - `at 1m recovery test 101`

use pitlane_model::api::views::OwedView;
use pitlane_model::rules::Rules;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, format_timestamp};

use crate::harness::StoryRunner;
use crate::recovery::parse_guest_id;
use crate::setup::parse_number;

pub(crate) fn apply_test_settings(words: &[&str], rules: &mut Rules) -> Result<(), String> {
    let initial = || RestoreTestRules { storage: Some("local-lvm".to_owned()), ..RestoreTestRules::default() };
    let tests = rules.recovery.tests.get_or_insert_with(initial);
    let period = |text: &str| text.parse::<Period>().map_err(|why| why.to_string());
    for pair in words.chunks(2) {
        match *pair {
            ["storage", name] => tests.storage = Some(name.to_owned()),
            ["only-on", node] => tests.storage_by_node.extend(tests.storage.take().map(|name| (node.into(), name))),
            ["every", time] => tests.every = period(time)?,
            ["per-day", count] => tests.per_day = parse_number(count)? as u32,
            ["time-per-day", time] => tests.time_per_day = period(time)?,
            ["keep-free-space", gib] => tests.keep_free_space = parse_number(gib)? << 30,
            ["keep-free-memory", gib] => tests.keep_free_memory = parse_number(gib)? << 30,
            ["skip", guest] => drop(tests.tested_only_on_request.insert(parse_guest_id(guest)?)),
            ["first-id", id] => tests.first_id = parse_guest_id(id)?.0,
            ["last-id", id] => tests.last_id = parse_guest_id(id)?.0,
            ["time-limit", time] => tests.time_limit = period(time)?,
            ["slowest-rate", mib] => tests.slowest_rate = parse_number(mib)? << 20,
            ["agent-wait", time] => tests.agent_wait = period(time)?,
            ["calendar", name] => {
                tests.when = Some(name.into());
                rules
                    .rounds
                    .calendars
                    .extend(rules.policies.iter_mut().filter_map(|policy| policy.respond.when.take()));
            }
            _ => return Err(format!("restore tests have no setting {pair:?}")),
        }
    }
    Ok(())
}

impl StoryRunner {
    pub async fn play_restore_test_event(&mut self, words: &[&str]) -> Result<(), String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let lines = match words {
            ["show"] => self.describe_test_schedule().await?,
            ["owed"] => {
                let owed = OwedView::list_for(&[], &snapshot.state.test_ledger.copies, &snapshot.state.outages)
                    .into_iter()
                    .flat_map(|one| one.shell);
                std::iter::once("owed:".to_owned()).chain(owed).collect()
            }
            ["guests"] => {
                let cluster = snapshot.observed.pve.first.last_value().ok_or("the cluster is not read")?;
                vec![format!("pitlane counts the guests {}", format_list(cluster.guests.keys()))]
            }
            settings => {
                match settings {
                    ["off"] => self.rules.recovery.tests = None,
                    _ => apply_test_settings(settings, &mut self.rules)?,
                }
                self.restart_process();
                return Ok(());
            }
        };
        self.remarks.push((self.now(), format!("({})", lines.join("\n           "))));
        Ok(())
    }

    async fn describe_test_schedule(&self) -> Result<Vec<String>, String> {
        let Some(schedule) = self.recovery_view(None).await?.tests else {
            return Ok(vec!["no restore tests".to_owned()]);
        };
        let mut lines: Vec<String> = schedule.running.iter().map(ToString::to_string).collect();
        lines.push(schedule.next.map_or("no next test".to_owned(), |next| {
            format!("next: {}, not before {}", next.guest, next.not_before.map(format_timestamp).unwrap_or_default())
        }));
        lines.extend(schedule.waits.map(|reason| format!("tests wait: {reason}")));
        lines.extend(schedule.untestable.iter().map(|one| format!("no test of {}: {}", one.guest, one.reason)));
        Ok(lines)
    }
}
