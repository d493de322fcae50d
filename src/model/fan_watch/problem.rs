//! Why the failure of a fan would not be noticed, or why pitlane cannot tell.

use crate::fault::UnmappedReason;
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::seen::PortError;
use crate::text::sanitize::{join_into_one_line, sanitize_name};
use crate::text::words::{format_count, format_list};

/// A shared Prometheus may have hundreds of targets that are no nodes.
const NAMED_TARGETS_MAX: usize = 5;

/// No text names the node, so that many nodes can share a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WatchProblem {
    /// The site only drains by hand.
    NoAlertSource,
    /// The monitor reads other parts.
    NoFanSource,
    /// A token may deliver alerts, but nothing shows that a system uses it.
    NoDelivery,
    /// Alerts come from a system such as Zabbix or Grafana.
    OtherSystem,
    /// Alertmanager is polled, and the server that raises its alerts is not configured.
    PrometheusUnset,
    /// The first reading is under way.
    Pending,
    /// The monitor's readings are in another process, or no service runs.
    MonitorElsewhere,
    BmcSilent(String),
    BmcUnavailable(String),
    PrometheusUnread(PortError),
    AlertmanagerUnread(PortError),
    NoSeries {
        /// The targets that have fans, and are mapped to no node.
        unmapped_targets: Vec<String>,
    },
    NoRule,
    RulesUnknown(String),
    NoAlertmanager,
    /// The alert would be raised, and become no fault of this node.
    Unmapped {
        alert_name: String,
        why: UnmappedReason,
    },
    /// In a fleet, the alert would not be given to this cluster.
    Misrouted(String),
}

impl WatchProblem {
    /// Whether a failure would certainly be missed. Otherwise pitlane cannot tell.
    pub fn is_certain(&self) -> bool {
        !matches!(
            self,
            Self::NoDelivery
                | Self::OtherSystem
                | Self::PrometheusUnset
                | Self::Pending
                | Self::MonitorElsewhere
                | Self::PrometheusUnread(_)
                | Self::RulesUnknown(_)
        )
    }

    /// Whether the site's Prometheus has the readings, and is set up so that their alerts are lost.
    pub fn is_setup_mistake(&self) -> bool {
        matches!(self, Self::NoRule | Self::NoAlertmanager | Self::Unmapped { .. } | Self::Misrouted(_))
    }

    /// Whether a source is configured and broken, as opposed to one that the site or the node does not have.
    pub fn is_defect(&self) -> bool {
        self.is_setup_mistake()
            || matches!(self, Self::BmcSilent(_) | Self::PrometheusUnread(_) | Self::AlertmanagerUnread(_))
    }

    /// Whether the hardware report has a gap that says the same.
    pub fn is_gap_of_monitor(&self) -> bool {
        matches!(self, Self::NoFanSource | Self::Pending | Self::BmcSilent(_) | Self::BmcUnavailable(_))
    }

    pub fn label(&self) -> &'static str {
        match self {
            Self::Pending => "not read yet",
            _ if self.is_certain() => "not watched",
            _ => "not checked",
        }
    }
}

impl ToMessage for WatchProblem {
    fn to_message(&self) -> Message {
        match self {
            Self::NoAlertSource => message!("to set that up, run [pitlane init root@NODE --monitor]"),
            Self::NoFanSource => {
                message!("no source reads them; [pitlane init root@NODE --monitor] sets one up")
            }
            Self::NoDelivery => message!(
                "pitlane does not read them, and no other system has delivered an alert lately; run [pitlane init \
                 root@NODE --monitor], or set prometheus.url"
            ),
            Self::OtherSystem => message!("their alerts would come from a system that pitlane cannot read"),
            Self::PrometheusUnset => message!("pitlane cannot read the exporters and rules without prometheus.url"),
            Self::Pending => message!("the first reading is under way"),
            Self::MonitorElsewhere => message!("only the service that manages the cluster has the BMCs' readings"),
            Self::BmcSilent(problem) | Self::BmcUnavailable(problem) => message!("{problem}"),
            Self::PrometheusUnread(why) => {
                message!("{}; check that system, and the section prometheus in pitlane.yaml", why.message())
            }
            Self::AlertmanagerUnread(why) => message!(
                "Alertmanager cannot be read ({}); check that system, and the section alertmanager in pitlane.yaml",
                why.message()
            ),
            Self::NoSeries { unmapped_targets } => describe_missing_series(unmapped_targets),
            Self::NoRule => message!(
                "Prometheus has no rule that raises an alert for a failed fan; add the shipped hardware.rules.yaml to \
                 rule_files in prometheus.yml"
            ),
            Self::RulesUnknown(why) => {
                message!("the hardware rules were not checked, because {}", join_into_one_line(why))
            }
            Self::NoAlertmanager => {
                message!("Prometheus sends its alerts to no Alertmanager; name yours under alerting in prometheus.yml")
            }
            Self::Unmapped { alert_name, why: UnmappedReason::NoPolicy } => message!(
                "no policy matches the alert {}; give its rule the label alarm_class: fan, or change match in the \
                 fan's policy",
                sanitize_name(alert_name)
            ),
            Self::Unmapped { alert_name, why } => message!(
                "the alert {} would be ignored, because {}",
                sanitize_name(alert_name),
                join_into_one_line(&why.to_string())
            ),
            Self::Misrouted(why) => {
                message!("their alert would not reach this cluster, because {}", join_into_one_line(why))
            }
        }
    }
}

display_as_message!(WatchProblem);

fn describe_missing_series(unmapped_targets: &[String]) -> Message {
    let text = "Prometheus has no reading of them; check the exporter, and its login to the BMC";
    if unmapped_targets.is_empty() {
        return text.into();
    }

    let named = unmapped_targets.iter().take(NAMED_TARGETS_MAX).map(|target| sanitize_name(target));
    message!(
        "{text}. No node was found for {} with fans, such as {}: give them the label node, or write their addresses \
         into mapping.map",
        format_count(unmapped_targets.len(), "target"),
        format_list(named)
    )
}
