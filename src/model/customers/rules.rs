//! The operator's rules for customers: who is informed of which work, when, and what happens if they do not answer.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::calendar::AllDayEvent;
use crate::status_page::maintenance::GuestHarm;
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CustomerRules {
    /// Where the owner of a guest is named. The first that names one counts.
    #[schemars(length(min = 1))]
    pub owners: Vec<OwnerSource>,
    /// With `customer-`, the tag `customer-acme` names the customer `acme`.
    #[schemars(length(min = 1))]
    pub tag_prefix: String,
    /// What happens if a guest without a known owner would be interrupted.
    pub unowned: NoAnswerRule,
    /// By what the work does to a customer's guests. A policy may have its own.
    pub effects: EffectRules,
    /// So long before the date the operator gets the list of customers to call.
    pub call_before: Period,
    /// A channel that fails for so long gives way to the customer's next one.
    pub give_way_after: Period,
    /// No more letters than these leave in a minute.
    #[schemars(range(min = 1))]
    pub letters_per_minute: u32,
    /// Country → further days without reminders: `12-24`, `2027-05-07`, `easter+60`, `mon>=08-25`, or an
    /// iCalendar file: `holidays.ics`.
    pub holidays: BTreeMap<String, Vec<String>>,
    /// The events of the iCalendar files that `holidays` names, by country code in upper case.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(skip)]
    pub holiday_events: BTreeMap<String, Vec<AllDayEvent>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OwnerSource {
    /// The column `guests` of the list of customers.
    List,
    /// A tag that begins with `tag_prefix`.
    Tag,
    /// A line `customer: ID` in the guest's notes.
    Notes,
    /// The name of the guest's pool. The token needs Pool.Audit to see it.
    Pool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "ByEffect")]
pub struct EffectRules {
    /// Their guests move live, or are off anyway. Not given: they get no letter.
    pub nothing: Option<EffectRule>,
    /// A guest restarts. Not given: letters 7d, 2d and 2h before, and the operator is asked.
    pub restart: Option<EffectRule>,
    /// A guest is off during the work. Not given: letters 7d, 2d and 2h before, and the work waits.
    pub outage: Option<EffectRule>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct EffectRule {
    /// The first letter leaves with the approval; reminders follow so long before the date. Empty: no letters at all.
    pub announce: Vec<Period>,
    pub silence: NoAnswerRule,
}

/// What a missing answer means, from the mildest to the strictest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "OnSilence")]
pub enum NoAnswerRule {
    /// The work begins.
    GoOn,
    /// The work begins if an operator says so.
    Ask,
    /// The work does not begin, except in an emergency.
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
