//! `post`, `shift` and `news`: read and update the status page, through the service or in a copy of its files.

mod args;

use std::path::Path;

pub(crate) use args::NewsCommand;
use args::NewsTransfer;
use pitlane_model::json::ToJson;
use pitlane_model::status_page::{
    ID_BYTES, OperatorShift, PostDraft, STATE_FILE, ShiftDraft, StatusPageData, StatusPageView, StatusPost,
};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_ports::random_hex;
use serde_json::{Value, json};

use super::client::ServiceClient;
use super::{CliError, CliExit, CliResult, GlobalArgs, LocalBackend, Printer};

const NEWS_PATH: &str = "/api/v1/news";
/// The most bytes of status page posts that are sent in one request. It is below the service's size limit for a request
/// body.
const MERGE_MAX: usize = 60_000;
const POSTS_SHOWN: usize = 10;
const RESOLVED_SHOWN: usize = 3;

/// A directory with the files of the status page.
pub trait StatusPageCopy: Send + Sync {
    /// Reads the status page's data. Also returns the reason for each status update that had to be skipped.
    fn read_page_data_and_skip_reasons(&self) -> Result<(StatusPageData, Vec<String>), CliError>;

    fn write_static_site(&self, site: &StatusPageData, now: Time) -> Result<(), CliError>;
}

pub(crate) async fn run_news_command(
    global: &GlobalArgs,
    command: &NewsCommand,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let client = || ServiceClient::new(global);
    match command {
        NewsCommand::Post(args) => match &args.copy {
            Some(dir) => post_into_static_copy(&*backend.open_status_page_copy(dir), &args.to_draft(), printer)?,
            None => post_via_service(global, &args.to_draft(), printer).await?,
        },
        NewsCommand::Shift { lead, note } => {
            let draft = ShiftDraft { lead: lead.clone(), note: note.clone() };
            let shift: OperatorShift = client()?.post_json("/api/v1/news/shifts", &draft, &random_hex::<16>()).await?;
            printer.print_result(&shift, || format!("{} leads the shift.\n", shift.lead));
        }
        NewsCommand::News { copy, transfer: None } => {
            let view = match copy {
                Some(dir) => StatusPageView {
                    now: Time::now(),
                    site: read_static_copy(&*backend.open_status_page_copy(dir), printer)?,
                    shifts: Vec::new(),
                    copy: None,
                },
                None => client()?.get_json(NEWS_PATH).await?,
            };
            printer.print_result(&view, || format_status_page_overview(&view));
        }
        NewsCommand::News { copy: Some(_), .. } => {
            return Err(CliError::new(CliExit::Usage, "export and merge need the service; leave --copy out"));
        }
        NewsCommand::News { transfer: Some(NewsTransfer::Export { dir }), .. } => {
            export_site(&client()?, &*backend.open_status_page_copy(dir), dir, printer).await?
        }
        NewsCommand::News { transfer: Some(NewsTransfer::Merge { dir }), .. } => {
            merge_static_copy_posts(&client()?, &*backend.open_status_page_copy(dir), printer).await?
        }
    }
    Ok(CliExit::Done)
}

async fn post_via_service(global: &GlobalArgs, draft: &PostDraft, printer: Printer) -> Result<(), CliError> {
    let suggest_copy = |stop: CliError| match stop.exit {
        CliExit::Unseen | CliExit::Usage => {
            CliError::new(stop.exit, format!("{stop}. Without the service, post into a copy: --copy DIR"))
        }
        _ => stop,
    };
    let client = ServiceClient::new(global).map_err(suggest_copy)?;
    let view: StatusPageView = client.get_json(NEWS_PATH).await.map_err(suggest_copy)?;
    let post: StatusPost = client.post_json("/api/v1/news/posts", draft, &random_hex::<16>()).await?;
    printer.print_result(&post, || describe_post(&view.site, &post));
    if let Some(error) = view.copy.and_then(|copy| copy.error) {
        printer.print_hint(&format!("The copy at the other site cannot be updated: {error}"));
    }
    Ok(())
}

fn post_into_static_copy(
    static_copy: &dyn StatusPageCopy,
    draft: &PostDraft,
    printer: Printer,
) -> Result<(), CliError> {
    let (mut site, now) = (read_static_copy(static_copy, printer)?, Time::now());
    // Round the time to milliseconds, because some feed readers reject more digits.
    let now = now.round(jiff::Unit::Millisecond).unwrap_or(now);
    let post = draft
        .validate_into_post(&site, random_hex::<ID_BYTES>(), now)
        .map_err(|all| CliError::new(CliExit::Usage, all.join("\n")))?;
    site.merge_posts(vec![post.clone()]);
    static_copy.write_static_site(&site, now)?;
    printer.print_result(&post, || describe_post(&site, &post));
    printer.print_hint("It is only in this directory: push it to the web server now.");
    Ok(())
}

fn read_static_copy(static_copy: &dyn StatusPageCopy, printer: Printer) -> Result<StatusPageData, CliError> {
    let (site, skipped) = static_copy.read_page_data_and_skip_reasons()?;
    skipped.iter().for_each(|why| printer.print_hint(&format!("A post is left out: {why}")));
    Ok(site)
}

/// The status updates in the status page's static copy that the service does not have.
fn unmerged_posts(
    static_copy: &dyn StatusPageCopy,
    served_page: &StatusPageData,
    printer: Printer,
) -> Result<Vec<StatusPost>, CliError> {
    let site = read_static_copy(static_copy, printer)?;
    let (theirs, ours) = (&site.settings.provider.url, &served_page.settings.provider.url);
    if theirs != ours {
        let text = format!("this is a copy of {theirs}, and the service has {ours}; name another directory or cluster");
        return Err(CliError::new(CliExit::Usage, text));
    }
    Ok(site.posts.into_iter().filter(|post| !served_page.posts.iter().any(|known| known.id == post.id)).collect())
}

async fn export_site(
    client: &ServiceClient,
    static_copy: &dyn StatusPageCopy,
    dir: &Path,
    printer: Printer,
) -> Result<(), CliError> {
    let StatusPageView { now, mut site, .. } = client.get_json(NEWS_PATH).await?;
    if dir.join(STATE_FILE).exists() {
        site.merge_posts(unmerged_posts(static_copy, &site, printer)?);
    } else if dir.join("index.html").exists() {
        return Err(CliError::new(
            CliExit::Usage,
            format!("{} holds another site; name an empty directory", dir.display()),
        ));
    }
    static_copy.write_static_site(&site, now)?;
    printer
        .print_result(&json!({"dir": dir.to_string_lossy()}), || format!("The status page is in {}.\n", dir.display()));
    Ok(())
}

async fn merge_static_copy_posts(
    client: &ServiceClient,
    static_copy: &dyn StatusPageCopy,
    printer: Printer,
) -> Result<(), CliError> {
    let StatusPageView { site, .. } = client.get_json(NEWS_PATH).await?;
    let posts = unmerged_posts(static_copy, &site, printer)?;
    let largest = posts.iter().map(|post| post.to_json().unwrap_or_default().len()).max().unwrap_or(1);
    let mut added = 0;
    for some in posts.chunks((MERGE_MAX / largest).max(1)) {
        let answer: Value = client.post_json("/api/v1/news/merge", some, "merge").await?;
        added += answer["added"].as_u64().unwrap_or_default() as usize;
    }
    printer.print_result(&json!({"added": added}), || format!("Merged {}.\n", format_count(added, "new post")));
    Ok(())
}

fn describe_post(site: &StatusPageData, post: &StatusPost) -> String {
    let words = site.settings.default_wording();
    let what = if post.id == post.incident { "opens" } else { "updates" };
    let text = words.full_post_text(post).replace('\n', "\n  ");
    format!("Post {} {what} incident {}: {}\n  {text}\n", post.id, post.incident, words.post_title(post))
}

fn format_status_page_overview(StatusPageView { now, site, shifts, copy }: &StatusPageView) -> String {
    let (words, now) = (site.settings.default_wording(), *now);
    let mut lines =
        vec![format!("{}: {}", site.settings.provider.url, words.headline(site.service_status_level(None)))];
    lines.extend(site.next_promised_update(now).map(|promise| words.describe_promise(promise, now)));
    lines.extend(site.shift_lead_name(now).map(|lead| words.describe_shift_lead(lead)));
    if let Some(shift) = shifts.iter().find(|shift| !shift.note.is_empty()) {
        lines.push(format!("Hand-over note by {}, {}:", shift.by, words.format_time(shift.at, now)));
        lines.extend(shift.note.lines().map(|line| format!("  {line}")));
    }
    lines.extend(copy.as_ref().and_then(|copy| match &copy.error {
        Some(error) => Some(format!("The copy cannot be updated: {error}")),
        None => copy.good_at.map(|at| format!("The copy was up to date at {}.", words.format_time(at, now))),
    }));
    let (open, resolved): (Vec<_>, Vec<_>) = site.incidents().into_iter().partition(|one| one.latest.is_open());
    for incident in open.iter().chain(resolved.iter().take(RESOLVED_SHOWN)) {
        let latest = incident.latest;
        lines.push(format!(
            "\nIncident {}: {} ({})",
            incident.id(),
            words.post_title(latest),
            words.progress_label(latest.progress)
        ));
        let posts = incident.posts.iter().rev().take(if latest.is_open() { POSTS_SHOWN } else { 1 });
        lines.extend(posts.map(|post| {
            format!("  {}  {}  {}", post.id, words.format_time(post.at, now), words.post_paragraphs(post).join(" "))
        }));
    }
    for work in site.running_maintenances().chain(site.planned_maintenances()) {
        lines.push(format!("\nCase {}: {}", work.case, words.full_update_text(&work.latest).replace('\n', " ")));
    }
    lines.join("\n") + "\n"
}
