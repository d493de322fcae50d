//! Script commands and mocks for customers: their list, their mailboxes and their answers.
//!
//! - `customer acme owns 101 by mail:gone by sms:+44`; also `notice 7d`, `all-work`, `speaks de` and `in DE
//!   Europe/Berlin`.
//! - `guest 101 tag customer-acme`; also `notes TEXT` and `pool NAME`.
//! - `at 1h customers acme answers read`; also `channel mail down`, `list down`, `ledger`, `public` and `acme reads`.
//! - `at 1h customers list loses acme`, and `list gains acme owns 101`.
//! - `at 1h customers maintenances` lists the status page's maintenances. The other events concern the newest round's
//!   announcement, or else case 1; `customers of 3 public` names another number.
//! - `at 1m customers round as released` removes from the stored round what released versions did not store.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::customers::{
    AnswerHistory, Correspondence, Customer, CustomerAnswer, CustomerLetter, CustomerList, CustomerRoute,
    LetterMessage, Letterhead, RoundOwnerHints, RouteOutcome,
};
use pitlane_model::ids::{CaseId, CustomerId, GuestId};
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::rules::Rules;
use pitlane_model::rules::customers::{EffectRule, EffectRules};
use pitlane_model::seen::PortError;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::status_page::maintenance::{MaintenanceUpdate, PublicMaintenance};
use pitlane_model::time::Period;
use pitlane_ports::{CustomerChannel, CustomerSource, LetterPorts, RecordPort};
use pitlane_readers::FromJson;
use pitlane_sim::world::SimClusterBuilder;
use serde::de::DeserializeOwned;

use crate::crash_injection::CrashingPorts;
use crate::harness::StoryRunner;
use crate::script::StoryScript;
use crate::setup::parse_number;

const CASE: CaseId = CaseId(1);

/// The customer list and the customers' mailboxes. They are outside pitlane, so they survive its crashes.
#[derive(Clone, Default)]
pub struct MockCustomers(Arc<Mutex<Mailboxes>>);

#[derive(Default)]
pub struct Mailboxes {
    list: Arc<CustomerList>,
    /// The names of the unreachable channels, and `list` if the customer list is unreachable.
    down: BTreeSet<String>,
    /// Every received message with its route, such as `mail to acme`.
    pub(crate) received: Vec<(String, LetterMessage)>,
    pub duplicate_count: usize,
    /// Lines about newly received letters, to be added to the history.
    pub history_lines: Vec<String>,
}

fn parse_word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(text.into()).map_err(|why| why.to_string())
}

/// Applies a setup line about customers, and passes any other line on to the next parser.
pub(crate) fn apply_customer_setup(
    words: &[&str],
    builder: SimClusterBuilder,
    rules: &mut Rules,
) -> Result<SimClusterBuilder, String> {
    match words {
        ["customer", ..] => {
            rules.public = true;
            rules.customers = Some(rules.customers.take().unwrap_or_default());
        }
        ["quiet-turns", every] => rules.limits.turn_quiet = parse_word(every)?,
        ["unowned", rule] => rules.customers.get_or_insert_default().unowned = parse_word(rule)?,
        ["letters-per-minute", n] => {
            rules.customers.get_or_insert_default().letters_per_minute = parse_number(n)? as u32
        }
        ["restarts", "announced", before, silence] => {
            let restart =
                Some(EffectRule { announce: vec![parse_word::<Period>(before)?], silence: parse_word(silence)? });
            let own = Some(EffectRules { restart, ..EffectRules::default() });
            rules.policies.iter_mut().for_each(|policy| policy.customers.clone_from(&own));
        }
        ["guest", id, key, value] => {
            let id = GuestId(parse_number(id)? as u32);
            let value = (*value).to_owned();
            return Ok(builder.with_change(|world| {
                let guest = world.guests.get_mut(&id).expect("a guest of the script");
                match *key {
                    "tag" => guest.tags.push(value),
                    "notes" => guest.notes = Some(value),
                    _ => guest.pool = Some(value),
                }
            }));
        }
        other => return crate::infrastructure_commands::apply_infrastructure_setup(other, builder, rules),
    }
    Ok(builder)
}

impl MockCustomers {
    pub fn from_script(script: &StoryScript) -> Result<Self, String> {
        let mut list = CustomerList::default();
        for line in script.setup_lines.iter().filter(|line| line[0] == "customer") {
            add_customer(&line[1], &line[2..], &mut list)?;
        }
        Ok(Self(Arc::new(Mutex::new(Mailboxes { list: Arc::new(list), ..Mailboxes::default() }))))
    }

    pub fn lock_mailboxes(&self) -> MutexGuard<'_, Mailboxes> {
        self.0.lock().expect("unhurt")
    }

    pub fn build_mailing(&self, deadly: &Arc<CrashingPorts>) -> Arc<LetterPorts> {
        let provider = HostingProvider {
            name: "Example".into(),
            url: "https://status.example.org".into(),
            mail: "help@example.org".into(),
            phone: None,
            zone: NamedTimeZone::utc(),
            language: "en".into(),
            logo: None,
        };
        let channel =
            |name| Arc::new(MockCustomerChannel { name, customers: self.clone(), ports: deadly.clone() }) as _;
        Arc::new(LetterPorts {
            customers: Box::new(self.clone()),
            channels: ["mail", "sms"].map(|name| (name.into(), channel(name))).into(),
            records: deadly.clone(),
            letterhead: Letterhead { provider, texts: pitlane_config::texts::shipped_texts(), secret: "secret".into() },
            test_to: None,
        })
    }

    /// The titles of the letters in each mailbox.
    pub fn titles_by_route(&self) -> BTreeMap<String, Vec<String>> {
        let mut all: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (route, message) in &self.lock_mailboxes().received {
            all.entry(route.clone()).or_default().extend(message.summary.split(':').next().map(str::to_owned));
        }
        all
    }
}

fn add_customer(name: &str, details: &[String], list: &mut CustomerList) -> Result<(), String> {
    let id: CustomerId = name.parse()?;
    let mut customer = Customer {
        id: id.clone(),
        name: name.to_owned(),
        routes: Vec::new(),
        phone: None,
        language: "en".into(),
        zone: NamedTimeZone::utc(),
        country: None,
        promised_notice_period: None,
        wants_letters_for_all_work: false,
    };
    let mut rest = details.iter();
    while let Some(key) = rest.next() {
        let mut value = || rest.next().cloned().ok_or(format!("{key} what?"));
        match key.as_str() {
            "owns" => _ = list.guests.entry(GuestId(parse_number(&value()?)? as u32)).or_default().insert(id.clone()),
            "by" => customer.routes.extend(
                value()?
                    .split_once(':')
                    .map(|(channel, to)| CustomerRoute { channel: channel.into(), address: to.into() }),
            ),
            "notice" => customer.promised_notice_period = Some(parse_word(&value()?)?),
            "all-work" => customer.wants_letters_for_all_work = true,
            "speaks" => customer.language = value()?,
            "in" => {
                customer.country = Some(value()?);
                customer.zone = parse_word(&value()?)?;
            }
            other => return Err(format!("a customer has no {other}")),
        }
    }
    if customer.routes.is_empty() {
        customer.routes.push(CustomerRoute { channel: "mail".into(), address: name.to_owned() });
    }
    list.customers.insert(id, customer);
    Ok(())
}

#[async_trait]
impl CustomerSource for MockCustomers {
    async fn load_customers(&self) -> Result<Arc<CustomerList>, PortError> {
        let mailboxes = self.lock_mailboxes();
        if mailboxes.down.contains("list") {
            Err(PortError::Unreachable("no route".into()))
        } else {
            Ok(mailboxes.list.clone())
        }
    }
}

struct MockCustomerChannel {
    name: &'static str,
    customers: MockCustomers,
    ports: Arc<CrashingPorts>,
}

#[async_trait]
impl CustomerChannel for MockCustomerChannel {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let sending = async {
            let mut mailboxes = self.customers.lock_mailboxes();
            let route = format!("{} to {address}", self.name);
            if mailboxes.down.contains(self.name) {
                return RouteOutcome::Failed("no connection".into());
            }
            if address == "gone" {
                return RouteOutcome::Bounced("550".into());
            }
            if let Some((_, first)) =
                mailboxes.received.iter().find(|(to, first)| *to == route && first.id == message.id)
            {
                assert_eq!(first, message, "a second copy is the same letter");
                mailboxes.duplicate_count += 1;
            } else {
                mailboxes.history_lines.push(format!("({route}: {})", message.summary));
                mailboxes.received.push((route, message.clone()));
            }
            RouteOutcome::Accepted
        };
        self.ports.with_crash_points(sending).await
    }
}

impl StoryRunner {
    /// Plays an event that begins with `customers`.
    pub async fn play_customer_event(&mut self, words: &[&str]) -> Result<(), String> {
        let (number, words) = match words {
            ["of", number, rest @ ..] => (CaseId(parse_number(number)?), rest),
            _ => (self.newest_round().await?.and_then(|round| round.announcement_number()).unwrap_or(CASE), words),
        };
        let own = || RecordFilter::OfCase(number);
        let letters: Vec<CustomerLetter> = self.read_stored_records(own()).await?;
        let answers: Vec<AnswerHistory> = self.read_stored_records(own()).await?;
        let correspondences = Correspondence::group_by_customer(number, &letters, &answers);
        let mut lines = Vec::new();
        match words {
            [.., name, "down"] => drop(self.customers.lock_mailboxes().down.insert((*name).to_owned())),
            [.., name, "up"] => drop(self.customers.lock_mailboxes().down.remove(*name)),
            ["list", "loses", id] => {
                let id: CustomerId = id.parse()?;
                let mut mailboxes = self.customers.lock_mailboxes();
                let list = Arc::make_mut(&mut mailboxes.list);
                list.customers.remove(&id).ok_or("no such customer")?;
                list.guests.retain(|_, owners| !owners.contains(&id));
                lines.push(format!("the list loses {id}"));
            }
            ["list", "gains", id, details @ ..] => {
                let details: Vec<String> = details.iter().map(|word| (*word).to_owned()).collect();
                add_customer(id, &details, Arc::make_mut(&mut self.customers.lock_mailboxes().list))?;
                lines.push(format!("the list gains {id}"));
            }
            [id, "answers", choice] => {
                let customer: CustomerId = id.parse()?;
                let correspondence = correspondences.get(&customer).ok_or("they have no letter")?;
                let mut all =
                    AnswerHistory { customer: customer.clone(), case: number, all: correspondence.answers.to_vec() };
                all.add_answer(CustomerAnswer::for_letter(correspondence.newest, parse_word(choice)?, "", self.now()));
                self.store.write_records(vec![all.to_write()]).await.map_err(|why| why.to_string())?;
                lines.push(format!("{id} answers: {choice}"));
            }
            [address, "reads"] => {
                let mailboxes = self.customers.lock_mailboxes();
                let (_, newest) =
                    mailboxes.received.iter().rfind(|(to, _)| to.ends_with(address)).ok_or("no letter")?;
                lines.push(format!("{address} reads:"));
                lines.extend(newest.body.lines().filter(|line| !line.is_empty()).map(str::to_owned));
            }
            ["ledger"] => {
                let outlook = self
                    .reconciler
                    .subscribe_snapshots()
                    .borrow()
                    .display
                    .outlooks
                    .get(&number)
                    .cloned()
                    .unwrap_or_default();
                let ledger = CustomerLedger::from_correspondence(
                    number,
                    correspondences.into_values(),
                    &[],
                    &outlook,
                    Ok(&self.customers.lock_mailboxes().list),
                );
                lines.push(format!("ledger: {}", ledger.summary_sentences().join(" ")));
                let to_call = ledger.customers.iter().filter(|line| line.to_call);
                lines.extend(
                    to_call.map(|line| format!("call {}: {}; {}", line.name, line.standing, line.describe_effect())),
                );
            }
            ["round", "as", "released"] => {
                let mut round = self.newest_round().await?.ok_or("no round")?;
                round.announcement = None;
                for plan in round.nodes.iter_mut().filter_map(|entry| entry.plan.as_mut()) {
                    plan.effect = None;
                    plan.restart_pauses = BTreeMap::new();
                }
                let hints = RoundOwnerHints { round: round.key(), guests: BTreeMap::new() };
                let writes = vec![round.to_write(), hints.to_removal()];
                self.store.write_records(writes).await.map_err(|why| why.to_string())?;
            }
            ["maintenances"] => {
                let all: Vec<PublicMaintenance> = self.read_stored_records(RecordFilter::All).await?;
                let numbers: Vec<u64> = all.iter().map(|maintenance| maintenance.case.0).collect();
                lines.push(format!("maintenances on the status page: {numbers:?}"));
            }
            ["public"] => {
                let all: Vec<PublicMaintenance> = self.read_stored_records(own()).await?;
                lines.push("public:".to_owned());
                for MaintenanceUpdate { at, change, stage, begins, ends, eta, harm, emergency, .. } in
                    all.iter().flat_map(PublicMaintenance::updates)
                {
                    let [at, begins, ends] = [at, begins, ends].map(|at| at.strftime("%a %H:%M"));
                    let urgent = if *emergency { ", emergency" } else { "" };
                    lines.push(format!("{at} {change:?}: {stage:?}, {begins} to {ends}, {eta:?}, {harm:?}{urgent}"));
                }
            }
            _ => return Err("customers cannot do that".to_owned()),
        }
        if !lines.is_empty() {
            self.remarks.push((self.now(), format!("({})", lines.join("\n            "))));
        }
        Ok(())
    }

    pub async fn read_case_records<R: Record + FromJson>(&self) -> Result<Vec<R>, String> {
        self.read_stored_records(RecordFilter::OfCase(CASE)).await
    }

    pub async fn read_stored_records<R: Record + FromJson>(&self, filter: RecordFilter) -> Result<Vec<R>, String> {
        let records: &dyn RecordPort = &*self.store.inner;
        records.read_records(filter).await.map_err(|why| why.to_string())
    }
}
