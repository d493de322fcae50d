//! Reminds the operator when a promised update is due or late, or when the static copy cannot be pushed.

use std::time::Duration;

use pitlane_model::console_page::ConsolePage;
use pitlane_model::need::{NoticeKind, PageCause, PagedNeed};
use pitlane_model::notice::{Notice, NoticeId, NoticeUrgency, NotifyRules};
use pitlane_model::record::{Record, RecordWrite};
use pitlane_model::state::TurnDecision;
use pitlane_model::status_page::{SentReminder, StaticCopyStatus, StatusPageData};
use pitlane_model::time::{Time, age_at};

/// The first reminder is sent this long before an update is due. If a third of the time between the last post and the
/// due time is shorter, that third is used instead.
const REMIND_AHEAD: Duration = Duration::from_secs(300);
/// A failure to upload the status page's static copy is only logged until it has lasted this long.
const COPY_GRACE_PERIOD: Duration = Duration::from_secs(300);
const COPY_KEY: &str = "copy";

struct ReminderCause {
    key: String,
    /// When the cause began. This is part of the notice's ID.
    since: Time,
    /// Whether a reminder should be sent now. If this is false, none is sent, but a reminder that was already sent for
    /// this cause stays open.
    due: bool,
    kind: NoticeKind,
    title: String,
    todo: String,
}

/// Creates one notice for each new reason to remind the operator. When a reason ends, the channels that opened an alert
/// for it are notified.
pub fn decide_reminders(
    status_page: &StatusPageData,
    copy_status: Option<&StaticCopyStatus>,
    sent_reminders: &[SentReminder],
    rules: &NotifyRules,
    now: Time,
) -> TurnDecision {
    let mut causes = reminder_causes_for_promised_updates(status_page, now);
    causes.extend(copy_status.and_then(|copy| reminder_cause_for_static_copy_failure(copy, status_page, now)));
    let notice = |id, urgency, title: &str, todo: &str| Notice {
        id,
        at: now,
        urgency,
        title: title.to_owned(),
        body: format!("{title}\n\nWhat to do: {todo}\n"),
        node: None,
        case: None,
        to: rules.channels_for(urgency, None),
        ends: Vec::new(),
        downtime: None,
        links_to: Some(ConsolePage::StatusPageEditor),
    };

    let mut out = TurnDecision::default();
    for over in sent_reminders.iter().filter(|sent| causes.iter().all(|cause| cause.key != sent.cause)) {
        let to = rules.incidents.iter().filter(|name| rules.page.contains(name) || rules.tell.contains(name));
        let title = format!("Over: {}", over.title);
        let end = notice(NoticeId(format!("{}/over", over.notice)), NoticeUrgency::Tell, &title, "nothing");
        out.notices.push(Notice { to: to.cloned().collect(), ends: vec![over.notice.clone()], ..end });
        let need = RecordWrite { kind: PagedNeed::KIND.to_owned(), key: need_id(&over.cause).0, ..over.to_removal() };
        out.records.extend([over.to_removal(), need]);
    }

    let is_sent = |cause: &ReminderCause| sent_reminders.iter().any(|sent| sent.cause == cause.key);
    for cause in causes.into_iter().filter(|cause| cause.due && !is_sent(cause)) {
        let id = NoticeId(format!("status-page/{}/{}", cause.key, cause.since.as_second()));
        out.notices.push(notice(id.clone(), cause.kind.urgency(), &cause.title, &cause.todo));
        if let NoticeKind::Page(page_cause) = cause.kind {
            let need = PagedNeed {
                notice: need_id(&cause.key),
                cause: page_cause,
                since: now,
                headline: cause.title.clone(),
                detail: format!("What to do: {}", cause.todo),
                node: None,
                case: None,
                page: ConsolePage::StatusPageEditor,
            };
            out.records.push(need.to_write());
        }
        out.records.push(SentReminder { cause: cause.key, notice: id, title: cause.title }.to_write());
    }
    out
}

/// The reminders about one post share their need, so that "late" replaces "due".
fn need_id(cause_key: &str) -> NoticeId {
    NoticeId(format!("status-page/{}", cause_key.split('/').next().unwrap_or(cause_key)))
}

fn reminder_causes_for_promised_updates(status_page: &StatusPageData, now: Time) -> Vec<ReminderCause> {
    let wording = status_page.settings.default_wording();
    let lead = status_page.shift_lead_name(now).map(|lead| format!(" The shift lead is {lead}.")).unwrap_or_default();

    let mut causes = Vec::new();
    for incident in status_page.open_incidents() {
        let (post, Some(promise)) = (incident.latest, incident.promised_update(now)) else { continue };
        // `next_by_pitlane`: pitlane posts that update itself, so nobody is reminded ahead.
        let near = !promise.late
            && !post.next_by_pitlane
            && age_at(promise.by, now) <= REMIND_AHEAD.min(age_at(promise.by, post.at) / 3);

        let title = wording.post_title(post);
        let by = wording.format_time(promise.by, now);
        causes.extend([("near", near, "is due by"), ("late", promise.late, "is late since")].map(
            |(key, due, words)| ReminderCause {
                key: format!("{}/{key}", post.id),
                since: promise.by,
                due,
                kind: NoticeKind::Page(PageCause::StatusPage),
                title: format!("Status page: the update on \"{title}\" {words} {by}"),
                todo: format!(
                    "post an update, even without news: `pitlane post --incident {} --say no-news`.{lead}",
                    post.incident
                ),
            },
        ));
    }
    causes
}

/// The reason for a reminder if the status page's static copy cannot be updated. It pages the operator only while an
/// incident is open.
fn reminder_cause_for_static_copy_failure(
    copy_status: &StaticCopyStatus,
    status_page: &StatusPageData,
    now: Time,
) -> Option<ReminderCause> {
    let since = copy_status.failing_since?;
    let error = copy_status.error.as_ref()?;
    let has_incident = status_page.open_incidents().next().is_some();
    let kind = if has_incident { NoticeKind::Page(PageCause::StatusPage) } else { NoticeKind::Tell };
    Some(ReminderCause {
        key: format!("{COPY_KEY}/{}", kind.urgency().name()),
        since,
        due: age_at(now, since) >= COPY_GRACE_PERIOD,
        kind,
        title: "Status page: its copy cannot be updated".to_owned(),
        todo: format!("check the commands of public.copy; pitlane tries again every minute. The last error: {error}"),
    })
}
