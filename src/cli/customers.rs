//! `pitlane customers`: the ledger of a case, its letters before they leave, and a customer's data.

use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use pitlane_model::customers::{
    CustomerData, CustomerId, CustomerLedger, LedgerLine, Preview, RecordedAnswer, Reported, Route, Standing,
};
use pitlane_model::plain::one_line;
use pitlane_model::words::{count, list};
use pitlane_ports::random_hex;
use serde_json::json;

use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::meant::Meant;
use super::{Say, screen};

#[derive(Clone, Debug, Subcommand)]
pub enum CustomersCommand {
    /// Who gets letters about a case, what became of them, and who has answered.
    Ledger {
        #[arg(value_name = "CASE|NODE")]
        case: Meant,
    },
    /// The customers to call, with their telephone numbers.
    Calls {
        #[arg(value_name = "CASE|NODE")]
        case: Meant,
    },
    /// The newest letter to one customer, or to each. Before the approval: as it would leave.
    Preview {
        #[arg(value_name = "CASE|NODE")]
        case: Meant,
        customer: Option<CustomerId>,
    },
    /// Send one customer's letter to the test recipient.
    Test {
        #[arg(value_name = "CASE|NODE")]
        case: Meant,
        customer: CustomerId,
    },
    /// Write down what a customer said, or that their mail came back.
    Answer {
        #[arg(value_name = "CASE|NODE")]
        case: Meant,
        customer: CustomerId,
        #[arg(value_parser = PossibleValuesParser::new(["read", "later", "call", "bounced"]).try_map(reported))]
        answer: Reported,
        /// With whom you spoke, or what they want.
        #[arg(long, default_value = "")]
        text: String,
    },
    /// Everything that pitlane has of one customer, as JSON.
    Export { customer: CustomerId },
    /// Delete the letters, answers and links of one customer.
    Forget { customer: CustomerId },
}

fn reported(word: String) -> serde_json::Result<Reported> {
    serde_json::from_value(word.into())
}

pub async fn run(client: &Client, command: &CustomersCommand, say: Say) -> Ended {
    let of =
        async |case: &Meant| Ok::<_, Stop>(format!("/api/v1/cases/{}/customers", case.any(client).await?));
    let key = random_hex::<16>();
    match command {
        CustomersCommand::Ledger { case } => {
            let ledger: CustomerLedger = client.get(&of(case).await?).await?;
            say.print(&ledger, || table(&ledger.customers) + &summary(&ledger));
        }
        CustomersCommand::Calls { case } => {
            let mut ledger: CustomerLedger = client.get(&of(case).await?).await?;
            ledger.customers.retain(|line| line.to_call);
            say.print(&ledger.customers, || table(&ledger.customers));
            let (n, case) = (count(ledger.customers.len(), "customer"), ledger.case);
            say.hint(&format!(
                "To call: {n}. Write down what they say: pitlane customers answer {case} ID read|later|call"
            ));
        }
        CustomersCommand::Preview { case, customer } => {
            preview(client, &of(case).await?, customer.as_ref(), say).await?
        }
        CustomersCommand::Test { case, customer } => {
            let to: Route = client.post(&format!("{}/{customer}/test", of(case).await?), &(), &key).await?;
            say.print(&to, || format!("Sent to {to}.\n"));
        }
        CustomersCommand::Answer { case, customer, answer, text } => {
            let said = RecordedAnswer { answer: *answer, text: text.clone() };
            let ledger: CustomerLedger =
                client.post(&format!("{}/{customer}/answer", of(case).await?), &said, &key).await?;
            say.print(&ledger, || summary(&ledger));
        }
        CustomersCommand::Export { customer } => {
            let data: CustomerData = client.get(&format!("/api/v1/customers/{customer}")).await?;
            Say { json: true }.print(&data, String::new);
        }
        CustomersCommand::Forget { customer } => {
            let letters: usize =
                client.post(&format!("/api/v1/customers/{customer}/forget"), &(), &key).await?;
            let words = || {
                format!(
                    "Forgotten, with {}. Your list of customers and older backups are not changed.\n",
                    count(letters, "letter")
                )
            };
            say.print(&json!({"letters": letters}), words);
        }
    }
    Ok(Exit::Done)
}

async fn preview(client: &Client, path: &str, only: Option<&CustomerId>, say: Say) -> Result<(), Stop> {
    let ledger: CustomerLedger = client.get(path).await?;
    let ids = only.map_or_else(|| ledger.customers.iter().map(|line| &line.id).collect(), |id| vec![id]);
    let mut all: Vec<Preview> = Vec::new();
    for id in ids {
        all.push(client.get(&format!("{path}/{id}/preview")).await?);
    }
    let text =
        |Preview { to, subject, body }: &Preview| format!("To: {}\nSubject: {subject}\n\n{body}\n", list(to));
    say.print(&all, || all.iter().map(text).collect::<String>() + &summary(&ledger));
    Ok(())
}

fn summary(ledger: &CustomerLedger) -> String {
    ledger.summary().join("\n") + "\n"
}

fn table(lines: &[LedgerLine]) -> String {
    let mut table = screen::table(["ID", "NAME", "TELEPHONE", "STATE", "EFFECT", "NOTE"]);
    for line in lines {
        let unsent = line
            .letters
            .last()
            .filter(|letter| letter.delivery.accepted_at().is_none() && line.standing != Standing::Draft);
        let note = unsent
            .map(|letter| letter.progress())
            .into_iter()
            .chain(line.answer.iter().map(|answer| answer.text.clone()));
        let note = note.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("; ");
        let phone = line.phone.as_deref().unwrap_or("-");
        table.add_row(
            [line.id.as_str(), &line.name, phone, &line.standing.to_string(), &line.effect(), &note]
                .map(one_line),
        );
    }
    if lines.is_empty() { String::new() } else { screen::as_lines(table) }
}
