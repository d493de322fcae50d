//! Tests how mails are formatted, including hostile input. The SMTP session itself is tested against a real server
//! elsewhere.

use std::sync::Arc;

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use super::*;

fn loopback_config() -> SmtpConfig {
    SmtpConfig {
        host: "127.0.0.1".into(),
        port: 25,
        tls: MailTls::None,
        login: None,
        trust: TlsTrust::System,
        from: "pitlane@lab.example".into(),
        from_name: None,
        helo_name: None,
        to: vec!["a@lab.example".into(), "b@lab.example".into()],
        limit: None,
    }
}

fn new_client() -> SmtpClient {
    SmtpClient::new(loopback_config()).unwrap_or_else(|e| panic!("{e}"))
}

fn sample_mail<'a>(subject: &'a str, body: &'a str) -> OutgoingMail<'a> {
    let at = "2026-01-01T12:00:00Z".parse().expect("a valid instant");
    OutgoingMail {
        key: "lab\ncase-7/died",
        thread: Some("lab\ncase-7"),
        sender: "pitlane",
        subject,
        body,
        at,
        important: true,
        is_marked_automatic: true,
    }
}

fn format_mail(mail: &OutgoingMail<'_>) -> String {
    let client = new_client();
    let text = client.format_message(mail, &client.message_id(mail.key)).unwrap_or_else(|e| panic!("{e}"));
    String::from_utf8(text).expect("letters are ASCII")
}

/// The names of the mail's headers. Continuation lines are skipped.
fn header_names(text: &str) -> Vec<&str> {
    let head = text.split("\r\n\r\n").next().unwrap_or_default();
    head.lines().filter(|line| !line.starts_with(' ')).map(|line| line.split(':').next().unwrap()).collect()
}

#[test]
fn a_hostile_label_writes_no_header() {
    let good = format_mail(&sample_mail("pve2 died", "Look.\n"));
    let hostile = "FAN 3\r\nBcc: everybody@lab.example\r\n\r\nhello\u{2028}X: y \u{202e}drow\0";
    let bad = format_mail(&sample_mail(hostile, "one\r\n.\r\nMAIL FROM:<x@y.example>\rQUIT\0\n"));
    let expected = [
        "From",
        "Message-ID",
        "Date",
        "Subject",
        "Auto-Submitted",
        "To",
        "In-Reply-To",
        "References",
        "Importance",
        "Content-Type",
    ];
    for text in [&good, &bad] {
        let mut seen = header_names(text);
        seen.retain(|name| !["MIME-Version", "Content-Transfer-Encoding"].contains(name));
        assert_eq!(seen, expected, "{text}");
        assert!(text.is_ascii() && !text.contains('\0'), "{text}");
        assert!(text.replace("\r\n", "").find(['\r', '\n']).is_none(), "a bare line end: {text:?}");
    }
    assert!(good.contains("\r\nSubject: pve2 died\r\n"), "{good}");
    assert!(good.contains("\r\nAuto-Submitted: auto-generated\r\n"), "{good}");
}

#[test]
fn a_mail_names_its_sender_and_its_mime_version() {
    let from = |sender| {
        let text = format_mail(&OutgoingMail { sender, ..sample_mail("a", "b") });
        assert!(text.is_ascii() && text.contains("\r\nMIME-Version: 1.0\r\n"), "{text}");
        assert_eq!(header_names(&text), header_names(&format_mail(&sample_mail("a", "b"))), "{text}");
        text.lines().next().unwrap_or_default().to_owned()
    };
    assert_eq!(from("Example Hosting"), "From: \"Example Hosting\" <pitlane@lab.example>");
    assert_eq!(from(""), "From: pitlane@lab.example");
    for name in ["Example, Inc.", "Müller & Söhne (\"MS\")"] {
        assert!(from(name).starts_with("From: =?utf-8?"), "{name}");
    }
    assert!(from("a\r\nBcc: b@lab.example").ends_with("<pitlane@lab.example>"));
}

#[test]
fn the_same_key_gives_the_same_message_id() {
    let client = new_client();
    let other = "lab\ncase-7/closed";
    let id = client.message_id("lab\ncase-7/died");
    assert_eq!(id, self::new_client().message_id("lab\ncase-7/died"));
    assert_ne!(id, client.message_id(other));
    assert!(id.starts_with("<pitlane.") && id.ends_with("@lab.example>"), "{id}");
    let text = format_mail(&sample_mail("Lüfter steht", "Lüfter 3 in pve2 steht.\n"));
    assert!(text.contains(&format!("Message-ID: {id}\r\n")), "{text}");
    let root = client.message_id("lab\ncase-7");
    assert!(text.contains(&format!("In-Reply-To: {root}\r\n")) && text.contains(&format!("References: {root}\r\n")));
    let first = OutgoingMail { thread: Some("lab\ncase-7/died"), ..sample_mail("a", "b") };
    assert!(!format_mail(&first).contains("In-Reply-To"), "the root answers nobody");
}

#[test]
fn plaintext_beyond_loopback_is_refused_before_anything_is_sent() {
    for (host, may) in [
        ("127.0.0.1", true),
        ("::1", true),
        ("localhost", true),
        ("192.0.2.1", false),
        ("127.0.0.1.example", false),
        ("127.0.0.x", false),
        ("mail.example", false),
    ] {
        for (tls, login, may) in [
            (MailTls::None, None, may),
            (MailTls::Unencrypted, None, true),
            (MailTls::Unencrypted, Some(password_login()), may),
        ] {
            let config = SmtpConfig { host: host.into(), tls, login, ..loopback_config() };
            assert_eq!(SmtpClient::new(config).is_ok(), may, "{host} {tls:?}");
        }
    }
}

fn password_login() -> MailLogin {
    MailLogin::Password { user: "pitlane".into(), password: "secret".into() }
}

/// Starts a mail server that accepts only the login in `valid_token`. After that login it accepts every mail. Returns
/// the server's port and the lines that it receives.
async fn start_xoauth2_server(valid_token: Arc<Mutex<String>>) -> (u16, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let port = listener.local_addr().expect("bound").port();
    let received: Arc<Mutex<Vec<String>>> = Arc::default();
    let all = received.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (read, mut write) = stream.into_split();
            let mut lines = BufReader::new(read).lines();
            let mut text = false;
            let _ = write.write_all(b"220 mail.lab.example\r\n").await;
            while let Ok(Some(line)) = lines.next_line().await {
                all.lock().expect("unhurt").push(line.clone());
                let answer = match line.split(' ').next().unwrap_or_default() {
                    "." => "250 taken",
                    _ if text => continue,
                    "EHLO" => "250-mail.lab.example\r\n250 AUTH PLAIN XOAUTH2",
                    "AUTH" if line == format!("AUTH XOAUTH2 {}", valid_token.lock().expect("unhurt")) => "235 good",
                    // Base64 of {"status":"401"}. XOAUTH2 sends this challenge before the final rejection.
                    "AUTH" => "334 eyJzdGF0dXMiOiI0MDEifQ==",
                    "DATA" => "354 go on",
                    _ => "250 good",
                };
                text = answer.starts_with("354");
                let _ = write.write_all(format!("{answer}\r\n").as_bytes()).await;
            }
        }
    });
    (port, received)
}

#[tokio::test]
async fn a_token_is_read_anew_for_each_letter() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("token");
    // This is the XOAUTH2 login as Google and Microsoft define it. It is the Base64 of user=pitlane and of auth=Bearer
    // with the token, each followed by \x01.
    let coded = |last: &str| format!("dXNlcj1waXRsYW5lAWF1dGg9QmVhcmVyIHRva2VuLT{last}");
    let good = Arc::new(Mutex::new(coded("EBAQ==")));
    let (port, received) = start_xoauth2_server(good.clone()).await;
    let login = Some(MailLogin::TokenFile { user: "pitlane".into(), file: file.clone() });
    let client = SmtpClient::new(SmtpConfig { port, login, ..loopback_config() }).unwrap_or_else(|e| panic!("{e}"));
    std::fs::write(&file, "token-1\n").expect("writes");
    let sent = client.send(&sample_mail("first", "x")).await;
    assert!(sent.is_ok(), "{sent:?} {received:?}");
    *good.lock().expect("unhurt") = coded("IBAQ==");
    let why = client.send(&sample_mail("late", "x")).await.expect_err("the token has ended").to_string();
    assert!(why.contains("refused the login") && why.contains("renewed?") && !why.contains("token-1"), "{why}");
    std::fs::write(&file, "token-2\n").expect("writes");
    assert!(client.send(&sample_mail("second", "x")).await.is_ok());
    std::fs::write(&file, "\n").expect("writes");
    assert!(matches!(client.send(&sample_mail("none", "x")).await, Err(SmtpError::Setup(_))));
}
