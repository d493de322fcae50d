//! While the machine is with the technician, and until it is proved to be good.

use super::NOTHING;
use crate::rules::ProofCheck;

macro_rules! technician {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    Technician
        says("the technician has the node")
        help("pitlane done CASE when the work is done");
    DisksWithTechnician { osds: Vec<OsdId> }
        about("{osds:?}")
        says("the technician has {}; the node works on", words::format_osd_ids(osds))
        help("pitlane done CASE when the disk is served");
    HandsOff
        says("called off; the technician has to leave the machine first")
        help("pitlane done CASE --hands-off when nobody works on the machine");
    WorkOrderPending
        says("the work order is not yet written");
    /// Refused or called off by a person in the ticket system.
    WorkOrderCancelled { ticket: TicketRef }
        says("work order {ticket} was cancelled in the ticket system; nobody said that the machine is left alone")
        help("ask who cancelled it; open it again there, or pitlane abort CASE --reason WHY, or pitlane done CASE");
    Unproved { check: ProofCheck, why: String }
        about("{check}")
        says("not proved yet: {why}")
        help("{}", technician::prove(*check));
    Soaking { until: Time }
        about("{until}")
        says("all checks good; watched until {}", format_timestamp(*until));
    LocateStillOn { node: NodeName }
        says("the locate LED of {node} is not yet dark");
    SilenceStillSet { node: NodeName, until: Time }
        says("the silence for {node} in Alertmanager is not yet over; it ends by itself at {}", format_timestamp(*until));
    EffectFails { effect: String, error: String }
        about("{effect}")
        says("{effect} failed: {error}")
        help("{}", technician::mend(effect));

    } };
}

pub(super) fn prove(check: ProofCheck) -> &'static str {
    match check {
        ProofCheck::AlertsClear => "see that Alertmanager answers, and that no alarm of the node fires",
        ProofCheck::SensorsOk => {
            "see to the part, and to whoever reads it; pitlane accept CASE bmc --reason … goes on without a BMC"
        }
        ProofCheck::OsdsUp => {
            "ceph osd tree; bring them up, or make new ones; if fewer are meant: pitlane accept CASE osds --reason …"
        }
        ProofCheck::Inventory => {
            "put the part back, or mend what lists it; if it is meant: pitlane accept CASE PART (or bmc) --reason …"
        }
        ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => NOTHING,
    }
}

pub(super) fn mend(effect: &str) -> &'static str {
    match effect {
        "silence-off" => "see to Alertmanager, or wait: the silence ends by itself",
        _ if effect.starts_with("work-order") => {
            "look at the ticket system; the board has the work order, and pitlane tries again"
        }
        _ if effect.starts_with("locate-off") => {
            "see the log; pitlane accept CASE led --reason … leaves the lamp as it is"
        }
        _ => "see the log; pitlane tries again",
    }
}
