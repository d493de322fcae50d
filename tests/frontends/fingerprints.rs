//! Tests notification channels whose server is trusted only by its certificate's fingerprint, before and after the
//! certificate changes.

use std::fs;
use std::sync::{Arc, Mutex};

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::run_pitlane;
use crate::contracts::real::tls_certificates::{certificate_fingerprint, generate_certificate, tls_acceptor};

/// A TLS server with a replaceable certificate. It records every line that clients send inside TLS.
#[derive(Clone)]
struct RecordingTlsServer {
    acceptor: Arc<Mutex<TlsAcceptor>>,
    received_lines: Arc<Mutex<Vec<String>>>,
}

#[derive(Clone, Copy)]
enum ServerProtocol {
    Http,
    Smtp,
    SmtpAndStarttls,
}

impl RecordingTlsServer {
    async fn start_listener(&self, protocol: ServerProtocol) -> u16 {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("bound").port();
        let server = self.clone();
        tokio::spawn(async move {
            while let Ok((tcp, _)) = listener.accept().await {
                tokio::spawn(server.clone().handle_connection(tcp, protocol));
            }
        });
        port
    }

    async fn handle_connection(self, mut tcp: TcpStream, protocol: ServerProtocol) {
        if let ServerProtocol::SmtpAndStarttls = protocol {
            let mut clear = Vec::new();
            serve_smtp(&mut tcp, "220 mail.example.org\r\n", &mut |line| clear.push(line.to_owned())).await;
            assert!(clear.iter().all(|line| line.starts_with("EHLO") || line == "STARTTLS"), "{clear:?}");
        }
        let acceptor = self.acceptor.lock().expect("unhurt").clone();
        let Ok(mut tls) = acceptor.accept(tcp).await else { return };
        let mut hear = |line: &str| self.received_lines.lock().expect("unhurt").push(line.to_owned());
        match protocol {
            ServerProtocol::Smtp => serve_smtp(&mut tls, "220 mail.example.org\r\n", &mut hear).await,
            ServerProtocol::SmtpAndStarttls => serve_smtp(&mut tls, "", &mut hear).await,
            ServerProtocol::Http => {
                let mut lines = BufReader::new(&mut tls).lines();
                if let Ok(Some(line)) = lines.next_line().await {
                    hear(&line);
                }
                let _ = tls.write_all(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n").await;
                let _ = tls.shutdown().await;
            }
        }
    }
}

/// Plays an SMTP server that accepts every message, until the client disconnects or sends STARTTLS.
async fn serve_smtp(stream: &mut (impl AsyncRead + AsyncWrite + Unpin), greeting: &str, hear: &mut impl FnMut(&str)) {
    let mut stream = BufReader::new(stream);
    let _ = stream.write_all(greeting.as_bytes()).await;
    let mut line = String::new();
    let mut text = false;
    while stream.read_line(&mut line).await.is_ok_and(|n| n > 0) {
        let said = line.trim_end().to_owned();
        line.clear();
        hear(&said);
        let answer = match said.split(' ').next().unwrap_or_default() {
            "." => "250 taken",
            _ if text => continue,
            "EHLO" => "250-mail.example.org\r\n250-AUTH PLAIN\r\n250 STARTTLS",
            "DATA" => "354 go on",
            "STARTTLS" => "220 go on",
            _ => "250 good",
        };
        text = answer.starts_with("354");
        let _ = stream.write_all(format!("{answer}\r\n").as_bytes()).await;
        if said == "STARTTLS" {
            return;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_channel_is_trusted_by_its_fingerprint_until_its_certificate_changes() {
    let first = generate_certificate(&["-subj", "/CN=desk"]);
    let renewed = generate_certificate(&["-subj", "/CN=desk"]);
    let server = RecordingTlsServer {
        acceptor: Arc::new(Mutex::new(tls_acceptor(&first, None))),
        received_lines: Arc::default(),
    };
    let chat = server.start_listener(ServerProtocol::Http).await;
    let mail = server.start_listener(ServerProtocol::Smtp).await;
    let relay = server.start_listener(ServerProtocol::SmtpAndStarttls).await;
    let pin = certificate_fingerprint(&first);
    let people = "user: pitlane, password_file: word, from: pitlane@example.org, to: [ann@example.org]";
    let text = format!(
        "notify:
  channels:
    chat: {{webhook: 'https://127.0.0.1:{chat}/', fingerprint: '{pin}'}}
    mail: {{smtp: {{host: localhost, port: {mail}, tls: tls, fingerprint: '{pin}', {people}}}}}
    relay: {{smtp: {{host: 127.0.0.1, port: {relay}, fingerprint: '{pin}', {people}}}}}
"
    );
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("pitlane.yaml"), text).expect("writable");
    fs::write(dir.path().join("word"), "secret\n").expect("writable");
    let send = || {
        let words = ["config", "check", "--send", "--config", "pitlane.yaml"];
        let (code, out, err) = tokio::task::block_in_place(|| run_pitlane(dir.path(), &words));
        (code, out + &err)
    };
    let (code, text) = send();
    assert_eq!(code, 0, "{text}");
    for channel in ["chat", "mail", "relay"] {
        assert!(text.contains(&format!("{channel}: a test notification was accepted")), "{text}");
    }
    let heard = std::mem::take(&mut *server.received_lines.lock().expect("unhurt"));
    assert_eq!(heard.iter().filter(|line| line.starts_with("AUTH PLAIN ")).count(), 2, "{heard:?}");
    assert_eq!(heard.iter().filter(|line| *line == ".").count(), 2, "{heard:?}");

    *server.acceptor.lock().expect("unhurt") = tls_acceptor(&renewed, None);
    let (code, text) = send();
    assert_eq!(code, 1, "{text}");
    let refusal = format!("its certificate is not pinned, SHA-256 {}", certificate_fingerprint(&renewed));
    assert_eq!(text.matches(&refusal).count(), 3, "{text}");
    let heard = server.received_lines.lock().expect("unhurt");
    assert!(heard.is_empty(), "who is not believed hears nothing: {heard:?}");
}
