//! The operator's rules for customers: who is informed of which work, when, and what happens if they do not answer.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::calendar::AllDayEvent;
use crate::harm::GuestHarm;
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CustomerRules {
    /// Where to look up a guest's owner, in order.
    #[schemars(length(min = 1))]
    pub owners: Vec<OwnerSource>,
    /// The prefix of tags that name an owner: with `customer-`, the tag `customer-acme` means the customer `acme`.
    #[schemars(length(min = 1))]
    pub tag_prefix: String,
    /// What happens if a guest without a known owner would be interrupted.
    pub unowned: NoAnswerRule,
    /// When customers are notified, depending on how the maintenance affects their guests. A policy can override it.
    pub effects: EffectRules,
    /// How long before the maintenance the operator gets the list of customers to call.
    pub call_before: Period,
    /// How long a customer's channel may fail before their next one is used.
    pub give_way_after: Period,
    /// The most customer notifications sent per minute.
    #[schemars(range(min = 1))]
    pub letters_per_minute: u32,
    /// Further days without reminders, by country code: `12-24`, `2027-05-07`, `easter+60`, `mon>=08-25`, or an
    /// iCalendar file such as `holidays.ics`.
    pub holidays: BTreeMap<String, Vec<String>>,
    /// The events of the iCalendar files that `holidays` names, by country code in upper case.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(skip)]
    pub holiday_events: BTreeMap<String, Vec<AllDayEvent>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OwnerSource {
    /// The column `guests` of the customer list.
    List,
    /// A tag that begins with `tag_prefix`.
    Tag,
    /// A line `customer: ID` in the guest's notes.
    Notes,
    /// The name of the guest's pool; the API token needs Pool.Audit.
    Pool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "ByEffect")]
pub struct EffectRules {
    /// For customers whose guests migrate live or are off anyway. Default: no notification.
    pub nothing: Option<EffectRule>,
    /// For customers with a guest that restarts. Default: `announce: [7d, 2d, 2h]` and `silence: ask`.
    pub restart: Option<EffectRule>,
    /// For customers with a guest that is off during the maintenance. Default: `announce: [7d, 2d, 2h]` and `silence:
    /// wait`.
    pub outage: Option<EffectRule>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct EffectRule {
    /// How long before the maintenance reminders are sent. The first notification is sent on approval. An empty list
    /// turns all of them off.
    pub announce: Vec<Period>,
    /// What happens if the customer does not answer.
    pub silence: NoAnswerRule,
}

/// What a missing answer means, from the mildest to the strictest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "OnSilence")]
pub enum NoAnswerRule {
    /// The maintenance starts.
    GoOn,
    /// The maintenance starts if an operator agrees.
    Ask,
    /// The maintenance does not start, except in an emergency.
    Wait,
}

impl Default for CustomerRules {
    fn default() -> Self {
        Self {
            owners: vec![OwnerSource::List, OwnerSource::Tag, OwnerSource::Notes, OwnerSource::Pool],
            tag_prefix: "customer-".to_owned(),
            unowned: NoAnswerRule::Ask,
            effects: EffectRules::default(),
            call_before: Period::hours(24),
            give_way_after: Period::mins(5),
            letters_per_minute: 60,
            holidays: BTreeMap::new(),
            holiday_events: BTreeMap::new(),
        }
    }
}

impl CustomerRules {
    /// The rule for this kind of harm. `policy` holds the rules of the case's policy, which take precedence.
    pub fn rule_for(&self, harm: GuestHarm, policy: Option<&EffectRules>) -> EffectRule {
        let written = policy.and_then(|own| own.rule_for(harm)).or(self.effects.rule_for(harm));
        let announce = || [7 * 24, 2 * 24, 2].map(Period::hours).to_vec();
        written.cloned().unwrap_or_else(|| match harm {
            GuestHarm::Nothing => EffectRule { announce: Vec::new(), silence: NoAnswerRule::GoOn },
            GuestHarm::Restart => EffectRule { announce: announce(), silence: NoAnswerRule::Ask },
            GuestHarm::Off => EffectRule { announce: announce(), silence: NoAnswerRule::Wait },
        })
    }
}

impl EffectRules {
    fn rule_for(&self, harm: GuestHarm) -> Option<&EffectRule> {
        match harm {
            GuestHarm::Nothing => self.nothing.as_ref(),
            GuestHarm::Restart => self.restart.as_ref(),
            GuestHarm::Off => self.outage.as_ref(),
        }
    }
}
