//! Every form of an `expect` line can be true and can be false, and the final audit fails a story.

use pitlane_stories::harness::{PlayedStory, play_story};
use pitlane_stories::script::parse_story_script;

const CLUSTER: &str = "nodes 3\nvm 101 on pve2\nmode act\n";

fn play(script: &str) -> PlayedStory {
    play_story(&parse_story_script(script).expect("a script")).expect("the story ends")
}

fn check(story: &PlayedStory, claim: &str) -> Result<(), String> {
    parse_story_script(&format!("expect {claim}"))?.claims[0].check(&story.facts)
}

/// Each line of the table has a true claim, `|`, and a false one.
fn assert_true_and_false(story: &PlayedStory, table: &str) {
    let is_judged_wrongly = |line: &&str| {
        let (true_claim, false_claim) = line.split_once('|').expect("two claims");
        check(story, true_claim).is_err() || !check(story, false_claim).is_err_and(|why| why.contains("is false"))
    };
    let wrong: Vec<&str> = table.lines().filter(is_judged_wrongly).collect();
    assert!(wrong.is_empty(), "{wrong:#?}\n{}", story.history);
}

fn play_drain_with_second_failure() -> PlayedStory {
    play(
        r#"nodes 5
        vm 101 on pve2 ha
        ct 102 on pve2
        vm 103 on pve5
        mode act
        channels pager mail
        at 30s check pve2
        at 1m types "pitlane drain pve2 --yes"
        at 5m types "pitlane heal 9"
        at 6m page pve2
        at 10m dies pve5
        until 15m"#,
    )
}

#[test]
fn every_form_can_be_true_and_false() {
    assert_true_and_false(
        &play_drain_with_second_failure(),
        r#"guest 101 runs on pve1 | guest 101 runs on pve2
        guest 103 is stopped on pve5 | guest 103 runs on pve5
        case 1 is handed-over | case 1 is closed
        case 1 waits second-failure | case 1 waits osds-down
        request 2 refused | request 1 refused
        request 1 accepted | request 3 accepted
        held maintenance on pve2 | held noout on pve2
        held maintenance on pve2 | nothing held
        migrate 101 | guests as before
        never migrate 101 to pve5 | never migrate 101 to pve1
        migrate any from pve2 2 | migrate any from pve1
        did maintenance_on 1 | did maintenance_on 2
        never did migrate on=103 | never did migrate on=102
        never did anything before 1m | never did anything after 1m
        paged within 4m of "dies pve5" | paged within 4m of "check pve2"
        told case=1 | told about no-such-notice
        journal arrived guest=101 | journal arrived guest=103
        never journal closed | never journal handed-over
        journal handed-over after migrate 101 | journal handed-over before migrate 101
        waits second-failure | waits second-failure before "dies pve5"
        never warned osds-down | warned second-failure
        shown yes | shown no
        shown safe | shown unsafe
        says "pve2" | says "pve9""#,
    );
    assert_true_and_false(&play(&format!("{CLUSTER}until 1m")), "cases 0 | cases 1\nguests as before | did anything");
    assert_true_and_false(
        &play(include_str!("../rounds/working/round-stopped-guest-starts-at-boot.story")),
        "round 1 is finished | round 1 is open\nrounds 1 | rounds 0\nnothing held | did reboot 0",
    );
    assert_true_and_false(
        &play(
            "nodes 3\ncluster-stop allowed\nvm 101 on pve1 ha noboot\nat 10s ask cluster stop power-off\n\
             after cluster-stopped 1s power returns pve1 pve2\nuntil 6m",
        ),
        "cluster is stopped | cluster is started
        cluster waits node-rebooted | cluster waits nodes-missing
        ha is disarmed | ha is armed
        node pve3 is off | node pve1 is off",
    );
}

#[test]
fn a_claim_that_cannot_be_false_is_an_error() {
    let story = play(&format!("{CLUSTER}until 1m"));
    for (claim, error) in [
        ("never migrate 999", "is unknown"),
        ("never migrate 101 to pve9", "is unknown"),
        ("never did rebot", "is unknown"),
        ("did rebot 0", "is unknown"),
        ("never did migrate on=pve2", "is unknown"),
        ("never journal handed-out", "is unknown"),
        ("never journal handed-over guest=101", "is unknown"),
        ("never journal closed ending=lost", "is unknown"),
        ("never waits third-failure", "is unknown"),
        ("never paged case=1", "is unknown"),
        ("never shown maybe", "is unknown"),
        ("never says \"all is well\"", "is unknown"),
        ("never migrate 101 after \"dies pve2\"", "never came"),
        ("never paged", "no channels"),
        ("never warned anything", "no answer"),
        ("never shown safe", "no answer"),
        ("never migrate 101 after 2h", "never came"),
        ("never guest 101 runs on pve1", "no such claim"),
        ("never paged twice", "is not KEY=VALUE"),
        ("", "expect what?"),
    ] {
        let result = check(&story, claim);
        assert!(result.as_ref().is_err_and(|why| why.contains(error)), "{claim}: {result:?}");
    }
}

#[test]
fn a_false_claim_fails_its_story() {
    let story = play(&format!("{CLUSTER}until 1m\nexpect cases 0\nexpect cases 1"));
    assert_eq!(story.failures, ["expect cases 1: is false, 0 facts match"]);
}

#[test]
fn the_final_audit_finds_a_displaced_guest_unless_a_claim_places_it() {
    let script = include_str!("../cases/abort/retire.story");
    assert_eq!(play(script).failures, [""; 0]);
    let failures = play(&script.replace("expect guest 101", "#")).failures;
    assert!(matches!(&failures[..], [only] if only.starts_with("final audit: guest 101 ")), "{failures:?}");
}
