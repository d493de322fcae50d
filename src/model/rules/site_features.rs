//! Which of the optional parts of pitlane a site uses. Messages and pages mention only those.

use serde::{Deserialize, Serialize};

use super::Rules;
use crate::text::words::format_list;

/// It only chooses words, and never decides what pitlane does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteFeatures {
    pub customers: bool,
    pub status_page: bool,
    /// People other than the operators do the work on the servers.
    pub technicians: bool,
}

impl SiteFeatures {
    pub const NONE: Self = Self { customers: false, status_page: false, technicians: false };

    /// Whether anybody outside is told of maintenance and outages.
    pub fn has_audience(self) -> bool {
        self.customers || self.status_page
    }

    /// A vendor's ticket needs no configuration. It is offered where others wait for the repair, or do it.
    pub fn has_vendor_tickets(self) -> bool {
        self.has_audience() || self.technicians
    }

    /// What beginning a recovery does, as the predicate of a sentence.
    pub fn describe_recovery_start(self) -> String {
        let effects = [
            (true, "opens the case"),
            (self.customers, "notifies customers"),
            (self.status_page, "updates the status page"),
        ];
        format_list(effects.into_iter().filter(|(applies, _)| *applies).map(|(_, effect)| effect))
    }
}

impl Rules {
    pub fn site_features(&self) -> SiteFeatures {
        SiteFeatures {
            customers: self.customers.is_some(),
            status_page: self.public,
            technicians: self.has_technicians,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_start_of_a_recovery_names_only_what_the_site_has() {
        assert_eq!(SiteFeatures::NONE.describe_recovery_start(), "opens the case");
        let provider = SiteFeatures { customers: true, status_page: true, technicians: true };
        assert_eq!(
            provider.describe_recovery_start(),
            "opens the case, notifies customers and updates the status page"
        );
    }
}
