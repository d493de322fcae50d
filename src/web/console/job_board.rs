//! The large banner on a job sheet, which says what may be done to the machine right now.

use maud::{Html, html};
use pitlane_model::api::views::{CaseView, JournalLine};
use pitlane_model::case::{Case, CaseEnding, Handover, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::{JournalEvent, RepairEvent};
use pitlane_model::message::Message;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::ProofCheck;
use pitlane_model::state::ProofCheckStatus;
use pitlane_model::text::words::format_osd_ids;
use pitlane_model::time::{Period, Time, time_after};
use pitlane_model::wait::{ApprovalWait, ProofDelay, RepairWait, Wait};

use super::marks::StatusMark;
use super::messages;
use super::{formatting, words};

/// How long a technician may rely on a "safe" answer. The banner prints when the answer expires, because a browser
/// without JavaScript does not refresh the page.
const CLEARANCE_VALID_FOR: std::time::Duration = std::time::Duration::from_secs(60);

pub(crate) struct JobBanner {
    pub mark: StatusMark,
    title: &'static str,
    text: Html,
    /// When pitlane last checked that the work is safe.
    checked_at: Option<Time>,
}

fn new_banner(mark: StatusMark, title: &'static str, text: Html) -> JobBanner {
    JobBanner { mark, title, text, checked_at: None }
}

/// What the banner needs to know in addition to the case.
pub(crate) struct BannerContext<'a> {
    pub place: &'a str,
    pub cluster: Option<&'a ClusterSnapshot>,
    /// The name of another pitlane instance, if that one holds the cluster's lease. This instance then cannot say that
    /// the work is safe.
    pub led_by: Option<&'a str>,
}

pub(crate) fn choose_job_banner(case_view: &CaseView, context: &BannerContext<'_>) -> JobBanner {
    let node = &case_view.case.node;
    let place = context.place;
    let at_the_machine = matches!(case_view.case.phase, Phase::HandedOver { claim: None, .. });
    if at_the_machine && context.led_by.is_some() {
        let text =
            html! { "The state of the server is unknown at the moment. Call the operator before you touch anything." };
        return new_banner(StatusMark::Stop, "DO NOT TOUCH", text);
    }
    if !at_the_machine && matches!(case_view.case.wait, Some(Wait::Approval(ApprovalWait::Paused { .. }))) {
        return new_banner(
            StatusMark::Working,
            "PLEASE WAIT",
            html! { "The operator has paused the work. Call them if it takes long." },
        );
    }
    let only = html! { b { "Only " (node) @if !place.is_empty() { ": " (place) } "." } };
    let no = |why: &str| {
        let why = messages::format_sentence(&Message::from_stored(why), context.cluster, case_view.now);
        new_banner(
            StatusMark::Stop,
            "DO NOT TOUCH",
            html! { (why) ". Leave the server as it is. This page turns green when it is free." },
        )
    };
    let safe = |judged: &Result<Time, String>, title, text| match judged {
        Ok(at) => JobBanner { checked_at: Some(*at), ..new_banner(StatusMark::Good, title, text) },
        Err(why) => no(why),
    };
    let stays_on = case_view.case.keeps_server_running();
    let power_advice = if stays_on { "Leave the server on." } else { "If the server is off, switch it on." };
    match &case_view.case.phase {
        _ if case_view.case.is_updated_in_place() => new_banner(
            StatusMark::Stop,
            "DO NOT TOUCH",
            html! { (node) " is in service. There is no job for a technician." },
        ),
        Phase::HandedOver { cancelled: Some(_), claim: None, .. } => new_banner(
            StatusMark::Stop,
            "STOP WORKING",
            html! { "The job was cancelled. Leave the server as it is, and say so below." },
        ),
        Phase::HandedOver { claim: Some(_), .. } => {
            new_banner(StatusMark::Working, "PLEASE WAIT", html! { "pitlane checks the repair. " (power_advice) })
        }
        Phase::Proving { .. } if matches!(case_view.case.wait, Some(Wait::DiskStep(_))) => new_banner(
            StatusMark::Good,
            "YOU CAN LEAVE",
            html! { "Thank you! The operator sets the new disk up, and calls if something fails." },
        ),
        Phase::HandedOver { handover: Handover::InPlace { .. }, .. } => {
            match (&case_view.case.in_place, &case_view.safe_to_pull) {
                (Some(repair), _) if repair.is_swapped => new_banner(
                    StatusMark::Working,
                    "THE NEW DISK IS IN",
                    html! { "Take nothing else out. The operator sets it up. Say below that the work is done." },
                ),
                (Some(repair), Some(pull)) => {
                    let title = match repair.kind {
                        InPlaceKind::Disk => "TAKE OUT THE DISK",
                        InPlaceKind::PowerSupply => "TAKE OUT THE POWER SUPPLY",
                        InPlaceKind::Fan => "TAKE OUT THE FAN",
                        InPlaceKind::Other => "TAKE OUT THE PART",
                    };
                    let text = html! {
                        b { "Only " (repair.describe_parts()) " of " (node) "." }
                        @if !repair.osds.is_empty() { " This affects " (format_osd_ids(&repair.osds)) "." }
                        " Leave the server on: it stays in service."
                    };
                    safe(pull, title, text)
                }
                _ => no("it is not known which part it is"),
            }
        }
        Phase::HandedOver { .. } => safe(&case_view.safe_to_power_off, "SAFE TO POWER OFF", only),
        Phase::Proving { soaking_since: None, .. }
            if case_view.case.wait.as_ref().is_some_and(Wait::is_repair_confirmed) =>
        {
            new_banner(
                StatusMark::Good,
                "YOU CAN LEAVE",
                html! { "The part reads good. Thank you! Its alert ends by itself. pitlane watches " (node) ", and calls if something fails." },
            )
        }
        Phase::Proving { .. } if is_resilvering(&case_view.case) => new_banner(
            StatusMark::Good,
            "YOU CAN LEAVE",
            html! { "Thank you! The new disk is being filled. pitlane watches " (node) ", and calls if something fails." },
        ),
        Phase::Proving { soaking_since: None, .. } => {
            let good = case_view.proof.iter().filter(|line| line.why.is_none()).count();
            let text = html! { @if !case_view.proof.is_empty() { (good) " of " (case_view.proof.len()) " checks are good. " } (power_advice) };
            new_banner(StatusMark::Working, "PLEASE WAIT", text)
        }
        Phase::Proving { soaking_since: Some(since), .. } => {
            let until = soak_period(&case_view.story).map(|soak| time_after(*since, soak.0));
            technician_may_leave_banner(
                html! { "pitlane watches " (node) @if let Some(until) = until { " until " (formatting::render_time(case_view.now, until)) } ", and calls if something fails." },
            )
        }
        Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. } => {
            technician_may_leave_banner(html! { (node) " is in service" @if !stays_on { " again" } "." })
        }
        Phase::GivingBack { .. } => new_banner(
            StatusMark::Stop,
            "DO NOT TOUCH",
            html! { "The operator has ended the job. There is nothing more to do here." },
        ),
        Phase::Stranded { .. } => no("it has failed, and its guests are not back yet"),
        _ => no("it is not empty yet"),
    }
}

fn is_resilvering(case: &Case) -> bool {
    let is_rebuilding =
        matches!(case.wait, Some(Wait::Repair(RepairWait::Unproved { delay: Some(ProofDelay::Rebuilding), .. })));
    is_rebuilding && case.keeps_server_running()
}

pub(crate) fn wrong_machine_banner(node: &NodeName) -> JobBanner {
    new_banner(StatusMark::Stop, "WRONG SERVER", html! { "Touch nothing at this one, and look for " (node) "." })
}

fn technician_may_leave_banner(text: Html) -> JobBanner {
    new_banner(StatusMark::Good, "YOU CAN LEAVE", html! { "All checks are good. Thank you! " (text) })
}

/// Returns how long the health checks after the repair must keep passing, according to the journal.
fn soak_period(journal: &[JournalLine]) -> Option<Period> {
    journal.iter().rev().find_map(|line| match line.note.what {
        JournalEvent::Repair(RepairEvent::ProofBegins { soak }) => Some(soak),
        _ => None,
    })
}

impl JobBanner {
    /// Replaces the banner while the work is held, or while the serial number is unchecked. `held` is the mark and title
    /// for a held case. A red banner stays, because it may warn of something else.
    pub(crate) fn with_open_conditions(
        self,
        case: &Case,
        place: &str,
        held: Option<(StatusMark, &'static str)>,
        lacks_serial: bool,
    ) -> Self {
        let machine = html! { b { (case.node) @if !place.is_empty() { ": " (place) } "." } };
        match held {
            _ if self.mark == StatusMark::Stop => self,
            Some((StatusMark::Stop, title)) => new_banner(StatusMark::Stop, title, machine),
            Some((mark, title)) => {
                new_banner(mark, title, html! { (machine) " Do not switch it on, and do not go on with the work." })
            }
            None if lacks_serial && self.mark == StatusMark::Good => {
                let text = html! { (machine) " Type the end of its serial number below. Then this page turns green." };
                new_banner(StatusMark::Working, "READ THE SERIAL FIRST", text)
            }
            None => self,
        }
    }

    /// Puts a failed repair first. What may be done to the server follows, and the banner is not green.
    pub(crate) fn with_failed_repair(self, case: &Case) -> Self {
        let Some(why) = case.describe_failed_repair().filter(|_| case.conversation.hold().is_none()) else {
            return self;
        };
        let text = html! {
            (words::to_sentence(why, 400)) ". Check the part and its cables, then say again that the work is done."
            br; br; b { (self.title) ". " } (self.text)
        };
        let mark = if self.mark == StatusMark::Stop { self.mark } else { StatusMark::ActionNeeded };
        Self { mark, title: "NOT REPAIRED", text, ..self }
    }

    /// `quotes` are the messages that the technician must see first.
    pub(crate) fn render_banner(&self, address: &str, now: Time, quotes: &Html) -> Html {
        html! {
            section class={ "board screen " (self.mark.css_class()) } {
                (self.mark.render_icon()) h1 { (self.title) } p { (self.text) }
                @if let Some(seen) = self.checked_at {
                    p { "Checked at " (formatting::render_time_with_seconds(now, seen)) ". Is it later than " (formatting::render_time(now, time_after(seen, CLEARANCE_VALID_FOR))) "? Then check again first." }
                }
                (quotes)
                a.btn.wide href=(address) data-check { "Check again now" }
            }
            // live.js reveals this section after a minute without a response from the service.
            section.board.old role="status" {
                (StatusMark::Idle.render_icon()) h2.big { "CHECK AGAIN FIRST" }
                p { b { "Touch nothing before you have checked again." } }
                p { "This answer is old. The phone has no network, or the page slept." }
                a.btn.wide href=(address) data-check { "Check again now" }
            }
        }
    }
}

/// Lists the health checks that follow the repair, in words for the technician.
pub(crate) fn render_proof_checks(check_statuses: &[ProofCheckStatus]) -> Html {
    html! {
        div { @if !check_statuses.is_empty() {
            @let repaired = check_statuses.iter().all(|line| line.why.is_none());
            section.card { h2 { @if repaired { "It is repaired" } @else { "Is it repaired?" } } ul.list { @for line in check_statuses {
                li.head { span { (proof_check_label(line.check)) } @match &line.why {
                    None => { (StatusMark::Good.render_inline("good")) }
                    Some(why) => { span { (StatusMark::Idle.render_inline("not yet")) " " small { (words::truncate_line(why, 200)) } } }
                } }
            } } }
        } }
    }
}

fn proof_check_label(check: ProofCheck) -> &'static str {
    match check {
        ProofCheck::AlertsClear => "No alert fires",
        ProofCheck::SensorsOk => "The sensor of the part",
        ProofCheck::Inventory => "All parts are there",
        ProofCheck::NodeServices => "The server answers",
        ProofCheck::TimeSync => "The clock is right",
        ProofCheck::OsdsUp => "Its disks have started",
        ProofCheck::PgsClean => "The storage is healthy",
    }
}
