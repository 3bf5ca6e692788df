//! Which passkeys a policy takes, and warnings if nobody could meet that.

use watchword_admin_kit::Result;
use watchword_admin_kit::application::parse_models;
use watchword_api::{Advice, PolicyChange, Remedy, listed};
use watchword_base::clock;
use watchword_core::client::CONSOLE;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::access::{Origin, Situation};
use watchword_core::state::State;
use watchword_core::user::strength::{PasskeyGrade, PasskeyRule};

/// Returns `old` with these changes.
pub(super) fn changed(change: &PolicyChange, old: &PasskeyRule) -> Result<PasskeyRule> {
    let rule = PasskeyRule {
        grade: change.passkeys.map_or(old.grade, PasskeyGrade::from),
        models: match &change.passkey_models {
            Some(texts) => parse_models(texts.iter().map(String::as_str))?,
            None => old.models.clone(),
        },
    };
    Ok(rule)
}

/// The warnings about a policy that has `rule`, and that `clients` use.
pub(crate) fn advice(
    state: &State,
    rule: &PasskeyRule,
    mut clients: impl Iterator<Item = ClientId>,
) -> Vec<Advice> {
    let mut all = Vec::new();
    if rule.needed_grade() == PasskeyGrade::Attested && state.attestation_roots().is_empty() {
        let text = "the policy requires attested passkeys, but there are no attestation roots, so \
                    no passkey is accepted";
        all.push(Advice::new(text, Remedy::AddPasskeyRoot));
    }
    if clients.any(|client| client == CONSOLE) {
        all.extend(administrators_advice(state));
    }
    all
}

/// Names the administrators whom the console's rules for passkeys shut out.
fn administrators_advice(state: &State) -> Option<Advice> {
    let (policy, now) = (&state.client(CONSOLE)?.policy, clock::now().max(state.time()));
    let name_if_shut_out = |id: UserId| {
        let console = Situation::at(state, CONSOLE, Some(id), Origin::signed(""), now)?;
        let (_, user) = console.user?;
        let needs_passkey = policy.second_factor_for(user).requires_passkey()
            || policy.passkeys != PasskeyRule::default();
        (needs_passkey && console.usable_methods().next().is_none()).then(|| user.name.as_str())
    };
    let admitted = state.administrators().map(|(id, _)| id).filter(|id| state.is_admitted(*id));
    let mut names: Vec<_> = admitted.filter_map(name_if_shut_out).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| {
        Advice::from(format!(
            "these administrators have no method that the console accepts: {}; each needs a \
             temporary access pass to add an allowed passkey in the portal",
            listed(&names, "and")
        ))
    })
}
