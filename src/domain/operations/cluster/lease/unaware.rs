//! Finds out which sites do not know of a change, and may go on deciding logins without it.

use futures::future::join_all;
use watchword_admin_kit::Caller;
use watchword_api::{self as api, Declaration, Operation, UnawareSite};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;

use super::view::{now, site_of};
use crate::cluster::per_node::has_caught_up;

/// The sites that do not know of the change that `operation` has just made. It is empty if such a
/// change cannot shut anybody out.
///
/// Each deputy is asked, because it takes some seconds until a cut shows otherwise.
#[compiled_here]
pub async fn unaware_sites(caller: &Caller, operation: &Declaration) -> Vec<UnawareSite> {
    if !may_shut_out(operation) {
        return Vec::new();
    }
    let (running, lost_until) = caller.cluster.look(|state| {
        let (leases, now) = (state.leases(), now(state));
        let running = leases.iter().filter(|(_, lease)| lease.is_running(now));
        let running = running.map(|(deputy, it)| (deputy, site_of(state, deputy), it.until));
        (running.collect::<Vec<_>>(), leases.lost_until(now))
    });
    let answers = join_all(running.iter().map(|(deputy, ..)| has_caught_up(caller, *deputy))).await;
    let unaware = running.into_iter().zip(answers).filter(|(_, has_caught_up)| !has_caught_up);
    let unaware = unaware.map(|((_, site, until), _)| (Some(site), until));
    let all = unaware.chain(lost_until.map(|until| (None, until)));
    all.map(|(site, until)| UnawareSite { site, until: rfc3339(until) }).collect()
}

/// Whether `operation` may change something that a deputy's decisions depend on.
fn may_shut_out(operation: &Declaration) -> bool {
    use Permission::{EditClients, EditDirectories, EditSettings, EditUsers, HelpUsers};
    matches!(
        operation.needs(),
        Some(HelpUsers | EditUsers | EditClients | EditDirectories | EditSettings)
    ) || [api::AllowAlone::DECLARATION.name, api::ForbidAlone::DECLARATION.name]
        .contains(&operation.name)
}
