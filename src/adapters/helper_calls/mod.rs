//! How a request reaches pitlane's scripts on the members. The adapters for the helper, Ceph and BMCs share it.

mod error;
mod member_order;
mod shared_connections;
mod ssh;
mod verb;

pub(crate) use error::HelperError;
pub(crate) use member_order::MemberOrder;
pub use shared_connections::SharedConnections;
pub(crate) use ssh::is_safe_as_argument;
pub use ssh::{HelperConfig, HelperMember};
pub(crate) use verb::{ArmingRequest, HelperVerb};
