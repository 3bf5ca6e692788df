//! What must hold at the end of each day. To add a check, write a file and list it here.
//!
//! Every sign-in of an actor is checked too, and so is the [`preview`] of every policy change.
//! [`outage_access`] runs while the directory is down.

mod alerts;
mod configuration_file;
mod effective_access;
mod entitled_users;
pub(super) mod gateways;
mod grants;
pub(super) mod leavers;
pub(super) mod logouts;
pub(super) mod logs;
pub(super) mod outage_access;
pub(super) mod preview;
mod reports;
mod restrictions;
mod state_size;

use super::actor::Step;

pub(super) const ALL: &[Step] = &[
    |company| Box::pin(configuration_file::check(company)),
    |company| Box::pin(effective_access::check(company)),
    |company| Box::pin(entitled_users::check(company)),
    |company| Box::pin(restrictions::check(company)),
    |company| Box::pin(grants::check(company)),
    |company| Box::pin(gateways::check(company)),
    |company| Box::pin(alerts::check(company)),
    |company| Box::pin(state_size::check(company)),
    |company| Box::pin(leavers::check(company)),
    |company| Box::pin(logouts::check(company)),
    |company| Box::pin(logs::check(company)),
    |company| Box::pin(reports::check(company)),
];
