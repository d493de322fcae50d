//! Asks for the addresses of Prometheus and Alertmanager, and tests them.

use pitlane_config::{ClusterConfig, ConfigFile, Mistakes, parse_document};
use serde_json::{Value, json};

use crate::LocalBackend;
use crate::exit::CliError;
use crate::init::questions::{ALERTMANAGER, NONE, PROMETHEUS, is_none};
use crate::init::terminal::Questions;

const PROMETHEUS_PORT: u16 = 9090;
const ALERTMANAGER_PORT: u16 = 9093;

#[derive(Clone)]
pub(super) struct PrometheusSetup {
    /// The section `prometheus`.
    pub prometheus: Value,
    /// The section `alertmanager`.
    pub alertmanager: Value,
}

/// Returns `None` unless the site names both.
pub(super) async fn ask_for_prometheus(
    config: &ClusterConfig,
    backend: &dyn LocalBackend,
    questions: &mut dyn Questions,
) -> Result<Option<PrometheusSetup>, CliError> {
    questions.explain(&PROMETHEUS);
    let (prometheus, url) = loop {
        let typed = questions.ask_line(PROMETHEUS.prompt, Some(NONE)).await?;
        if is_none(&typed) {
            return Ok(None);
        }
        let url = complete_url(&typed, PROMETHEUS_PORT);
        match test_section("prometheus", json!({"url": url}), config, backend).await {
            Ok(section) => break (section, url),
            Err(why) => questions.object(&why),
        }
    };

    let proposal = url.parse::<http::Uri>().ok().and_then(|url| Some(format!("{}:{ALERTMANAGER_PORT}", url.host()?)));
    loop {
        let typed = questions.ask_line(ALERTMANAGER.prompt, proposal.as_deref()).await?;
        if is_none(&typed) {
            questions.print_line("Without Alertmanager no alert arrives, so Prometheus is left out.".into());
            return Ok(None);
        }
        let urls = typed.split([',', ' ']).filter(|word| !word.is_empty());
        let urls: Vec<String> = urls.map(|word| complete_url(word, ALERTMANAGER_PORT)).collect();
        match test_section("alertmanager", json!({"urls": urls}), config, backend).await {
            Ok(alertmanager) => return Ok(Some(PrometheusSetup { prometheus, alertmanager })),
            Err(why) => questions.object(&why),
        }
    }
}

fn complete_url(typed: &str, usual_port: u16) -> String {
    if typed.contains("://") {
        return typed.to_owned();
    }
    let has_port_or_path = typed.rsplit(']').next().is_some_and(|end| end.contains([':', '/']));
    if has_port_or_path { format!("http://{typed}") } else { format!("http://{typed}:{usual_port}") }
}

/// Returns the section as the configuration's reader understands it.
async fn test_section(
    key: &str,
    section: Value,
    config: &ClusterConfig,
    backend: &dyn LocalBackend,
) -> Result<Value, String> {
    let mut mistakes = Mistakes::default();
    let document = parse_document::<ConfigFile>(&json!({key: section}).to_string(), &mut mistakes);
    if let Some(mistake) = mistakes.as_slice().first() {
        return Err(mistake.text.clone());
    }
    let read = document.map(|document| document.json).unwrap_or_default();
    let file: ConfigFile = serde_json::from_value(read.clone()).map_err(|why| why.to_string())?;

    let mut config = config.clone();
    config.file.prometheus = file.prometheus;
    config.file.alertmanager = file.alertmanager;
    backend.test_monitoring_servers(&config).await.map_err(|why| {
        format!("{why}. For a login or a certificate, write {NONE}, and see docs/reference/configuration-keys.md")
    })?;
    Ok(read[key].clone())
}

#[cfg(test)]
mod tests {
    use super::complete_url;

    #[test]
    fn a_bare_host_gets_the_usual_port() {
        for (typed, expected) in [
            ("monitor", "http://monitor:9090"),
            ("[2001:db8::1]", "http://[2001:db8::1]:9090"),
            ("192.0.2.7:80", "http://192.0.2.7:80"),
            ("https://monitor/prometheus", "https://monitor/prometheus"),
        ] {
            assert_eq!(complete_url(typed, 9090), expected);
        }
    }
}
