//! Kills pitlane repeatedly while alerts arrive, and checks that the next process has every acknowledged alert. When it
//! is sent again, a stored alert is reported as known and a lost one as new.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::load::HttpConnection;
use super::{alerts, now_rfc3339, server};

const ALERTS_PER_REQUEST: usize = 8;
const SENDERS: usize = 8;

pub fn check_kills_lose_nothing(program: &Path, root: &Path, times: usize) {
    let began = now_rfc3339();
    let mut first = 0;
    let mut acknowledged = 0;
    let mut cut_off = 0;
    for kill_number in 0..times {
        let server = server::start_pitlane(program, root, None, kill_number > 0);
        let accepted = Arc::new(Mutex::new(Vec::new()));
        let over = Arc::new(AtomicBool::new(false));
        let senders: Vec<_> = (0..SENDERS)
            .map(|sender| {
                let target = server.target.clone();
                let accepted = accepted.clone();
                let over = over.clone();
                let began = began.clone();
                std::thread::spawn(move || {
                    let Ok(mut connection) = HttpConnection::connect_to(&target) else { return 0 };
                    for n in (first + sender..).step_by(SENDERS) {
                        match connection.post_body(&alerts::webhook_body(
                            alerts::AlertSize::Usual,
                            n * ALERTS_PER_REQUEST,
                            ALERTS_PER_REQUEST,
                            &began,
                        )) {
                            Ok((200, _)) => accepted.lock().expect("no sender panics").push(n),
                            Ok((status, text)) => panic!("{status}: {text}"),
                            Err(_) => return 1,
                        }
                        if over.load(Ordering::Relaxed) {
                            break;
                        }
                    }
                    0
                })
            })
            .collect();
        // Vary the delay, so that each kill hits a different point in the writer's batch.
        std::thread::sleep(Duration::from_micros(20_000 + (kill_number as u64 * 7919) % 180_000));
        drop(server);
        over.store(true, Ordering::Relaxed);
        cut_off += senders.into_iter().map(|sender| sender.join().expect("a sender")).sum::<usize>();
        let accepted = std::mem::take(&mut *accepted.lock().expect("all have ended"));
        let server = server::start_pitlane(program, root, None, true);
        let mut connection = HttpConnection::connect_to(&server.target).expect("it listens");
        for n in &accepted {
            let (status, text) = connection
                .post_body(&alerts::webhook_body(
                    alerts::AlertSize::Usual,
                    n * ALERTS_PER_REQUEST,
                    ALERTS_PER_REQUEST,
                    &began,
                ))
                .expect("an answer");
            assert_eq!((status, text.trim()), (200, "0 new, 0 resolved, 8 known"), "kill {kill_number}, delivery {n}");
        }
        acknowledged += accepted.len() * ALERTS_PER_REQUEST;
        first = accepted.iter().max().map_or(first, |last| (last / SENDERS + 2) * SENDERS);
    }
    println!(
        "kills: {times} kills under load, {cut_off} requests cut off; all {acknowledged} alerts that were acknowledged \
         were there afterwards"
    );
}
