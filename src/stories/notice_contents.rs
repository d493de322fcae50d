//! What every notice of every story must contain. The stories cause all kinds of notice that the loop sends, so a new
//! kind fails here until it links to its page.

use pitlane_model::notice::Notice;

/// # Panics
/// The notice links to the wrong page, or does not say what to do and what it is about.
pub(crate) fn assert_linked_and_explained(notice: &Notice) {
    let id = notice.id.0.as_str();
    let link = notice.link(Some("")).unwrap_or_default();
    let parts: Vec<&str> = id.split('/').collect();
    let node = notice.node.as_ref().map_or("", |node| node.as_str());
    let expected = match (parts[0], notice.case) {
        // A round's stuck node is dealt with on the round's page.
        (_, Some(_)) if link.starts_with("/rounds/") && notice.title.starts_with("rolling update ") => link.clone(),
        (_, Some(case)) => format!("/cases/{case}"),
        ("round", _) => format!("/rounds/{}", parts[1]),
        ("schedule", _) => "/schedules".to_owned(),
        ("fault" | "bmc-refused" | "bmc-silent", _) => format!("/nodes/{node}"),
        ("outage" | "old-disks" | "never-off", _) => format!("/recovery/{node}"),
        ("red-cards" | "trial" | "restore-test" | "test-copy", _) => "/recovery".to_owned(),
        ("cluster-stop" | "watch", _) => "/".to_owned(),
        ("storm" | "blind" | "quorum" | "clock" | "backup" | "token" | "access" | "channel" | "configuration", _) => {
            "/".to_owned()
        }
        _ => panic!("{id} is a new kind of notice; say here to which page it links"),
    };
    assert_eq!(link, expected, "the link of {id}");

    let is_hash = |word: &str| word.len() == 12 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let after_plan = notice.title.split("plan ").skip(1);
    assert!(
        !after_plan.filter_map(|rest| rest.get(..12)).any(is_hash),
        "{id} has a hash in its title: {}",
        notice.title
    );
    let start = format!("{}\n\nWhat to do: ", notice.title);
    assert!(notice.body.starts_with(&start), "{id} does not begin with what to do:\n{}", notice.body);

    let mut labels = Vec::new();
    if notice.case.is_some() || parts[0] == "round" {
        labels.push("Reason");
    }
    let asks_for_approval = ["pitlane approve", "pitlane update approve"].iter().any(|how| notice.body.contains(how));
    if asks_for_approval && (parts[0] == "round" || parts[1].starts_with("approve-")) {
        labels.extend(["Date", "Effect"]);
    }
    let updated_no_node = [": 0 of ", "nothing to do"].iter().any(|words| notice.title.contains(words));
    if parts[0] == "round" && notice.title.contains(" is over: ") && !updated_no_node {
        labels.extend(["Duration", "Guests"]);
    }
    for label in labels {
        assert!(notice.body.contains(&format!("\n{label}: ")), "{id} has no line {label:?}:\n{}", notice.body);
    }
}
