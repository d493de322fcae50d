//! Places the guests of a drain. If one has no room, guests of other nodes may move aside.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rules::Policy;
use pitlane_model::wait::Wait;

use crate::rules::consent::is_reviewed_by_person;
use crate::rules::planner_input::{GuestPlacement, PlacementRequest, place_guests};
use crate::rules::residents::{choose_guests_that_might_make_room, guests_movable_to_make_room, guests_wanting_room};
use crate::rules::target_risks::list_move_risks;
use crate::view::DecisionView;

pub(super) struct GuestPlacer<'a> {
    pub node: &'a NodeName,
    pub case: Option<&'a Case>,
    pub policy: &'a Policy,
    pub view: &'a DecisionView<'a>,
    /// A running drain moves no further guest aside.
    pub is_first_plan: bool,
}

pub(super) struct PlacedGuests {
    /// The request, with the guests that may move aside.
    pub request: PlacementRequest,
    pub placement: GuestPlacement,
    /// Guests on other nodes that might make room, and whose details have not been read yet.
    pub guests_to_read: BTreeSet<GuestId>,
}

impl GuestPlacer<'_> {
    /// # Errors
    /// Something that the planner needs is not observed.
    pub(super) fn place(&self, mut request: PlacementRequest) -> Result<PlacedGuests, Wait> {
        let Self { node, case, policy, view, is_first_plan } = *self;
        let mut placement = place_guests(&request, view)?;
        let mut guests_to_read = choose_guests_that_might_make_room(node, &placement, view)?;

        // Guests that may make room count with their real use, also if they stay. That could spoil a plan that fits.
        if is_first_plan && !guests_wanting_room(&placement, view).is_empty() {
            let is_reviewed = is_reviewed_by_person(case, policy, view.rules);
            request.residents = guests_movable_to_make_room(node, &guests_to_read, policy, is_reviewed, view)?;
            self.keep_residents_off_doubtful_nodes(&mut request)?;
            if !request.residents.is_empty() {
                placement = place_guests(&request, view)?;
            }
        }

        let lacks_room = !guests_wanting_room(&placement, view).is_empty();
        guests_to_read.retain(|id| lacks_room && view.guest_detail(*id).is_err());
        Ok(PlacedGuests { request, placement, guests_to_read })
    }

    /// A guest that has nothing to do with the drain is put at no risk for it.
    fn keep_residents_off_doubtful_nodes(&self, request: &mut PlacementRequest) -> Result<(), Wait> {
        for id in request.residents.keys() {
            let home = &self.view.listed_guest(*id)?.node;
            let others = self.view.cluster()?.nodes.keys().filter(|node| *node != home);
            for risk in list_move_risks(*id, others, self.node, self.view)? {
                request.lost.entry(*id).or_default().insert(risk.node, format!("it {}", risk.why));
            }
        }
        Ok(())
    }
}
