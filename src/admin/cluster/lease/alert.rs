//! The alerts about sites that are alone, and about what that leaves behind.

use watchword_api::{AlertKind, AlertView, LeaseState, LeaseView, LeasesView};

/// The alerts about one deputy.
pub(crate) fn of_lease(lease: &LeaseView) -> Vec<AlertView> {
    let kind = match lease.state {
        LeaseState::Alone
        | LeaseState::ProbablyAlone
        | LeaseState::OutOfReach
        | LeaseState::Removed => Some(AlertKind::Alone),
        LeaseState::Silent | LeaseState::Lapsed => Some(AlertKind::Deputy),
        // A deputy that has stopped has the alert of a node that is down.
        LeaseState::Ready | LeaseState::NotTaken | LeaseState::Ending => None,
    };
    let alerts = [
        kind.map(|kind| (kind, lease.summary())),
        lease.closed_note().map(|text| (AlertKind::Codes, text)),
        lease.objection_note().map(|text| (AlertKind::Objection, text)),
    ];
    alerts.into_iter().flatten().map(|(kind, text)| kind.about(&lease.site, text)).collect()
}

/// The alerts about all deputies, also those that `recover` or a restore has left behind.
pub(crate) fn of_leases(view: &LeasesView) -> Vec<AlertView> {
    let lost = view.lost_note().map(|text| AlertKind::Codes.about("", text));
    view.leases.iter().flat_map(of_lease).chain(lost).collect()
}
