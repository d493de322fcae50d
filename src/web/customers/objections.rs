//! Customers' open objections with their names, for the pages and the API.

use pitlane_model::ids::CaseId;
use pitlane_model::node_state::CustomerObjection;
use pitlane_model::roles::AccessRight;

use crate::WebState;
use crate::auth::Caller;

/// Returns the case's open objections, or none if the caller may not see customer data. A customer list that cannot be
/// read hides no objection: the customers are then named by their IDs.
pub(crate) async fn load_objections(web_state: &WebState, caller: &Caller, case: CaseId) -> Vec<CustomerObjection> {
    if !caller.role.has_right(AccessRight::Approve) {
        return Vec::new();
    }
    let state = web_state.last_turn.borrow().state.clone();
    let mut objections = state.open_objections(case);
    if !objections.is_empty()
        && let Ok(mailing) = web_state.require_letter_ports()
        && let Ok(list) = mailing.customers.load_customers().await
    {
        for objection in &mut objections {
            if let Some(customer) = list.customers.get(&objection.customer) {
                objection.name.clone_from(&customer.name);
            }
        }
    }
    objections
}
