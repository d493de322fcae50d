//! How fast the simulation is, in simulated days per CPU second: `cargo bench --bench simulation`.
//!
//! With `-- --cluster-stop` it measures how long the stop of a large cluster takes in simulated time instead, and with
//! `-- --rolling-update` how long updates take.

mod cluster_stop;
mod own_cpu_time;
mod rolling_update;

use own_cpu_time::cpu_seconds;
use pitlane_stories::harness::play_story;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::{StoryFiles, list_stories};

const CLUSTER: &str = "nodes 3\nceph 2\nvm 101 on pve1\nvm 201 on pve2 ha\nct 301 on pve3\n";

fn main() {
    if std::env::args().any(|argument| argument == "--cluster-stop") {
        return cluster_stop::measure_cluster_stop();
    }
    if std::env::args().any(|argument| argument == "--rolling-update") {
        return rolling_update::measure_rolling_updates();
    }

    println!("| what | simulated days | turns | CPU seconds | days per CPU second | µs a turn |");
    println!("|---|---|---|---|---|---|");
    print_row("nothing happens", &[format!("{CLUSTER}until 30d\n")]);
    print_row("work waits for its date", &[format!("{CLUSTER}at 1m ask plan pve1 in 31d for 1h yes\nuntil 30d\n")]);
    let read_script = |story: StoryFiles| std::fs::read_to_string(story.script_file()).expect("a script");
    print_row("all stories", &list_stories().into_iter().map(read_script).collect::<Vec<_>>());
}

fn print_row(name: &str, scripts: &[String]) {
    let before = cpu_seconds();
    let mut days = 0.0;
    let mut turns = 0;
    for script in scripts {
        let played = play_story(&parse_story_script(script).expect("a valid script")).expect("the story ends");
        days += played.simulated.as_secs_f64() / 86_400.0;
        turns += played.turns;
    }
    let cpu = cpu_seconds() - before;
    println!("| {name} | {days:.0} | {turns} | {cpu:.1} | {:.1} | {:.0} |", days / cpu, cpu * 1e6 / turns as f64);
}
