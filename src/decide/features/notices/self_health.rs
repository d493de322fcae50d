//! Notices about pitlane's own problems.

use std::time::Duration;

use pitlane_model::journal::NoticeEvent;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::{ChannelName, NoticeRecipients};
use pitlane_model::observation::StoreBackupFailure;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Period, age_at};

use super::access::add_lost_access_notice;
use super::fan_watch::add_lost_watch_notice;
use super::text::notice_text;
use super::token_expiry::add_token_expiry_notice;
use super::{NoticeDraft, NoticeOutcome, add_journal_entry, add_journaled_notice, add_notice};
use crate::view::DecisionView;

/// Being unable to observe the cluster for this long is an incident in itself.
const CLUSTER_UNSEEN_MAX: Duration = Duration::from_secs(600);
/// The same while a node is out of service. A second failure may show in no other way.
const CLUSTER_UNSEEN_WITH_NODE_OUT_MAX: Duration = Duration::from_secs(180);

/// Adds notices about pitlane's own problems: an unobservable cluster, its clock, its store backup and failing
/// channels.
pub(crate) fn add_self_health_notices(view: &DecisionView, decision: &mut TurnDecision) {
    let is_node_out = view.state.cases.iter().any(|case| case.is_holding_node());
    let unseen_max = if is_node_out { CLUSTER_UNSEEN_WITH_NODE_OUT_MAX } else { CLUSTER_UNSEEN_MAX };
    // Lost quorum has a page of its own.
    if let Some(since) = view.seen.blind_since
        && age_at(view.now, since) >= unseen_max
        && decision.display.lost_quorum.is_none()
    {
        let span = Period(unseen_max);
        let text = notice_text(
            Page(PageCause::Unreadable),
            &format!("blind/{since}"),
            format!("pitlane has not reached the cluster for {span}"),
            "changes nothing while it cannot read the cluster.",
            "check that the nodes answer and have quorum, and that the token is valid; pitlane status says more"
                .to_owned(),
        );
        let event = |nobody| NoticeEvent::ClusterUnseen { span, nobody };
        add_journaled_notice(NoticeDraft::new(text, view), event, view, decision);
    }

    if let Some(secs) = view.seen.jumped {
        let by = Period::secs(secs.unsigned_abs());
        add_journal_entry(view, decision, NoticeEvent::ClockJumped { secs });
        let text = notice_text(
            Tell,
            &format!("clock/{}/{secs}", view.now),
            format!("pitlane's own clock jumped {} by {by}", if secs < 0 { "back" } else { "forward" }),
            "restarts all observation periods; reported durations may be wrong by as much.",
            "check that the host's clock is synchronised (timedatectl, chronyc tracking)".to_owned(),
        );
        add_notice(NoticeDraft::new(text, view), false, view, decision);
    }

    match (view.seen.machine_clock_changed, view.seen.clock.machine_ahead) {
        (false, _) => {}
        (true, 0) => add_journal_entry(view, decision, NoticeEvent::MachineClockRight),
        (true, secs) => {
            add_journal_entry(view, decision, NoticeEvent::MachineClockWrong { secs });
            let text = notice_text(
                Tell,
                &format!("clock/{}/{secs}", view.now),
                format!("the clock of pitlane's host is {}", pitlane_model::journal::describe_clock_offset(secs)),
                "uses the nodes' time. Maintenance that has a date or a calendar does not begin until the clocks \
                 agree.",
                "set the clock, here or on the nodes (timedatectl, chronyc tracking)".to_owned(),
            );
            add_notice(NoticeDraft::new(text, view), false, view, decision);
        }
    }

    add_token_expiry_notice(view, decision);
    add_lost_access_notice(view, decision);
    add_lost_watch_notice(view, decision);

    for entry in &view.rules.unused_entries {
        let text = notice_text(
            Page(PageCause::ConfigurationMistake),
            &format!("configuration/{entry}"),
            "A mistake in pitlane's configuration has switched off an entry".to_owned(),
            &format!("goes on without it: {entry}."),
            "correct it; pitlane config check lists all mistakes, and pitlane reload applies the file".to_owned(),
        );
        // The entry may be the paging channel itself.
        let notify = &view.rules.notify;
        let others = notify.tell.iter().filter(|name| !notify.page.contains(name));
        let everybody =
            NoticeRecipients { page: Some(notify.page.iter().chain(others).cloned().collect()), tell: None };
        add_notice(NoticeDraft { recipients: everybody, ..NoticeDraft::new(text, view) }, false, view, decision);
    }

    if let Some(StoreBackupFailure { since, why }) = &view.seen.backup_fails {
        let text = notice_text(
            Tell,
            &format!("backup/{since}"),
            "pitlane's own store is not backed up".to_owned(),
            &format!("goes on, and tries again every ten minutes. The last answer: {why}."),
            "see that store.backup.dir can be written and has room; pitlane store backup FILE copies it by hand"
                .to_owned(),
        );
        let added = add_notice(NoticeDraft::new(text, view), false, view, decision);
        if added != NoticeOutcome::SentBefore {
            add_journal_entry(view, decision, NoticeEvent::StoreBackupFails { error: why.clone() });
        }
    }

    // These channels cannot be delivered to, so the other paging channels are told.
    for (channel, silent) in &view.state.silent {
        let others: Vec<ChannelName> = view.rules.notify.page.iter().filter(|name| *name != channel).cloned().collect();
        let text = notice_text(
            Page(PageCause::ChannelFails),
            &format!("channel/{channel}/{}", silent.first),
            format!("Notifications do not reach {channel}"),
            &format!("retries every five minutes. The last answer: {}.", silent.trouble),
            "fix the channel; pitlane config check --send tries it".to_owned(),
        );
        let recipients = NoticeRecipients { page: Some(others), tell: None };
        let draft = NoticeDraft::new(text, view);
        let added = add_notice(NoticeDraft { recipients, ..draft }, false, view, decision);
        if added != NoticeOutcome::SentBefore {
            let error = silent.trouble.to_string();
            add_journal_entry(view, decision, NoticeEvent::ChannelFails { channel: channel.clone(), error });
        }
    }
}
