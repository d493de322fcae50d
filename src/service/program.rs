//! Reads the command line, and either is the service or asks one.

use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;
use pitlane_cli::{Cli, Command, Exit, Stop};
use tracing::level_filters::LevelFilter;

use crate::demo::{self, DemoOptions};
use crate::service::telemetry::{self, Lines};

/// What still runs when a command is done (a look at a silent member) is not waited for.
const LEAVE_WITHIN: Duration = Duration::from_millis(500);

/// The whole program, from its command line to its exit code.
pub fn program() -> ExitCode {
    // Before anything that speaks TLS. It fails only when it was done already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    pitlane_cli::answer_the_shell();
    let cli = Cli::parse_from(pitlane_cli::normal(std::env::args_os()));
    let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let stop = Stop::new(Exit::Failed, format!("the runtime does not start: {error}"));
            return pitlane_cli::told(&cli.global, &stop).into();
        }
    };
    let exit = runtime.block_on(run(&cli));
    runtime.shutdown_timeout(LEAVE_WITHIN);
    exit.into()
}

async fn run(cli: &Cli) -> Exit {
    let global = &cli.global;
    let ended = match &cli.command {
        None => Err(Stop::new(Exit::Usage, "what shall be done? See `pitlane --help`")),
        Some(Command::Run) => super::service(global).await,
        Some(Command::Demo(args)) => {
            let options = DemoOptions {
                speed: args.speed,
                serve: args.serve,
                dir: args.dir.clone(),
                json: global.json,
            };
            telemetry::start(Lines::Text, LevelFilter::ERROR);
            demo::run(options)
                .await
                .map(|()| Exit::Done)
                .map_err(|e| Stop::new(Exit::Failed, format!("{e:#}")))
        }
        Some(Command::Drain(args)) if args.standalone => super::drain_here(global, args).await,
        Some(command) => return pitlane_cli::run(global, command, &super::LocalState).await,
    };
    ended.unwrap_or_else(|stop| pitlane_cli::told(global, &stop))
}
