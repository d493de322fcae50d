//! Once the troubles end and people do what pitlane asks, every guest runs and nothing is owed, within a bound.

use pitlane_model::api::views::OwedView;
use pitlane_model::case::{Case, Phase};
use pitlane_model::rules::AutomationMode;
use pitlane_sim::world::{SimActor, SimNodeState};

use super::run::SequenceRun;
use super::{SequenceProperty, judge, people};

/// People look once a minute.
const MINUTES_MAX: u64 = 60;
/// For so long pitlane is left to solve a problem by itself.
const PATIENCE_MINUTES: u64 = 4;

pub(super) async fn check_progress(run: &mut SequenceRun<'_>) -> Result<(), String> {
    // The judge needs this time to see what pitlane says and does about a guest that is down.
    if !judge::guests_down(&run.world()).is_empty() {
        run.run_for(judge::NOTICE_WITHIN.as_secs() + 60).await?;
    }
    run.add_script_comment("the troubles end");
    if run.teller.rules.mode == AutomationMode::Observe {
        run.queue_line("mode approve")?;
    }
    run.end_troubles(|_| true).await?;
    for minute in 1..=MINUTES_MAX {
        repair_nodes_and_storages(run)?;
        run.run_for(60).await?;
        if find_unfinished_work(run).is_none() {
            break;
        }
        people::do_what_pitlane_asks(run).await?;
        if minute.is_multiple_of(PATIENCE_MINUTES) {
            people::provide_named_needs(run).await?;
            people::start_reported_ha_services(run)?;
            people::return_guests_offline(run).await?;
            people::start_reported_guests(run).await?;
            people::reset_reported_nodes(run)?;
            people::answer_stuck_cases(run)?;
        }
    }
    let unfinished = find_unfinished_work(run);
    run.findings.record_check(SequenceProperty::Progress, unfinished.is_none(), || unfinished.unwrap_or_default());
    Ok(())
}

fn repair_nodes_and_storages(run: &mut SequenceRun) -> Result<(), String> {
    let mut lines = Vec::new();
    for (name, node) in &run.world().nodes {
        if node.state == (SimNodeState::Off { clean: false }) {
            lines.push(format!("boots {name}"));
        }
        let inactive = node.storages.iter().filter(|(_, storage)| storage.inactive);
        lines.extend(inactive.map(|(storage, _)| format!("storage {storage} works on {name}")));
    }
    lines.iter().try_for_each(|line| run.queue_line(line))
}

fn find_unfinished_work(run: &SequenceRun) -> Option<String> {
    let state = &run.turn_snapshot().state;
    let world = run.world();
    let is_settled = |case: &Case| match case.phase {
        // A work order stays open while its work waits for a later date.
        Phase::Preparing { .. } => case.owed.is_settled_except_work_order(),
        _ => case.owed.is_settled(),
    };
    if let Some(case) = state.cases.iter().find(|case| !is_settled(case)) {
        let wait = case.wait.as_ref().map_or("nothing", |wait| wait.name());
        return Some(format!("a case is {} and waits for {wait}: {:?}", case.phase.name(), case.wait));
    }
    if let Some(id) = judge::guests_down(&world).first() {
        return Some(format!("guest {id} stays down: {}", judge::describe_guest(&world, *id)));
    }
    if let Some((id, node)) = world.guests_running_twice().first_key_value() {
        return Some(format!("guest {id} still runs twice, also on {node}"));
    }
    let noout = world.ceph.iter().flat_map(|ceph| ceph.host_noout.values());
    if world.ha.maintenance_by.values().chain(noout).any(|(by, _)| *by == SimActor::Pitlane) {
        return Some("HA maintenance or noout stays set".to_owned());
    }
    if world.ha.is_left_disarmed_by_pitlane() {
        return Some("HA stays disarmed".to_owned());
    }
    if !world.test_copy_ids().is_empty() || world.restore_script.has_running_job() {
        return Some("a test copy or a restore job is left".to_owned());
    }
    let owed = OwedView::list_for(&[], &state.test_ledger.copies, &state.outages);
    owed.first().map(|debt| format!("a restore's debt is left: {:?}", debt.shell))
}
