//! Asks for the addresses of Prometheus and Alertmanager, and tests them.

use super::{AnsweredPart, CurrentConfig};
use pitlane_config::{ClusterConfig, ConfigFile, Mistakes, parse_document};
use serde_json::{Value, json};

use crate::LocalBackend;
use crate::exit::CliError;
use crate::init::questions::{ALERTMANAGER, NONE, PROMETHEUS, is_none};
use crate::init::terminal::Questions;

const PROMETHEUS_PORT: u16 = 9090;
const ALERTMANAGER_PORT: u16 = 9093;

/// A new Prometheus is written only together with its Alertmanager. An address that stays is not tested, because its
/// section may have a login.
pub(super) async fn ask_for_prometheus(
    config: &CurrentConfig,
    backend: &dyn LocalBackend,
    questions: &mut dyn Questions,
) -> Result<AnsweredPart, CliError> {
    let mut part = AnsweredPart::default();
    let earlier_url = config.loaded.prometheus.as_ref().map(|prometheus| prometheus.url.clone());
    let earlier_urls = config.loaded.alertmanager.as_ref().map(|alertmanager| alertmanager.urls.clone());

    questions.explain(&PROMETHEUS);
    let url = loop {
        let typed = questions.ask_line(PROMETHEUS.prompt, Some(earlier_url.as_deref().unwrap_or(NONE))).await?;
        if is_none(&typed) {
            if earlier_url.is_some() {
                questions.print_line("The section prometheus stays until you remove it from the configuration.".into());
            }
            return Ok(part);
        }
        let url = complete_url(&typed, PROMETHEUS_PORT);
        if earlier_url.as_ref() == Some(&url) {
            break url;
        }
        match test_section("prometheus", json!({"url": url}), &config.loaded, backend).await {
            Ok(section) => {
                part.change_setting("prometheus.url", &json!(earlier_url), section["url"].clone());
                break url;
            }
            Err(why) => questions.object(&why),
        }
    };

    let beside = url.parse::<http::Uri>().ok().and_then(|url| Some(format!("{}:{ALERTMANAGER_PORT}", url.host()?)));
    let proposal = match &earlier_urls {
        Some(urls) => Some(urls.join(", ")),
        None if earlier_url.is_some() => Some(NONE.to_owned()),
        None => beside,
    };
    loop {
        let typed = questions.ask_line(ALERTMANAGER.prompt, proposal.as_deref()).await?;
        if is_none(&typed) && earlier_url.is_none() && earlier_urls.is_none() {
            questions.print_line("Without Alertmanager no alert arrives, so Prometheus is left out.".into());
            return Ok(AnsweredPart::default());
        }
        let urls = typed.split([',', ' ']).filter(|word| !word.is_empty());
        let urls: Vec<String> = urls.map(|word| complete_url(word, ALERTMANAGER_PORT)).collect();
        if is_none(&typed) || earlier_urls.as_ref() == Some(&urls) {
            return Ok(part);
        }
        match test_section("alertmanager", json!({"urls": urls}), &config.loaded, backend).await {
            Ok(section) => {
                part.change_setting("alertmanager.urls", &json!(earlier_urls), section["urls"].clone());
                return Ok(part);
            }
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
