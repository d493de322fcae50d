//! The ways by which a site's technicians and operators reach each other. Work orders name only those that exist.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkOrderRules {
    /// The phone number that a technician calls for help.
    pub phone: Option<String>,
    /// Whether work orders have the link to their job sheet.
    pub has_sheet_link: bool,
    /// Whether work orders also go to a ticket system or a mailbox.
    pub has_ticket_system: bool,
}
