//! What people are called for, what they say, and pitlane itself.

macro_rules! people {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    Paged { fault: FaultKey, nobody: bool }
        says("{}: {fault}.", people::called(*nobody));
    Recorded { fault: FaultKey }
        says("Recorded: {fault}. Nothing is done about it.");
    Storm { class: String, nodes: BTreeSet<NodeName>, nobody: bool }
        says(
            "{}: {class} on {} at once looks like a room or a feed; none is drained for it.",
            people::called(*nobody),
            format_list(nodes)
        );
    Blind { span: Period, nobody: bool }
        says("{}: the cluster has not been seen for {span}.", people::called(*nobody));
    ChannelSilent { channel: ChannelName, error: String }
        says("Notices do not reach {channel}: {error}. It is tried on and on.");
    BackupFails { error: String }
        says("Our own store could not be copied: {error}. It is tried on and on.");
    WouldNotify { urgency: NoticeUrgency, title: String }
        says(
            "Would {}: {title}; mode observe sends nothing.",
            if *urgency == NoticeUrgency::Page { "call a person" } else { "tell people" }
        );

    Remark { by: Person, text: String }
        says("{by} notes: {text}");
    /// Somebody at the machine needs an answer.
    Calls { by: Person, text: String }
        says("{by} calls for a person: {text}");
    Refused { by: Person, why: String }
        says("A request by {by} is refused: {why}.");
    Paused { by: Person, reason: String }
        says("{by} pulls the kill switch{}. Nothing new is begun.", reason_suffix(reason));
    Resumed { by: Person }
        says("{by} releases the kill switch.");
    /// Seconds; negative: back.
    ClockJumped { secs: i64 }
        says(
            "Our own clock jumped {} by {}: what was watched until now is watched anew.",
            if *secs < 0 { "back" } else { "forward" },
            Period::secs(secs.unsigned_abs())
        );
    /// Seconds by which it is ahead; negative: behind.
    MachineClockWrong { secs: i64 }
        says(
            "This machine's clock is {}. pitlane keeps the members' time, and begins no work that has a date or a calendar.",
            people::clock_error(*secs)
        );
    MachineClockRight
        says("This machine's clock agrees with the members' again.");

    } };
}

pub(super) fn called(nobody: bool) -> &'static str {
    if nobody { "Nobody is called, for notify.page is empty" } else { "A person is called" }
}

/// `2h ahead`. Beyond an hour the seconds are noise from the measurement.
pub fn clock_error(secs: i64) -> String {
    let size = secs.unsigned_abs();
    let size = if size < 3570 { size } else { size.saturating_add(30) / 60 * 60 };
    format!("{} {}", crate::time::Period::secs(size), if secs < 0 { "behind" } else { "ahead" })
}
