//! The web UI's counterparts of `pitlane news export` and `pitlane news merge`.

use std::time::Duration;

use axum::extract::multipart::{MultipartError, MultipartRejection};
use axum::extract::{Multipart, State};
use axum::response::Response;
use flate2::Compression;
use flate2::write::GzEncoder;
use maud::{Html, html};
use pitlane_model::roles::AccessRight::{Operate, View};
use pitlane_model::seen::PortError;
use pitlane_model::status_page::{POSTS_DIR, STATE_FILE, StatusPageData, StatusPageFiles, StatusPost};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_readers::FromJson;

use super::{api, render_site_files};
use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::console::download::file_download;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::FormSender;
use crate::console::marks::StatusMark;
use crate::console::words::truncate_line;
use crate::error::HttpRefusal;
use crate::routes::Routes;

/// As large as the state file that `pitlane news merge` reads.
const UPLOAD_BYTES_MAX: usize = 32 << 20;
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) fn transfer_routes() -> Routes<WebState> {
    Routes::new()
        .get("/news/export", Page(View), download_site)
        .post("/news/merge", Page(Operate), submit_merge_form)
        .with_limits(UPLOAD_BYTES_MAX, TRANSFER_TIMEOUT)
}

pub(super) fn render_transfer_card(base_path: &str, may_merge: bool) -> Html {
    html! { details.fold.card { summary { "More actions" }
        p { a href={ (base_path) "/news/export" } { "Download the status page" } br; small { "All of its files, for any web server." } }
        @if may_merge { form.rule method="post" action={ (base_path) "/news/merge" } enctype="multipart/form-data" {
            label { "Posts that were written into a copy " small { "its " (STATE_FILE) ", or files of its folder " (POSTS_DIR) }
                input type="file" name="files" accept=".json,application/json" multiple required; }
            button.btn { "Merge the posts" }
        } }
    } }
}

async fn download_site(State(web_state): State<WebState>) -> Result<Response, HttpRefusal> {
    let view = api::load_status_page_view(&web_state).await?;
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let packing = tokio::task::spawn_blocking(move || pack_files(&render_site_files(&view.site, view.now), view.now));
    let archive = packing.await.unwrap_or_else(|why| Err(std::io::Error::other(why)));
    let archive = archive.map_err(|why| PortError::BadResponse(format!("the files cannot be packed: {why}")))?;
    Ok(file_download("status-page.tar.gz", "application/gzip", archive))
}

/// Packs the files into a gzipped tar archive, below the folder `status-page`.
fn pack_files(files: &StatusPageFiles, now: Time) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, text) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(u64::try_from(now.as_second()).unwrap_or_default());
        archive.append_data(&mut header, format!("status-page/{path}"), text.as_bytes())?;
    }
    archive.into_inner()?.finish()
}

/// Merges the posts of all uploaded files, or none if a file has a mistake.
async fn submit_merge_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    form: Result<Multipart, MultipartRejection>,
) -> Result<Html, HttpRefusal> {
    let own_url = api::load_status_page_view(&web_state).await?.site.settings.provider.url;
    let no_file = || HttpRefusal::Malformed(format!("no file was chosen; choose the {STATE_FILE} of the copy"));
    let broken = |_: MultipartError| {
        HttpRefusal::Malformed(format!("the files did not arrive whole; send {} MB at most", UPLOAD_BYTES_MAX >> 20))
    };
    let mut form = form.map_err(|_| no_file())?;
    let mut posts = Vec::new();
    let mut mistakes = Vec::new();
    let mut file_count = 0;
    while let Some(field) = form.next_field().await.map_err(broken)? {
        let Some(name) = field.file_name().filter(|name| !name.is_empty()).map(|name| truncate_line(name, 80)) else {
            continue;
        };
        file_count += 1;
        match parse_posts_of_file(&field.bytes().await.map_err(broken)?, &own_url) {
            Ok(found) => posts.extend(found),
            Err(why) => mistakes.push(format!("{name}: {why}")),
        }
    }
    if file_count == 0 {
        return Err(no_file());
    }
    if !mistakes.is_empty() {
        return Err(HttpRefusal::Malformed(format!("{}\nnothing was merged", mistakes.join("\n"))));
    }
    let title = format!("Merged {}", format_count(api::merge_posts(&web_state, &caller, posts).await?, "new post"));
    let main = html! { section.call.calm.ok { (StatusMark::Good.render_icon()) h1 { (title) }
    a.btn href={ (web_state.base_path()) "/news" } { "Back" } } };
    Ok(render_page(&web_state, &caller, &PageMeta { title: &title, tab: NavTab::StatusPage }, main))
}

/// Reads a copy's state file, or one of its post files.
fn parse_posts_of_file(bytes: &[u8], own_url: &str) -> Result<Vec<StatusPost>, String> {
    let posts = match (StatusPageData::from_json(bytes), StatusPost::from_json(bytes)) {
        (Ok(site), _) if site.settings.provider.url != own_url => {
            let other_url = truncate_line(&site.settings.provider.url, 200);
            return Err(format!("it is a copy of {other_url}, and this is {own_url}; choose another file or cluster"));
        }
        (Ok(site), _) => [site.posts, site.withdrawn].concat(),
        (_, Ok(post)) => vec![post],
        _ => return Err(format!("it is neither the {STATE_FILE} of a copy nor a file of its folder {POSTS_DIR}")),
    };
    let mistakes: Vec<String> = posts.iter().flat_map(StatusPost::validation_errors).collect();
    if mistakes.is_empty() { Ok(posts) } else { Err(mistakes.join("; ")) }
}
