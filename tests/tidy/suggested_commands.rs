//! A command that pitlane suggests is written as `[pitlane …]` in `message!`, so that it gets the typed options.

use regex::Regex;

use super::{find_files, read_file, relative_path, repo_root};

/// Help texts, examples, printed files, and the bodies of notices and work orders.
const PLAIN_TEXTS: [&str; 10] = [
    "src/cli/args",
    "src/cli/complete.rs",
    "src/cli/discover.rs",
    "src/cli/files.rs",
    "notices",
    "src/decide/features/cases/effects/holds/work_order",
    "src/decide/features/recovery/printed/disk_report.rs",
    "src/decide/features/recovery/failback/events.rs",
    "src/decide/features/recovery/readiness/red_cards.rs",
    "src/decide/features/status_page/reminders.rs",
];

/// Files whose sentences are stored, or reach the reader as a `String`. Their commands do not get the typed options.
const UNTYPED_SENTENCES: [&str; 16] = [
    "src/decide/rules/approval/mod.rs",
    "src/decide/gate/locks.rs",
    "src/decide/rules/targets/faults.rs",
    "src/decide/rules/targets/lost_storage.rs",
    "src/decide/features/recovery/restore_tests/",
    "src/decide/features/recovery/outage/never_off.rs",
    "src/decide/features/recovery/plan/restore_planner",
    "src/decide/features/rounds/obstacles.rs",
    "src/decide/features/rounds/planning.rs",
    "src/model/api/hardware/gaps.rs",
    "src/model/api/hardware/ignore_entries.rs",
    "src/model/api/patches.rs",
    "src/model/rules/rounds/file.rs",
    "src/model/rules/rounds/schedule/mistakes.rs",
    "src/model/status_page/draft.rs",
    "src/model/status_page/withdrawal.rs",
];

const COMMANDS: &str = "accept|alerts|answer|approve|audit|cancel|cases|check|config|conversation|customers|demo|doctor|\
    done|drain|explain|hardware|heal|init|news|note|owed|pause|post|proceed|recovery|reload|report|resume|retry|show|\
    status|store|token|update";

#[test]
fn no_command_is_written_into_a_plain_string() {
    let command = Regex::new(&format!(r"(\[|[lL]ets? )?pitlane ({COMMANDS})\b")).expect("a pattern");
    let mut violations = Vec::new();
    for layer in ["model", "decide", "cli"] {
        for path in find_files(&repo_root().join("src").join(layer), &[".rs"]) {
            let name = relative_path(&path);
            let is_test = name.ends_with("tests.rs") && !name.ends_with("restore_tests.rs") || name.contains("/tests/");
            if is_test || PLAIN_TEXTS.iter().chain(&UNTYPED_SENTENCES).any(|exempt| name.contains(exempt)) {
                continue;
            }
            let text = read_file(&path);
            let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            for (index, line) in code.lines().enumerate().filter(|(_, line)| !line.trim_start().starts_with("//")) {
                if command.captures_iter(line).any(|found| found.get(1).is_none()) {
                    violations.push(format!("{name}:{}: {}", index + 1, line.trim()));
                }
            }
        }
    }
    assert!(violations.is_empty(), "write message!(\"… [pitlane …]\"):\n{}", violations.join("\n"));
}
