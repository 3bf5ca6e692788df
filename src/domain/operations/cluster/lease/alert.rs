//! The alerts about sites that are alone, and about what that leaves behind.

use watchword_api::{Advice, AlertCode, AlertView, LeaseState, LeaseView, LeasesView};

/// The alerts about one deputy.
pub fn of_lease(lease: &LeaseView) -> Vec<AlertView> {
    let code = match lease.state {
        LeaseState::Alone
        | LeaseState::ProbablyAlone
        | LeaseState::OutOfReach
        | LeaseState::Removed => Some(AlertCode::SiteOffline),
        LeaseState::Silent | LeaseState::Lapsed => Some(AlertCode::DeputyUnavailable),
        // A deputy that has stopped has the alert of a node that is down.
        LeaseState::Ready | LeaseState::NotTaken | LeaseState::Ending => None,
    };
    let alerts = [
        code.map(|code| (code, Advice { text: lease.summary(), remedy: lease.remedy() })),
        lease.closed_note().map(|text| (AlertCode::PasscodesRestricted, text.into())),
        lease.objection_note().map(|advice| (AlertCode::OfflineConflict, advice)),
    ];
    alerts.into_iter().flatten().map(|(code, advice)| code.about(&lease.site, advice)).collect()
}

/// The alerts about all deputies, also those that `recover` or a restore has left behind.
pub fn of_leases(view: &LeasesView) -> Vec<AlertView> {
    let lost = view.lost_note().map(|text| AlertCode::PasscodesRestricted.about("", text));
    view.leases.iter().flat_map(of_lease).chain(lost).collect()
}
