//! Shows pitlane's messages on a page: guests with their names, and times and durations as the rest of the page has them.

use pitlane_model::message::{Message, Span};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::{Period, Time};

use super::{formatting, words};

/// The most characters of a message from pitlane.
const MESSAGE_MAX: usize = 600;

/// A message that is part of a sentence: an instant becomes `14:05`, and a duration `5 min 21 s`.
pub(crate) fn format_phrase(now: Time, message: &Message) -> String {
    rewrite_spans(message, None, |at| formatting::format_time(now, at)).into()
}

/// Like [`format_phrase`], for a log entry. In an entry of another day, a bare `22:00` would be read as a time of that
/// day, so every time has its date.
pub(crate) fn format_log_entry(now: Time, written_at: Time, message: &Message) -> String {
    if formatting::is_same_day(now, written_at) { format_phrase(now, message) } else { format_with_dates(message) }
}

pub(crate) fn format_with_dates(message: &Message) -> String {
    rewrite_spans(message, None, formatting::format_day_and_time).into()
}

/// Like [`format_phrase`], as one line with a capital letter. With `cluster`, each guest has its name: `405 (cache4)`.
pub(crate) fn format_sentence(message: &Message, cluster: Option<&ClusterSnapshot>, now: Time) -> String {
    format_advice(&rewrite_spans(message, cluster, |at| formatting::format_time(now, at)))
}

/// One line with a capital letter, unless it begins with a name or a command. Durations stay as one types them.
pub(crate) fn format_advice(message: &Message) -> String {
    words::truncate_line(&message.to_one_line().rewrite_first_text(words::capitalize_plain_word), MESSAGE_MAX)
}

fn rewrite_spans(
    message: &Message,
    cluster: Option<&ClusterSnapshot>,
    format_instant: impl Fn(Time) -> String,
) -> Message {
    message.rewrite_parts(|span, _| match span {
        Span::Guest { id } => Some(format!("{id} ({})", join_into_one_line(&cluster?.guests.get(id)?.name))),
        Span::Instant { at } => Some(format_instant(*at)),
        Span::Duration { period } if period.0.subsec_nanos() > 0 => None,
        // The period may be a loss of data, which must not be rounded down to days.
        Span::Duration { period } if *period > Period::hours(48) => Some(formatting::format_period(*period)),
        Span::Duration { period } => Some(formatting::format_duration(period.0.as_secs())),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::NodeName;
    use pitlane_model::message::message;

    use super::*;

    fn instant(text: &str) -> Time {
        text.parse().expect(text)
    }

    #[test]
    fn instants_and_durations_are_written_for_people() {
        let now = instant("2026-01-01T12:00:00Z");
        let loss = Period::mins(53 * 60 + 11);
        let text = format_phrase(now, &message!("since {now} ({}), loses {loss}", Period::secs(321)));
        let at = formatting::format_time_of_day(now);
        assert_eq!(text.replace('\u{a0}', " "), format!("since {at} (5 min 21 s), loses 2 days 5 h 11 min"));
    }

    #[test]
    fn an_older_log_entry_names_the_day_of_a_time_that_is_today() {
        let now = instant("2027-01-12T12:00:00Z");
        let entry = message!("gets the date {now}");
        assert!(format_log_entry(now, instant("2027-01-05T12:00:00Z"), &entry).contains(" Jan "));
        assert_eq!(
            format_log_entry(now, now, &entry),
            format!("gets the date {}", formatting::format_time_of_day(now))
        );
    }

    #[tokio::test]
    async fn a_guest_gets_its_name_and_text_from_outside_stays() {
        let mut fixture = crate::tests::fakes::web_fixture();
        fixture.set_all_untrusted_text("web1");
        let snapshot = fixture.app.last_turn.borrow().clone();
        let cluster = snapshot.observed.pve.first.last_value().expect("a cluster");
        let (id, guest) = cluster.guests.iter().next().expect("a guest");
        for note in ["vm5s", "3d", "pitlane status", "2027-01-12T12:00:00Z", format!("guest {id}").as_str()] {
            let text = format_sentence(&message!("guest {id} waits: {note}"), Some(cluster), Time::UNIX_EPOCH);
            assert_eq!(text, format!("Guest {id} ({}) waits: {note}", guest.name));
        }
    }

    #[test]
    fn names_and_commands_get_no_capital_letter() {
        let node = NodeName::from("alpha");
        for text in [message!("{node} is off"), message!("[$ rm stop]"), message!("[pitlane resume]")] {
            assert_eq!(text, format_advice(&text));
        }
    }
}
