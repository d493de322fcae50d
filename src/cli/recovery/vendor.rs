//! `pitlane vendor`: records the vendor's ticket, promises and deadlines for a case.

use clap::{ArgGroup, Args};
use pitlane_model::recovery::VendorEntry;
use pitlane_model::request::RequestKind;
use pitlane_model::typed_time::TimeDirection;

use crate::case_ref::CaseRef;
use crate::client::ServiceClient;
use crate::exit::CliResult;
use crate::time_arg::TimeArg;
use crate::{Printer, request};

#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("news").required(true).multiple(true)))]
pub struct VendorArgs {
    /// The case's number, or its node's name.
    #[arg(value_name = "CASE|NODE")]
    case: CaseRef,
    /// The vendor's own case number.
    #[arg(long, value_name = "TEXT", group = "news")]
    number: Option<String>,
    /// When it was opened: "2027-01-12 22:00", 9:30 or "2h ago". The time of the first note if not given.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| TimeArg::parse_typed(text, TimeDirection::Past), group = "news")]
    opened: Option<TimeArg>,
    /// What the vendor has promised.
    #[arg(long, value_name = "TEXT", group = "news")]
    promised: Option<String>,
    /// By when: "2027-01-12 22:00", 16:00 or 4h.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| TimeArg::parse_typed(text, TimeDirection::Future), group = "news")]
    by: Option<TimeArg>,
    /// Whom to ask next.
    #[arg(long, value_name = "WHO", group = "news")]
    ask: Option<String>,
    /// When to ask; you are notified then.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| TimeArg::parse_typed(text, TimeDirection::Future), group = "news")]
    at: Option<TimeArg>,
    /// The vendor has delivered; stop tracking the deadline.
    #[arg(long, group = "news")]
    delivered: bool,
}

pub(crate) async fn run_vendor_command(client: &ServiceClient, args: &VendorArgs, printer: Printer) -> CliResult {
    let VendorArgs { case, number, opened, promised, by, ask: next, at, delivered } = args.clone();
    let resolve = async |typed: Option<TimeArg>| match typed {
        Some(typed) => typed.resolve_with_service_clock(client).await.map(Some),
        None => Ok(None),
    };
    let opened = resolve(opened).await?;
    let by = resolve(by).await?;
    let at = resolve(at).await?;
    let entry =
        Box::new(VendorEntry { number, opened_at: opened, promised, promised_by: by, next, next_at: at, delivered });
    request::submit_request_for_open_case(client, &case, |case| RequestKind::Vendor { case, entry }, None, printer)
        .await
}
