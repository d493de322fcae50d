//! A letter in the customer's language and time zone: as mail, as a short text, and as an entry for their calendar.

use std::sync::Arc;

use jiff::tz::TimeZone;

use super::answer::AnswerLink;
use super::directory::{Customer, CustomerId};
use super::letter::{GuestEffect, Letter, Occasion};
use super::rules::OnSilence;
use crate::icalendar::{Event, calendar};
use crate::maintenance::{Eta, Harm, Stage};
use crate::plain::plain;
use crate::public::Provider;
use crate::recovery::{DataState, RecoveryLosses};
use crate::texts::{Language, Texts};
use crate::time::Time;

/// Hexadecimal digits of a token or id: 128 bits.
const TOKEN_LEN: usize = 32;

/// What is the same in every letter.
#[derive(Clone)]
pub struct Letterhead {
    pub provider: Provider,
    pub texts: Arc<Texts>,
    /// Tokens are made from it, so that a second copy has the same link and the store needs only hashes.
    pub secret: String,
}

/// What a channel sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The same for every copy of the letter.
    pub id: String,
    /// The id of the first letter about the case.
    pub thread: String,
    pub at: Time,
    pub reply_to: String,
    pub subject: String,
    pub body: String,
    /// The customer's page.
    pub link: String,
    pub calendar: String,
}

/// The sentences of one letter.
pub struct Wording<'a> {
    pub letter: &'a Letter,
    pub language: &'a Language,
    pub zone: &'a TimeZone,
    provider: &'a Provider,
}

impl Letterhead {
    /// Opens the customer's page about this case.
    pub fn token(&self, letter: &Letter) -> String {
        short_hash(&format!("answer\n{}\n{}", self.id(letter, 0), self.secret))
    }

    /// Opens the customer's calendar, which cannot answer.
    pub fn calendar_token(&self, customer: &CustomerId) -> String {
        short_hash(&format!("calendar\n{}\n{customer}\n{}", self.provider.site(), self.secret))
    }

    pub fn links(&self, letter: &Letter) -> [AnswerLink; 2] {
        let customer = &letter.customer;
        [(self.token(letter), Some(letter.case)), (self.calendar_token(customer), None)].map(
            |(token, case)| AnswerLink { sha256: AnswerLink::hash(&token), customer: customer.clone(), case },
        )
    }

    /// Without the customer it has the provider's language and zone.
    pub fn wording<'a>(&'a self, letter: &'a Letter, customer: Option<&'a Customer>) -> Wording<'a> {
        let provider = &self.provider;
        let (language, zone) =
            customer.map_or((&provider.language, &provider.zone), |own| (&own.language, &own.zone));
        Wording { letter, language: self.texts.language(language), zone: zone.time_zone(), provider }
    }

    pub fn message(&self, letter: &Letter, customer: &Customer, token: &str) -> Message {
        let (wording, link) =
            (self.wording(letter, Some(customer)), format!("{}/a/{token}", self.provider.url));
        Message {
            id: self.id(letter, letter.number),
            thread: self.id(letter, 0),
            at: letter.update.at,
            reply_to: self.provider.mail.clone(),
            subject: format!("[{}] {}: {}", self.provider.name, wording.title(), wording.when()),
            body: wording.body(&customer.name, &link),
            calendar: calendar(&self.provider, &[wording.event()]),
            link,
        }
    }

    fn id(&self, letter: &Letter, number: usize) -> String {
        let Letter { customer, case, first_at, .. } = letter;
        short_hash(&format!("{}\n{customer}\n{case}\n{first_at}\n{number}", self.provider.site()))
    }
}

fn short_hash(text: &str) -> String {
    AnswerLink::hash(text)[..TOKEN_LEN].to_owned()
}

impl Wording<'_> {
    pub fn title(&self) -> String {
        self.language.say(&format!("letter.title.{}", self.occasion()), &[])
    }

    pub fn introduction(&self) -> String {
        self.language.say(&format!("letter.intro.{}", self.occasion()), &[])
    }

    pub fn when(&self) -> String {
        let (update, moment) = (&self.letter.update, |at| self.language.moment(at, self.zone));
        match update.eta {
            Eta::Unknown => self.language.say(
                "letter.open_end",
                &[("begins", &moment(update.begins)), ("next", &moment(update.ends))],
            ),
            Eta::OnTime | Eta::Late => self.language.window(update.begins, update.ends, self.zone),
        }
    }

    /// `None` where the work is over, or has no date.
    pub fn effect(&self, guest: &GuestEffect) -> Option<String> {
        let stage = self.letter.update.stage;
        if let Some(data) = guest.data.filter(|_| self.letter.occasion.of_outage()) {
            return Some(self.in_outage(guest.harm, data, &guest.losses));
        }
        (stage == Stage::Announced || stage.under_way()).then(|| match guest.harm {
            Harm::Nothing => self.language.say("letter.effect.nothing", &[]),
            Harm::Off => self.language.say("letter.effect.off", &[]),
            Harm::Restart => {
                let duration = self.language.duration(guest.off_for.unwrap_or_default().0);
                self.language.say("letter.effect.restart", &[("duration", &duration)])
            }
        })
    }

    fn in_outage(&self, harm: Harm, data: DataState, losses: &RecoveryLosses) -> String {
        let state = match harm {
            Harm::Nothing => "letter.outage.back",
            _ if self.letter.update.stage.over() => return self.language.say("letter.outage.left", &[]),
            _ => "letter.outage.down",
        };
        let data = match data {
            DataState::Whole if !losses.disks.is_empty() => {
                self.language.say("letter.data.others_whole", &[])
            }
            DataState::Whole => self.language.say("letter.data.whole", &[]),
            DataState::AsOf(at) => {
                self.language.say("letter.data.as_of", &[("time", &self.language.moment(at, self.zone))])
            }
            DataState::Unknown => self.language.say("letter.data.unknown", &[]),
        };
        let mut sentences = vec![self.language.text(state).to_owned()];
        sentences.extend(losses.disks.iter().map(|disk| {
            let size = crate::words::size(disk.bytes);
            self.language.say("letter.data.disk_lost", &[("disk", &plain(&disk.key)), ("size", &size)])
        }));
        sentences.push(data);
        sentences.extend(losses.settings_reverted.then(|| self.language.say("letter.data.settings", &[])));
        sentences.join(" ")
    }

    /// What happens without an answer.
    pub fn silence(&self) -> &str {
        self.language.text(match self.letter.silence {
            OnSilence::GoOn => "letter.silence.go_on",
            OnSilence::Ask => "letter.silence.ask",
            OnSilence::Wait => "letter.silence.wait",
        })
    }

    /// It links to the public page: calendars are shared with people who are not meant to answer.
    pub fn event(&self) -> Event {
        let Letter { case, number, update, customer, guests, .. } = self.letter;
        Event {
            case: *case,
            sequence: *number,
            update: *update,
            account: customer.to_string(),
            objects: guests.values().map(|guest| plain(&guest.name)).collect(),
            summary: self.language.say("letter.calendar", &[("provider", &self.provider.name)]),
            description: format!("{}\n{}", self.introduction(), self.servers()),
            link: self.provider.maintenance_url(*case),
        }
    }

    fn body(&self, name: &str, link: &str) -> String {
        let say = |key, values: &[(&str, &str)]| self.language.say(key, values);
        let paragraphs = [
            say("letter.greeting", &[("name", &plain(name))]),
            self.introduction(),
            say("letter.when", &[("when", &self.when())]),
            self.servers(),
            match self.letter.update.stage {
                Stage::Announced => format!("{}\n{link}\n{}", say("letter.answer", &[]), self.silence()),
                _ => format!("{}\n{link}", say("letter.follow", &[])),
            },
            say("letter.closing", &[("provider", &self.provider.name), ("contact", self.provider.contact())]),
        ];
        paragraphs.join("\n\n") + "\n"
    }

    fn servers(&self) -> String {
        let lines = self.letter.guests.values().map(|guest| match self.effect(guest) {
            Some(effect) => format!("\n- {}: {effect}", plain(&guest.name)),
            None => format!("\n- {}", plain(&guest.name)),
        });
        self.language.say("letter.servers", &[]) + &lines.collect::<String>()
    }

    fn occasion(&self) -> &'static str {
        match self.letter.occasion {
            Occasion::Begun if self.letter.update.emergency => "emergency",
            occasion => occasion.name(),
        }
    }
}
