//! `drain --at` and `proceed`: work at a date, and work that cannot wait for one.

use clap::Args;
use jiff::tz::TimeZone;
use pitlane_model::request::Ask;
use pitlane_model::schedule::typed_time;
use pitlane_model::shown::CaseView;
use pitlane_model::time::{Period, Time};

use super::client::Client;
use super::exit::{Ended, Exit};
use super::follow::{Goal, Until, follow};
use super::meant::Meant;
use super::{DrainArgs, Say, ask};

#[derive(Clone, Debug, Default, Args)]
pub struct DateArgs {
    /// Plan it for this time, or move it there: "2027-01-12 22:00" in this machine's zone, 2027-01-12T21:00Z, or +7d.
    #[arg(long, value_name = "TIME", value_parser = time, conflicts_with = "standalone")]
    pub at: Option<Time>,
    /// How long it lasts until the guests are home. The policy's time box if not given.
    #[arg(long = "for", value_name = "DURATION", requires = "at")]
    pub lasts: Option<Period>,
}

#[derive(Clone, Debug, Args)]
pub struct ProceedArgs {
    #[arg(value_name = "CASE|NODE")]
    pub case: Meant,
    /// Why; it stands in the journal.
    #[arg(long)]
    pub reason: String,
    /// Begin now: before the date, and against objections. Checks and approval still count.
    #[arg(long)]
    pub emergency: bool,
}

pub fn time(text: &str) -> Result<Time, String> {
    typed_time(text, &TimeZone::system(), Time::now())
}

/// Today's verdict does not refuse it: the node is judged again when the date comes.
pub async fn schedule(client: &Client, args: &DrainArgs, at: Time, say: Say) -> Ended {
    let (node, reason) = (super::node(&args.node)?, args.reason.clone());
    let request = Ask::Schedule { node, reason, yes: args.yes, at, lasts: args.date.lasts };
    let Some(case) = ask::ask(client, &request, None, say).await? else { return Ok(Exit::Done) };
    if args.wait.wait {
        return follow(client, case, Goal::Drained, &Until::after(args.wait.timeout), say).await;
    }
    say.hint(&format!("Planned for {}.", at.to_zoned(TimeZone::system()).strftime("%a %Y-%m-%d %H:%M %Z")));
    let view: CaseView = client.get(&format!("/api/v1/cases/{case}?limit=1")).await?;
    if let Some(wait) = view.case.wait.filter(|wait| wait.needs_a_person()) {
        say.hint(&format!("It waits: {wait}; {}", wait.remedy_for(case)));
    }
    say.hint(&format!("Look: pitlane show {case}; letters to customers: pitlane customers preview {case}"));
    Ok(Exit::Done)
}

pub async fn proceed(client: &Client, args: &ProceedArgs, say: Say) -> Ended {
    let what = |case| Ask::Proceed { case, reason: args.reason.clone(), emergency: args.emergency };
    ask::about(client, &args.case, what, None, say).await
}
