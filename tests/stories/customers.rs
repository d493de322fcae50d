//! Customers in a story: their list, their mailboxes, and their answers.
//!
//! ```text
//! customer acme owns 101 by mail:gone by sms:+44     also: notice 7d, all-work, speaks de, in DE Europe/Berlin
//! guest 101 tag customer-acme                        or: notes TEXT, pool NAME
//! at 1h customers acme answers read                  also: channel mail down, list down, ledger, public, acme reads
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use pitlane::model::calendar::Zone;
use pitlane::model::customers::{
    Answers, ByEffect, Customer, CustomerAnswer, CustomerId, CustomerLedger, CustomerList, EffectRule,
    Letter, Letterhead, Message, Route, RouteOutcome, Thread,
};
use pitlane::model::ids::{CaseId, GuestId};
use pitlane::model::maintenance::{Maintenance, Update};
use pitlane::model::public::Provider;
use pitlane::model::record::{Record, Select};
use pitlane::model::rules::Rules;
use pitlane::model::seen::Trouble;
use pitlane::model::time::Period;
use pitlane::ports::{CustomerChannel, Customers, Mailing, Records};
use pitlane::sim::world::Builder;
use serde::de::DeserializeOwned;

use crate::stories::deadly::Deadly;
use crate::stories::harness::Teller;
use crate::stories::script::Script;
use crate::stories::setting::number;

const CASE: CaseId = CaseId(1);

/// What lies outside of pitlane, and outlives its deaths.
#[derive(Clone, Default)]
pub struct Outside(Arc<Mutex<Mailboxes>>);

#[derive(Default)]
pub struct Mailboxes {
    list: Arc<CustomerList>,
    /// Channels, and `list`.
    down: BTreeSet<String>,
    /// Each with its route.
    received: Vec<(String, Message)>,
    pub second_copies: usize,
    /// For the history.
    pub news: Vec<String>,
}

fn word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(text.into()).map_err(|why| why.to_string())
}

/// Lines of the setting.
pub fn scene(words: &[&str], builder: Builder, rules: &mut Rules) -> Result<Builder, String> {
    match words {
        ["customer", ..] => {
            (rules.public, rules.customers) = (true, Some(rules.customers.take().unwrap_or_default()))
        }
        ["quiet-turns", every] => rules.limits.turn_quiet = word(every)?,
        ["letters-per-minute", n] => {
            rules.customers.get_or_insert_default().letters_per_minute = number(n)? as u32
        }
        ["restarts", "announced", before, silence] => {
            let restart =
                Some(EffectRule { announce: vec![word::<Period>(before)?], silence: word(silence)? });
            let own = Some(ByEffect { restart, ..ByEffect::default() });
            rules.policies.iter_mut().for_each(|policy| policy.customers.clone_from(&own));
        }
        ["guest", id, key, value] => {
            let (id, value) = (GuestId(number(id)? as u32), (*value).to_owned());
            return Ok(builder.with(|world| {
                let guest = world.guests.get_mut(&id).expect("a guest of the script");
                match *key {
                    "tag" => guest.tags.push(value),
                    "notes" => guest.notes = Some(value),
                    _ => guest.pool = Some(value),
                }
            }));
        }
        other => return crate::stories::estate::scene(other, builder, rules),
    }
    Ok(builder)
}

impl Outside {
    pub fn of(script: &Script) -> Result<Self, String> {
        let mut list = CustomerList::default();
        for line in script.setting.iter().filter(|line| line[0] == "customer") {
            add(&line[1], &line[2..], &mut list)?;
        }
        Ok(Self(Arc::new(Mutex::new(Mailboxes { list: Arc::new(list), ..Mailboxes::default() }))))
    }

    pub fn lock(&self) -> MutexGuard<'_, Mailboxes> {
        self.0.lock().expect("unhurt")
    }

    pub fn mailing(&self, deadly: &Arc<Deadly>) -> Arc<Mailing> {
        let provider = Provider {
            name: "Example".into(),
            url: "https://status.example.org".into(),
            mail: "help@example.org".into(),
            phone: None,
            zone: Zone::utc(),
            language: "en".into(),
        };
        let channel = |name| Arc::new(Channel { name, outside: self.clone(), deadly: deadly.clone() }) as _;
        Arc::new(Mailing {
            customers: Box::new(self.clone()),
            channels: ["mail", "sms"].map(|name| (name.into(), channel(name))).into(),
            records: deadly.clone(),
            letterhead: Letterhead {
                provider,
                texts: pitlane::config::texts::shipped(),
                secret: "secret".into(),
            },
            test_to: None,
        })
    }

    /// The titles of the letters in each mailbox.
    pub fn titles(&self) -> BTreeMap<String, Vec<String>> {
        let mut all: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (route, message) in &self.lock().received {
            all.entry(route.clone())
                .or_default()
                .extend(message.subject.split(':').next().map(str::to_owned));
        }
        all
    }
}

fn add(name: &str, details: &[String], list: &mut CustomerList) -> Result<(), String> {
    let id: CustomerId = name.parse()?;
    let mut customer = Customer {
        id: id.clone(),
        name: name.to_owned(),
        routes: Vec::new(),
        phone: None,
        language: "en".into(),
        zone: Zone::utc(),
        country: None,
        notice: None,
        all_work: false,
    };
    let mut rest = details.iter();
    while let Some(key) = rest.next() {
        let mut value = || rest.next().cloned().ok_or(format!("{key} what?"));
        match key.as_str() {
            "owns" => {
                _ = list.guests.entry(GuestId(number(&value()?)? as u32)).or_default().insert(id.clone())
            }
            "by" => customer.routes.extend(
                value()?
                    .split_once(':')
                    .map(|(channel, to)| Route { channel: channel.into(), address: to.into() }),
            ),
            "notice" => customer.notice = Some(word(&value()?)?),
            "all-work" => customer.all_work = true,
            "speaks" => customer.language = value()?,
            "in" => (customer.country, customer.zone) = (Some(value()?), word(&value()?)?),
            other => return Err(format!("a customer has no {other}")),
        }
    }
    if customer.routes.is_empty() {
        customer.routes.push(Route { channel: "mail".into(), address: name.to_owned() });
    }
    list.customers.insert(id, customer);
    Ok(())
}

#[async_trait]
impl Customers for Outside {
    async fn list(&self) -> Result<Arc<CustomerList>, Trouble> {
        let outside = self.lock();
        if outside.down.contains("list") {
            Err(Trouble::Unreachable("no route".into()))
        } else {
            Ok(outside.list.clone())
        }
    }
}

struct Channel {
    name: &'static str,
    outside: Outside,
    deadly: Arc<Deadly>,
}

#[async_trait]
impl CustomerChannel for Channel {
    async fn send_to(&self, address: &str, message: &Message) -> RouteOutcome {
        let sending = async {
            let (mut outside, route) = (self.outside.lock(), format!("{} to {address}", self.name));
            if outside.down.contains(self.name) {
                return RouteOutcome::Failed("no connection".into());
            }
            if address == "gone" {
                return RouteOutcome::Bounced("550".into());
            }
            if let Some((_, first)) =
                outside.received.iter().find(|(to, first)| *to == route && first.id == message.id)
            {
                assert_eq!(first, message, "a second copy is the same letter");
                outside.second_copies += 1;
            } else {
                outside.news.push(format!("({route}: {})", message.subject));
                outside.received.push((route, message.clone()));
            }
            RouteOutcome::Accepted
        };
        self.deadly.around(sending).await
    }
}

impl Teller {
    /// Events that begin with `customers`. They are about case 1.
    pub async fn of_customers(&mut self, words: &[&str]) -> Result<(), String> {
        let (letters, answers): (Vec<Letter>, Vec<Answers>) = (self.records().await?, self.records().await?);
        let threads = Thread::all(CASE, &letters, &answers);
        let mut lines = Vec::new();
        match words {
            [.., name, "down"] => drop(self.customers.lock().down.insert((*name).to_owned())),
            [.., name, "up"] => drop(self.customers.lock().down.remove(*name)),
            [id, "answers", choice] => {
                let customer: CustomerId = id.parse()?;
                let thread = threads.get(&customer).ok_or("they have no letter")?;
                let mut all =
                    Answers { customer: customer.clone(), case: CASE, all: thread.answers.to_vec() };
                all.add(CustomerAnswer::to(thread.newest, word(choice)?, "", self.now()));
                self.store.write(vec![all.put()]).await.map_err(|why| why.to_string())?;
                lines.push(format!("{id} answers: {choice}"));
            }
            [address, "reads"] => {
                let outside = self.customers.lock();
                let (_, newest) =
                    outside.received.iter().rfind(|(to, _)| to.ends_with(address)).ok_or("no letter")?;
                lines.push(format!("{address} reads:"));
                lines.extend(newest.body.lines().filter(|line| !line.is_empty()).map(str::to_owned));
            }
            ["ledger"] => {
                let outlook =
                    self.reconciler.shown().borrow().show.outlooks.get(&CASE).cloned().unwrap_or_default();
                let ledger = CustomerLedger::of(
                    CASE,
                    threads.into_values(),
                    &[],
                    &outlook,
                    Ok(&self.customers.lock().list),
                );
                lines.push(format!("ledger: {}", ledger.summary().join(" ")));
                let to_call = ledger.customers.iter().filter(|line| line.to_call);
                lines.extend(
                    to_call.map(|line| format!("call {}: {}; {}", line.name, line.standing, line.effect())),
                );
            }
            ["public"] => {
                let all: Vec<Maintenance> = self.records().await?;
                lines.push("public:".to_owned());
                for Update { at, change, stage, begins, ends, eta, harm, emergency } in
                    all.iter().flat_map(Maintenance::updates)
                {
                    let [at, begins, ends] = [at, begins, ends].map(|at| at.strftime("%a %H:%M"));
                    let urgent = if *emergency { ", emergency" } else { "" };
                    lines.push(format!(
                        "{at} {change:?}: {stage:?}, {begins} to {ends}, {eta:?}, {harm:?}{urgent}"
                    ));
                }
            }
            _ => return Err("customers cannot do that".to_owned()),
        }
        if !lines.is_empty() {
            self.remarks.push((self.now(), format!("({})", lines.join("\n            "))));
        }
        Ok(())
    }

    pub async fn records<R: Record>(&self) -> Result<Vec<R>, String> {
        let records: &dyn Records = &*self.store.all;
        records.read(Select::OfCase(CASE)).await.map_err(|why| why.to_string())
    }
}
