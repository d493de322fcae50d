//! A fan that is still broken after its repair, with the real program and a real mail server.

use std::time::Duration;

use serde_json::json;

use super::prepare_site;
use super::webhook::{bad_fan, send_report};
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};
use crate::end_to_end::smtp_real::{mail_header, received_mails};

/// pitlane gives an alert three minutes to end after the repair.
pub const REPAIR_FAILS_WITHIN: Duration = Duration::from_secs(300);

/// Starts a site whose configuration ends with `more`, and returns once pve1 is with its technician.
pub async fn hand_over_broken_fan(more: &str, files: &[(&str, &str)]) -> TestSite {
    let mut site = prepare_site("").await;
    // That site's BMC never answers, which would hold up the health checks.
    let own = "name: lab\nmode: approve\nceph: {setup: none}\nmonitor: {webhook: true}\n";
    site.write_config(&format!("{QUICK_CONFIG}{own}{more}"));
    files.iter().for_each(|(name, text)| site.write_file(name, text));
    site.start_service().await;
    assert_eq!(send_report(&site, "/alerts/webhook", &bad_fan("1", "pve1")).await, "200 fired");

    let read_plan = async || {
        let view = site.api_get("/api/v1/cases/1").await?;
        view["case"]["phase"]["shown"].as_str().map(str::to_owned)
    };
    let plan = site.wait_until("a plan", EVENT_TIMEOUT, read_plan, Option::is_some).await.expect("it was just seen");
    let approved = site.run_cli("alice", &["approve", "1", "--plan", &plan]).await;
    assert_eq!(approved.code, 0, "{approved:?}");
    site.wait_for_phase(1, "handed-over", 3 * EVENT_TIMEOUT).await;
    site
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_technician_gets_the_reopened_work_order_by_mail_and_a_damage_report_pages() {
    let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
    let smtp = format!("host: 127.0.0.1, port: {}, tls: none, from: pitlane@example.org", relay.get_fact("port"));
    let config = format!(
        "tickets: {{kind: mail, smtp: {{{smtp}, to: [hands@example.org]}}}}
notify: {{channels: {{pager: {{smtp: {{{smtp}, to: [pager@example.org]}}}}}}, page: [pager]}}
"
    );
    let site = hand_over_broken_fan(&config, &[]).await;
    let wait_for_mail = async |address: &str, words: &str, limit| {
        let text_of = |mail: &serde_json::Value| mail["text"].as_str().unwrap_or_default().replace("=\r\n", "");
        let find = async || {
            received_mails(&relay).into_iter().find(|mail| mail["to"][0] == address && text_of(mail).contains(words))
        };
        site.wait_until(words, limit, find, Option::is_some).await.expect("it was just seen")
    };
    let order = wait_for_mail("hands@example.org", "eplace the fan", EVENT_TIMEOUT).await;

    assert_eq!(site.run_cli("tom", &["done", "1"]).await.code, 0);
    let reopened = wait_for_mail("hands@example.org", "the work is not done", REPAIR_FAILS_WITHIN).await;
    assert_eq!(mail_header(&reopened, "In-Reply-To"), mail_header(&order, "Message-ID"));
    assert!(reopened["text"].as_str().is_some_and(|text| text.contains("FAN3")), "{reopened}");

    let report =
        json!({"ask": "conversation", "case": 1, "do": "say", "text": "scorched board", "report": "more-damage"});
    site.submit_request("tom", &report, "damage").await.expect("an answer");
    let page = wait_for_mail("pager@example.org", "more damage", EVENT_TIMEOUT).await;
    let subject = mail_header(&page, "Subject");
    assert!(subject.ends_with("pve1: the technician reports more damage: scorched board"), "{page}");
}
