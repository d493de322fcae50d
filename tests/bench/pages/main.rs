//! Times every GET route and every reading command of the real program, in front of the demo's cluster. It prints the
//! figures for docs/development/benchmarks.md, the slowest first.
//!
//! `cargo bench --bench pages`

mod history;
#[path = "../../frontends/serving_demo.rs"]
#[expect(dead_code, reason = "the tests use the rest")]
mod serving_demo;

use std::collections::BTreeMap;
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use reqwest::header;
use serde_json::Value;
use serving_demo::ServingDemo;

/// The nodes and the closed cases of each site.
const SITES: [(u32, u32); 3] = [(5, 5), (5, 2_000), (100, 2_000)];
const SAMPLES_MAX: usize = 21;
/// A slow subject gets fewer samples.
const TIME_PER_SUBJECT: Duration = Duration::from_secs(2);
/// The service refuses more than 100 requests a second from one person.
const BETWEEN_SAMPLES: Duration = Duration::from_millis(12);
const HAND_OVER_SKIPS_MAX: usize = 20;

/// A stream has no end.
const UNTIMED_PATHS: [&str; 1] = ["/api/v1/events"];
const PATHS_WITH_QUERY: [&str; 3] = ["/reports?since=1y", "/api/v1/reports?since=1y", "/recovery-report?month=2026-03"];

const READING_COMMANDS: &str = "status, check pve1, check --all, drain pve1 --dry-run, show pve2, show 1 --log, cases, owed, \
    report 1, report --since 30d, report --since 1y, alerts, hardware, hardware pve1, patches, patches pve1, update show, \
    update schedules, update report {round}, recovery, recovery --csv, recovery plan pve3, recovery report, cluster status, \
    conversation, conversation 1, photos 1, sheet 1, customers ledger pve5, customers preview pve5, customers calls pve5, news, \
    session list, audit verify, audit export --case 1, config check, policy list, doctor";

struct Site {
    demo: ServingDemo,
    /// What stands for each placeholder of a path or a command.
    subjects: BTreeMap<&'static str, String>,
    _dir: tempfile::TempDir,
}

fn interactive_command() -> Command {
    Command::new(env!("CARGO_BIN_EXE_pitlane"))
}

impl Site {
    /// Besides its history, it has a scheduled update, planned maintenance, and a fault that awaits approval.
    async fn start(nodes: u32, cases: u32) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let mut showcase = interactive_command();
        showcase.args(["--json", "demo", "--speed", "60", "--nodes", &nodes.to_string(), "--dir"]).arg(dir.path());
        let events = String::from_utf8(showcase.output().expect("it starts").stdout).expect("text");
        let end: Value = serde_json::from_str(events.lines().last().expect("an event")).expect("JSON");
        let now = end["at"].as_str().and_then(|at| at.parse().ok()).expect("the time of the end");
        history::copy_first_case(dir.path(), now, cases, nodes).await;

        let mut site = Self { demo: ServingDemo::start_in(dir.path()), subjects: BTreeMap::new(), _dir: dir };
        let play = |scenario: &str| {
            let page = site.read_text(&format!("demo {scenario}"), "page");
            page.rsplit('/').next().expect("a path").to_owned()
        };
        let round = play("scheduled-update");
        let case = play("plan-maintenance");
        play("break-fan");

        site.subjects = [("{round}", round), ("{case}", case)].into();
        let fixed = [("{node}", "pve3"), ("{guest}", "304"), ("{customer}", "acme"), ("{name}", "monthly")];
        site.subjects.extend(fixed.map(|(placeholder, subject)| (placeholder, subject.to_owned())));
        site
    }

    fn fill_placeholders(&self, text: &str) -> String {
        let filled = self
            .subjects
            .iter()
            .fold(text.to_owned(), |text, (placeholder, subject)| text.replace(placeholder, subject));
        // The site has no such subject, so the refusal is timed.
        filled.replace(['{', '}'], "")
    }

    fn run_command(&self, command: &str) -> Output {
        let words = self.fill_placeholders(command);
        interactive_command().args(words.split(' ')).envs(self.demo.environment()).output().expect("it starts")
    }

    fn read_text(&self, command: &str, key: &str) -> String {
        let output = self.run_command(&format!("--json {command}"));
        let answer: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{command}: {output:?}"));
        answer[key].as_str().unwrap_or_default().to_owned()
    }

    /// A client with the credentials for both the API and the pages.
    async fn sign_in(&self) -> reqwest::Client {
        let (_, token_file) = self.demo.environment().find(|(name, _)| *name == "PITLANE_TOKEN_FILE").expect("a token");
        let token = std::fs::read_to_string(token_file).expect("readable").trim().to_owned();
        let builder = || reqwest::Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());

        let login = builder().build().expect("a client").post(format!("{}/login", self.demo.url()));
        let answer =
            login.header("sec-fetch-site", "same-origin").form(&[("token", &token)]).send().await.expect("served");
        let bearer = format!("Bearer {token}").parse().expect("a header");
        let headers = [(header::COOKIE, answer.headers()[header::SET_COOKIE].clone()), (header::AUTHORIZATION, bearer)];
        builder().default_headers(headers.into_iter().collect()).build().expect("a client")
    }

    async fn time_all_subjects(&mut self) -> BTreeMap<String, Timing> {
        let mut timings = BTreeMap::new();
        let client = self.sign_in().await;
        let paths = pitlane::web::list_readable_paths().into_iter().filter(|path| !UNTIMED_PATHS.contains(path));
        let (of_sheet, others): (Vec<_>, Vec<_>) =
            paths.chain(PATHS_WITH_QUERY).partition(|path| path.contains("{code}"));
        for path in others {
            timings.insert(format!("GET {path}"), self.time_path(&client, path).await);
        }

        for command in READING_COMMANDS.split(", ") {
            // 3 and 4 are answers too: a verdict of no, and the need of an operator.
            let run = async || self.run_command(command).status.code().filter(|code| ![0, 3, 4].contains(code));
            timings.insert(format!("pitlane {command}"), time_repeatedly(run).await);
        }

        // This comes last, because a node that is out cuts the other nodes' verdicts short.
        self.subjects.insert("{code}", self.hand_over_node());
        for path in of_sheet {
            timings.insert(format!("GET {path}"), self.time_path(&client, path).await);
        }
        timings
    }

    async fn time_path(&self, client: &reqwest::Client, path: &str) -> Timing {
        let url = format!("{}{}", self.demo.url(), self.fill_placeholders(path));
        let request = async || {
            let answer = client.get(&url).send().await.expect("served");
            let status = answer.status();
            answer.bytes().await.expect("a whole body");
            (!status.is_success()).then(|| status.as_u16().into())
        };
        time_repeatedly(request).await
    }

    /// Drains the node whose fan is broken, and returns the code of its job sheet.
    fn hand_over_node(&self) -> String {
        self.run_command("drain pve2 --yes");
        let link = (0..HAND_OVER_SKIPS_MAX).find_map(|_| {
            self.run_command("demo skip 30s");
            Some(self.read_text("show pve2", "sheet_link")).filter(|link| !link.is_empty())
        });
        link.unwrap_or_default().rsplit('/').next().unwrap_or_default().to_owned()
    }

    fn peak_memory(&self) -> String {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.demo.child.id())).expect("Linux");
        status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("a peak").trim().to_owned()
    }
}

struct Timing {
    median: Duration,
    /// The HTTP status or the exit code, if it was no success.
    failure: Option<i32>,
}

async fn time_repeatedly(run: impl AsyncFn() -> Option<i32>) -> Timing {
    let mut samples = Vec::new();
    let mut failure = None;
    while samples.len() < SAMPLES_MAX && samples.iter().sum::<Duration>() < TIME_PER_SUBJECT {
        tokio::time::sleep(BETWEEN_SAMPLES).await;
        let began = Instant::now();
        failure = run().await.or(failure);
        samples.push(began.elapsed());
    }
    samples.sort();
    Timing { median: samples[samples.len() / 2], failure }
}

#[tokio::main]
async fn main() {
    pitlane_net::tls::install_crypto_provider();
    let mut rows: BTreeMap<String, Vec<Timing>> = BTreeMap::new();
    for (nodes, cases) in SITES {
        let mut site = Site::start(nodes, cases).await;
        for (subject, timing) in site.time_all_subjects().await {
            rows.entry(subject).or_default().push(timing);
        }
        println!("{nodes} nodes, {cases} closed cases: at most {} with the simulated cluster", site.peak_memory());
    }

    let mut rows: Vec<_> = rows.into_iter().collect();
    rows.sort_by_key(|(_, timings)| std::cmp::Reverse(timings.iter().map(|timing| timing.median).max()));
    println!("\nThe median in ms for each of these sites, and in brackets the code of a failure:");
    for (subject, timings) in rows {
        let cells = timings.iter().map(|timing| {
            let failure = timing.failure.map(|code| format!("({code})")).unwrap_or_default();
            format!("{:>9.1} {failure:<5}", timing.median.as_secs_f64() * 1000.0)
        });
        println!("{}  {subject}", cells.collect::<String>());
    }
}
