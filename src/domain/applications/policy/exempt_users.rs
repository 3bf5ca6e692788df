//! The users who are exempt from MFA at an application, or under a shared policy.

use watchword_admin_kit::Caller;
use watchword_admin_kit::user::exemption_end::end_text;
use watchword_api::{self as api, ExemptUserView};
use watchword_base::clock;
use watchword_core::client::ExemptionScope;
use watchword_core::state::State;

/// The exemptions with one of these scopes that last, of the users whom the caller may see, by name.
pub(crate) fn exempt_users(
    caller: &Caller,
    state: &State,
    scopes: &[ExemptionScope],
) -> Vec<ExemptUserView> {
    let now = clock::now().max(state.time());
    let shown = state.user_exemptions().filter(|(user, scope, exemption)| {
        scopes.contains(scope)
            && exemption.lasts(now)
            && caller.is_permitted(state, api::ListUsers::NEEDS, Some(*user))
    });
    let views = shown.map(|(user, scope, exemption)| ExemptUserView {
        username: state.own_name(user).to_string(),
        until: exemption.until.map(|end| end_text(state, end)),
        reason: exemption.reason.to_string(),
        policy: match scope {
            ExemptionScope::Client(_) => None,
            ExemptionScope::Policy(id) => state.policy(id).map(|it| it.name.to_string()),
        },
    });
    let mut views: Vec<_> = views.collect();
    views.sort_by(|one, other| one.username.cmp(&other.username));
    views
}
