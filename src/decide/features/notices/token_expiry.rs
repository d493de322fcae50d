//! The notices that the Proxmox API token is about to expire: one some weeks ahead, and one some days ahead.

use pitlane_model::need::NoticeKind;
use pitlane_model::observed::token_expiry::TokenExpiryStage;
use pitlane_model::state::TurnDecision;

use super::text::notice_text;
use super::{NoticeDraft, add_notice};
use crate::view::DecisionView;

pub(super) fn add_token_expiry_notice(view: &DecisionView, decision: &mut TurnDecision) {
    let Some(expiry) = &view.seen.pve.token.expiry else { return };
    let stage = match expiry.stage_at(view.now) {
        Some(TokenExpiryStage::Weeks) => "weeks",
        Some(TokenExpiryStage::Days) => "days",
        None => return,
    };
    let text = notice_text(
        NoticeKind::Tell,
        // The id contains the expiry, so that a renewed token is reported again in its time.
        &format!("token/{}/{stage}", expiry.expires_at),
        expiry.describe_end(view.now),
        "cannot read or change the cluster from then on, even in the middle of a drain.",
        expiry.describe_renewal(),
    );
    add_notice(NoticeDraft::new(text, view), false, view, decision);
}
