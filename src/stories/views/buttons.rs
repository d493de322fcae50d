//! Presses the buttons of banners, each on a copy of its own. The loop must accept it, and do what its label says.

use std::collections::BTreeSet;

use axum::http::header;
use pitlane_model::customers::CustomerLetter;
use pitlane_model::ids::RequestId;
use pitlane_model::record::RecordFilter;
use pitlane_model::request::RequestReply;

use super::banner::{Banner, Button};
use super::site::{Moment, Site, read_body};

/// What a label promises has happened after so many further turns.
const TURNS_TO_TAKE_EFFECT: usize = 2;

/// A button is pressed once for each wording of its banner. `pressed` remembers them.
pub(super) async fn press_new_buttons(
    moment: &Moment<'_>,
    banners: &[Banner],
    pressed: &mut BTreeSet<String>,
) -> Vec<String> {
    let mut findings = Vec::new();
    for banner in banners {
        // A serial number has to be read on the server.
        for button in banner.buttons.iter().filter(|button| !button.action.ends_with("/off")) {
            let name = format!("{} {}", button.label, banner.text).replace(|c: char| c.is_ascii_digit(), "");
            if pressed.insert(name)
                && let Some(site) = moment.open_site()
                && let Err(why) = press_button(&site, button).await
            {
                findings.push(format!("the button {:?} {why}: {:?}", button.label, banner.text));
            }
        }
    }
    findings
}

async fn press_button(site: &Site, button: &Button) -> Result<(), String> {
    let letters_before = count_letters(site).await;
    let response = site.submit_form(&button.action, &button.fields).await;
    let location = response.headers().get(header::LOCATION).and_then(|to| to.to_str().ok()).map(str::to_owned);
    let Some(location) = location else {
        return Err(format!("is refused with {}, {}", response.status(), read_body(response).await));
    };
    if let Some((_, request)) = location.split_once("?request=") {
        let request = RequestId(request.split('#').next().unwrap_or_default().to_owned());
        match site.store.find_reply(&request).await.map_err(|why| why.to_string())? {
            Some(RequestReply::Refused { why, .. }) => return Err(format!("is refused, {why}")),
            Some(RequestReply::Accepted { .. }) => {}
            None => return Ok(()),
        }
    }

    let promised_letters = button.label.strip_prefix("Approve and send ").and_then(|rest| rest.split(' ').next());
    let promises_start = button.label == "Approve and begin now";
    if promised_letters.is_none() && !promises_start {
        return Ok(());
    }
    for _ in 0..TURNS_TO_TAKE_EFFECT {
        site.run_turn().await;
    }

    let letters = count_letters(site).await - letters_before;
    if promised_letters.is_some_and(|promised| promised != letters.to_string()) {
        return Err(format!("sends {letters}"));
    }
    let snapshot = site.snapshot();
    let mut own = snapshot.state.cases.iter().filter(|case| button.action.starts_with(&format!("/cases/{}/", case.id)));
    if own.any(|case| case.needs_date()) {
        return Err("begins nothing, because the work needs a date".to_owned());
    }
    Ok(())
}

async fn count_letters(site: &Site) -> usize {
    let letters = site.app.records.read_records::<CustomerLetter>(RecordFilter::All).await;
    letters.expect("a store in memory").len()
}
