//! `pitlane calls`: what this program can say to other systems, for whoever audits it or writes its roles.

use pitlane_model::reach::Call;

use super::Say;
use super::screen::{as_lines, table};

pub fn run(calls: &[Call], say: Say) {
    say.print(&calls, || text(calls));
}

fn text(calls: &[Call]) -> String {
    let mut rows = table(["system", "effect", "call", "needs"]);
    for call in calls {
        let what = format!("{} {}", call.method, call.path);
        rows.add_row([call.system.to_string(), call.effect.to_string(), what, call.needs.clone()]);
    }
    as_lines(rows)
}
