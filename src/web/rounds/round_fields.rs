//! The fields that the form for a rolling update shares with the form for a schedule: one for every key of the round
//! file that can vary.

use maud::{Html, html};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::rounds::{FleetPrecedent, NodeSelection, RebootMode, RoundFile, RoundWork, StopOn};
use pitlane_model::time::{Period, Time, format_in_days};
use pitlane_model::typed_time::read_duration;

use crate::WebState;
use crate::console::kept_form::TypedFields;
use crate::console::{formatting, words};

const WORKS: [(RoundWork, &str, &str); 3] = [
    (RoundWork::Upgrade, "upgrade", "Install new packages"),
    (RoundWork::Reboot, "reboot", "Reboot"),
    (RoundWork::Script, "script", "Run a script"),
];
const REBOOTS: [(RebootMode, &str, &str); 3] = [
    (RebootMode::IfNeeded, "if-needed", "If needed"),
    (RebootMode::Always, "always", "Always"),
    (RebootMode::Never, "never", "Never"),
];
/// The checkboxes that each take one condition out of `stop_on`. A failure always halts the update.
const GO_ON_BOXES: [(StopOn, &str, &str); 3] = [
    (StopOn::OtherPackages, "other_packages", "Take newer packages that appear meanwhile, without asking"),
    (StopOn::Alarm, "alarm", "Go on after a new alert"),
    (StopOn::StoppedGuest, "stopped_guest", "Go on although a guest does not run after its move"),
];
/// The label of each field of both forms.
const LABELS: [(&str, &str); 22] = [
    ("round", "Name"),
    ("name", "Name"),
    ("every", "Day"),
    ("reboot_due", "Or when a reboot has been due for"),
    ("plan_ahead", "Send the plan ahead by"),
    ("standing_approval", "Standing approval"),
    ("at", "It begins at"),
    ("work", "Work"),
    ("when", "Hours"),
    ("script", "Script"),
    ("check", "Your own check"),
    ("check_within", "The check must pass within"),
    ("after", "Wait for the cluster"),
    ("after_for", "Until it has run the packages for"),
    ("nodes", "Only these nodes"),
    ("order", "Begin with"),
    ("except", "Leave out"),
    ("reboot", "Reboot"),
    ("first_nodes", "Number of first nodes"),
    ("first_soak", "Watch the first node for"),
    ("soak", "Soak of each node"),
    ("back_within", "Back within"),
];

/// What was typed into a form, and what is wrong with it.
pub(super) struct RoundFields<'a> {
    pub typed: &'a TypedFields,
    /// Each mistake as its field and a remedy. A mistake of the whole form has an empty field name.
    mistakes: Vec<(&'static str, String)>,
}

impl<'a> RoundFields<'a> {
    pub(super) fn new(typed: &'a TypedFields) -> Self {
        Self { typed, mistakes: Vec::new() }
    }

    /// Only a form that was sent has a key.
    pub(super) fn was_sent(&self) -> bool {
        !self.typed.get("key").is_empty()
    }

    pub(super) fn given_text(&self, field: &str) -> Option<&'a str> {
        Some(self.typed.get(field)).filter(|text| !text.is_empty())
    }

    /// Records a mistake in a field or in a key of the round file. Only a field's first mistake counts, because the
    /// others follow from it.
    pub(super) fn add_mistake(&mut self, key: &'static str, remedy: impl Into<String>) {
        let field = if key == "first" { "first_soak" } else { key };
        if self.mistake_of(field).is_none() {
            self.mistakes.push((field, remedy.into()));
        }
    }

    fn mistake_of(&self, field: &str) -> Option<&str> {
        self.mistakes.iter().find(|(name, _)| *name == field).map(|(_, remedy)| remedy.as_str())
    }

    /// Returns all mistakes, one on each line, if there are any.
    pub(super) fn ensure_no_mistakes(&self) -> Result<(), String> {
        let line = |(field, remedy): &(&str, String)| match *field {
            "" => remedy.clone(),
            _ => format!("{}: {remedy}", label_of(field)),
        };
        if self.mistakes.is_empty() {
            Ok(())
        } else {
            Err(self.mistakes.iter().map(line).collect::<Vec<_>>().join("\n"))
        }
    }

    /// Parses a field. Returns `None` if it is empty or wrong.
    pub(super) fn parse_field<T>(
        &mut self,
        field: &'static str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        parse(self.given_text(field)?).map_err(|why| self.add_mistake(field, why)).ok()
    }

    /// Reads the round file without validating it as a whole. An empty field keeps the default, and a field that does not
    /// apply to the chosen work is ignored. `earlier` is the file that the form changes.
    pub(super) fn parse_round_file(&mut self, name: &str, earlier: Option<&RoundFile>) -> RoundFile {
        let typed = self.typed;
        let nodes = |field: &str| -> Vec<NodeName> {
            typed.get(field).split([',', ' ']).filter(|name| !name.is_empty()).map(NodeName::from).collect()
        };
        let work = self.parse_field("work", |text| {
            let found = WORKS.iter().find(|(_, value, _)| *value == text);
            found.map(|(work, ..)| *work).ok_or_else(|| "choose one from the list".to_owned())
        });
        let mut file = RoundFile::new(name, work.unwrap_or(RoundWork::Upgrade));
        file.reboot = REBOOTS.iter().find(|(_, value, _)| *value == typed.get("reboot")).map(|(mode, ..)| *mode);
        file.soak = self.parse_field("soak", read_duration);
        for (span, field) in [(&mut file.first.soak, "first_soak"), (&mut file.back_within, "back_within")] {
            *span = self.parse_field(field, read_duration).unwrap_or(*span);
        }
        let count = |text: &str| text.parse().map_err(|_| "write a whole number, such as 1".to_owned());
        file.first.nodes = self.parse_field("first_nodes", count).unwrap_or(file.first.nodes);
        if self.given_text("nodes").is_some_and(|text| text != "all") {
            file.nodes = NodeSelection::Listed(nodes("nodes"));
        }
        file.order = nodes("order");
        file.except = nodes("except");
        file.script = self.given_text("script").filter(|_| file.work == RoundWork::Script).map(str::to_owned);
        file.leave_containers = self.given_text("leave_containers").is_some();
        file.when = self.given_text("when").map(Into::into);
        file.check = self.given_text("check").map(str::to_owned);
        file.check_within = self.parse_field("check_within", read_duration).filter(|_| file.check.is_some());
        if file.work == RoundWork::Upgrade {
            file.refresh = self.given_text("refresh").is_some();
            file.in_place = self.given_text("in_place").is_some();
            file.after = self.parse_fleet_precedent(earlier.and_then(|earlier| earlier.after.as_ref()));
        }
        for (condition, field, _) in GO_ON_BOXES {
            if self.given_text(field).is_some() {
                file.stop_on.remove(&condition);
            }
        }
        file
    }

    fn parse_fleet_precedent(&mut self, earlier: Option<&FleetPrecedent>) -> Option<FleetPrecedent> {
        let cluster = self.given_text("after")?.into();
        let Some(duration) = self.parse_field("after_for", read_duration) else {
            self.add_mistake("after_for", "write how long, such as 7d");
            return None;
        };
        // The form has no field for `changes`, so it keeps its earlier value.
        Some(FleetPrecedent {
            cluster,
            duration,
            changes: earlier.map(|earlier| earlier.changes.clone()).unwrap_or_default(),
        })
    }

    /// Renders `control` with its label, and below it the mistake of its field.
    fn render_labelled(&self, field: &str, hint: &str, control: Html) -> Html {
        html! { div {
            label { (label_of(field)) @if !hint.is_empty() { " " small.dim { (hint) } } (control) }
            (self.render_mistake(field))
        } }
    }

    pub(super) fn render_mistake(&self, field: &str) -> Html {
        html! { @if let Some(remedy) = self.mistake_of(field) { p.say.no.whole id={ (field) "-mistake" } { (words::to_sentence(remedy, 600)) "." } } }
    }

    fn mistake_id(&self, field: &str) -> Option<String> {
        self.mistake_of(field).map(|_| format!("{field}-mistake"))
    }

    pub(super) fn render_input(&self, field: &str, hint: &str, kind: &str, is_required: bool) -> Html {
        let id = self.mistake_id(field);
        self.render_labelled(field, hint, html! {
            input type=(kind) name=(field) value=(self.typed.get(field)) maxlength=[(kind == "text").then_some(2000)] required[is_required]
                aria-invalid=[id.as_ref().map(|_| "true")] aria-describedby=[id.as_ref()];
        })
    }

    pub(super) fn render_text(&self, field: &str, hint: &str) -> Html {
        self.render_input(field, hint, "text", false)
    }

    fn render_select<'o>(&self, field: &str, options: impl Iterator<Item = (&'o str, &'o str)>) -> Html {
        let id = self.mistake_id(field);
        self.render_labelled(field, "", html! {
            select name=(field) aria-invalid=[id.as_ref().map(|_| "true")] aria-describedby=[id.as_ref()] {
                @for (value, words) in options { option value=(value) selected[self.typed.get(field) == value] { (words) } }
            }
        })
    }

    pub(super) fn render_checkbox(&self, field: &str, words: &str) -> Html {
        html! { label.pick { input type="checkbox" name=(field) value="yes" checked[self.given_text(field).is_some()]; span { (words) } } }
    }

    /// Renders the fields of the round file, except for its name. `no_calendar` is the first choice of the hours.
    pub(super) fn render_round_fields(&self, web_state: &WebState, no_calendar: &str) -> Html {
        let calendars =
            web_state.rules.rounds.calendars.iter().map(|calendar| (calendar.name.as_str(), calendar.name.as_str()));
        let reboots = [("", "As the work needs")].into_iter().chain(REBOOTS.map(|(_, value, words)| (value, words)));
        html! {
            (self.render_select("work", WORKS.iter().map(|(_, value, words)| (*value, *words))))
            (self.render_select("when", [("", no_calendar)].into_iter().chain(calendars)))
            (self.render_text("first_soak", "with its guests, before the others follow"))
            div {
                (self.render_checkbox("refresh", "Refresh the package lists before planning"))
                (self.render_checkbox("in_place", "Update a node in place, without a drain, if nothing restarts that guests depend on"))
                (self.render_checkbox("leave_containers", "Leave containers on updated nodes, so that most restart once instead of twice"))
            }
            // The mistakes and choices of a form that was sent must be in sight.
            details.fold open[self.was_sent()] { summary { "More" } div.cards.fields {
                (self.render_text("check", "its name on the nodes; it must pass before and after each node"))
                (self.render_text("check_within", "later, the update halts; empty for 1h"))
                (self.render_text("first_nodes", "that are watched for so long"))
                (self.render_text("script", "its name on the nodes"))
                (self.render_text("nodes", "empty for all"))
                (self.render_text("order", "names of nodes"))
                (self.render_text("except", "names of nodes"))
                (self.render_select("reboot", reboots))
                (self.render_text("soak", "before its guests move back; empty for 10m, and 2m on later nodes"))
                (self.render_text("back_within", "later, a person is called"))
                @if web_state.cluster.is_some() || self.given_text("after").is_some() {
                    (self.render_text("after", "another cluster of the fleet, which gets the packages first"))
                    (self.render_text("after_for", "such as 7d"))
                }
                div { @for (_, field, words) in GO_ON_BOXES { (self.render_checkbox(field, words)) } }
            } }
        }
    }
}

fn label_of(field: &str) -> &str {
    LABELS.iter().find(|(name, _)| *name == field).map_or(field, |(_, label)| *label)
}

/// The required field for a rolling update's date.
pub(super) fn render_begin_field(now: Time) -> Html {
    let typed = TypedFields::default();
    RoundFields::new(&typed).render_input("at", &formatting::format_local_time_zone(now), "datetime-local", true)
}

pub(super) fn format_optional_period(period: Option<Period>) -> String {
    period.map(format_in_days).unwrap_or_default()
}

/// The values of the fields that describe `file`, together with `others`.
pub(super) fn fill_round_fields(file: &RoundFile, others: Vec<(String, String)>) -> TypedFields {
    let names = |nodes: &[NodeName]| nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" ");
    let work = WORKS.iter().find(|(work, ..)| *work == file.work).map_or("", |(_, value, _)| *value);
    let reboot = REBOOTS.iter().find(|(mode, ..)| Some(*mode) == file.reboot).map_or("", |(_, value, _)| *value);
    let mut fields = vec![
        ("work", work.to_owned()),
        ("reboot", reboot.to_owned()),
        ("when", file.when.as_ref().map(ToString::to_string).unwrap_or_default()),
        ("script", file.script.clone().unwrap_or_default()),
        ("check", file.check.clone().unwrap_or_default()),
        ("check_within", format_optional_period(file.check_within)),
        ("after", file.after.as_ref().map(|after| after.cluster.to_string()).unwrap_or_default()),
        ("after_for", format_optional_period(file.after.as_ref().map(|after| after.duration))),
        ("nodes", names(file.listed_nodes())),
        ("order", names(&file.order)),
        ("except", names(&file.except)),
        ("first_nodes", file.first.nodes.to_string()),
        ("first_soak", file.first.soak.to_string()),
        ("soak", format_optional_period(file.soak)),
        ("back_within", file.back_within.to_string()),
    ];
    let goes_on = GO_ON_BOXES.map(|(condition, field, _)| (field, !file.stop_on.contains(&condition)));
    let boxes = [("refresh", file.refresh), ("in_place", file.in_place), ("leave_containers", file.leave_containers)]
        .into_iter()
        .chain(goes_on);
    fields.extend(boxes.filter(|(_, is_ticked)| *is_ticked).map(|(field, _)| (field, "yes".to_owned())));
    TypedFields(fields.into_iter().map(|(field, value)| (field.to_owned(), value)).chain(others).collect())
}
