//! A case begins: who opened it, and whether its alarm is believed.

macro_rules! opening {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    AlarmOpened { node: NodeName, fault: FaultKey }
        says("An alarm opens a case for {node}: {fault}.");
    PersonOpened { node: NodeName, by: Person, reason: String }
        says("{by} opens a case for {node}{}.", reason_suffix(reason));
    /// Asked for what an alarm had opened already.
    PersonJoined { by: Person, reason: String }
        says("{by} asks for the drain too{}.", reason_suffix(reason));
    FaultJoined { fault: FaultKey }
        says("Another alarm joins the case: {fault}.");
    Steady { fault: FaultKey, spell: Period }
        says("Believed: {fault} has been failing for {spell}.");
    Flapping { fault: FaultKey, episodes: u32, within: Period }
        says("Believed: {fault} failed {episodes} times within {within}.");
    FalseAlarm { reading: String }
        says("A false alarm: quiet, and the sensor reads good ({reading}).");
    /// Served before, and failing again. `enough`: it is to be replaced.
    CameAgain { fault: FaultKey, times: u32, within: Period, cases: Vec<CaseId>, enough: bool }
        says(
            "{fault} fails again: {times} times within {}, and was served in {}{}.",
            format_in_days(*within),
            format_list(cases.iter().map(|case| format!("case {case}"))),
            if *enough { "; the work order asks for replacement" } else { "" }
        );

    } };
}
