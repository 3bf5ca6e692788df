//! Which passkeys a policy takes, and warnings if nobody could meet that.

use std::sync::Arc;

use watchword_api::{Advice, PolicyChange, Remedy, listed, parse_aaguid};
use watchword_base::clock;
use watchword_core::client::CONSOLE;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::access::{Origin, Situation};
use watchword_core::state::State;
use watchword_core::user::strength::{PasskeyGrade, PasskeyModel, PasskeyRule};

use crate::AdminError;

/// Returns `old` with these changes.
pub(super) fn changed(change: &PolicyChange, old: &PasskeyRule) -> Result<PasskeyRule, AdminError> {
    let rule = PasskeyRule {
        grade: change.passkeys.map_or(old.grade, PasskeyGrade::from),
        models: match &change.passkey_models {
            Some(texts) => parse_models(texts.iter().map(String::as_str))?,
            None => old.models.clone(),
        },
    };
    Ok(rule)
}

/// Reads AAGUIDs, and ignores empty texts. They are sorted, so that another order is no change: a
/// change ends remembered browsers.
pub(crate) fn parse_models<'a>(
    texts: impl Iterator<Item = &'a str>,
) -> Result<Arc<[PasskeyModel]>, AdminError> {
    let parse = |text: &str| {
        parse_aaguid(text).ok_or_else(|| {
            let reason = format!(
                "invalid AAGUID {text:?}; enter the model's 32 hexadecimal digits, which must not \
                 all be zero"
            );
            AdminError::field("passkey_models", reason)
        })
    };
    let texts = texts.filter(|text| !text.trim().is_empty());
    let mut models = texts.map(parse).collect::<Result<Vec<_>, _>>()?;
    models.sort_unstable();
    models.dedup();
    Ok(models.into())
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
