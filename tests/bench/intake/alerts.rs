//! Generates alerts like those from a cluster with BMCs. Each has a distinct label set, and both receivers get the same
//! ones.

use std::fmt::Write;

#[derive(Clone, Copy, PartialEq)]
pub enum AlertSize {
    /// Eleven labels and three annotations.
    Usual,
    /// Four labels.
    Short,
}

/// Appends the labels and annotations of one alert to `out`. `n` makes the alert distinct.
fn write_labels(n: usize, size: AlertSize, out: &mut String) {
    let node = n / 8;
    let fan = n % 8;
    if size == AlertSize::Short {
        let _ = write!(
            out,
            r#""labels":{{"alertname":"IpmiFanFailed","alarm_class":"fan","node":"pve{node}","name":"FAN{fan}"}}"#
        );
        return;
    }
    let _ = write!(
        out,
        "\"labels\":{{\"alertname\":\"IpmiFanFailed\",\"alarm_class\":\"fan\",\"severity\":\"warning\",\
         \"node\":\"pve{node}\",\"instance\":\"10.7.{}.{}:9290\",\"job\":\"ipmi\",\"name\":\"FAN{fan}\",\
         \"type\":\"Fan\",\"id\":\"{}\",\"rack\":\"r{}\",\"site\":\"fra1\"}},\
         \"annotations\":{{\"summary\":\"Fan FAN{fan} of pve{node} reports 0 rpm\",\"description\":\"The controller of \
         pve{node} has reported the fan FAN{fan} below its critical threshold for two minutes.\",\
         \"runbook_url\":\"https://runbooks.example.net/hardware/fan\"}}",
        node / 250 % 250,
        node % 250,
        40 + fan,
        node / 40,
    );
}

const GENERATOR_URL: &str = "http://prometheus.example.net:9090/graph?g0.expr=ipmi_fan_speed_state+%3D%3D+2&g0.tab=1";

/// Returns a body for Alertmanager's `POST /api/v2/alerts`.
pub fn alertmanager_api_body(size: AlertSize, first: usize, count: usize, starts_at: &str) -> String {
    let mut out = String::from("[");
    for n in first..first + count {
        out.push_str(if n > first { ",{" } else { "{" });
        write_labels(n, size, &mut out);
        let _ = write!(out, ",\"startsAt\":\"{starts_at}\",\"generatorURL\":\"{GENERATOR_URL}\"}}");
    }
    out.push(']');
    out
}

/// Returns a webhook body as Alertmanager sends it to pitlane.
pub fn webhook_body(size: AlertSize, first: usize, count: usize, starts_at: &str) -> String {
    let mut out = String::from("{\"receiver\":\"pitlane\",\"status\":\"firing\",\"alerts\":[");
    for n in first..first + count {
        out.push_str(if n > first { ",{\"status\":\"firing\"," } else { "{\"status\":\"firing\"," });
        write_labels(n, size, &mut out);
        let _ = write!(
            out,
            ",\"startsAt\":\"{starts_at}\",\"endsAt\":\"0001-01-01T00:00:00Z\",\"generatorURL\":\"{GENERATOR_URL}\",\
             \"fingerprint\":\"{:016x}\"}}",
            fake_fingerprint(n)
        );
    }
    out.push_str(
        "],\"groupLabels\":{\"alertname\":\"IpmiFanFailed\"},\"commonLabels\":{\"alertname\":\"IpmiFanFailed\",\
         \"alarm_class\":\"fan\",\"job\":\"ipmi\",\"severity\":\"warning\",\"site\":\"fra1\",\"type\":\"Fan\"},\
         \"commonAnnotations\":{\"runbook_url\":\"https://runbooks.example.net/hardware/fan\"},\
         \"externalURL\":\"http://alertmanager.example.net:9093\",\"version\":\"4\",\
         \"groupKey\":\"{}/{alarm_class=~\\\"fan|psu\\\"}:{alertname=\\\"IpmiFanFailed\\\"}\",\"truncatedAlerts\":0}",
    );
    out
}

/// Returns a hash-like fingerprint for alert `n`. Real fingerprints arrive in no key order, which makes inserts into a
/// B-tree more expensive.
fn fake_fingerprint(n: usize) -> u64 {
    let mut x = (n as u64).wrapping_add(0x9e37_79b9_7f4a_7c15);
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}
