//! The date of planned work, and the customers' answers.

use crate::ids::GuestId;
use crate::words::{format_count, format_guest_ids, format_list};

macro_rules! customers {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    Scheduled { begins: Time }
        about("{begins}")
        says("the work is planned for {}", format_timestamp(*begins));
    DateMissed { node: NodeName, begins: Time }
        about("{begins}")
        says("the work could not begin at {}, and has no new date", format_timestamp(*begins))
        help("pitlane drain {node} --at TIME, or pitlane abort CASE --reason WHY");
    CustomersNotAsked { node: NodeName, customers: usize, unowned: Vec<GuestId> }
        about("{customers}/{}", unowned.len())
        says("the work is not announced, and concerns {}", customers::concerned(*customers, unowned))
        help("pitlane drain {node} --at TIME announces it; if it cannot wait: pitlane proceed CASE --emergency --reason WHY");
    CustomersObject { node: NodeName, objections: usize, calls: usize }
        about("{objections}/{calls}")
        says("{}", customers::wishes(*objections, *calls))
        help("pitlane customers calls CASE lists them; write down what they say, or move it: pitlane drain {node} --at TIME");
    /// `needed`: those whose answer no operator can waive. `due`: the date has come.
    CustomersSilent { customers: usize, needed: usize, due: bool }
        about("{customers}/{needed}/{due}")
        says(
            "{}no answer from {}",
            if *due { "the work cannot begin: " } else { "" },
            words::format_count(*customers, "customer")
        )
        help(
            "pitlane customers calls CASE lists them; write down what they say{}",
            if *needed == 0 { ", or go on without: pitlane proceed CASE --reason WHY" } else { "" }
        );
    HarmNotAnnounced { guests: Vec<GuestId> }
        about("{}", words::format_list(guests))
        says("the new plan interrupts {}, which was not announced", words::format_guest_ids(guests))
        help("pitlane proceed CASE --emergency --reason WHY, or pitlane abort CASE --reason WHY");
    OwnerUnknown { guests: Vec<GuestId> }
        about("{}", words::format_list(guests))
        says("no owner is known of {}, which the work interrupts", words::format_guest_ids(guests))
        help("name the owner (docs/CUSTOMERS.md); or, unless customers.unowned is wait: pitlane proceed CASE --reason WHY");

    } };
}

pub(super) fn concerned(customers: usize, unowned: &[GuestId]) -> String {
    let unowned = (!unowned.is_empty()).then(|| format!("{} without a known owner", format_guest_ids(unowned)));
    format_list((customers > 0).then(|| format_count(customers, "customer")).into_iter().chain(unowned))
}

pub(super) fn wishes(objections: usize, calls: usize) -> String {
    let wishes = [(objections, "another time"), (calls, "a call")].into_iter().filter(|(n, _)| *n > 0);
    format_list(wishes.map(|(n, what)| format!("{} asked for {what}", format_count(n, "customer"))))
}
