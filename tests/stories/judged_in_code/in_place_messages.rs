//! What the operator and the technician are sent during a repair: each gets only what they can act on.

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::story_store::story_runtime;

const SCENE: &str = "nodes 3\nceph 2\nbmc\nmonitor proxmox bmc\nchannels pager ops\nshort-waits\nsoak 1m\n\
                     vm 101 on pve2\n";

struct Messages {
    /// Each with its title and body.
    notices: Vec<String>,
    /// The work orders with their comments.
    tickets: String,
}

fn play(events: &str) -> Messages {
    let script = parse_story_script(&format!("{SCENE}{events}")).expect("a valid script");
    story_runtime().block_on(async {
        let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a scene");
        runner.run_until(&script.until).await.expect("it is played");

        let notices = runner.store.recorded_notices().into_iter().filter(|notice| !notice.to.is_empty());
        let world = runner.ports.lock_cluster();
        let orders = world.board.orders.values();
        Messages {
            notices: notices.map(|notice| format!("{}\n{}", notice.title, notice.body)).collect(),
            tickets: orders.map(|order| order.asked.to_text(None) + &order.comments.join("\n")).collect(),
        }
    })
}

fn list_titles(events: &str) -> Vec<String> {
    let mut titles: Vec<String> =
        play(events).notices.iter().filter_map(|text| text.lines().next()).map(str::to_owned).collect();
    titles.sort();
    titles
}

#[test]
fn a_repair_that_goes_well_sends_three_messages_that_name_the_part() {
    let titles = list_titles(
        "mode approve\nvm 102 on pve2\nct 103 on pve2\nat 1m hardware pve2 fan Fan2 critical\nat 15m ask approve\n\
         after handed-over 1m hardware pve2 fan Fan2 good\nafter handed-over 2m ask done \"a new fan\"\nuntil 50m\n",
    );
    let expected = [
        "pve2 is handed over for the work on fan Fan2",
        "pve2: closed, the node is back in service (fan Fan2)",
        "pve2: fan Fan2 fails; approve the drain",
    ];
    assert_eq!(titles, expected);
}

#[test]
fn an_update_that_goes_well_sends_two_messages() {
    let titles = list_titles(
        "mode approve\nrounds\nwhen any\nsystem all publishes openssl 3.5.4-1\nat 10s round start \"refresh: true\"\n\
         at 5m round approve\nuntil 3h\n",
    );
    let expected =
        ["Rolling update december is over: 3 of 3 nodes done", "Rolling update december: its plan needs an approval"];
    assert_eq!(titles, expected);
}

#[test]
fn a_retired_node_sends_one_message_for_all_its_guests() {
    let titles = list_titles(
        "vm 102 on pve2\nat 1m ask drain pve2 yes\nafter handed-over 1m dies pve2\n\
         after handed-over 3m ask abort \"gone\"\nafter handed-over 4m ask hands-off\nafter handed-over 5m ask retire \"gone\"\nuntil 30m\n",
    );
    assert!(titles.iter().any(|title| title.contains("retired")), "{titles:#?}");
    assert!(!titles.iter().any(|title| title.contains("guest")), "{titles:#?}");
}

#[test]
fn the_commands_that_undo_a_drain_go_to_the_operator_and_not_into_the_ticket() {
    let Messages { notices, tickets } = play("at 1m ask drain pve2 yes\nuntil 10m\n");
    assert!(notices.iter().any(|notice| notice.contains("ceph osd unset-group noout pve2")), "{notices:#?}");
    assert!(tickets.contains("pve2") && !tickets.contains("noout") && !tickets.contains("101"), "{tickets}");
}

#[test]
fn a_cancellation_after_a_step_in_ceph_says_how_to_take_it_back() {
    let Messages { notices, .. } = play(
        "at 1m hardware pve2 disk sdb fails\nafter handed-over 30s operator takes-a-step\n\
         after handed-over 2m ask abort \"it stays\"\nafter handed-over 3m ask hands-off\nuntil 20m\n",
    );
    let closing = notices.iter().find(|notice| notice.starts_with("pve2: closed"));
    assert!(closing.is_some_and(|notice| notice.contains("ceph osd in 2")), "{notices:#?}");
}

#[test]
fn a_cancellation_tells_the_technician_to_stop() {
    let Messages { tickets, .. } =
        play("at 1m hardware pve2 psu PS2 critical\nafter handed-over 2m ask abort \"no spare\"\nuntil 15m\n");
    assert!(tickets.contains("STOP: the work is cancelled (no spare)."), "{tickets}");
}

#[test]
fn a_supply_that_is_swapped_before_the_approval_sends_no_refusal() {
    let Messages { notices, .. } =
        play("mode approve\nat 1m hardware pve2 psu PS2 critical\nat 10m hardware pve2 psu PS2 good\nuntil 20m\n");
    let [request, closing] = &notices[..] else { panic!("{notices:#?}") };
    assert!(request.contains("; approve its replacement") && closing.contains("repaired"), "{notices:#?}");
}

#[test]
fn a_restart_during_the_repair_sends_nothing() {
    let count_notices =
        |restart| play(&format!("at 1m hardware pve2 psu PS2 critical\n{restart}until 15m\n")).notices.len();
    assert_eq!(count_notices("after handed-over 2m restart\n"), count_notices(""));
}

const BOOT_MIRROR: &str = "at 1s hardware pve2 disk B1 arrives as /dev/sdv\nat 1s hardware pve2 disk B2 arrives as /dev/sdw\n\
                           at 1s hardware pve2 boots-from sdv sdw\nat 3m hardware pve2 zfs faults B1\n";

#[test]
fn a_restart_before_the_approval_sends_no_refusal() {
    let Messages { notices, .. } = play(&format!("mode approve\n{BOOT_MIRROR}at 10m restart\nuntil 15m\n"));
    assert!(matches!(&notices[..], [request] if request.contains("; approve its replacement")), "{notices:#?}");
}

#[test]
fn a_new_boot_disk_gets_its_partitions_even_if_the_other_disk_fails_too() {
    let Messages { notices, .. } = play(&format!(
        "{BOOT_MIRROR}after handed-over 1m technician swaps pve2\nafter handed-over 1m hardware pve2 zfs faults B2\nuntil 20m\n"
    ));
    let steps: Vec<_> = notices.iter().filter(|notice| notice.contains("zpool replace")).collect();
    assert!(!steps.is_empty() && steps.iter().all(|step| step.contains("sgdisk")), "{notices:#?}");
}
