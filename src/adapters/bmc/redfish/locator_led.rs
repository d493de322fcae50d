//! A locator LED, controlled through Redfish's current or deprecated property.

use pitlane_model::on_off::OnOff;
use serde_json::{Value, json};

/// The Redfish property that switches a locator LED. pitlane changes no property other than this one and
/// `DEPRECATED_PROPERTY`.
pub(super) const CURRENT_PROPERTY: &str = "LocationIndicatorActive";
pub(super) const DEPRECATED_PROPERTY: &str = "IndicatorLED";

pub(super) struct LocatorLed {
    pub state: OnOff,
    property: LedProperty,
}

/// The property, and the values, by which this LED is switched.
enum LedProperty {
    Current,
    Deprecated { on: &'static str, off: &'static str },
}

impl LocatorLed {
    /// Returns `None` if the resource has no LED, or its state cannot be read; pitlane never lights such an LED.
    pub(crate) fn from_resource(resource: &Value) -> Option<Self> {
        let switch = |on| if on { OnOff::On } else { OnOff::Off };
        if let Some(active) = resource[CURRENT_PROPERTY].as_bool() {
            return Some(Self { state: switch(active), property: LedProperty::Current });
        }
        let allowed = resource["IndicatorLED@Redfish.AllowableValues"].as_array();
        let knows = |word: &str| allowed.is_none_or(|words| words.iter().any(|known| known == word));
        // Dell's older BMCs report "Lit" in the idle state, and have no "Off".
        let dell = resource["Manufacturer"].as_str().is_some_and(|name| name.starts_with("Dell"));
        let lit_when_idle = if allowed.is_some() { !knows("Off") } else { dell };
        let on = if lit_when_idle || !knows("Lit") { "Blinking" } else { "Lit" };
        let off = if lit_when_idle { "Lit" } else { "Off" };
        let state = match resource[DEPRECATED_PROPERTY].as_str()? {
            "Blinking" => OnOff::On,
            "Lit" => switch(!lit_when_idle),
            "Off" => OnOff::Off,
            _ => return None,
        };
        Some(Self { state, property: LedProperty::Deprecated { on, off } })
    }

    pub(crate) fn patch_body_for_state(&self, state: OnOff) -> Value {
        match (&self.property, state) {
            (LedProperty::Current, state) => json!({ CURRENT_PROPERTY: state == OnOff::On }),
            (LedProperty::Deprecated { on, .. }, OnOff::On) => json!({ DEPRECATED_PROPERTY: on }),
            (LedProperty::Deprecated { off, .. }, OnOff::Off) => json!({ DEPRECATED_PROPERTY: off }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_led_is_switched_with_the_property_and_values_that_it_supports() {
        let new = LocatorLed::from_resource(&json!({"LocationIndicatorActive": false, "IndicatorLED": "Lit"}))
            .expect("a lamp");
        assert_eq!(
            (new.state, new.patch_body_for_state(OnOff::On)),
            (OnOff::Off, json!({"LocationIndicatorActive": true}))
        );
        let old = LocatorLed::from_resource(&json!({"IndicatorLED": "Blinking"})).expect("a lamp");
        assert_eq!((old.state, old.patch_body_for_state(OnOff::Off)), (OnOff::On, json!({"IndicatorLED": "Off"})));
        let blinks = json!({"IndicatorLED": "Off", "IndicatorLED@Redfish.AllowableValues": ["Blinking", "Off"]});
        assert_eq!(
            LocatorLed::from_resource(&blinks).expect("a lamp").patch_body_for_state(OnOff::On),
            json!({"IndicatorLED": "Blinking"})
        );
        assert!(LocatorLed::from_resource(&json!({"IndicatorLED": "Unknown"})).is_none());
        assert!(LocatorLed::from_resource(&json!({"LocationIndicatorActive": null})).is_none());
    }

    #[test]
    fn lit_means_off_on_machines_that_are_lit_when_idle() {
        for rest in [
            json!({"IndicatorLED": "Lit", "Manufacturer": "Dell Inc."}),
            json!({"IndicatorLED": "Lit", "IndicatorLED@Redfish.AllowableValues": ["Lit", "Blinking"]}),
        ] {
            let led = LocatorLed::from_resource(&rest).expect("a lamp");
            assert_eq!(led.state, OnOff::Off, "{rest}");
            assert_eq!(led.patch_body_for_state(OnOff::On), json!({"IndicatorLED": "Blinking"}));
            assert_eq!(led.patch_body_for_state(OnOff::Off), json!({"IndicatorLED": "Lit"}));
        }
        let lit = LocatorLed::from_resource(&json!({"IndicatorLED": "Lit", "Manufacturer": "HPE"})).expect("a lamp");
        assert_eq!((lit.state, lit.patch_body_for_state(OnOff::Off)), (OnOff::On, json!({"IndicatorLED": "Off"})));
    }
}
