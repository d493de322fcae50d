//! A locate LED, in the new or the old words.

use pitlane_model::step::Switch;
use serde_json::{Value, json};

/// All that is ever changed.
pub(super) const NEW_WORD: &str = "LocationIndicatorActive";
pub(super) const OLD_WORD: &str = "IndicatorLED";

pub(super) struct Lamp {
    pub state: Switch,
    words: Words,
}

/// How this lamp is spoken to.
enum Words {
    New,
    Old { on: &'static str, off: &'static str },
}

impl Lamp {
    /// `None`: there is none, or it cannot be read back, so it is not ours to light.
    pub fn of(resource: &Value) -> Option<Self> {
        let switch = |on| if on { Switch::On } else { Switch::Off };
        if let Some(active) = resource[NEW_WORD].as_bool() {
            return Some(Self { state: switch(active), words: Words::New });
        }
        let allowed = resource["IndicatorLED@Redfish.AllowableValues"].as_array();
        let knows = |word: &str| allowed.is_none_or(|words| words.iter().any(|known| known == word));
        // Dell's older controllers show "Lit" while nobody looks for the machine, and have no "Off".
        let dell = resource["Manufacturer"].as_str().is_some_and(|name| name.starts_with("Dell"));
        let lit_at_rest = if allowed.is_some() { !knows("Off") } else { dell };
        let on = if lit_at_rest || !knows("Lit") { "Blinking" } else { "Lit" };
        let off = if lit_at_rest { "Lit" } else { "Off" };
        let state = match resource[OLD_WORD].as_str()? {
            "Blinking" => Switch::On,
            "Lit" => switch(!lit_at_rest),
            "Off" => Switch::Off,
            _ => return None,
        };
        Some(Self { state, words: Words::Old { on, off } })
    }

    pub fn words(&self, to: Switch) -> Value {
        match (&self.words, to) {
            (Words::New, to) => json!({ NEW_WORD: to == Switch::On }),
            (Words::Old { on, .. }, Switch::On) => json!({ OLD_WORD: on }),
            (Words::Old { off, .. }, Switch::Off) => json!({ OLD_WORD: off }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lamp_is_spoken_to_in_the_words_that_it_knows() {
        let new =
            Lamp::of(&json!({"LocationIndicatorActive": false, "IndicatorLED": "Lit"})).expect("a lamp");
        assert_eq!(
            (new.state, new.words(Switch::On)),
            (Switch::Off, json!({"LocationIndicatorActive": true}))
        );
        let old = Lamp::of(&json!({"IndicatorLED": "Blinking"})).expect("a lamp");
        assert_eq!((old.state, old.words(Switch::Off)), (Switch::On, json!({"IndicatorLED": "Off"})));
        let blinks =
            json!({"IndicatorLED": "Off", "IndicatorLED@Redfish.AllowableValues": ["Blinking", "Off"]});
        assert_eq!(Lamp::of(&blinks).expect("a lamp").words(Switch::On), json!({"IndicatorLED": "Blinking"}));
        assert!(Lamp::of(&json!({"IndicatorLED": "Unknown"})).is_none());
        assert!(Lamp::of(&json!({"LocationIndicatorActive": null})).is_none());
    }

    #[test]
    fn lit_is_no_sign_where_a_machine_is_lit_at_rest() {
        for rest in [
            json!({"IndicatorLED": "Lit", "Manufacturer": "Dell Inc."}),
            json!({"IndicatorLED": "Lit", "IndicatorLED@Redfish.AllowableValues": ["Lit", "Blinking"]}),
        ] {
            let lamp = Lamp::of(&rest).expect("a lamp");
            assert_eq!(lamp.state, Switch::Off, "{rest}");
            assert_eq!(lamp.words(Switch::On), json!({"IndicatorLED": "Blinking"}));
            assert_eq!(lamp.words(Switch::Off), json!({"IndicatorLED": "Lit"}));
        }
        let lit = Lamp::of(&json!({"IndicatorLED": "Lit", "Manufacturer": "HPE"})).expect("a lamp");
        assert_eq!((lit.state, lit.words(Switch::Off)), (Switch::On, json!({"IndicatorLED": "Off"})));
    }
}
