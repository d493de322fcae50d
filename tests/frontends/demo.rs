//! Plays every scenario of `pitlane demo --serve` through the real program.

use std::path::Path;

use pitlane_model::rates::DrainTimes;
use serde_json::{Value, json};

use super::played_demo::PLAYED_DEMO;
use super::run_pitlane;
use super::serving_demo::ServingDemo;
use super::test_service::{TestService, wait_until};

/// Types commands in front of a running demo.
struct DemoOperator<'a> {
    serving: ServingDemo,
    dir: &'a Path,
}

impl<'a> DemoOperator<'a> {
    fn start_after_scripted_part(dir: &'a Path) -> Self {
        PLAYED_DEMO.copy_to(dir);
        Self::resume(dir)
    }

    fn resume(dir: &'a Path) -> Self {
        Self { serving: ServingDemo::start_in(dir), dir }
    }

    /// Returns the exit code and all output of a command, whose words are separated by spaces.
    fn try_command(&self, command: &str) -> (i32, String) {
        let service: Vec<_> = self.serving.environment().collect();
        let words: Vec<&str> = command.split(' ').collect();
        let (code, out, err) = super::run_pitlane_with_env(self.dir, &service, &words);
        (code, out + &err)
    }

    fn run_command(&self, command: &str) -> String {
        let (code, output) = self.try_command(command);
        assert_eq!(code, 0, "{command}: {output}");
        output
    }

    fn read_json(&self, command: &str) -> Value {
        let (_, output) = self.try_command(&format!("--json {command}"));
        let first = serde_json::Deserializer::from_str(&output).into_iter().next();
        first.and_then(Result::ok).unwrap_or_else(|| panic!("{command}: {output}"))
    }

    /// `case` is a case's number or its node.
    fn read_phase(&self, case: &str) -> Value {
        self.read_json(&format!("show {case}"))["case"]["phase"]["phase"].take()
    }

    /// Runs a command that starts the node's case and follows it, and skips ahead once the case has started.
    fn follow_to_hand_over(&self, node: &str, command: &str) {
        let first_phase = self.read_phase(node);
        std::thread::scope(|scope| {
            let following = scope.spawn(|| self.run_command(command));
            wait_until("the case starts", || following.is_finished() || self.read_phase(node) != first_phase);
            self.skip_until("the node is handed over", || self.read_phase(node) == "handed-over");
        });
    }

    /// Moves the demo's clock on in small steps until the condition holds.
    fn skip_until(&self, what: &str, condition: impl Fn() -> bool) {
        for _ in 0..90 {
            if condition() {
                return;
            }
            self.run_command("demo skip 20s");
        }
        panic!("not within half an hour by the demo's clock: {what}");
    }

    /// Runs the commands that a scenario suggests, and returns the answer of the last one.
    fn follow_suggestions(&self, outcome: &Value) -> Value {
        let commands: Vec<&str> =
            outcome["next"].as_array().expect("a list").iter().filter_map(Value::as_str).collect();
        let (last, others) = commands.split_last().expect("a suggestion");
        for command in others {
            let (code, output) = self.try_command(command.trim_start_matches("pitlane "));
            // Commands that only show something say with 3 or 4 that a person is needed.
            let only_shows = command.split(' ').count() == 3 && !command.starts_with("pitlane demo");
            assert!(code == 0 || (only_shows && [3, 4].contains(&code)), "{command}: {code} {output}");
        }
        self.read_json(last.trim_start_matches("pitlane "))
    }
}

fn assert_forecast_is_near_the_truth(narration: &[Value]) {
    let timed = narration.iter().map(|line| &line["note"]["took"]).find(|took| took["planned"].is_object());
    let times: DrainTimes = serde_json::from_value(timed.expect("a timed drain").clone()).expect("its times");
    let took = times.until.expect("its end").duration_since(times.since).as_secs_f64();
    let ratio = times.planned.expect("a forecast").secs as f64 / took;
    assert!((1.0 / 1.5..=1.5).contains(&ratio), "{times}");
}

#[test]
fn the_demo_goes_from_the_alert_to_the_return_without_an_operator_in_at_most_60_lines() {
    let dir = tempfile::tempdir().expect("a directory");
    let (code, out, err) = super::run_pitlane_with_env(dir.path(), &[("COLUMNS", "100")], &["demo", "--speed", "60"]);
    assert_eq!(code, 0, "{out}{err}");

    assert!(out.lines().count() <= 60, "{out}");
    assert!(!out.contains("approves") && !out.contains("$ pitlane"), "{out}");

    assert!(!out.contains("unknown"), "every pause is measured: {out}");

    let story = [
        "An alert opens a case for pve2",
        "the drain begins",
        "set noout on pve2",
        "Ticket: pve2: fan fault",
        "hall B, rack 14",
        "- Clean the fan",
        "The technician reports the work as done",
        "noout on pve2 is cleared",
        "back in service",
        "of them while off; the longest pause was at least",
        "206 (cache2): off for 26s in 2 restarts",
    ];
    let mut rest = out.as_str();
    for expected in story {
        (_, rest) = rest.split_once(expected).unwrap_or_else(|| panic!("{expected}: not in its place in\n{out}"));
    }
}

#[test]
fn broken_parts_are_repaired_and_a_rolling_update_starts() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    let narration = json!(PLAYED_DEMO.narration).to_string();
    assert!(narration.contains("2026-03-07T05:3") && !narration.contains("guests-started-on-node"), "{narration}");
    assert_forecast_is_near_the_truth(&PLAYED_DEMO.narration);
    assert!(!demo.try_command("status").1.contains("Proxmox token"));
    let preview = demo.run_command("drain pve5 --at +7d --dry-run");
    assert!(preview.contains("would be announced once its plan is approved"), "{preview}");
    assert!(!preview.contains("pitlane drain pve5"), "that command would drain it at once: {preview}");
    let planned = demo.run_command("drain pve5 --at +7d --yes");
    assert!(planned.contains(" 2026-03-14 "), "seven days count from the demo's clock: {planned}");
    demo.run_command("cancel pve5");
    let (code, refusal) = demo.try_command("cluster stop --within 5m");
    assert!(code == 3 && refusal.contains("may not switch nodes off"), "{refusal}");
    demo.run_command("config check");
    let doctor = demo.run_command("doctor");
    assert!(doctor.contains("this is the demo") && !doctor.contains("no drain is allowed"), "{doctor}");
    assert!(narration.contains("Downtime: container 205") && !narration.contains("Warning: "), "{narration}");
    assert!(!demo.try_command("drain pve2 --dry-run").1.contains("Start at boot"), "it is off for guest 207");

    for (scenario, node) in [("break-disk", "pve1"), ("break-fan", "pve2")] {
        let outcome = demo.read_json(&format!("demo {scenario}"));
        assert!(demo.try_command(&format!("demo {scenario}")).1.contains("already has case"));
        let approve = outcome["next"][1].as_str().expect("a command");
        assert!(approve.split(' ').all(|word| word.len() <= 12), "{approve}");
        let assert_checklist_fits_the_work = || {
            let shown = demo.try_command(&format!("show {node}")).1;
            assert_eq!(shown.contains("switch the machine off"), scenario == "break-fan", "{shown}");
        };
        demo.follow_to_hand_over(node, approve.trim_start_matches("pitlane "));
        assert_checklist_fits_the_work();
        demo.run_command(&format!("done {node}"));
        assert_checklist_fits_the_work();
        demo.run_command("demo skip 1m");
        demo.run_command("demo skip 25m");
        let case = outcome["page"].as_str().expect("a path").trim_start_matches("/cases/");
        demo.skip_until("the case closes", || demo.read_phase(case) == "closed");
    }
    demo.run_command("demo rolling-update");
    demo.skip_until("the first node is drained", || demo.try_command("cases").1.contains("draining"));
    let refusal = demo.try_command("demo skip 1d").1;
    assert!(refusal.contains("would stand still during a long skip"), "{refusal}");
}

#[test]
fn every_form_of_the_report_has_the_same_guests() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    let report = demo.read_json("report 1");
    let touched = report["touched"].as_array().expect("a list");
    assert_eq!(report["guests"]["moved"], touched.iter().filter(|guest| guest["moved"] == true).count());

    let markdown = demo.run_command("report 1");
    for guest in touched {
        assert!(markdown.contains(&format!("- {} (", guest["guest"])), "{guest}: {markdown}");
    }

    let march = demo.read_json("report --since 2026-03 --until 2026-03");
    assert_eq!(march["totals"]["moved"], report["guests"]["moved"]);
    assert_eq!(march["totals"]["interrupted_secs"], 52, "two containers restart twice for 13 s: {march}");
    assert!(demo.run_command("report --since 2026-03-07").contains("| 206 (cache2) | maintenance | 26 |"));
    assert_eq!(demo.read_json("report --since 2026-02 --until 2026-02")["totals"]["cases"], 0);

    let (code, refusal) = demo.try_command("report --since march");
    assert!(code == 2 && refusal.contains("2027-01"), "{refusal}");
}

#[test]
fn a_guest_hangs_and_a_repair_fails_before_the_case_closes() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    let shows = |text: &str| demo.try_command("show 2 --log").1.contains(text);
    demo.run_command("demo hang-guest");
    demo.run_command("demo break-repair");
    let outcome = demo.read_json("demo break-fan");
    let approve = outcome["next"][1].as_str().expect("a command");
    demo.run_command(approve.trim_start_matches("pitlane ").trim_end_matches(" --wait"));

    demo.skip_until("the guest hangs", || shows("Guest 204 ran before and hangs"));
    assert_eq!(demo.read_json("show 2")["concern"]["headline"], "Guest 204 (web2) hangs on pve3");
    demo.run_command("demo skip 61m");
    demo.skip_until("the node is handed over", || demo.read_phase("2") == "handed-over");

    demo.run_command("done pve2");
    demo.skip_until("the repair fails", || demo.read_json("show 2")["concern"]["kind"] == "not-repaired");

    demo.run_command("done pve2");
    demo.run_command("demo skip 1m");
    demo.run_command("demo skip 25m");
    demo.skip_until("the case closes", || demo.read_phase("2") == "closed");
    assert!(demo.run_command("report 2").contains("204 (web2): off for at least"));
    let report = demo.read_json("report 2");
    let mut waits = report["waits"].as_array().into_iter().flatten();
    let hang = waits.find(|wait| wait["what"].as_str().is_some_and(|what| what.contains("hangs")));
    assert!(hang.and_then(|wait| wait["took"].as_str()).is_some_and(|took| took.starts_with("1h")), "{report}");
    let moving = report["promises"][0]["took"].as_str().expect("the drain's duration");
    assert!(!moving.contains('h'), "the hang of an hour counts as moving: {moving}");
}

#[test]
fn an_outage_that_nobody_attended_is_in_the_report_of_its_period() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    let report = || demo.read_json("report --since 1d");
    demo.run_command("demo kill-node");
    demo.run_command("demo skip 3m");
    demo.run_command("demo revive-node");
    demo.run_command("demo skip 15m");
    demo.skip_until("the outage is over", || report()["totals"]["outages"] == 1);

    let outage = &report()["outages_without_case"][0];
    assert_eq!(outage["node"], "pve3");
    assert!(outage["interrupted"][0]["by_outage"] == true, "{outage}");
}

#[tokio::test]
async fn a_recovery_lists_the_backups_to_choose_and_the_guests_that_a_failback_leaves() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    let killed = demo.read_json("demo kill-node");
    assert_eq!(demo.try_command("recovery choose 301").0, 3, "HA restarts it from its shared disks");
    let view = demo.read_json("recovery pve3");
    let lines = view["plan"]["lines"].as_array().expect("a list");
    let line = lines.iter().find(|line| line["backups"][0].is_object()).expect("a guest with a choice");
    let listing = demo.run_command(&format!("recovery choose {}", line["guest"]));
    assert!(listing.contains(line["backups"][0]["volume"].as_str().expect("a volume")), "{listing}");

    let revived = demo.follow_suggestions(&demo.follow_suggestions(&killed));
    let suggestions = revived["next"].as_array().expect("a list").iter().filter_map(Value::as_str);
    for command in suggestions.take_while(|command| !command.contains("fail-back")) {
        demo.try_command(command.trim_start_matches("pitlane "));
    }
    let answer = std::thread::scope(|scope| {
        let following = scope.spawn(|| demo.run_command("recovery failback pve3 --guest 304 --wait"));
        wait_until("the failback ends", || {
            demo.try_command("demo skip 20s");
            following.is_finished()
        });
        following.join().expect("it succeeds")
    });
    assert!(answer.contains("back to pve3, one at a time.\npitlane leaves 30"), "{answer}");
    assert!(answer.contains("No guest is on its way back"), "{answer}");
    let away = demo.read_json("recovery pve3")["plan"]["away"].take();
    assert!(!away.as_array().expect("the other guests").contains(&json!(304)), "{away}");
}

#[tokio::test]
async fn a_dead_node_is_recovered_and_customers_answer_after_a_restart() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    assert_eq!(demo.try_command("recovery begin pve3 --dry-run").0, 3, "no guest is down");
    let preview = demo.run_command("post --incident new 2027-01-12T21:00:00Z --dry-run");
    assert!(preview.contains("2027-01-12T21:00:00Z"), "a post is shown as it was written: {preview}");
    let outcome = demo.read_json("demo kill-node");
    let posts_before = demo.read_json("news")["site"]["posts"].clone();
    let preview = demo.read_json("recovery begin pve3 -n");
    assert!(preview["customers"]["initech"].is_array() && preview["post"]["say"] == "found", "{preview}");
    assert_eq!(preview["post"]["services"], serde_json::json!(["Virtual servers"]));
    assert_eq!(demo.read_json("recovery pve3")["plan"]["begun"], false);
    assert_eq!(demo.read_json("news")["site"]["posts"], posts_before);
    assert!(outcome["next"][1].as_str().expect("a command").contains("recovery approve pve3 --plan"), "{outcome}");
    let restored = demo.follow_suggestions(&outcome);
    assert!(!restored["text"].as_str().expect("text").contains("The operator has run"), "{restored}");
    let posts = demo.read_json("news")["site"]["posts"].clone();
    let is_as_previewed =
        |post: &Value| ["say", "impact", "services"].iter().all(|key| post[key] == preview["post"][key]);
    assert!(posts.as_array().expect("a list").iter().any(is_as_previewed), "{preview} {posts}");
    assert_eq!(demo.try_command("recovery begin pve3 --dry-run").0, 3, "it has begun");
    let plan = demo.read_json("recovery pve3");
    let state_of = |guest: u32| {
        let lines = plan["plan"]["lines"].as_array().unwrap_or_else(|| panic!("{plan}"));
        lines.iter().find(|line| line["guest"] == guest).expect("a line")["state"].clone()
    };
    assert_eq!([301, 304, 305, 307].map(state_of), ["done", "done", "done", "no-way"], "{plan}");
    let revived = demo.follow_suggestions(&restored);
    assert_eq!(revived["next"][0], "pitlane done pve3", "{revived}");
    assert_eq!(demo.try_command("demo revive-node").0, 2);
    assert!(demo.try_command("demo fail-back").1.contains("has not passed its health checks"));
    let moved_back = demo.follow_suggestions(&revived);
    let text = moved_back["text"].as_str().expect("text");
    assert!(text.contains("pitlane recovery failback pve3") && text.ends_with("are back on pve3."), "{text}");
    assert!(!text.contains("qm migrate 301 pve3"), "pitlane moves the HA guests too: {text}");
    let (_, plan) = demo.try_command("recovery pve3");
    assert!(!plan.contains("recovery failback") && !plan.contains("migrate"), "every guest is back: {plan}");
    demo.follow_suggestions(&moved_back);
    let cases = demo.run_command("cases");
    assert!(cases.matches("closed").count() == 2 && !cases.contains("failback"), "{cases}");

    demo.run_command("demo plan-maintenance");
    drop(demo);
    let demo = DemoOperator::resume(dir.path());
    let mails = demo.read_json("demo mails globex");
    let link =
        mails["mails"].as_array().and_then(|all| all.last()).expect("an email")["link"].as_str().expect("a link");
    pitlane::net::tls::install_crypto_provider();
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().expect("a client");
    let page = http.get(link).send().await.expect("a page").text().await.expect("text");
    let question = page.split(r#"name="question" value=""#).nth(1).and_then(|rest| rest.split('"').next());
    let answer = [("question", question.expect("a form")), ("answer", "read")];
    let answered = http.post(link).form(&answer).send().await.expect("an answer");
    assert!(answered.status().is_success(), "{link}: {}", answered.status());
    assert!(demo.run_command("customers ledger pve5").contains("Globex plc"));
    assert!(demo.run_command("recovery").contains("boot not seen"), "the earlier restore tests are shown");
    assert!(demo.run_command("demo skip 30d").contains("where the maintenance of pve5 is due"));

    let anonymous =
        http.post(format!("{}/api/v1/demo/scenarios", demo.serving.url())).json(&json!({"scenario": "rolling-update"}));
    assert_eq!(anonymous.send().await.expect("an answer").status(), 401);
}

#[test]
fn a_served_demo_goes_on_with_the_drain_in_which_it_was_killed() {
    let dir = tempfile::tempdir().expect("a directory");
    let demo = DemoOperator::start_after_scripted_part(dir.path());
    demo.run_command("drain pve4 --reason x --yes");
    demo.skip_until("the drain begins", || demo.read_phase("pve4") == "draining");
    drop(demo);

    let demo = DemoOperator::resume(dir.path());
    demo.skip_until("the node is handed over", || demo.read_phase("pve4") == "handed-over");
    let shown = demo.try_command("show pve4").1;
    assert!(shown.contains(": handed over,"), "{shown}");
}

#[test]
fn a_real_service_plays_no_scenario() {
    let service = TestService::start("");
    let (code, _, err) =
        run_pitlane(service.dir.path(), &["--url", &service.url, "--token-file", "read", "demo", "kill-node"]);
    assert!(code == 1 && err.contains("is not a demo"), "{code}: {err}");
}
