//! `pitlane token`: edits the tokens file on this machine, and has the running service read it again.

mod file;

use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use file::LockedTokensFile;
use pitlane_config::{find_cluster_file, find_tokens_file, format_token_entry};
use pitlane_model::api::access::KnownToken;
use pitlane_model::api::views::ActiveConfig;
use pitlane_model::ids::ClusterName;
use pitlane_model::message::{Message, message};
use pitlane_model::people::{AccountProvider, normalize_login};
use pitlane_model::roles::Role;
use pitlane_model::text::sanitize::is_deceptive_char;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_ports::random_hex;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::args::GlobalArgs;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{Printer, screen};

const NAME_CHARS_MAX: usize = 100;

#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a token for a person or a program.
    ///
    /// It is printed once; only its hash is kept. The service is reloaded.
    Add {
        /// The name that the journal shows. Give all tokens of one person the same name.
        #[arg(value_parser = parse_token_name)]
        name: String,
        /// What the token may do.
        #[arg(long, value_parser = PossibleValuesParser::new(Role::ALL.map(Role::name)).try_map(parse_role))]
        role: Role,
        /// The only clusters for which it is valid, if the service manages several.
        #[arg(long, value_name = "CLUSTER,…", value_delimiter = ',')]
        only: Vec<String>,
    },
    /// List the names and roles of all tokens.
    List,
    /// Remove the tokens with this name, and end their sessions.
    ///
    /// The service is reloaded. You are warned if no token with the role operate is left.
    Remove {
        /// The name, as `token list` shows it.
        name: String,
        /// Only the token with this ID, as `token list` shows it.
        #[arg(long)]
        id: Option<String>,
    },
}

fn parse_role(name: String) -> Result<Role, String> {
    Role::ALL.into_iter().find(|role| role.name() == name).ok_or(name)
}

fn parse_token_name(text: &str) -> Result<String, String> {
    let name = text.trim();
    if !(1..=NAME_CHARS_MAX).contains(&name.chars().count()) || name.contains(is_deceptive_char) {
        return Err(format!("write 1 to {NAME_CHARS_MAX} visible characters"));
    }
    if AccountProvider::of_login(name).is_some() {
        return Err("that is how the journal names an account; write the person's name".to_owned());
    }
    Ok(name.to_owned())
}

fn usage_error(text: impl Into<Message>) -> CliError {
    CliError::new(CliExit::Usage, text)
}

pub(crate) async fn run_token_command(global: &GlobalArgs, command: &TokenCommand, printer: Printer) -> CliResult {
    let path = find_tokens_file(&global.config).map_err(usage_error)?;
    let file = LockedTokensFile::open(&path)?;
    match command {
        TokenCommand::Add { name, role, only } => add_token(global, file, name, *role, only, printer).await,
        TokenCommand::Remove { name, id } => remove_tokens(global, file, name, id.as_deref(), printer).await,
        TokenCommand::List => {
            let tokens = file.content.tokens();
            printer.print_result(&tokens.iter().map(token_json).collect::<Vec<_>>(), || format_token_list(tokens));
            Ok(CliExit::Done)
        }
    }
}

async fn add_token(
    global: &GlobalArgs,
    file: LockedTokensFile,
    name: &str,
    role: Role,
    only_clusters: &[String],
    printer: Printer,
) -> CliResult {
    for cluster in only_clusters {
        let cluster_file = find_cluster_file(&global.config, Some(cluster.as_str())).map_err(usage_error)?;
        if cluster_file == global.config {
            return Err(usage_error(
                "--only is for a service with several clusters, and this one has a single cluster; leave it out",
            ));
        }
    }
    let secret = random_hex::<32>();
    let clusters = (!only_clusters.is_empty()).then(|| only_clusters.iter().cloned().map(ClusterName).collect());
    let token = KnownToken { name: name.to_owned(), role, sha256: Sha256::digest(&secret).into(), clusters };
    let Some(edited) = file.content.with_token(&token) else {
        return Err(usage_error(format!(
            "{} has a layout that cannot be edited safely, and was not changed; write each token on a line below `tokens:`, \
             like this: - {}",
            file.path.display(),
            format_token_entry(&KnownToken { sha256: [0; 32], ..token })
        )));
    };
    let has_namesake = file.content.tokens().iter().any(|known| has_name(known, name));
    file.replace_content(&edited)?;
    let reloaded = reload_service(global).await;
    let mut result = token_json(&token);
    result["token"] = json!(secret);
    result["reloaded"] = json!(reloaded.is_ok());
    printer.print_result(&result, || format!("{secret}\n"));
    printer.print_hint(format!("This is the token of {name}, with the role {}. It is not shown again.", role.name()));
    if has_namesake {
        printer.print_hint("The other tokens with this name stay valid, and all of them count as one person.");
    }
    if let Err(error) = reloaded {
        printer.print_hint(message!(
            "It works once the service starts or reloads (systemctl reload pitlane). It could not be reloaded from here: {error}"
        ));
    }
    Ok(CliExit::Done)
}

async fn remove_tokens(
    global: &GlobalArgs,
    file: LockedTokensFile,
    name: &str,
    id: Option<&str>,
    printer: Printer,
) -> CliResult {
    let is_selected = |token: &&KnownToken| has_name(token, name) && id.is_none_or(|id| token_id(token) == id);
    let selected: Vec<KnownToken> = file.content.tokens().iter().filter(is_selected).cloned().collect();
    if selected.is_empty() {
        let with_id = id.map(|id| format!(" with the ID {id}")).unwrap_or_default();
        return Err(usage_error(message!("{name} has no token{with_id}. To see all tokens: [pitlane token list]")));
    }
    let edited = selected.iter().try_fold(file.content.clone(), |text, token| text.without_token(&token.sha256));
    let Some(edited) = edited else {
        return Err(usage_error(message!(
            "{} has a layout that cannot be edited safely, and was not changed; delete the entry of {name} there, then run \
             [pitlane reload]",
            file.path.display()
        )));
    };
    file.replace_content(&edited)?;
    let reloaded = reload_service(global).await;
    let result =
        json!({"removed": selected.iter().map(token_json).collect::<Vec<Value>>(), "reloaded": reloaded.is_ok()});
    printer.print_result(&result, || format!("Removed {} of {name}.\n", format_count(selected.len(), "token")));
    let can_operate = |token: &KnownToken| token.role == Role::Operate;
    if selected.iter().any(can_operate) && !edited.tokens().iter().any(can_operate) {
        printer.print_hint(
            message!(
                "Warning: no token with the role operate is left. To make one: [pitlane token add NAME --role operate], then \
             systemctl reload pitlane."
            ),
        );
    }
    let Err(error) = reloaded else { return Ok(CliExit::Done) };
    printer.print_hint(message!(
        "A running service STILL ACCEPTS what was removed, until it reloads (systemctl reload pitlane). It could not be reloaded \
         from here: {error}"
    ));
    // A script must not conclude that the token is out of use.
    Ok(CliExit::Waiting)
}

/// Has the service read its configuration again, with the caller's own token.
async fn reload_service(global: &GlobalArgs) -> Result<(), CliError> {
    let config: ActiveConfig =
        ServiceClient::for_fleet(global)?.post_json("/api/v1/reload", &json!({}), "reload").await?;
    match config.refused {
        None => Ok(()),
        Some(refused) => Err(usage_error(format!("the configuration has mistakes:\n{}", refused.mistakes.join("\n")))),
    }
}

fn has_name(token: &KnownToken, name: &str) -> bool {
    normalize_login(&token.name) == normalize_login(name)
}

/// The beginning of the token's hash, which tells several tokens of one person apart.
fn token_id(token: &KnownToken) -> String {
    hex::encode(&token.sha256[..4])
}

fn token_json(token: &KnownToken) -> Value {
    json!({"id": token_id(token), "name": token.name, "role": token.role.name(), "clusters": token.clusters})
}

fn format_token_list(tokens: &[KnownToken]) -> Message {
    if tokens.is_empty() {
        return message!("No tokens. [pitlane token add NAME --role operate] makes one.\n");
    }
    let mut table = screen::table_with_header(["ID", "NAME", "ROLE", "CLUSTERS"]);
    for token in tokens {
        let clusters = token.clusters.as_ref().map_or_else(|| "all".to_owned(), format_list);
        table.add_row([token_id(token), token.name.clone(), token.role.name().to_owned(), clusters]);
    }
    screen::render_table(table).into()
}
