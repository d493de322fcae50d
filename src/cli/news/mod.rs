//! `post`, `shift` and `news`: the status page, through the service or in a copy of its files.

mod args;

use std::path::Path;

pub use args::NewsCommand;
use args::Transfer;
use pitlane_model::news::{Draft, ID_BYTES, NewsView, Post, STATE_FILE, Shift, ShiftDraft, Site};
use pitlane_model::time::Time;
use pitlane_model::words::count;
use pitlane_ports::random_hex;
use serde_json::{Value, json};

use super::client::Client;
use super::{Ended, Exit, Global, Local, Say, Stop};

const NEWS: &str = "/api/v1/news";
/// Bytes of posts in one request; below the service's limit.
const MERGE_MAX: usize = 60_000;
const POSTS_SHOWN: usize = 10;
const RESOLVED_SHOWN: usize = 3;

/// A directory with the files of the status page.
pub trait SiteCopy: Send + Sync {
    /// The site, and why posts of it were left out.
    fn read(&self) -> Result<(Site, Vec<String>), Stop>;

    fn write(&self, site: &Site, now: Time) -> Result<(), Stop>;
}

pub async fn run(global: &Global, command: &NewsCommand, local: &dyn Local, say: Say) -> Ended {
    let client = || Client::new(global);
    match command {
        NewsCommand::Post(args) => match &args.copy {
            Some(dir) => post_into(&*local.site_copy(dir), &args.draft(), say)?,
            None => post(global, &args.draft(), say).await?,
        },
        NewsCommand::Shift { lead, note } => {
            let draft = ShiftDraft { lead: lead.clone(), note: note.clone() };
            let shift: Shift = client()?.post("/api/v1/news/shifts", &draft, &random_hex::<16>()).await?;
            say.print(&shift, || format!("{} leads the shift.\n", shift.lead));
        }
        NewsCommand::News { copy, transfer: None } => {
            let view = match copy {
                Some(dir) => NewsView {
                    now: Time::now(),
                    site: read(&*local.site_copy(dir), say)?,
                    shifts: Vec::new(),
                    copy: None,
                },
                None => client()?.get(NEWS).await?,
            };
            say.print(&view, || overview(&view));
        }
        NewsCommand::News { copy: Some(_), .. } => {
            return Err(Stop::new(Exit::Usage, "export and merge need the service; leave --copy out"));
        }
        NewsCommand::News { transfer: Some(Transfer::Export { dir }), .. } => {
            export(&client()?, &*local.site_copy(dir), dir, say).await?
        }
        NewsCommand::News { transfer: Some(Transfer::Merge { dir }), .. } => {
            merge(&client()?, &*local.site_copy(dir), say).await?
        }
    }
    Ok(Exit::Done)
}

async fn post(global: &Global, draft: &Draft, say: Say) -> Result<(), Stop> {
    let other_way = |stop: Stop| match stop.exit {
        Exit::Unseen | Exit::Usage => {
            Stop::new(stop.exit, format!("{stop}. Without the service, post into a copy: --copy DIR"))
        }
        _ => stop,
    };
    let client = Client::new(global).map_err(other_way)?;
    let view: NewsView = client.get(NEWS).await.map_err(other_way)?;
    let post: Post = client.post("/api/v1/news/posts", draft, &random_hex::<16>()).await?;
    say.print(&post, || posted(&view.site, &post));
    if let Some(error) = view.copy.and_then(|copy| copy.error) {
        say.hint(&format!("The copy at the other site cannot be updated: {error}"));
    }
    Ok(())
}

fn post_into(copy: &dyn SiteCopy, draft: &Draft, say: Say) -> Result<(), Stop> {
    let (mut site, now) = (read(copy, say)?, Time::now());
    // Some readers of feeds take no more digits.
    let now = now.round(jiff::Unit::Millisecond).unwrap_or(now);
    let post = draft
        .post(&site, random_hex::<ID_BYTES>(), now)
        .map_err(|all| Stop::new(Exit::Usage, all.join("\n")))?;
    site.add(vec![post.clone()]);
    copy.write(&site, now)?;
    say.print(&post, || posted(&site, &post));
    say.hint("It is only in this directory: push it to the web server now.");
    Ok(())
}

fn read(copy: &dyn SiteCopy, say: Say) -> Result<Site, Stop> {
    let (site, skipped) = copy.read()?;
    skipped.iter().for_each(|why| say.hint(&format!("A post is left out: {why}")));
    Ok(site)
}

/// The posts of a copy that the service does not have.
fn unmerged(copy: &dyn SiteCopy, served: &Site, say: Say) -> Result<Vec<Post>, Stop> {
    let site = read(copy, say)?;
    let (theirs, ours) = (&site.settings.provider.url, &served.settings.provider.url);
    if theirs != ours {
        let text = format!(
            "this is a copy of {theirs}, and the service has {ours}; name another directory or cluster"
        );
        return Err(Stop::new(Exit::Usage, text));
    }
    Ok(site.posts.into_iter().filter(|post| !served.posts.iter().any(|known| known.id == post.id)).collect())
}

async fn export(client: &Client, copy: &dyn SiteCopy, dir: &Path, say: Say) -> Result<(), Stop> {
    let NewsView { now, mut site, .. } = client.get(NEWS).await?;
    if dir.join(STATE_FILE).exists() {
        site.add(unmerged(copy, &site, say)?);
    } else if dir.join("index.html").exists() {
        return Err(Stop::new(
            Exit::Usage,
            format!("{} holds another site; name an empty directory", dir.display()),
        ));
    }
    copy.write(&site, now)?;
    say.print(&json!({"dir": dir.to_string_lossy()}), || {
        format!("The status page is in {}.\n", dir.display())
    });
    Ok(())
}

async fn merge(client: &Client, copy: &dyn SiteCopy, say: Say) -> Result<(), Stop> {
    let NewsView { site, .. } = client.get(NEWS).await?;
    let posts = unmerged(copy, &site, say)?;
    let largest = posts.iter().map(|post| json!(post).to_string().len()).max().unwrap_or(1);
    let mut added = 0;
    for some in posts.chunks((MERGE_MAX / largest).max(1)) {
        let answer: Value = client.post("/api/v1/news/merge", &some, "merge").await?;
        added += answer["added"].as_u64().unwrap_or_default() as usize;
    }
    say.print(&json!({"added": added}), || format!("Merged {}.\n", count(added, "new post")));
    Ok(())
}

fn posted(site: &Site, post: &Post) -> String {
    let words = site.settings.wording();
    let what = if post.id == post.incident { "opens" } else { "updates" };
    let text = words.whole_post(post).replace('\n', "\n  ");
    format!("Post {} {what} incident {}: {}\n  {text}\n", post.id, post.incident, words.title(post))
}

fn overview(NewsView { now, site, shifts, copy }: &NewsView) -> String {
    let (words, now) = (site.settings.wording(), *now);
    let mut lines = vec![format!("{}: {}", site.settings.provider.url, words.headline(site.level(None)))];
    lines.extend(site.next_update(now).map(|promise| words.promise(promise, now)));
    lines.extend(site.lead(now).map(|lead| words.lead(lead)));
    if let Some(shift) = shifts.iter().find(|shift| !shift.note.is_empty()) {
        lines.push(format!("Hand-over note by {}, {}:", shift.by, words.time(shift.at, now)));
        lines.extend(shift.note.lines().map(|line| format!("  {line}")));
    }
    lines.extend(copy.as_ref().and_then(|copy| match &copy.error {
        Some(error) => Some(format!("The copy cannot be updated: {error}")),
        None => copy.good_at.map(|at| format!("The copy was up to date at {}.", words.time(at, now))),
    }));
    let (open, resolved): (Vec<_>, Vec<_>) = site.incidents().into_iter().partition(|one| one.latest.open());
    for incident in open.iter().chain(resolved.iter().take(RESOLVED_SHOWN)) {
        let latest = incident.latest;
        lines.push(format!(
            "\nIncident {}: {} ({})",
            incident.id(),
            words.title(latest),
            words.progress(latest.progress)
        ));
        let posts = incident.posts.iter().rev().take(if latest.open() { POSTS_SHOWN } else { 1 });
        lines.extend(posts.map(|post| {
            format!("  {}  {}  {}", post.id, words.time(post.at, now), words.paragraphs(post).join(" "))
        }));
    }
    for work in site.under_way().chain(site.planned()) {
        lines.push(format!("\nCase {}: {}", work.case, words.whole_update(&work.latest).replace('\n', " ")));
    }
    lines.join("\n") + "\n"
}
