//! The screens of the first drain are short, and the manual shows them as they are.

use pitlane::model::observed::GuestKind;
use pitlane::sim::world::SimClusterBuilder;

use super::homelab::{Equipment, Homelab};
use crate::frontends::screens::{SCREEN_COLUMNS, assert_page_shows_screen};
use crate::terminal::Terminal;

/// For `drain`, `show` and `done` together, with four guests.
const LINES_MAX: usize = 45;
const TERMINAL_ROWS: usize = 30;
/// On a faster clock, a task that is read a second late seems to have ended before the drain, and its pause stays unknown.
const SPEED: f64 = 2.0;

fn add_four_guests(mut builder: SimClusterBuilder) -> SimClusterBuilder {
    let guests = [
        (301, "files", GuestKind::Qemu),
        (302, "dns", GuestKind::Lxc),
        (303, "mail", GuestKind::Qemu),
        (304, "wiki", GuestKind::Qemu),
    ];
    for (id, name, kind) in guests {
        builder = builder.with_guest(id, "pve3", |guest| {
            guest.name = name.to_owned();
            guest.kind = kind;
        });
    }
    builder
}

/// A site without a technician, whose status has nothing to say about the simulation's token.
async fn set_up_small_site(equipment: Equipment, add_guests: fn(SimClusterBuilder) -> SimClusterBuilder) -> Homelab {
    let mut lab = Homelab::with_guests_on_pve3(equipment, SPEED, add_guests).await;
    let tokens = std::fs::read_to_string(lab.site.path("tokens.yaml")).expect("the site's tokens");
    lab.site.write_file("tokens.yaml", &tokens.replace("role: technician", "role: read"));
    lab.add_to_config("recovery: {accept_backup_privileges: true}\n");
    lab
}

/// Returns what stays on the screen. A dumb terminal gets no progress bar.
async fn read_screen(lab: &Homelab, words: &str) -> String {
    let variables = [
        ("PITLANE_CONFIG", "pitlane.yaml"),
        ("PITLANE_TOKEN_FILE", "alice"),
        ("TERM", "dumb"),
        ("COLUMNS", SCREEN_COLUMNS),
    ];
    Terminal::start_with_env(&lab.site, &variables, words).agree_until_end().await.verbatim
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn one_node_out_and_back_takes_few_lines_which_the_manual_shows() {
    // With one more guest on pve2, HA chooses pve1 whichever of the others have arrived by then.
    let add_guests = |builder| add_four_guests(builder).with_guest(202, "pve2", |guest| guest.memory = 256 << 20);
    let lab = set_up_small_site(Equipment::Full, add_guests).await;
    // Long enough for the command to see it on a busy machine.
    lab.set_soak("15s");
    let drain = read_screen(&lab, "drain pve3").await;
    let show = read_screen(&lab, "show pve3").await;
    let status = read_screen(&lab, "status").await;
    let show_with_log = read_screen(&lab, "show pve3 --log").await;
    let piped_show = lab.run_ok("show pve3").await.out;
    let done = read_screen(&lab, "done pve3").await;

    let all = [drain.as_str(), &show, &done].join("\n");
    assert!(all.lines().count() <= LINES_MAX, "{all}");
    assert!([&drain, &show, &done].iter().all(|screen| screen.lines().count() < TERMINAL_ROWS), "{all}");
    for text in [&all, &status] {
        assert_eq!(text.matches("No service").count(), 1, "{text}");
    }
    for text in [&show_with_log, &piped_show] {
        let (_, after_log) = text.split_once("Work order WO-1 is open").expect(text);
        assert!(after_log.contains("Safe to power off"), "{text}");
    }

    assert_page_shows_screen("README.md", "pitlane drain pve3", &drain);
    assert_page_shows_screen("docs/start/quick-start.md", "pitlane show pve3", &show);
    assert_page_shows_screen("docs/start/quick-start.md", "pitlane done pve3", &done);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn the_manual_shows_a_no_and_the_status() {
    let mut lab = set_up_small_site(Equipment::Plain, add_four_guests).await;
    lab.start_service().await;
    // The page's site has Prometheus. This one has only the webhook.
    let unchecked = "The fans are not checked: their alerts would come from a system that pitlane cannot read.\n";
    let status = read_screen(&lab, "status").await;
    assert!(status.contains(unchecked), "{status}");
    assert_page_shows_screen("docs/start/put-into-service.md", "pitlane status", &status.replace(unchecked, ""));

    lab.pin_guest();
    let refusal = read_screen(&lab, "check pve3").await;
    assert_page_shows_screen("docs/reference/preflight-checks.md", "pitlane check pve3", &refusal);
}
