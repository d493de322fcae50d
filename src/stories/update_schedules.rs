//! Script commands about schedules for rolling updates. The arguments are a schedule's keys; its name is `monthly` and
//! its window is the calendar of the `when` line, unless they say otherwise.
//!
//! - `schedule "every: second Tuesday" "plan_ahead: 1h"`: in the configuration. Write it after `when` and `rounds`.
//! - `at 1h schedule configure "every: Friday"`, `schedule unconfigure`: changes the configuration and reloads it.
//! - `at 1h schedule save "every: Friday"`, `schedule remove`: an operator's requests.
//! - `at 1h schedule calendar closed 2027-01-12 freeze`: reloads with a calendar command applied; `when any` removes it.
//! - `at 1h schedule show`

use pitlane_config::update_schedules::parse_schedule_file;
use pitlane_model::api::rounds::ScheduleView;
use pitlane_model::ids::RequestId;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::rounds::RoundRules;
use pitlane_model::rules::rounds::schedule::UpdateSchedule;

use crate::calendar_commands::apply_calendar_command;
use crate::harness::StoryRunner;

const DEFAULT_NAME: &str = "monthly";

pub(crate) fn configure_schedule(keys: &[&str], rules: &mut RoundRules) -> Result<(), String> {
    let schedule = build_schedule(keys, rules)?;
    if let Some((key, remedy)) = schedule.mistakes_with_remedies(rules).first() {
        return Err(format!("{key}: {remedy}"));
    }
    rules.schedules.retain(|old| old.name() != schedule.name());
    rules.schedules.push(schedule);
    Ok(())
}

fn build_schedule(keys: &[&str], rules: &RoundRules) -> Result<UpdateSchedule, String> {
    let calendar = rules.calendars.first().ok_or("write when and rounds first")?;
    let name = format!("name: {DEFAULT_NAME}");
    let when = format!("when: {}", calendar.name);
    let defaults = [name.as_str(), when.as_str(), "soak: 20s", "first: {soak: 0s}"];
    let key = |line: &str| line.split(':').next().map(str::to_owned);
    let defaults = defaults.iter().filter(|default| keys.iter().all(|line| key(line) != key(default)));
    let lines: Vec<&str> = defaults.chain(keys).copied().collect();
    parse_schedule_file("schedule", &lines.join("\n"), None).map_err(|mistakes| mistakes.to_string())
}

impl StoryRunner {
    pub async fn play_schedule_event(&mut self, words: &[&str]) -> Result<(), String> {
        let name = words.get(1).copied().unwrap_or(DEFAULT_NAME);
        let request = match words {
            ["configure", keys @ ..] => {
                return configure_schedule(keys, &mut self.rules.rounds).map(|()| self.restart_process());
            }
            ["unconfigure", ..] => {
                self.rules.rounds.schedules.retain(|schedule| schedule.name() != name);
                self.restart_process();
                return Ok(());
            }
            ["calendar", command @ ..] => {
                apply_calendar_command(command, &mut self.rules).ok_or("no such calendar")??;
                self.rules.rounds.calendars = self.rules.policies[0].respond.when.iter().cloned().collect();
                self.restart_process();
                return Ok(());
            }
            ["save", keys @ ..] => {
                RoundRequest::SaveSchedule { schedule: Box::new(build_schedule(keys, &self.rules.rounds)?) }
            }
            ["remove", ..] => RoundRequest::RemoveSchedule { name: name.to_owned() },
            ["show"] => return self.remark_schedules().await,
            _ => return Err("nobody can ask that of a schedule".to_owned()),
        };
        self.request_count += 1;
        let id = RequestId(format!("ask-{:03}", self.request_count));
        let request = OperatorRequest {
            id,
            by: "operator".into(),
            at: self.now(),
            ask: RequestKind::Round(request),
            revision: self.old_page.take_revision_if_sent(),
        };
        self.store.submit_request(&request).await.map_err(|why| why.to_string())
    }

    async fn remark_schedules(&mut self) -> Result<(), String> {
        let state = self.store.load_state().await.map_err(|why| why.to_string())?;
        let rounds: Vec<_> = state.unfinished_rounds().collect();
        let views = ScheduleView::list_schedules(&self.rules, &state.schedules, &rounds, self.now());
        let text: String = views.iter().map(ToString::to_string).collect();
        let lines: String = text.lines().map(|line| format!("\n          {line}")).collect();
        self.remarks.push((self.now(), format!("(schedules){lines}")));
        Ok(())
    }
}
