//! A small loopback server plays Prometheus: one canned answer, and the request it got is kept.

use std::sync::Mutex;

use pitlane_model::seen::Blind;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

const NOW: i64 = 1_800_000_000;

struct Stopped;

impl Clock for Stopped {
    fn now(&self) -> Time {
        Time::from_second(NOW).expect("in range")
    }
}

fn fan() -> FaultKey {
    FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN 3\"&".into() }
}

fn query() -> SensorQuery {
    SensorQuery {
        promql: vec!["ipmi_fan_speed_state{node=\"{{ node }}\",name=\"{{ component }}\"} == bool 0".into()],
        bmc: false,
    }
}

/// Serves what `answer` makes of a request's head (a whole HTTP response; `None`: nothing at all); gives the address and what was
/// asked.
async fn serve(answer: impl Fn(&str) -> Option<String> + Send + 'static) -> (Url, Arc<Mutex<String>>) {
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
            let response = answer(&head);
            *keep.lock().expect("no panic while held") = head;
            match response {
                Some(text) => drop(stream.write_all(text.as_bytes()).await),
                // Keeps the connection open and says nothing, until the other side goes.
                None => drop(stream.read(&mut buffer).await),
            }
        }
    });
    (format!("http://{address}/prefix").parse().expect("an address"), request)
}

fn http(status: &str, body: &str) -> Option<String> {
    Some(format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len()))
}

fn vector(samples: &str) -> Option<String> {
    http(
        "200 OK",
        &format!(r#"{{"status":"success","data":{{"resultType":"vector","result":[{samples}]}}}}"#),
    )
}

fn sample(at: i64, value: &str) -> String {
    format!(r#"{{"metric":{{"name":"FAN3"}},"value":[{at}.25,"{value}"]}}"#)
}

/// Longer than any answer here takes.
const PATIENCE: Duration = Duration::from_secs(10);

fn prometheus(url: Url, limit: Duration) -> Prometheus {
    // Another test may have been first.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let config = PrometheusConfig {
        url,
        login: Login::Bearer("s3cret".into()),
        headers: [("X-Scope-OrgID".to_owned(), "lab".to_owned())].into(),
        trust: pitlane_net::tls::Trust::System,
        certificate: None,
    };
    let mut prometheus = Prometheus::new(config, Arc::new(Stopped)).expect("a good configuration");
    prometheus.client.deadline = limit;
    prometheus
}

async fn read(answer: Option<String>) -> Seen<Reading> {
    let (url, _) = serve(move |_| answer.clone()).await;
    prometheus(url, PATIENCE).read(&fan(), &query()).await
}

#[tokio::test]
async fn every_sample_must_be_good() {
    let two = |a, b| vector(&format!("{},{}", sample(NOW - 1, a), sample(NOW - 2, b)));
    let at = Time::from_millisecond((NOW - 2) * 1000 + 250).expect("in range");
    let good = Reading { good: true, text: "2 of 2 samples good".into() };
    assert_eq!(read(two("1", "1")).await, Seen::known(good, at));
    let bad = Reading { good: false, text: "1 of 2 samples good".into() };
    assert_eq!(read(two("1", "0")).await, Seen::known(bad, at));
}

#[tokio::test]
async fn a_note_about_the_query_is_no_warning() {
    let note = r#"{"status":"success","warnings":["PromQL info: metric might not be a counter"],"data""#;
    let answer = vector(&sample(NOW, "1")).map(|answer| {
        let body =
            answer.split_once("\r\n\r\n").expect("a body").1.replace(r#"{"status":"success","data""#, note);
        http("200 OK", &body).expect("an answer")
    });
    assert!(matches!(read(answer).await, Seen::Known { .. }));
}

#[tokio::test]
async fn an_old_answer_is_stale() {
    let old = read(vector(&sample(NOW - 60, "1"))).await;
    let blind = old.fresh(Stopped.now(), Duration::from_secs(15));
    assert!(matches!(blind, Err(Blind::Stale { .. })), "{blind:?}");
}

#[tokio::test]
async fn whatever_is_no_clear_answer_is_unknown() {
    let scalar = r#"{"status":"success","data":{"resultType":"scalar","result":[1800000000,"1"]}}"#;
    let partial = r#"{"status":"success","warnings":["no answer from eu-2"],"data":{"resultType":"vector","result":[]}}"#;
    let half = r#"{"status":"success","isPartial":true,"data":{"resultType":"vector","result":[]}}"#;
    let wrong = r#"{"status":"error","errorType":"bad_data","error":"parse error"}"#;
    let table = [
        (vector(""), "no_trace", "no sample: nobody sees it"),
        (vector(&sample(NOW, "2")), "nonsense", "the query must give 1 or 0"),
        (vector(&sample(NOW, "NaN")), "nonsense", "the query must give 1 or 0"),
        (vector(&sample(NOW + 60, "1")), "nonsense", "the clocks disagree"),
        (vector(r#"{"metric":{},"histogram":[1800000000,{}]}"#), "nonsense", "no value"),
        (http("200 OK", scalar), "nonsense", "a scalar, not a vector"),
        (http("200 OK", partial), "nonsense", "it warns: no answer from eu-2"),
        (http("200 OK", half), "nonsense", "some of the storage did not answer"),
        (http("200 OK", "<html>"), "nonsense", "no answer of Prometheus (200 OK)"),
        (http("404 Not Found", "no"), "nonsense", "404"),
        (http("302 Found", ""), "nonsense", "302"),
        (http("400 Bad Request", wrong), "refused", "parse error"),
        (http("401 Unauthorized", ""), "refused", "token"),
        (http("503 Service Unavailable", ""), "unreachable", "503"),
        (http("200 OK", &"x".repeat((1 << 20) + 1)), "nonsense", "more than 1048576 bytes"),
    ];
    for (answer, kind, words) in table {
        let Seen::Unknown { why } = read(answer).await else {
            panic!("{words}: it must not be known");
        };
        assert_eq!(why.kind(), kind, "{why}");
        assert!(why.text().contains(words), "{why}");
        assert!(!why.text().contains("s3cret"), "{why}");
    }
}

#[tokio::test]
async fn the_question_arrives_as_it_was_meant_with_the_token() {
    let (url, request) = serve(|_| vector(&sample(NOW, "1"))).await;
    prometheus(url, PATIENCE).read(&fan(), &query()).await;
    let request = request.lock().expect("no panic while held").clone();
    let line = request.lines().next().expect("a request line");
    assert!(line.starts_with("GET /prefix/api/v1/query?query="), "{line}");
    assert!(line.contains("node%3D%22pve2%22%2Cname%3D%22FAN+3%5C%22%26%22%7D"), "{line}");
    assert!(request.to_ascii_lowercase().contains("authorization: bearer s3cret"), "{request}");
}

#[tokio::test]
async fn silence_and_absence_end_by_themselves() {
    let (url, _) = serve(|_| None).await;
    let Seen::Unknown { why } = prometheus(url, Duration::from_millis(200)).read(&fan(), &query()).await
    else {
        panic!("silence is not known");
    };
    assert_eq!(why.kind(), "too_slow");
    let gone = TcpListener::bind("127.0.0.1:0").await.expect("a free port").local_addr().expect("bound");
    let url = format!("http://{gone}").parse().expect("an address");
    let Seen::Unknown { why } = prometheus(url, PATIENCE).read(&fan(), &query()).await else {
        panic!("absence is not known");
    };
    assert_eq!(why.kind(), "unreachable");
}

#[tokio::test]
async fn a_query_that_cannot_be_asked_is_not_asked() {
    let (url, request) = serve(|_| vector(&sample(NOW, "1"))).await;
    let nameless = FaultKey { component: String::new(), ..fan() };
    let Seen::Unknown { why } = prometheus(url, PATIENCE).read(&nameless, &query()).await else {
        panic!("it must not be known");
    };
    assert_eq!(why.kind(), "not_configured");
    assert_eq!(request.lock().expect("no panic while held").as_str(), "");
}

#[tokio::test]
async fn those_that_are_left_cannot_call_a_vanished_part_good() {
    let query = SensorQuery {
        promql: vec!["up{device=\"{{ component }}\"} == bool 1".into(), "up{node=\"n\"} == bool 1".into()],
        bmc: false,
    };
    let part =
        |component: &str| FaultKey { node: "pve2".into(), class: "nic".into(), component: component.into() };
    let (yes, no, none) = (vector(&sample(NOW, "1")), vector(&sample(NOW, "0")), vector(""));
    for (component, named, all, good) in [
        ("eno2", &yes, &yes, Some(true)),
        ("eno2", &none, &yes, None),
        ("eno2", &yes, &none, Some(true)),
        ("eno2", &none, &no, Some(false)),
        ("eno2", &yes, &no, Some(false)),
        ("", &none, &yes, Some(true)),
    ] {
        let (by_name, whole) = (named.clone(), all.clone());
        // The question for the named part, or the one for all of the node.
        let (url, _) =
            serve(move |head| if head.contains("eno2") { by_name.clone() } else { whole.clone() }).await;
        let seen = prometheus(url, PATIENCE).read(&part(component), &query).await;
        let reading = seen.any_age().map(|reading| reading.good);
        assert_eq!(reading, good, "{component:?} {named:?} {all:?}: {seen:?}");
        if let Seen::Unknown { why } = seen {
            assert_eq!(why.kind(), "no_trace", "{why}");
        }
    }
}

/// An exporter's samples have no label `node` of their own: sites name machines by another label, or by their addresses alone.
#[tokio::test]
async fn a_sample_is_found_by_the_label_that_names_the_node_to_alerts() {
    let mapping = Mapping {
        node_labels: vec!["hostname".into()],
        map: [("10.0.0.22".into(), "pve2".into())].into(),
        ..Mapping::default()
    };
    for named in ["hostname%3D%7E", "10%5C%5C.0%5C%5C.0%5C%5C.22"] {
        let answer =
            move |head: &str| if head.contains(named) { vector(&sample(NOW, "1")) } else { vector("") };
        let (url, _) = serve(answer).await;
        let prometheus = prometheus(url, PATIENCE).named_as(&mapping);
        let seen = prometheus.read(&fan(), &query()).await;
        assert_eq!(seen.any_age().map(|reading| reading.good), Some(true), "{named}: {seen:?}");
        let own = SensorQuery { promql: vec!["fans{machine=\"{{ node }}\"} == bool 0".into()], bmc: false };
        let seen = prometheus.read(&fan(), &own).await;
        assert_eq!(seen.any_age(), None, "a query of one's own is asked as it was written");
    }
}

#[tokio::test]
async fn whoever_checks_the_configuration_learns_which_nodes_have_no_sample() {
    let target = |instance: &str| format!(r#"{{"metric":{{"instance":"{instance}"}},"value":[{NOW},"1"]}}"#);
    let answer = move |head: &str| match head {
        _ if !head.contains("ipmi_fan_speed_state") => vector(""),
        _ if head.contains("instance%3D%7E%22.*%22") => {
            vector(&format!("{},{}", target("10.0.0.21:9290"), target("10.0.0.22:9290")))
        }
        _ if head.contains("node%3D%22pve1%22") => vector(&target("10.0.0.21:9290")),
        _ => vector(""),
    };
    let (url, _) = serve(answer).await;
    let mut mistakes = pitlane_config::Mistakes::default();
    let mut policies = pitlane_config::policy::load(None, &mut mistakes);
    policies.retain(|policy| ["fan", "storage-controller"].contains(&policy.name.as_str()));
    let nodes = ["pve1".into(), "pve2".into()].into();
    let found =
        prometheus(url, PATIENCE).coverage(&policies, &nodes, |_, _| false).await.expect("it answers");
    let lines = found.lines();
    assert_eq!(lines.len(), 2, "{lines:#?}");
    assert!(lines[0].starts_with("no sample of pve2 for the policy fan; 1 target "), "{lines:#?}");
    assert!(lines[0].contains("10.0.0.22:9290"), "{lines:#?}");
    assert!(
        lines[1].starts_with("no sample of any node for the policy storage-controller; no exporter"),
        "{lines:#?}"
    );
}
