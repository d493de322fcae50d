//! Parses the command line, and then runs the service, runs the demo, or acts as a client.

use std::process::ExitCode;
use std::time::Duration;

use pitlane_cli::{CliArgs, CliCommand, CliError, CliExit};
use tracing::level_filters::LevelFilter;

use crate::demo;
use crate::service::telemetry::{self, LogLineFormat};
use crate::service::{InProcessBackend, limit_retained_memory, run_service};

/// How long exit waits for tasks that are still running, such as a read from an unresponsive member.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("PITLANE_COMMIT"), ")");

/// The whole program, from its command line to its exit code.
pub fn run_program() -> ExitCode {
    limit_retained_memory();
    pitlane_net::tls::install_crypto_provider();
    pitlane_cli::handle_completion_request();
    let cli = match CliArgs::read_command_line(std::env::args_os(), VERSION) {
        Ok(cli) => cli,
        Err(exit) => return exit.into(),
    };
    let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let stop = CliError::new(CliExit::Failed, format!("the runtime does not start: {error}"));
            return pitlane_cli::report_error(&cli.global, &stop).into();
        }
    };
    let exit = runtime.block_on(dispatch_command(&cli));
    runtime.block_on(pitlane_adapters::bmc::log_out_of_all_bmcs());
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    exit.into()
}

async fn dispatch_command(cli: &CliArgs) -> CliExit {
    let global = &cli.global;
    let ended = match &cli.command {
        None => Err(CliError::new(CliExit::Usage, "no command given; see `pitlane --help`")),
        Some(CliCommand::Run) => run_service(global).await,
        Some(CliCommand::Demo(args)) if args.command.is_none() => {
            telemetry::init_logging(LogLineFormat::Text, LevelFilter::ERROR);
            demo::run_demo(args, global.json)
                .await
                .map(|()| CliExit::Done)
                .map_err(|e| CliError::new(CliExit::Failed, format!("{e:#}")))
        }
        Some(command) => return pitlane_cli::run_command(global, command, &InProcessBackend).await,
    };
    ended.unwrap_or_else(|error| pitlane_cli::report_error(global, &error))
}
