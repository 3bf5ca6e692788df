//! The user whom a diagnosis is about.

use watchword_admin_kit::history::attempt;
use watchword_admin_kit::search::by_full_name;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{self as api, DiagnosedUser};
use watchword_auth::DroppedCaller;
use watchword_base::output::escaped;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::name_index::FullName;

use super::facts::{Facts, SignIn};

/// The most sign-ins that are listed.
const SIGN_INS_MAX: usize = 10;

/// A user, or a name that no user has.
pub(super) struct Subject {
    /// The username, or else the name as it was given.
    pub(super) name: String,
    full_name: FullName,
    user: Option<UserId>,
}

impl Subject {
    /// Finds the user as a sign-in would, or by the full name. `None`: no name was given.
    pub(super) async fn find(
        caller: &Caller,
        state: &State,
        typed: Option<&str>,
    ) -> Result<Option<Self>> {
        let Some(typed) = typed.map(str::trim).filter(|name| !name.is_empty()) else {
            return Ok(None);
        };
        let needs = api::Diagnose::NEEDS;
        let by_full_name = by_full_name(caller, state, needs, Some(typed)).await?;
        let typed = by_full_name.as_deref().unwrap_or(typed);
        let user = state.named(typed).map(|(id, _)| id);
        // A role for some groups gets the same refusal whether or not there is such a user.
        state.check_permission(&caller.context.actor, needs, user)?;
        let name = user.map_or_else(|| typed.to_owned(), |id| state.own_name(id).to_string());
        let full_name = FullName::canonical(&name)
            .map_err(|error| AdminError::field("user", error.to_string()))?;
        Ok(Some(Self { name, full_name, user }))
    }

    pub(super) fn user(&self) -> Option<UserId> {
        self.user
    }

    /// The user's sign-ins, the latest first.
    pub(super) fn sign_ins<'a>(&self, facts: &Facts<'a>) -> Vec<SignIn<'a>> {
        let all = facts.sign_ins.iter().rev();
        all.filter(|it| self.has_sent(it.attempt.user, &it.attempt.username)).copied().collect()
    }

    /// The user's requests that were dropped in the period.
    pub(super) fn drops<'a>(&self, facts: &'a Facts<'_>) -> Vec<&'a DroppedCaller> {
        let recent = facts.traffic.callers.iter().filter(|it| it.last >= facts.period.since);
        recent.filter(|it| self.has_sent(it.user, &it.name) && facts.shows(it.user)).collect()
    }

    pub(super) fn view(&self, facts: &Facts<'_>) -> DiagnosedUser {
        let view =
            |it: SignIn<'_>| attempt::view(facts.state, (it.number, it.attempt), false, None);
        DiagnosedUser {
            name: escaped(&self.name).into_owned(),
            exists: self.user.is_some(),
            sign_ins: self.sign_ins(facts).into_iter().take(SIGN_INS_MAX).map(view).collect(),
            dropped: self.drops(facts).iter().map(|it| facts.period.count(&it.minutes)).sum(),
        }
    }

    /// A request that has found no user counts under any domain, because that may be its fault.
    fn has_sent(&self, user: Option<UserId>, name: &str) -> bool {
        if user.is_some() {
            return user == self.user;
        }
        FullName::canonical(name).is_ok_and(|name| name.bare() == self.full_name.bare())
    }
}
