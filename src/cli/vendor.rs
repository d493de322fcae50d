//! `pitlane vendor`: the vendor's clock of a case.

use clap::{ArgGroup, Args};
use pitlane_model::recovery::VendorEntry;
use pitlane_model::request::Ask;
use pitlane_model::time::Time;

use super::client::Client;
use super::date::time;
use super::exit::Ended;
use super::meant::Meant;
use super::{Say, ask};

#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("news").required(true).multiple(true)))]
pub struct VendorArgs {
    #[arg(value_name = "CASE|NODE")]
    case: Meant,
    /// The vendor's own case number.
    #[arg(long, value_name = "TEXT", group = "news")]
    number: Option<String>,
    /// When it was opened: "2027-01-12 22:00". The time of the first note if not given.
    #[arg(long, value_name = "TIME", value_parser = time, group = "news")]
    opened: Option<Time>,
    /// What the vendor has promised.
    #[arg(long, value_name = "TEXT", group = "news")]
    promised: Option<String>,
    /// By when: a time, or +4h.
    #[arg(long, value_name = "TIME", value_parser = time, group = "news")]
    by: Option<Time>,
    /// Who is asked next.
    #[arg(long, value_name = "WHO", group = "news")]
    ask: Option<String>,
    /// When; you get a notice then.
    #[arg(long, value_name = "TIME", value_parser = time, group = "news")]
    at: Option<Time>,
    /// Stop the clock.
    #[arg(long, group = "news")]
    delivered: bool,
}

pub async fn run(client: &Client, args: &VendorArgs, say: Say) -> Ended {
    let VendorArgs { case, number, opened, promised, by, ask: next, at, delivered } = args.clone();
    let entry = Box::new(VendorEntry {
        number,
        opened_at: opened,
        promised,
        promised_by: by,
        next,
        next_at: at,
        delivered,
    });
    ask::about(client, &case, |case| Ask::Vendor { case, entry }, None, say).await
}
