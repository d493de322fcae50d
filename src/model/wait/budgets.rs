//! How much may be out at once, how often, and at which hour.

use crate::calendar::CalendarClosure;

macro_rules! budgets {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    NodesOut { out: Vec<NodeName>, max: u32 }
        says("already out: {} (at most {max} at once)", words::format_list(out))
        help("wait until it is back, or raise the budget; members that are meant to be off go into budgets.spare_nodes");
    SharedBudgetSpent { budget: BudgetName, out: Vec<(ClusterName, NodeName)>, max: u32 }
        says(
            "budget {budget}: already out: {} (at most {max} at once)",
            words::format_list(out.iter().map(|(cluster, node)| format!("{node} of {cluster}")))
        )
        help("wait until it is back, or raise the budget");
    DomainOut { domain: String, out: NodeName }
        says("{out} of the same failure domain {domain} is out")
        help("wait until it is back, or raise the budget");
    /// Two could begin in one turn: nothing was planned with the other one gone.
    OneByOne { first: NodeName }
        says("{first} begins in this turn, and one begins after the other")
        help("nothing, the next turn decides");
    /// Neither looked at in full nor planned: no node may leave, and so many wait longer.
    Queued { before: usize }
        says("{} before it", words::format_count(*before, "case"))
        help("nothing, it is judged when a node may leave; pitlane check NODE judges it now");
    DrainsToday { count: u32, max: u32 }
        says("{} in the last 24 hours (at most {max})", words::format_count(*count as usize, "drain"))
        help("wait, or raise budgets.drains_per_day_max");
    /// Alarms took this node out so often already.
    AttemptsSpent { node: NodeName, count: u32, max: u32, within: Period }
        says("alarms took {node} out {count} times within {} (at most {max}), and it fails again", format_in_days(*within))
        help("have the part replaced, or pitlane drain {node} --reason …: a person may take it out once more");
    /// Going and coming back take longer than the policy allows, and it says back_out.
    TimeBoxTooShort { needs: Period, within: Period }
        says("going and coming back take about {needs}, and the time box is {within}")
        help("raise respond.time_box, or set on_overrun: tell in the policy");
    /// The calendar is closed now, or not open for as long as the drain takes.
    OutsideWindow { #[serde(flatten)] shut: CalendarClosure }
        about("{}", shut.stable_key())
        says("{shut}")
        help("{}", budgets::open_it(shut));
    /// The hour is unknown.
    ClockUnsure
        says("our clock and the members' do not agree, so nobody can say whether the calendar is open")
        help("mend the clock: chronyc tracking, here and on the members");

    } };
}

pub(super) fn open_it(shut: &CalendarClosure) -> String {
    if shut.opens.is_some() {
        return "nothing, it begins by itself then; to begin sooner, add also_open to the calendar, and pitlane reload"
            .to_owned();
    }
    let which = if shut.needs.is_some() { "a longer window" } else { "a window" };
    format!("give {} {which} (open, also_open), and pitlane reload", shut.calendar)
}
