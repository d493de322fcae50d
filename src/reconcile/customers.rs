//! Sends letters to customers in a background task, at least once and always under the same ID.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use pitlane_model::customers::{Customer, CustomerLetter, CustomerRoute, DeliveryStep, RouteOutcome};
use pitlane_model::notice::ChannelName;
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::rules::customers::CustomerRules;
use pitlane_model::rules::{AutomationMode, Rules};
use pitlane_model::seen::PortError;
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::time::age_at;
use pitlane_ports::LetterPorts;

use super::{Ports, Reconciler, lease};

/// The timeout for sending one letter. It is longer than the timeout of any adapter.
const SEND_MAX: Duration = Duration::from_secs(60);
/// If sending through a channel takes this long and then fails, the channel is skipped for the rest of the batch.
/// Otherwise every letter would wait just as long.
const HANGS_AFTER: Duration = Duration::from_secs(5);
/// Letters older than this are not sent, except announcements, which are retried until another letter replaces them.
const GIVE_UP_AFTER: Duration = Duration::from_secs(3 * 24 * 3600);
const MINUTE: Duration = Duration::from_secs(60);
/// The pause between batches while letters are pending.
const BATCH_EVERY: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct LetterSender {
    /// When the letters of the last minute were sent, by the monotonic clock.
    sent: Vec<Duration>,
    /// How many sends have hung so far. The pending letters are rotated by this number, so that one hanging recipient
    /// is not always first.
    hangs: usize,
}

struct LetterBatch<'a> {
    ports: &'a Ports,
    mailing: &'a LetterPorts,
    rules: &'a CustomerRules,
    sender: &'a mut LetterSender,
    hanging: BTreeMap<ChannelName, RouteOutcome>,
}

impl Reconciler {
    /// Sends the due letters, and returns whether another batch should follow soon.
    ///
    /// # Errors
    /// Fails if the store or the customer list is unavailable. A letter that is not recorded as sent is sent again.
    pub fn send_letters_and_report_if_more(&self) -> BoxFuture<'_, Result<bool, PortError>> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            self.letters.lock().await.send_batch_and_report_if_more(&inputs.ports, &inputs.rules).await
        })
    }

    /// Sends a batch after each turn, and further ones while letters are pending.
    pub(super) async fn run_letter_sender(&self) {
        let mut turns = self.subscribe_snapshots();
        let mut logged = None;
        loop {
            let batch = self.send_letters_and_report_if_more().await;
            if let Some(error) = batch.as_ref().err().filter(|error| logged.as_ref() != Some(*error)) {
                tracing::warn!("customer notifications cannot be sent: {error}");
            }
            tokio::select! {
                _ = turns.changed() => {}
                () = tokio::time::sleep(BATCH_EVERY), if batch == Ok(true) => {}
            }
            logged = batch.err();
        }
    }
}

impl LetterSender {
    async fn send_batch_and_report_if_more(&mut self, ports: &Ports, rules: &Rules) -> Result<bool, PortError> {
        let (Some(mailing), Some(customer_rules)) = (&ports.mailing, &rules.customers) else {
            return Ok(false);
        };
        let mut pending: Vec<CustomerLetter> = mailing.records.read_records(RecordFilter::Pending).await?;
        if pending.is_empty()
            || rules.mode == AutomationMode::Observe
            || ports.clock.needs_comparison_with_member_clocks()
        {
            return Ok(false);
        }
        let list = mailing.customers.load_customers().await?;
        let first = self.hangs % pending.len();
        pending.rotate_left(first);
        // Letters with the fewest attempts go first, so that failing ones do not use up the rate limit.
        pending.sort_by_key(|letter| letter.delivery.tries.iter().map(|last| last.count).sum::<u32>());
        let mut batch = LetterBatch { ports, mailing, rules: customer_rules, sender: self, hanging: BTreeMap::new() };
        for letter in &pending {
            if !batch.may_send_another_letter() {
                break;
            }
            batch.deliver_letter(letter, list.customers.get(&letter.customer)).await?;
        }
        Ok(pending.iter().any(|letter| !letter.delivery.exhausted))
    }
}

impl LetterBatch<'_> {
    /// Tries the letter's due routes in order.
    async fn deliver_letter(
        &mut self,
        pending_letter: &CustomerLetter,
        customer: Option<&Customer>,
    ) -> Result<(), PortError> {
        // Reload the letter: since the batch began, the work may have been cancelled or the customer's data deleted.
        let correspondence =
            RecordFilter::Prefix(CustomerLetter::store_key_prefix(&pending_letter.customer, pending_letter.case));
        let correspondence: Vec<CustomerLetter> = self.mailing.records.read_records(correspondence).await?;
        let Some(stored) = correspondence.iter().find(|letter| letter.number == pending_letter.number) else {
            return Ok(());
        };
        let mut letter = stored.clone();
        let old = letter.update.stage != MaintenanceStage::Announced
            && age_at(self.ports.clock.now(), letter.update.at.max(letter.update.begins)) > GIVE_UP_AFTER;
        if old && self.ports.clock.as_corrected_clock().is_some_and(|clock| clock.status().unconfirmed) {
            // The letter seems too old, but no member has confirmed the clock. Leave the letter pending.
            return Ok(());
        }
        letter.delivery.ended |= old || correspondence.last() != Some(stored);
        let routes = customer.map_or(&[][..], |customer| &customer.routes);
        for _ in 0..=routes.len() {
            if letter.delivery.ended {
                break;
            }
            match (letter.delivery.next_step(routes, self.rules.give_way_after.0, self.ports.clock.now()), customer) {
                (DeliveryStep::Send(route), Some(customer)) if self.may_send_another_letter() => {
                    let outcome = self.send_by_route(&letter, customer, route).await?;
                    letter.delivery.record_attempt(route, outcome, self.ports.clock.now());
                }
                (DeliveryStep::Done, _) => {
                    letter.delivery.ended = true;
                    letter.delivery.exhausted = false;
                }
                (DeliveryStep::Exhausted, _) => letter.delivery.exhausted = true,
                (DeliveryStep::Send(_) | DeliveryStep::Wait, _) => break,
            }
        }
        // Do not overwrite a letter that an operator changed or deleted while it was being sent.
        if &letter != stored
            && self.mailing.records.find_record(letter.key()).await?.as_ref() == Some(stored)
            && lease::may_start_action(&*self.ports.lease)
        {
            self.mailing.records.write_records(vec![letter.to_write()]).await?;
        }
        Ok(())
    }

    async fn send_by_route(
        &mut self,
        letter: &CustomerLetter,
        customer: &Customer,
        route: &CustomerRoute,
    ) -> Result<RouteOutcome, PortError> {
        if let Some(outcome) = self.hanging.get(&route.channel) {
            return Ok(outcome.clone());
        }
        let LetterPorts { letterhead, records, .. } = self.mailing;
        // Store the links first, so that no letter is sent with a link that does not work.
        records.write_records(letterhead.answer_links(letter).iter().map(Record::to_write).collect()).await?;
        let message = letterhead.render_message(letter, customer, &letterhead.answer_token(letter));
        let began = Instant::now();
        self.sender.sent.push(self.ports.clock.monotonic_elapsed());
        let sent =
            lease::run_within_lease(&*self.ports.lease, SEND_MAX, self.mailing.send_letter(route, &message)).await;
        let outcome = sent.unwrap_or_else(|error| RouteOutcome::Failed(error.to_string()));
        if matches!(outcome, RouteOutcome::Failed(_) | RouteOutcome::Refused(_)) && began.elapsed() >= HANGS_AFTER {
            // The channel's other letters fail with this generic message. The real error is not reused, because it may
            // name this letter's customer.
            self.hanging.insert(route.channel.clone(), RouteOutcome::Failed("the channel does not answer".to_owned()));
            self.sender.hangs += 1;
        }
        Ok(outcome)
    }

    fn may_send_another_letter(&mut self) -> bool {
        let now = self.ports.clock.monotonic_elapsed();
        self.sender.sent.retain(|at| now.saturating_sub(*at) < MINUTE);
        self.sender.sent.len() < self.rules.letters_per_minute as usize && lease::may_start_action(&*self.ports.lease)
    }
}
