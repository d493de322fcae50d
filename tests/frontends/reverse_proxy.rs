//! The service behind a real nginx with a path prefix, configured with the lines of the manual.

mod real {
    use std::fs;
    use std::io::{BufRead, BufReader, Read, Write};
    use std::os::unix::net::UnixStream;
    use std::process::{Child, Command};
    use std::time::Duration;

    use crate::frontends::test_service::{TestService, wait_until};

    const MANUAL: &str = include_str!("../../docs/reference/configuration.md");

    /// Listens on a socket in its directory, so that it needs no free port. Dropping this value kills it.
    struct Nginx {
        process: Child,
        dir: tempfile::TempDir,
    }

    impl Drop for Nginx {
        fn drop(&mut self) {
            let _ = self.process.kill();
            let _ = self.process.wait();
        }
    }

    impl Nginx {
        fn start(location: &str) -> Self {
            let dir = tempfile::tempdir().expect("a directory");
            let socket = dir.path().join("socket");
            let temp_paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
            let temp_paths = temp_paths.map(|kind| format!("{kind}_temp_path {kind};")).concat();
            let config = format!(
                "daemon off; master_process off; pid nginx.pid; events {{}}\n\
                 http {{ access_log off; {temp_paths} server {{ listen unix:{}; {location} }} }}\n",
                socket.display()
            );
            fs::write(dir.path().join("nginx.conf"), config).expect("writable");
            let mut command = Command::new("/usr/sbin/nginx");
            command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(dir.path());
            let nginx = Self { process: command.spawn().expect("tests/lab/install installs nginx"), dir };
            wait_until("nginx listens", || UnixStream::connect(&socket).is_ok());
            nginx
        }

        /// Sends a request as a browser does over plain HTTP, where it sends `Origin` but no `Sec-Fetch-Site`.
        fn open(&self, request_line: &str, header: &str, form: &str) -> UnixStream {
            let mut stream = UnixStream::connect(self.dir.path().join("socket")).expect("it listens");
            stream.set_read_timeout(Some(Duration::from_secs(120))).expect("a socket");
            let request = format!(
                "{request_line} HTTP/1.0\r\nhost: ops.example.org\r\norigin: http://ops.example.org\r\n{header}\r\n\
                 content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n\r\n{form}",
                form.len()
            );
            stream.write_all(request.as_bytes()).expect("writable");
            stream
        }

        fn send(&self, request_line: &str, cookie: &str, form: &str) -> String {
            let mut response = String::new();
            self.open(request_line, &format!("cookie: {cookie}"), form).read_to_string(&mut response).expect("text");
            response
        }
    }

    fn header_value<'r>(response: &'r str, name: &str) -> &'r str {
        let mut headers = response.lines().filter_map(|line| line.split_once(": "));
        headers.find(|(found, _)| found.eq_ignore_ascii_case(name)).expect(response).1
    }

    #[test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    fn a_person_signs_in_and_works_through_an_nginx_that_strips_the_prefix_or_passes_it_on() {
        let location = MANUAL.split("```conf\n").nth(1).and_then(|rest| rest.split("```").next()).expect("the lines");
        assert!(location.contains("http://127.0.0.1:9690;"), "{location}");
        for upstream_path in ["", "/"] {
            let service = TestService::start(", public_url: \"http://ops.example.org/pitlane\"");
            let upstream = format!("{}{upstream_path}", service.url);
            let nginx = Nginx::start(&location.replace("http://127.0.0.1:9690", &upstream));

            let anonymous = nginx.send("GET /pitlane/cases", "", "");
            assert_eq!(header_value(&anonymous, "location"), "/pitlane/login?next=%2Fpitlane%2Fcases");
            let signed_in = nginx.send("POST /pitlane/login", "", "token=operate&next=/pitlane/cases");
            assert_eq!(header_value(&signed_in, "location"), "/pitlane/cases");
            let (cookie, attributes) = header_value(&signed_in, "set-cookie").split_once("; ").expect("attributes");
            assert!(attributes.starts_with("Path=/pitlane;"), "{attributes}");

            let page = nginx.send("GET /pitlane/cases", cookie, "");
            let links = ["href=\"/", "src=\"/"].into_iter().flat_map(|attribute| page.split(attribute).skip(1));
            let links: Vec<&str> = links.filter_map(|rest| rest.split(['"', '#']).next()).collect();
            assert!(links.contains(&"pitlane/style.css") && links.contains(&"pitlane/live.js"), "{page}");
            for link in links {
                let response = nginx.send(&format!("GET /{link}"), cookie, "");
                assert!(response.starts_with("HTTP/1.1 200"), "{link}: {response}");
            }

            let paused = nginx.send("POST /pitlane/pause", cookie, "text=through+the+proxy&key=1");
            assert!(header_value(&paused, "location").starts_with("/pitlane/?request="), "{paused}");
            let events = nginx.open("GET /pitlane/api/v1/events?after=0", "authorization: Bearer read", "");
            let mut lines = BufReader::new(events).lines();
            assert!(lines.any(|line| line.expect("nginx holds no event back").contains("through the proxy")));
            assert!(service.http_get("/api/v1/status", "read").starts_with("HTTP/1.1 200"), "without the proxy");
        }
    }
}
