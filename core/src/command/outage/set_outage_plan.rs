//! Gives a directory an outage plan, or changes it.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::record::plan_subject;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::directory::DirectoryKind;
use crate::id::DirectoryId;
use crate::outage::OutagePlan;
use crate::state::State;

/// Sets the outage plan of a directory. An active emergency may become shorter by this, but never longer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetOutagePlan {
    /// The directory.
    pub directory: DirectoryId,
    /// Its plan.
    pub plan: OutagePlan,
}

impl SetOutagePlan {
    /// The permission that it needs, besides that to edit applications.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for SetOutagePlan {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let directory = self.directory;
        check(state, directory, &self.plan)?;
        let plan = OutagePlan {
            groups: BTreeSet::from_iter(self.plan.groups.iter().copied()).into_iter().collect(),
            clients: BTreeSet::from_iter(self.plan.clients.iter().copied()).into_iter().collect(),
            ..self.plan.clone()
        };
        let earlier = state.outage_plan(directory).unwrap_or(&plan);
        let mut passwords = state.outages.passwords.clone();
        // A longer lifetime must not bring back a password that has expired.
        passwords.retain(|user, password| {
            let is_covered = state.user(user).is_some_and(|user| plan.covers(state, user));
            let expiry = plan.expiry_of(password).min(earlier.expiry_of(password));
            password.directory != directory || (is_covered && expiry > at.now)
        });
        state.outages.passwords = passwords;
        if let Some(emergency) = state.outages.emergencies.get_mut(&directory) {
            let end = plan.end_after(emergency.since).max(at.now);
            emergency.until = emergency.until.min(end);
        }
        state.outages.plans.insert(directory, plan);
        Ok(())
    }
}

fn check(state: &State, id: DirectoryId, plan: &OutagePlan) -> Result<(), Refusal> {
    let directory = state.directory(id).ok_or(Refusal::DirectoryUnknown)?;
    // A RADIUS server may check one-time passwords and grant rights, and no probe reaches winbind.
    if !matches!(directory.kind, DirectoryKind::Ldap(_)) {
        return invalid("only an LDAP directory can have an outage plan");
    }
    if plan.groups.is_empty() || plan.clients.is_empty() {
        return invalid("an outage plan needs at least one group and one application");
    }
    check_range("the duration of an emergency", plan.hours, &OutagePlan::HOURS, "hours")?;
    let days = plan.password_days;
    check_range("the lifetime of a stored password", days, &OutagePlan::PASSWORD_DAYS, "days")?;
    if plan.groups.iter().any(|group| state.group(*group).is_none()) {
        return Err(Refusal::GroupUnknown);
    }
    for client in plan.clients.iter() {
        let client = state.client(*client).ok_or(Refusal::ClientUnknown)?;
        if !OutagePlan::can_cover(client) {
            let name = &client.name;
            return invalid(&format!("an outage plan covers only RADIUS applications, not {name}"));
        }
    }
    Ok(())
}

fn check_range(
    what: &str,
    value: u32,
    range: &RangeInclusive<u32>,
    unit: &str,
) -> Result<(), Refusal> {
    if range.contains(&value) {
        return Ok(());
    }
    invalid(&format!("{what} must be {} to {} {unit}, not {value}", range.start(), range.end()))
}

fn invalid(why: &str) -> Result<(), Refusal> {
    Err(Refusal::OutagePlanInvalid(why.into()))
}

impl Audited for SetOutagePlan {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        state.check_permission(actor, Permission::EditClients, None)
    }

    fn action(&self) -> &'static str {
        "outage_plan.set"
    }

    fn subject(&self, state: &State) -> Subject {
        plan_subject(state, self.directory)
    }
}
