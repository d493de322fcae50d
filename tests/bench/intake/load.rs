//! Sends requests over persistent connections and times each response. The clients' own CPU time is not measured.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Where to send requests, and with which bearer token.
#[derive(Clone)]
pub struct LoadTarget {
    pub address: SocketAddr,
    pub path: &'static str,
    pub token: Option<&'static str>,
}

/// One persistent HTTP connection.
pub struct HttpConnection {
    stream: BufReader<TcpStream>,
    head: String,
}

impl HttpConnection {
    pub fn connect_to(target: &LoadTarget) -> std::io::Result<Self> {
        let stream = TcpStream::connect(target.address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(Duration::from_secs(60)))?;
        let token = target.token.map(|token| format!("Authorization: Bearer {token}\r\n")).unwrap_or_default();
        let head = format!(
            "POST {} HTTP/1.1\r\nHost: localhost\r\nUser-Agent: Alertmanager/0.25.0\r\n{token}Content-Type: \
             application/json\r\nContent-Length: ",
            target.path
        );
        Ok(Self { stream: BufReader::new(stream), head })
    }

    /// Posts `body` and returns the response's status and text.
    pub fn post_body(&mut self, body: &str) -> std::io::Result<(u16, String)> {
        let request = format!("{}{}\r\n\r\n{body}", self.head, body.len());
        self.stream.get_mut().write_all(request.as_bytes())?;
        let bad = || std::io::Error::from(std::io::ErrorKind::InvalidData);
        let mut status = 0;
        let mut length = 0;
        let mut line = String::new();
        loop {
            line.clear();
            if self.stream.read_line(&mut line)? == 0 {
                return Err(std::io::ErrorKind::UnexpectedEof.into());
            }
            let text = line.trim_end();
            if text.is_empty() {
                break;
            } else if status == 0 {
                status = text.split(' ').nth(1).and_then(|code| code.parse().ok()).ok_or_else(bad)?;
            } else if let Some((name, value)) = text.split_once(':')
                && name.eq_ignore_ascii_case("content-length")
            {
                length = value.trim().parse().map_err(|_| bad())?;
            }
        }
        let mut text = String::new();
        (&mut self.stream).take(length).read_to_string(&mut text)?;
        Ok((status, text))
    }
}

/// The timings of one load run.
pub struct LoadTimings {
    pub took: Duration,
    /// The latency of each response, in ascending order.
    pub latencies: Vec<Duration>,
}

impl LoadTimings {
    /// Returns the latency within which this share (0 to 1) of the responses arrived.
    pub fn latency_quantile(&self, share: f64) -> Duration {
        let at = (self.latencies.len() as f64 * share).ceil() as usize;
        self.latencies[at.clamp(1, self.latencies.len()) - 1]
    }
}

/// Sends `count` requests over `lines` concurrent connections. Every response must be 200.
pub fn send_load(
    target: &LoadTarget,
    lines: usize,
    count: usize,
    body: impl Fn(usize) -> String + Send + Sync + 'static,
) -> LoadTimings {
    // Build the bodies before timing starts, because the clients share the machine with the server.
    let bodies: Arc<Vec<String>> = Arc::new((0..count).map(body).collect());
    let next = Arc::new(AtomicUsize::new(0));
    let began = Instant::now();
    let threads: Vec<_> = (0..lines)
        .map(|_| {
            let target = target.clone();
            let bodies = bodies.clone();
            let next = next.clone();
            std::thread::spawn(move || {
                let mut line = HttpConnection::connect_to(&target).expect("the server listens");
                let mut latencies = Vec::new();
                while let Some(body) = bodies.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let asked = Instant::now();
                    let (status, _) = line.post_body(body).expect("an answer");
                    assert_eq!(status, 200, "{} says {status}", target.path);
                    latencies.push(asked.elapsed());
                }
                latencies
            })
        })
        .collect();
    let mut latencies: Vec<Duration> = threads.into_iter().flat_map(|t| t.join().expect("a sender")).collect();
    latencies.sort_unstable();
    LoadTimings { took: began.elapsed(), latencies }
}
