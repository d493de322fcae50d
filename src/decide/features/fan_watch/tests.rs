use pitlane_model::alert::labels::Labels;
use pitlane_model::fan_watch::{AlertRule, AlertingSetup, FanSeries, SeriesSelector};
use pitlane_model::fault::UnmappedReason;
use pitlane_model::monitor::rules::BmcEndpoint;
use pitlane_model::rules::{AlertSources, Policy};

use super::*;
use crate::fixture::{observed_cluster, test_rules};

const METRIC: &str = "ipmi_fan_speed_state";

/// Prometheus reads a fan of pve1, and has the shipped rule. Alertmanager is polled.
struct Site {
    rules: Rules,
    own: Option<OwnEvidence>,
    prometheus: Option<Result<PrometheusAlerting, PortError>>,
    alertmanager_failure: Option<PortError>,
}

fn fan_series(labels: &[(&str, &str)]) -> FanSeries {
    let labels = labels.iter().copied().chain([("name", "FAN1")]).collect();
    FanSeries { metric: METRIC.into(), labels, misrouted: None }
}

fn fan_rule(labels: &[(&str, &str)]) -> AlertRule {
    AlertRule {
        labels: [("alertname", "FanFailed")].into_iter().chain(labels.iter().copied()).collect(),
        fan_selectors: vec![SeriesSelector { metric: METRIC.into(), matchers: Vec::new() }],
        ignores_state: false,
        may_add_labels: false,
    }
}

fn disk_rule() -> AlertRule {
    AlertRule { fan_selectors: Vec::new(), ..fan_rule(&[("alertname", "DiskFailing"), ("alarm_class", "disk")]) }
}

fn down() -> PortError {
    PortError::Unreachable("down".into())
}

impl Site {
    fn new() -> Self {
        let mut rules = test_rules();
        let matchers = vec![r#"alarm_class="fan""#.parse().expect("a matcher")];
        rules.policies = vec![Policy { name: "fan".into(), class: "fan".into(), matchers, ..rules.policies.remove(0) }];
        rules.alarms = AlarmsSetup::Polled;
        rules.alert_sources = AlertSources { has_prometheus: true, has_receiver: false, has_senders: false };
        rules.mapping.site.clusters.insert("lab".into());

        let setup = AlertingSetup {
            rules: vec![disk_rule(), fan_rule(&[("alarm_class", "fan")])],
            has_alertmanager: Some(true),
            ..AlertingSetup::default()
        };
        let alerting = PrometheusAlerting { fans: vec![fan_series(&[("node", "pve1")])], setup };
        Self { rules, own: Some(OwnEvidence::default()), prometheus: Some(Ok(alerting)), alertmanager_failure: None }
    }

    fn alerting(&mut self) -> &mut PrometheusAlerting {
        self.prometheus.as_mut().and_then(|reading| reading.as_mut().ok()).expect("a reading")
    }

    fn without_prometheus(&mut self) -> &mut Self {
        self.rules.alarms = AlarmsSetup::Delivered;
        self.rules.alert_sources = AlertSources::default();
        self.prometheus = None;
        self
    }

    fn with_senders(&mut self) -> &mut Self {
        self.rules.alarms = AlarmsSetup::Delivered;
        self.rules.alert_sources.has_senders = true;
        self
    }

    fn with_bmc(&mut self, fans: BmcFans) -> &mut Self {
        self.rules.monitor.bmc = true;
        self.rules.monitor.bmc_endpoints.insert("pve1".into(), BmcEndpoint::Ipmi("192.0.2.21".into()));
        self.own.get_or_insert_default().bmcs.insert("pve1".into(), fans);
        self
    }

    fn judge(&self) -> ClusterWatch {
        let observed = observed_cluster();
        let evidence = WatchEvidence {
            members: observed.pve.first.last_value().expect("a cluster"),
            own: self.own.as_ref(),
            prometheus: self.prometheus.as_ref().map(Result::as_ref),
            alertmanager_failure: self.alertmanager_failure.as_ref(),
        };
        judge_fan_watch(&evidence, &self.rules)
    }
}

/// Which source watches pve1 after `change`, or its problem.
fn judge_pve1(change: impl FnOnce(&mut Site)) -> Result<FanSource, WatchProblem> {
    let mut site = Site::new();
    change(&mut site);
    let watch = site.judge().nodes.remove(&NodeName::from("pve1")).expect("a member");
    watch.alert.clone().map(|_| watch.watching_source().expect("a reading"))
}

fn read_fans() -> BmcFans {
    BmcFans::Read { fans: vec!["FAN1".into()] }
}

fn unmapped(alert_name: &str, why: UnmappedReason) -> Result<FanSource, WatchProblem> {
    Err(WatchProblem::Unmapped { alert_name: alert_name.into(), why })
}

#[test]
fn the_alert_has_the_labels_of_the_series_the_rule_and_the_server() {
    let mut site = Site::new();
    site.alerting().fans = vec![fan_series(&[("machine", "pve1"), ("room", "a"), ("alarm_class", "other")])];
    site.alerting().setup.rules = vec![fan_rule(&[("alarm_class", "fan"), ("node", "{{ $labels.machine }}")])];
    site.alerting().setup.external_labels = Labels::from([("room", "b"), ("cluster", "lab")]);

    let watch = site.judge();

    let alert = watch.nodes[&NodeName::from("pve1")].alert.clone().expect("it is watched");
    let values = ["alarm_class", "node", "room", "cluster", "name"].map(|label| &alert[label]);
    assert_eq!(values, ["fan", "pve1", "a", "lab", "FAN1"]);
    let no_series = WatchProblem::NoSeries { unmapped_targets: Vec::new() };
    assert_eq!(watch.nodes[&NodeName::from("pve2")], FanWatch::without_reading(no_series));
}

#[test]
fn a_series_counts_only_if_its_alert_becomes_a_fault_of_the_node() {
    assert_eq!(judge_pve1(|_| {}), Ok(FanSource::Prometheus));

    let by_address = |site: &mut Site| site.alerting().fans = vec![fan_series(&[("instance", "192.0.2.21:9290")])];
    let unmapped_targets = vec!["192.0.2.21:9290".to_owned()];
    assert_eq!(judge_pve1(by_address), Err(WatchProblem::NoSeries { unmapped_targets }));
    let with_map = |site: &mut Site| {
        by_address(site);
        site.rules.mapping.map.insert("192.0.2.21".into(), "pve1".into());
    };
    assert_eq!(judge_pve1(with_map), Ok(FanSource::Prometheus));

    let foreign = fan_series(&[("node", "pve1"), ("cluster", "prod")]);
    let other_site = UnmappedReason::OtherSite { label: "cluster".into(), value: "prod".into() };
    assert_eq!(judge_pve1(|site| site.alerting().fans = vec![foreign.clone()]), unmapped("FanFailed", other_site));
    assert_eq!(judge_pve1(|site| site.alerting().fans.insert(0, foreign)), Ok(FanSource::Prometheus));

    let misroute = |site: &mut Site| site.alerting().fans[0].misrouted = Some("why".into());
    assert_eq!(judge_pve1(misroute), Err(WatchProblem::Misrouted("why".into())));
}

#[test]
fn a_rule_counts_only_if_it_reads_the_fan_and_a_policy_matches_it() {
    let with_rules = |rules: Vec<AlertRule>| judge_pve1(|site| site.alerting().setup.rules = rules);
    let shipped = fan_rule(&[("alarm_class", "fan")]);
    let own = fan_rule(&[("alertname", "IpmiFanCritical")]);

    assert_eq!(with_rules(Vec::new()), Err(WatchProblem::NoRule));
    assert_eq!(with_rules(vec![disk_rule()]), Err(WatchProblem::NoRule));
    assert_eq!(with_rules(vec![AlertRule { ignores_state: true, ..shipped.clone() }]), Err(WatchProblem::NoRule));
    assert_eq!(with_rules(vec![disk_rule(), own.clone()]), unmapped("IpmiFanCritical", UnmappedReason::NoPolicy));
    assert_eq!(with_rules(vec![own, shipped]), Ok(FanSource::Prometheus));
}

#[test]
fn what_cannot_be_read_or_followed_is_neither_good_nor_broken() {
    let changes: [fn(&mut Site); 4] = [
        |site| site.alerting().setup = AlertingSetup { why_incomplete: Some("too large".into()), ..Default::default() },
        |site| site.alerting().setup.rules[1].fan_selectors.clear(),
        |site| {
            site.alerting().fans = vec![fan_series(&[("instance", "192.0.2.21")])];
            site.alerting().setup.rules[1].may_add_labels = true;
        },
        |site| site.prometheus = Some(Err(down())),
    ];
    for change in changes {
        assert_eq!(judge_pve1(change).map_err(|problem| problem.label()), Err("not checked"));
    }
}

#[test]
fn an_alert_must_be_able_to_leave_prometheus_and_alertmanager() {
    let unsent = |site: &mut Site| site.alerting().setup.has_alertmanager = Some(false);
    assert_eq!(judge_pve1(unsent), Err(WatchProblem::NoAlertmanager));
    let unread = judge_pve1(|site| site.alertmanager_failure = Some(down()));
    assert_eq!(unread, Err(WatchProblem::AlertmanagerUnread(down())));
}

#[test]
fn a_site_without_a_source_is_told_apart_from_one_whose_source_pitlane_cannot_read() {
    use WatchProblem::{NoAlertSource, NoDelivery, NoFanSource, OtherSystem, PrometheusUnset};
    type Change = fn(&mut Site);
    let table: [(Change, WatchProblem); 7] = [
        (|site| _ = site.without_prometheus(), NoAlertSource),
        (|site| site.without_prometheus().rules.monitor.proxmox = true, NoFanSource),
        (|site| _ = site.without_prometheus().with_senders(), NoDelivery),
        (|site| site.without_prometheus().with_senders().rules.monitor.webhook = true, OtherSystem),
        (
            |site| site.without_prometheus().with_senders().own.get_or_insert_default().has_delivered_alerts = true,
            OtherSystem,
        ),
        // Grafana evaluates the rules.
        (|site| site.with_senders().alerting().setup.rules.clear(), OtherSystem),
        (|site| site.without_prometheus().rules.alarms = AlarmsSetup::Polled, PrometheusUnset),
    ];
    for (change, expected) in table {
        assert_eq!(judge_pve1(change), Err(expected));
    }
}

#[test]
fn either_source_is_enough() {
    let silent = || BmcFans::Silent { problem: "it hangs".into() };
    let no_bmc = || BmcFans::Unavailable { problem: "it has none".into() };
    let with_zabbix = |site: &mut Site, fans| {
        site.without_prometheus().with_senders().with_bmc(fans).rules.monitor.webhook = true;
    };

    assert_eq!(judge_pve1(|site| site.with_bmc(read_fans()).alerting().fans.clear()), Ok(FanSource::Bmc));
    assert_eq!(judge_pve1(|site| _ = site.with_bmc(silent())), Ok(FanSource::Prometheus));
    assert_eq!(judge_pve1(|site| site.rules.monitor.proxmox = true), Ok(FanSource::Prometheus));
    assert_eq!(judge_pve1(|site| _ = site.with_senders()), Ok(FanSource::Prometheus));
    assert_eq!(judge_pve1(|site| with_zabbix(site, silent())), Err(WatchProblem::BmcSilent("it hangs".into())));
    assert_eq!(judge_pve1(|site| with_zabbix(site, no_bmc())), Err(WatchProblem::OtherSystem));
}

#[test]
fn the_monitor_needs_its_readings_and_a_policy() {
    let without_policy = |site: &mut Site| site.without_prometheus().with_bmc(read_fans()).rules.policies.clear();
    assert_eq!(judge_pve1(without_policy), unmapped("FanUnhealthy", UnmappedReason::NoPolicy));
    let without_service = |site: &mut Site| site.without_prometheus().with_bmc(read_fans()).own = None;
    assert_eq!(judge_pve1(without_service), Err(WatchProblem::MonitorElsewhere));
}

#[test]
fn a_prometheus_without_rules_is_a_mistake_also_where_the_monitor_reads_the_fans() {
    let mut site = Site::new();
    site.with_bmc(read_fans()).alerting().setup.rules.clear();
    assert!(site.judge().describe_setup_mistakes().is_empty(), "it may serve only for sensors and silences");

    site.rules.alert_sources.has_receiver = true;

    assert_eq!(site.judge().setup_problems, [WatchProblem::NoRule]);
}
