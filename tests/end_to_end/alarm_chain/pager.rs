//! A mock pager: a webhook that responds with 200 and records what it receives.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use tokio::net::TcpListener;

type ReceivedPages = Arc<Mutex<Vec<String>>>;

pub struct MockPager {
    pub url: String,
    pages: ReceivedPages,
}

impl MockPager {
    /// Listens until the test ends.
    pub async fn start() -> Self {
        let pages = ReceivedPages::default();
        let app = Router::new().route("/", post(record_page)).with_state(Arc::clone(&pages));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let url = format!("http://{}/", listener.local_addr().expect("it is bound"));
        tokio::spawn(async move { axum::serve(listener, app).await });
        Self { url, pages }
    }

    /// The bodies of the received requests, in order of arrival.
    pub fn received_pages(&self) -> Vec<String> {
        self.pages.lock().expect("unhurt").clone()
    }
}

async fn record_page(State(pages): State<ReceivedPages>, body: String) {
    pages.lock().expect("unhurt").push(body);
}
