//! When the status page needs the operator: a promised update is near or late, or the copy cannot be pushed.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::Site;
use crate::notice::{Notice, NoticeId, NotifyRules, Urgency};
use crate::record::Record;
use crate::state::Decision;
use crate::time::{Time, age};

/// The first reminder comes so long before the promised time, or in the last third of a shorter promise.
const AHEAD: Duration = Duration::from_secs(300);
/// A copy that fails for a shorter time is only logged.
const COPY_PATIENCE: Duration = Duration::from_secs(300);
const COPY: &str = "copy";

/// How the static copy has fared since this process began.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyStatus {
    /// When it was last pushed, or seen to be up to date.
    pub good_at: Option<Time>,
    pub failing_since: Option<Time>,
    pub error: Option<String>,
}

/// A notice that was sent and whose cause lasts. Written by the leading instance, together with the notice.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reminder {
    cause: String,
    notice: NoticeId,
    title: String,
}

impl Record for Reminder {
    const KIND: &'static str = "status-reminder";

    fn key(&self) -> String {
        self.cause.clone()
    }
}

struct Cause {
    key: String,
    /// Part of the notice's id.
    since: Time,
    /// Otherwise it only keeps an earlier reminder open.
    due: bool,
    urgency: Urgency,
    title: String,
    todo: String,
}

/// One notice for each new cause. Channels that open an alert for a notice also learn when its cause is gone.
pub fn reminders(
    site: &Site,
    copy: Option<&CopyStatus>,
    sent: &[Reminder],
    rules: &NotifyRules,
    now: Time,
) -> Decision {
    let mut causes = of_promises(site, now);
    causes.extend(copy.and_then(|copy| of_copy(copy, site, now)));
    let notice = |id, urgency, title: &str, todo: &str| Notice {
        id,
        at: now,
        urgency,
        title: title.to_owned(),
        body: format!("{title}\n\nWhat to do: {todo}\n"),
        node: None,
        case: None,
        to: rules.to(urgency, None),
        ends: Vec::new(),
    };
    let mut out = Decision::default();
    for over in sent.iter().filter(|sent| !causes.iter().any(|cause| cause.key == sent.cause)) {
        let to = rules.incidents.iter().filter(|name| rules.page.contains(name) || rules.tell.contains(name));
        let end = notice(
            NoticeId(format!("{}/over", over.notice)),
            Urgency::Tell,
            &format!("Over: {}", over.title),
            "nothing",
        );
        out.notices.push(Notice { to: to.cloned().collect(), ends: vec![over.notice.clone()], ..end });
        out.records.push(over.remove());
    }
    for cause in
        causes.into_iter().filter(|cause| cause.due && !sent.iter().any(|sent| sent.cause == cause.key))
    {
        let id = NoticeId(format!("status-page/{}/{}", cause.key, cause.since.as_second()));
        out.notices.push(notice(id.clone(), cause.urgency, &cause.title, &cause.todo));
        out.records.push(Reminder { cause: cause.key, notice: id, title: cause.title }.put());
    }
    out
}

fn of_promises(site: &Site, now: Time) -> Vec<Cause> {
    let wording = site.settings.wording();
    let lead = site.lead(now).map(|lead| format!(" The shift lead is {lead}.")).unwrap_or_default();
    let mut causes = Vec::new();
    for incident in site.open_incidents() {
        let (post, Some(promise)) = (incident.latest, incident.promise(now)) else { continue };
        let near = !promise.late && age(promise.by, now) <= AHEAD.min(age(promise.by, post.at) / 3);
        let (title, by) = (wording.title(post), wording.time(promise.by, now));
        causes.extend([("near", near, "is due by"), ("late", promise.late, "is late since")].map(
            |(key, due, words)| Cause {
                key: format!("{}/{key}", post.id),
                since: promise.by,
                due,
                urgency: Urgency::Page,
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

/// It wakes a person only while an incident is open.
fn of_copy(copy: &CopyStatus, site: &Site, now: Time) -> Option<Cause> {
    let (since, error) = (copy.failing_since?, copy.error.as_ref()?);
    let urgency = if site.open_incidents().next().is_some() { Urgency::Page } else { Urgency::Tell };
    Some(Cause {
        key: format!("{COPY}/{}", urgency.name()),
        since,
        due: age(now, since) >= COPY_PATIENCE,
        urgency,
        title: "Status page: its copy cannot be updated".to_owned(),
        todo: format!(
            "check the commands of public.copy; pitlane tries again every minute. The last error: {error}"
        ),
    })
}
