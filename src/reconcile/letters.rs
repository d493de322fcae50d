//! Sends the letters to customers, beside the turns: at least once, and each copy under the same id.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use pitlane_model::customers::{Customer, CustomerRules, Letter, Reach, Route, RouteOutcome};
use pitlane_model::maintenance::Stage;
use pitlane_model::notice::ChannelName;
use pitlane_model::record::{Record, Select};
use pitlane_model::rules::{Mode, Rules};
use pitlane_model::seen::Trouble;
use pitlane_model::time::age;
use pitlane_ports::Mailing;

use super::{Reconciler, World, lease};

/// Above the deadline of every adapter.
const SEND_MAX: Duration = Duration::from_secs(60);
/// A channel that takes so long to fail is not asked again in this round: each letter would wait as long.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// Older news are not sent. An announcement is tried until another letter replaces it.
const GIVE_UP_AFTER: Duration = Duration::from_secs(3 * 24 * 3600);
const MINUTE: Duration = Duration::from_secs(60);
/// Between two rounds while letters wait.
const ROUND_EVERY: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct LetterSender {
    /// When the letters of the last minute left, by the clock that cannot be set.
    sent: Vec<Duration>,
    /// Turns the order of the letters, so that one recipient who hangs does not always come first.
    hangs: usize,
}

struct Round<'a> {
    world: &'a World,
    mailing: &'a Mailing,
    rules: &'a CustomerRules,
    sender: &'a mut LetterSender,
    hanging: BTreeMap<ChannelName, RouteOutcome>,
}

impl Reconciler {
    /// Sends what is due. `true`: another round should follow soon.
    ///
    /// # Errors
    /// The store or the list of customers cannot be used. What is not written down as sent is sent again.
    pub async fn send_letters(&self) -> Result<bool, Trouble> {
        let inputs = self.inputs();
        self.letters.lock().await.round(&inputs.world, &inputs.rules).await
    }

    /// A round after each turn, and more while letters wait.
    pub(super) async fn keep_sending(&self) {
        let (mut turns, mut logged) = (self.shown(), None);
        loop {
            let round = self.send_letters().await;
            if let Some(trouble) = round.as_ref().err().filter(|trouble| logged.as_ref() != Some(*trouble)) {
                tracing::warn!("letters to customers cannot be sent: {trouble}");
            }
            tokio::select! {
                _ = turns.changed() => {}
                () = tokio::time::sleep(ROUND_EVERY), if round == Ok(true) => {}
            }
            logged = round.err();
        }
    }
}

impl LetterSender {
    async fn round(&mut self, world: &World, rules: &Rules) -> Result<bool, Trouble> {
        let (Some(mailing), Some(customer_rules)) = (&world.mailing, &rules.customers) else {
            return Ok(false);
        };
        let mut pending: Vec<Letter> = mailing.records.read(Select::Pending).await?;
        if pending.is_empty() || rules.mode == Mode::Observe || world.clock.needs_check() {
            return Ok(false);
        }
        let list = mailing.customers.list().await?;
        let first = self.hangs % pending.len();
        pending.rotate_left(first);
        // So that letters that fail do not use up the rate.
        pending.sort_by_key(|letter| letter.delivery.tries.iter().map(|last| last.count).sum::<u32>());
        let mut round =
            Round { world, mailing, rules: customer_rules, sender: self, hanging: BTreeMap::new() };
        for letter in &pending {
            if !round.may_send() {
                break;
            }
            round.deliver(letter, list.customers.get(&letter.customer)).await?;
        }
        Ok(pending.iter().any(|letter| !letter.delivery.exhausted))
    }
}

impl Round<'_> {
    /// One route after the other, as far as they are due.
    async fn deliver(&mut self, pending: &Letter, customer: Option<&Customer>) -> Result<(), Trouble> {
        // Read again: a round takes time, and meanwhile the work may have been cancelled or the customer forgotten.
        let thread = Select::Prefix(Letter::prefix(&pending.customer, pending.case));
        let thread: Vec<Letter> = self.mailing.records.read(thread).await?;
        let Some(stored) = thread.iter().find(|letter| letter.number == pending.number) else {
            return Ok(());
        };
        let mut letter = stored.clone();
        let old = letter.update.stage != Stage::Announced
            && age(self.world.clock.now(), letter.update.at.max(letter.update.begins)) > GIVE_UP_AFTER;
        if old && self.world.clock.corrected().is_some_and(|clock| clock.status().unconfirmed) {
            // It is neither sent nor given up on the word of a clock that no member has confirmed.
            return Ok(());
        }
        letter.delivery.ended |= old || thread.last() != Some(stored);
        let routes = customer.map_or(&[][..], |customer| &customer.routes);
        for _ in 0..=routes.len() {
            if letter.delivery.ended {
                break;
            }
            match (
                letter.delivery.next(routes, self.rules.give_way_after.0, self.world.clock.now()),
                customer,
            ) {
                (Reach::Send(route), Some(customer)) if self.may_send() => {
                    let outcome = self.send(&letter, customer, route).await?;
                    letter.delivery.tried(route, outcome, self.world.clock.now());
                }
                (Reach::Done, _) => (letter.delivery.ended, letter.delivery.exhausted) = (true, false),
                (Reach::Exhausted, _) => letter.delivery.exhausted = true,
                (Reach::Send(_) | Reach::Wait, _) => break,
            }
        }
        // Sending takes time, too. What an operator has changed or deleted meanwhile stays so.
        if &letter != stored
            && self.mailing.records.get(letter.key()).await?.as_ref() == Some(stored)
            && lease::good(&*self.world.lease)
        {
            self.mailing.records.write(vec![letter.put()]).await?;
        }
        Ok(())
    }

    async fn send(
        &mut self,
        letter: &Letter,
        customer: &Customer,
        route: &Route,
    ) -> Result<RouteOutcome, Trouble> {
        if let Some(outcome) = self.hanging.get(&route.channel) {
            return Ok(outcome.clone());
        }
        let Mailing { letterhead, records, .. } = self.mailing;
        // First, so that no letter leaves with a link that opens nothing.
        records.write(letterhead.links(letter).iter().map(Record::put).collect()).await?;
        let (message, began) =
            (letterhead.message(letter, customer, &letterhead.token(letter)), Instant::now());
        self.sender.sent.push(self.world.clock.ran());
        let sent = lease::within(&*self.world.lease, SEND_MAX, self.mailing.send(route, &message)).await;
        let outcome = sent.unwrap_or_else(|trouble| RouteOutcome::Failed(trouble.to_string()));
        if matches!(outcome, RouteOutcome::Failed(_)) && began.elapsed() >= HANGS_AFTER {
            // Not its own words: they may name this customer.
            self.hanging.insert(
                route.channel.clone(),
                RouteOutcome::Failed("the channel does not answer".to_owned()),
            );
            self.sender.hangs += 1;
        }
        Ok(outcome)
    }

    fn may_send(&mut self) -> bool {
        let now = self.world.clock.ran();
        self.sender.sent.retain(|at| now.saturating_sub(*at) < MINUTE);
        self.sender.sent.len() < self.rules.letters_per_minute as usize && lease::good(&*self.world.lease)
    }
}
