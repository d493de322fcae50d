//! Tests against a small loopback server that imitates Prometheus: it returns a canned response and records the last
//! request.

use std::sync::Mutex;

use pitlane_model::seen::UnseenReason;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

const NOW: i64 = 1_800_000_000;

struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Time {
        Time::from_second(NOW).expect("in range")
    }
}

fn fan_fault() -> FaultKey {
    FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN 3\"&".into() }
}

fn fan_query() -> SensorQuery {
    SensorQuery {
        promql: vec!["ipmi_fan_speed_state{node=\"{{ node }}\",name=\"{{ component }}\"} == bool 0".into()],
        bmc: false,
    }
}

/// Starts an HTTP server. `respond` gets each request's head and returns the complete response, or `None` to stay
/// silent. Returns the server's URL and a handle to the last request.
async fn start_server(respond: impl Fn(&str) -> Option<String> + Send + 'static) -> (Url, Arc<Mutex<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    let request = Arc::new(Mutex::new(String::new()));
    let keep = Arc::clone(&request);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut head = Vec::new();
            let mut buffer = [0; 4096];
            while !head.windows(4).any(|w| w == b"\r\n\r\n") {
                match stream.read(&mut buffer).await {
                    Ok(n) if n > 0 => head.extend_from_slice(&buffer[..n]),
                    _ => return,
                }
            }
            let head = String::from_utf8_lossy(&head).into_owned();
            let response = respond(&head);
            *keep.lock().expect("no panic while held") = head;
            match response {
                Some(text) => drop(stream.write_all(text.as_bytes()).await),
                // Keep the connection open without responding until the client closes it.
                None => drop(stream.read(&mut buffer).await),
            }
        }
    });
    (format!("http://{address}/prefix").parse().expect("an address"), request)
}

fn http_response(status: &str, body: &str) -> Option<String> {
    Some(format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len()))
}

fn vector_response(samples: &str) -> Option<String> {
    http_response("200 OK", &format!(r#"{{"status":"success","data":{{"resultType":"vector","result":[{samples}]}}}}"#))
}

fn sample_json(unix_secs: i64, value: &str) -> String {
    format!(r#"{{"metric":{{"name":"FAN3"}},"value":[{unix_secs}.25,"{value}"]}}"#)
}

/// A request timeout that is longer than any response in these tests takes.
const TIMEOUT: Duration = Duration::from_secs(10);

fn new_client(url: Url, timeout: Duration) -> PrometheusClient {
    // Ignore the error: another test may already have installed the provider.
    pitlane_net::tls::install_crypto_provider();
    let config = PrometheusConfig {
        url,
        login: HttpAuth::Bearer("s3cret".into()),
        headers: [("X-Scope-OrgID".to_owned(), "lab".to_owned())].into(),
        trust: pitlane_net::tls::TlsTrust::System,
        certificate: None,
    };
    let mut prometheus = PrometheusClient::new(config, Arc::new(FixedClock)).expect("a good configuration");
    prometheus.client.deadline = timeout;
    prometheus
}

async fn read_sensor_given_response(response: Option<String>) -> Seen<SensorReading> {
    let (url, _) = start_server(move |_| response.clone()).await;
    new_client(url, TIMEOUT).read_sensor(&fan_fault(), &fan_query()).await
}

#[tokio::test]
async fn every_sample_must_be_good() {
    let two = |a, b| vector_response(&format!("{},{}", sample_json(NOW - 1, a), sample_json(NOW - 2, b)));
    let at = Time::from_millisecond((NOW - 2) * 1000 + 250).expect("in range");
    let good = SensorReading { good: true, text: "2 of 2 samples good".into() };
    assert_eq!(read_sensor_given_response(two("1", "1")).await, Seen::known(good, at));
    let bad = SensorReading { good: false, text: "1 of 2 samples good".into() };
    assert_eq!(read_sensor_given_response(two("1", "0")).await, Seen::known(bad, at));
}

#[tokio::test]
async fn a_note_about_the_query_is_no_warning() {
    let note = r#"{"status":"success","warnings":["PromQL info: metric might not be a counter"],"data""#;
    let answer = vector_response(&sample_json(NOW, "1")).map(|answer| {
        let body = answer.split_once("\r\n\r\n").expect("a body").1.replace(r#"{"status":"success","data""#, note);
        http_response("200 OK", &body).expect("an answer")
    });
    assert!(matches!(read_sensor_given_response(answer).await, Seen::Known { .. }));
}

#[tokio::test]
async fn an_old_answer_is_stale() {
    let old = read_sensor_given_response(vector_response(&sample_json(NOW - 60, "1"))).await;
    let reason = old.fresh_value(FixedClock.now(), Duration::from_secs(15));
    assert!(matches!(reason, Err(UnseenReason::Stale { .. })), "{reason:?}");
}

#[tokio::test]
async fn every_unusable_response_gives_an_unknown_reading() {
    let scalar = r#"{"status":"success","data":{"resultType":"scalar","result":[1800000000,"1"]}}"#;
    let partial =
        r#"{"status":"success","warnings":["no answer from eu-2"],"data":{"resultType":"vector","result":[]}}"#;
    let half = r#"{"status":"success","isPartial":true,"data":{"resultType":"vector","result":[]}}"#;
    let wrong = r#"{"status":"error","errorType":"bad_data","error":"parse error"}"#;
    let table = [
        (vector_response(""), "no_trace", "no sample: the query returns no data"),
        (vector_response(&sample_json(NOW, "2")), "nonsense", "the query must give 1 or 0"),
        (vector_response(&sample_json(NOW, "NaN")), "nonsense", "the query must give 1 or 0"),
        (vector_response(&sample_json(NOW + 60, "1")), "nonsense", "the clocks disagree"),
        (vector_response(r#"{"metric":{},"histogram":[1800000000,{}]}"#), "nonsense", "no value"),
        (http_response("200 OK", scalar), "nonsense", "a scalar, not a vector"),
        (http_response("200 OK", partial), "nonsense", "it warns: no answer from eu-2"),
        (http_response("200 OK", half), "nonsense", "some of the storage did not answer"),
        (http_response("200 OK", "<html>"), "nonsense", "no answer of Prometheus (200 OK)"),
        (http_response("404 Not Found", "no"), "nonsense", "404"),
        (http_response("302 Found", ""), "nonsense", "302"),
        (http_response("400 Bad Request", wrong), "refused", "parse error"),
        (http_response("401 Unauthorized", ""), "refused", "token"),
        (http_response("503 Service Unavailable", ""), "unreachable", "503"),
        (http_response("200 OK", &"x".repeat(BODY_MAX + 1)), "nonsense", "more than 67108864 bytes"),
    ];
    for (answer, kind, words) in table {
        let Seen::Unknown { why } = read_sensor_given_response(answer).await else {
            panic!("{words}: it must not be known");
        };
        assert_eq!(why.metric_label(), kind, "{why}");
        assert!(why.message().contains(words), "{why}");
        assert!(!why.message().contains("s3cret"), "{why}");
    }
}

#[tokio::test]
async fn the_query_is_sent_escaped_and_with_the_token() {
    let (url, request) = start_server(|_| vector_response(&sample_json(NOW, "1"))).await;
    new_client(url, TIMEOUT).read_sensor(&fan_fault(), &fan_query()).await;
    let request = request.lock().expect("no panic while held").clone();
    let line = request.lines().next().expect("a request line");
    assert!(line.starts_with("GET /prefix/api/v1/query?query="), "{line}");
    assert!(line.contains("node%3D%22pve2%22%2Cname%3D%22FAN+3%5C%22%26%22%7D"), "{line}");
    assert!(request.to_ascii_lowercase().contains("authorization: bearer s3cret"), "{request}");
}

#[tokio::test]
async fn a_silent_or_unreachable_server_gives_an_unknown_reading() {
    let (url, _) = start_server(|_| None).await;
    let Seen::Unknown { why } =
        new_client(url, Duration::from_millis(200)).read_sensor(&fan_fault(), &fan_query()).await
    else {
        panic!("silence is not known");
    };
    assert_eq!(why.metric_label(), "too_slow");
    let gone = TcpListener::bind("127.0.0.1:0").await.expect("a free port").local_addr().expect("bound");
    let url = format!("http://{gone}").parse().expect("an address");
    let Seen::Unknown { why } = new_client(url, TIMEOUT).read_sensor(&fan_fault(), &fan_query()).await else {
        panic!("absence is not known");
    };
    assert_eq!(why.metric_label(), "unreachable");
}

#[tokio::test]
async fn a_query_that_lacks_its_component_is_not_sent() {
    let (url, request) = start_server(|_| vector_response(&sample_json(NOW, "1"))).await;
    let nameless = FaultKey { component: String::new(), ..fan_fault() };
    let Seen::Unknown { why } = new_client(url, TIMEOUT).read_sensor(&nameless, &fan_query()).await else {
        panic!("it must not be known");
    };
    assert_eq!(why.metric_label(), "not_configured");
    assert_eq!(request.lock().expect("no panic while held").as_str(), "");
}

#[tokio::test]
async fn healthy_remaining_parts_do_not_make_a_vanished_part_good() {
    let query = SensorQuery {
        promql: vec!["up{device=\"{{ component }}\"} == bool 1".into(), "up{node=\"n\"} == bool 1".into()],
        bmc: false,
    };
    let part = |component: &str| FaultKey { node: "pve2".into(), class: "nic".into(), component: component.into() };
    let yes = vector_response(&sample_json(NOW, "1"));
    let no = vector_response(&sample_json(NOW, "0"));
    let none = vector_response("");
    for (component, named, all, good) in [
        ("eno2", &yes, &yes, Some(true)),
        ("eno2", &none, &yes, None),
        ("eno2", &yes, &none, Some(true)),
        ("eno2", &none, &no, Some(false)),
        ("eno2", &yes, &no, Some(false)),
        ("", &none, &yes, Some(true)),
    ] {
        let by_name = named.clone();
        let whole = all.clone();
        // Only the query that selects the part by name contains "eno2"; the other covers the whole node.
        let (url, _) =
            start_server(move |head| if head.contains("eno2") { by_name.clone() } else { whole.clone() }).await;
        let seen = new_client(url, TIMEOUT).read_sensor(&part(component), &query).await;
        let reading = seen.last_value().map(|reading| reading.good);
        assert_eq!(reading, good, "{component:?} {named:?} {all:?}: {seen:?}");
        if let Seen::Unknown { why } = seen {
            assert_eq!(why.metric_label(), "no_trace", "{why}");
        }
    }
}

/// An exporter's samples have no label `node`: sites identify machines by another label, or only by address.
#[tokio::test]
async fn a_sample_is_found_by_the_label_that_names_the_node_to_alerts() {
    let mapping = NodeMapping {
        node_labels: vec!["hostname".into()],
        map: [("10.0.0.22".into(), "pve2".into())].into(),
        ..NodeMapping::default()
    };
    for named in ["hostname%3D%7E", "10%5C%5C.0%5C%5C.0%5C%5C.22"] {
        let answer = move |head: &str| {
            if head.contains(named) { vector_response(&sample_json(NOW, "1")) } else { vector_response("") }
        };
        let (url, _) = start_server(answer).await;
        let prometheus = new_client(url, TIMEOUT).with_node_mapping(&mapping);
        let seen = prometheus.read_sensor(&fan_fault(), &fan_query()).await;
        assert_eq!(seen.last_value().map(|reading| reading.good), Some(true), "{named}: {seen:?}");
        let own = SensorQuery { promql: vec!["fans{machine=\"{{ node }}\"} == bool 0".into()], bmc: false };
        let seen = prometheus.read_sensor(&fan_fault(), &own).await;
        assert_eq!(seen.last_value(), None, "a query of one's own is asked as it was written");
    }
}

#[tokio::test]
async fn the_coverage_check_lists_nodes_without_samples() {
    let target = |instance: &str| format!(r#"{{"metric":{{"instance":"{instance}"}},"value":[{NOW},"1"]}}"#);
    let answer = move |head: &str| match head {
        _ if !head.contains("ipmi_fan_speed_state") => vector_response(""),
        _ if head.contains("instance%3D%7E%22.*%22") => {
            vector_response(&format!("{},{}", target("10.0.0.21:9290"), target("10.0.0.22:9290")))
        }
        _ if head.contains("node%3D%22pve1%22") => vector_response(&target("10.0.0.21:9290")),
        _ => vector_response(""),
    };
    let (url, _) = start_server(answer).await;
    let mut mistakes = pitlane_config::Mistakes::default();
    let mut policies = pitlane_config::policy::load_policies(None, &mut mistakes);
    policies.retain(|policy| ["fan", "storage-controller"].contains(&policy.name.as_str()));
    let nodes = ["pve1".into(), "pve2".into()].into();
    let found =
        new_client(url, TIMEOUT).measure_sensor_coverage(&policies, &nodes, |_, _| false).await.expect("it answers");
    let lines = found.describe_gaps();
    assert_eq!(lines.len(), 2, "{lines:#?}");
    assert!(lines[0].starts_with("no sample of pve2 for the policy fan; 1 target "), "{lines:#?}");
    assert!(lines[0].contains("10.0.0.22:9290"), "{lines:#?}");
    assert!(lines[1].starts_with("no sample of any node for the policy storage-controller; no exporter"), "{lines:#?}");
}
