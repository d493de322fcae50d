//! `pitlane demo`: narrates one maintenance on a simulated cluster, from the first alert until the last guest is back
//! on its node. With `--serve` the cluster keeps running, and the user starts further scenarios.
//!
//! All of pitlane is real: the webhook, the store, the loop, the Proxmox client over TLS and the web pages. Only the
//! cluster, the technician, the operator and the customers are simulated. Idle time is skipped.

mod customers;
mod dead_node;
mod earlier_migrations;
mod environment;
mod files;
mod held_clock;
mod lost_quorum;
mod mishaps;
mod narration;
mod people;
mod recovery_scene;
mod remote;
mod scenarios;
mod scene;
mod serving;
mod showcase;
mod status_page;
mod update_scenarios;

use std::io::IsTerminal;
use std::path::Path;

use anyhow::bail;
use environment::DemoEnvironment;
use narration::DemoNarrator;
use pitlane_cli::DemoArgs;
use pitlane_model::time::Time;

/// The default simulated seconds per real second: fast enough to finish in under a minute, slow enough that
/// observations stay fresh.
const DEFAULT_SPEED: f64 = 20.0;

/// Runs the demo. With `json`, it prints events as JSON lines.
///
/// # Errors
/// Setup failed, or a change was not undone at the end.
pub(crate) async fn run_demo(args: &DemoArgs, json: bool) -> anyhow::Result<()> {
    if let Some(speed) = args.speed.filter(|speed| !(0.1..=60.0).contains(speed)) {
        bail!("a speed of {speed} is not possible; write a number from 0.1 to 60 (20 if you write none)");
    }
    if let Some(start) =
        args.start.filter(|start| !(2000..2100).contains(&jiff::tz::Offset::UTC.to_datetime(*start).year()))
    {
        bail!("the demo cannot start at {start}; write a time in the years 2000 to 2099");
    }
    let temporary = || std::env::temp_dir().join(format!("pitlane-demo-{}", std::process::id()));
    let dir = std::path::absolute(args.dir.clone().unwrap_or_else(temporary))?;
    files::create_private_dir(&dir)?;
    let ended = run_in_directory(&dir, args, json).await;
    if args.dir.is_none() {
        // The temporary directory was created by this process, so it is safe to remove.
        let _ = std::fs::remove_dir_all(&dir);
    }
    ended
}

async fn run_in_directory(dir: &Path, args: &DemoArgs, json: bool) -> anyhow::Result<()> {
    // Users type dates into a served demo, so its clock begins at the present. The plain demo is the same every time.
    let present = Time::from_second(Time::now().as_second())?;
    let start = args.start.or(args.serve.then_some(present));
    let speed = args.speed.unwrap_or(DEFAULT_SPEED);
    let (environment, orders) = DemoEnvironment::set_up(dir, speed, start, args.nodes).await?;
    let mut narrator = DemoNarrator::new(json, std::io::stdout().is_terminal());
    let ended = async {
        environment.play_showcase(&mut narrator).await?;
        if !args.serve || narrator.is_output_closed() {
            narrator.print_how_to_serve();
            return Ok(());
        }
        environment.start_optional_features().await?;
        // The user's first command should find the cluster observed and the guests' configurations saved.
        environment.run_turn_and_background_work().await?;
        environment.save_schedule_if_none_exists().await?;
        narrator.print_serving_help(environment.address, environment.status_page, dir);
        environment.serve_until_interrupted(orders).await
    }
    .await;
    environment.shut_down().await;
    ended
}

fn to_anyhow(error: pitlane_model::seen::PortError) -> anyhow::Error {
    anyhow::anyhow!("{error}")
}
