//! A power supply loses its input at a simulated BMC, behind the real FreeIPMI and helper. The mails go through a real
//! mail server.

use std::fs;
use std::time::Duration;

use pitlane::model::time::Time;
use pitlane::sim::world::SimActor;
use serde_json::Value;

use super::in_band::{CASE_STEP_TIMEOUT, InBandSite};
use crate::end_to_end::alarm_chain::run_lab_checked;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::TestSite;
use crate::end_to_end::smtp_real::{mail_header, received_mails};

const MAY_PULL: &str = "TAKE OUT THE POWER SUPPLY";

/// The repair of the second supply of pve1, which is approved and handed over.
struct SupplyRepair {
    in_band: InBandSite,
    relay: LabEnvironment,
    sheet_url: String,
}

impl SupplyRepair {
    async fn begin() -> Self {
        let relay = LabEnvironment::start("smtp-lab", &["--tls", "none"]);
        let mut in_band = InBandSite::new(Duration::from_secs(2)).await;
        in_band.release_slow_bmc();
        add_mail_to_config(&in_band.monitored.site, &relay);
        in_band.start_service().await;

        let mut repair = Self { in_band, relay, sheet_url: String::new() };
        repair.set_supply("2", "input-lost");
        let site = repair.site();
        let request = repair.wait_for_mail("ops").await;
        assert!(mail_header(&request, "Subject").contains("PS2"), "{request}");

        let case = site.api_get("/api/v1/cases/1").await.expect("an answer");
        let plan = case["case"]["phase"]["shown"].as_str().expect("a plan");
        let output = site.run_cli("alice", &["approve", "1", "--plan", plan]).await;
        assert_eq!(output.code, 0, "{output:?}\n{}", site.log_tail());

        // Quoted-printable breaks long lines.
        let ticket = repair.wait_for_mail("hands").await["text"].as_str().expect("a text").replace("=\r\n", "");
        assert!(ticket.contains("PS2") && ticket.contains("SER-BOARD-1"), "{ticket}");
        let link = ticket.split_whitespace().find(|word| word.contains("/job/"));
        repair.sheet_url = link.expect("a link to the sheet").to_owned();

        repair.type_serial_number().await;
        repair
    }

    fn site(&self) -> &TestSite {
        &self.in_band.monitored.site
    }

    fn set_supply(&self, index: &str, state: &str) {
        run_lab_checked(&self.in_band.quick_bmc, "psu", &[index, state]);
    }

    fn list_mails(&self, recipient: &str) -> Vec<Value> {
        let address = format!("{recipient}@lab.example");
        received_mails(&self.relay).into_iter().filter(|mail| mail["to"][0] == address).collect()
    }

    async fn wait_for_mail(&self, recipient: &str) -> Value {
        let mails = async || self.list_mails(recipient);
        self.site().wait_until(recipient, CASE_STEP_TIMEOUT, mails, |mails| !mails.is_empty()).await.remove(0)
    }

    async fn type_serial_number(&self) {
        let form = reqwest::Client::new().post(format!("{}/serial", self.sheet_url)).body("key=a&serial=SER-BOARD-1");
        let form = form.header("content-type", "application/x-www-form-urlencoded");
        let answer = form.header("sec-fetch-site", "same-origin").send().await.expect("an answer");
        assert!(answer.status().is_success(), "{answer:?}");
    }

    async fn read_sheet(&self) -> String {
        reqwest::get(&self.sheet_url).await.expect("an answer").text().await.expect("a page")
    }

    async fn wait_for_green_sheet(&self) -> String {
        let sheet = async || self.read_sheet().await;
        self.site().wait_until("the sheet is green", CASE_STEP_TIMEOUT, sheet, |sheet| sheet.contains(MAY_PULL)).await
    }
}

fn add_mail_to_config(site: &TestSite, relay: &LabEnvironment) {
    let config = fs::read_to_string(site.path("pitlane.yaml")).expect("it was just written");
    let config = config.replace("http: {", &format!("http: {{public_url: 'http://{}', ", site.listen_address()));
    let smtp = format!("host: 127.0.0.1, port: {}, tls: none, from: pitlane@lab.example", relay.get_fact("port"));
    site.write_file(
        "pitlane.yaml",
        &format!(
            "{config}name: lab\ntickets: {{kind: mail, smtp: {{{smtp}, to: [hands@lab.example]}}}}\n\
             notify: {{channels: {{mail: {{smtp: {{{smtp}, to: [ops@lab.example]}}}}}}, page: [mail], tell: [mail]}}\n"
        ),
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_supply_without_input_is_replaced_after_one_approval_and_no_guest_moves() {
    let repair = SupplyRepair::begin().await;
    let sheet = repair.wait_for_green_sheet().await;
    assert!(sheet.contains("Only PS2"), "{sheet}");

    repair.set_supply("2", "absent");
    repair.in_band.monitored.wait_for_poll_after(Time::now()).await;
    repair.set_supply("2", "ok");

    let site = repair.site();
    let closed = site.wait_for_phase(1, "closed", CASE_STEP_TIMEOUT).await;
    assert_eq!(closed["case"]["phase"]["ending"]["ending"], "served", "{closed}");
    assert!(site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane).is_empty(), "nothing was changed");

    repair.in_band.monitored.wait_for_poll_after(Time::now()).await;
    let subjects: Vec<String> = repair.list_mails("ops").iter().map(|mail| mail_header(mail, "Subject")).collect();
    println!("{subjects:#?}\n{}", site.case_journal(1).await);
    assert!(subjects.len() <= 2, "{subjects:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_sheet_turns_red_at_the_first_reading_after_the_other_supply_fails() {
    let repair = SupplyRepair::begin().await;
    repair.wait_for_green_sheet().await;

    repair.set_supply("1", "failed");
    repair.in_band.monitored.wait_for_poll_after(Time::now()).await;
    let sheet = repair.read_sheet().await;
    assert!(sheet.contains("DO NOT TOUCH") && !sheet.contains(MAY_PULL), "{sheet}");
}
