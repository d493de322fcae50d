//! Plan B: how each guest comes back when its node or its storage does not. pitlane plans and follows; people run the commands.

mod ask;
mod card;
mod finding;
mod history;
mod losses;
mod outage;
mod rules;
mod text;
mod vendor;
mod view;
mod way;
mod will;

pub use ask::RecoveryAsk;
pub use card::{Card, FoundBackup, LastBackup, ReplicaShown, ReplicaState, RestoreTime};
pub use finding::{CardCounts, Colour, Finding, FindingKind};
pub use history::{GuestHistory, KnownGuest};
pub use losses::{LostDisk, RecoveryLosses};
pub use outage::{GuestOutcome, LineEnd, Outage, PlanLine};
pub use rules::{DeclaredRate, RecoveryRules};
pub use vendor::{VendorCase, VendorEntry};
pub use view::{
    Advice, GuestCard, LineState, LineView, RecoveryPlan, RecoveryQuery, RecoveryView, TrialPlan, Witness,
};
pub use way::{DataState, Doubt, Way, WayBack};
pub use will::{BackupCopy, ClusterSetup, Trial, Will, Wills};
