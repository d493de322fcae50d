//! The demo's three customers, and their mailbox, which keeps the emails instead of sending them.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use anyhow::Context;
use async_trait::async_trait;
use pitlane_model::api::demo::{DemoMail, DemoMails};
use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::customers::{Customer, CustomerList, CustomerRoute, LetterMessage, Letterhead, RouteOutcome};
use pitlane_model::ids::{CustomerId, GuestId};
use pitlane_model::json::ToJson;
use pitlane_model::locks::MutexExt;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_ports::{CustomerChannel, LetterPorts, RecordPort};
use pitlane_readers::FromJson;

use super::files::replace_file;

const CHANNEL: &str = "mail";
/// Each customer's ID, name and guests. Only the containers 505 and 506 notice a drain, so the other nodes can be
/// drained and updated without notice.
const CUSTOMERS: [(&str, &str, &[u32]); 3] = [
    ("acme", "Acme Ltd", &[101, 201, 301, 401, 501, 505]),
    ("globex", "Globex plc", &[102, 202, 302, 402, 502, 506]),
    ("initech", "Initech Inc", &[103, 104, 203, 204, 303, 304, 403, 404, 503, 504]),
];

pub(super) fn build_letter_ports(
    provider: HostingProvider,
    secret: &str,
    mailbox: Arc<DemoMailbox>,
    records: Arc<dyn RecordPort>,
) -> anyhow::Result<LetterPorts> {
    Ok(LetterPorts {
        customers: Box::new(Arc::new(build_customer_list()?)),
        channels: [(CHANNEL.into(), mailbox as Arc<dyn CustomerChannel>)].into(),
        records,
        letterhead: Letterhead { provider, texts: pitlane_config::texts::shipped_texts(), secret: secret.into() },
        test_to: Some(CustomerRoute { channel: CHANNEL.into(), address: "ops@example.org".to_owned() }),
    })
}

fn build_customer_list() -> anyhow::Result<CustomerList> {
    let mut list = CustomerList::default();
    for (n, (id, name, guests)) in (1..).zip(CUSTOMERS) {
        let route = CustomerRoute { channel: CHANNEL.into(), address: format!("it@{id}.example") };
        let id: CustomerId = id.parse().map_err(anyhow::Error::msg)?;
        list.guests.extend(guests.iter().map(|guest| (GuestId(*guest), [id.clone()].into())));
        let customer = Customer {
            id: id.clone(),
            name: name.to_owned(),
            routes: vec![route],
            phone: Some(format!("+44 1632 96020{n}")),
            language: "en".into(),
            zone: NamedTimeZone::utc(),
            country: None,
            promised_notice_period: None,
            wants_letters_for_all_work: false,
        };
        list.customers.insert(id, customer);
    }
    Ok(list)
}

pub(super) struct DemoMailbox {
    file: PathBuf,
    received: Mutex<DemoMails>,
}

impl DemoMailbox {
    /// Reads the emails of earlier runs. Each run has another port, so their links are changed to begin with `site`.
    pub(super) fn open(dir: &Path, site: &str) -> anyhow::Result<Self> {
        let file = dir.join("mails.json");
        let mut received = match std::fs::read(&file) {
            Ok(json) => DemoMails::from_json(&json).map_err(anyhow::Error::from),
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => Ok(DemoMails::default()),
            Err(why) => Err(why.into()),
        }
        .with_context(|| format!("reading {}", file.display()))?;
        let old_site = std::mem::replace(&mut received.site, site.to_owned());
        for mail in &mut received.mails {
            mail.body = mail.body.replace(&old_site, site);
            mail.link = mail.link.replace(&old_site, site);
        }
        Ok(Self { file, received: Mutex::new(received) })
    }

    pub(super) fn received_mails(&self) -> DemoMails {
        self.received.lock_ignoring_poison().clone()
    }

    fn store_mail(&self, mail: DemoMail) -> anyhow::Result<()> {
        let mut received = self.received.lock_ignoring_poison();
        // After a kill, pitlane may send an email again under the same ID.
        if !received.mails.iter().any(|old| old.id == mail.id && old.to == mail.to) {
            received.mails.push(mail);
        }
        replace_file(&self.file, received.to_json()?.as_bytes())
    }
}

#[async_trait]
impl CustomerChannel for DemoMailbox {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let LetterMessage { id, at, subject, body, link, .. } = message.clone();
        match self.store_mail(DemoMail { id, at, to: address.to_owned(), subject, body, link }) {
            Ok(()) => RouteOutcome::Accepted,
            Err(why) => RouteOutcome::Failed(format!("{why:#}")),
        }
    }
}
