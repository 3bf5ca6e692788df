//! When the exemptions of a policy expire, as administrators set and see it.

use std::sync::Arc;

use watchword_api::{ExemptionExpiry, ExpiringExemption};
use watchword_base::{clock, sender};
use watchword_core::client::{Expiring, Expiry, PolicyRules};
use watchword_core::state::State;

use crate::AdminError;
use crate::user::end_date::{last_day, parse_end_date};

/// Reads the expiries for `rules`, which still have the earlier ones.
pub(super) fn parse(
    state: &State,
    typed: &[ExemptionExpiry],
    rules: &PolicyRules,
) -> Result<Arc<[Expiry]>, AdminError> {
    let mut expiries: Vec<Expiry> = Vec::new();
    for one in typed {
        let of = exemption(one)?;
        if !rules.has(&of) {
            return refuse(format!(
                "the policy has no exemption for {one}; add the exemption, or remove its expiry date"
            ));
        }
        if expiries.iter().any(|other| other.of == of) {
            return refuse(format!("specify only one expiry date for {one}"));
        }
        let (date, old) = (one.until.trim(), rules.end_of(&of));
        let Some(until) = parse_end_date(state, "expiries", date, old)? else { continue };
        if Some(until) != old && until <= clock::now().max(state.time()) {
            return refuse(format!(
                "the expiry date {date} is in the past; specify today or a later date"
            ));
        }
        expiries.push(Expiry { of, until });
    }
    // The state keeps them sorted, so the same expiries in another order are no change.
    expiries.sort_unstable();
    Ok(expiries.into())
}

fn exemption(typed: &ExemptionExpiry) -> Result<Expiring, AdminError> {
    use ExpiringExemption as Kind;
    Ok(match (typed.exemption, typed.name.as_deref().map(str::trim)) {
        (Kind::PasswordOnly, None) => Expiring::PasswordOnly,
        (Kind::UnknownUsers, None) => Expiring::UnknownUsers,
        (Kind::DisabledUsers, None) => Expiring::DisabledUsers,
        (Kind::Undelivered, None) => Expiring::Undelivered,
        (Kind::Group, Some(group)) => Expiring::Group(group.into()),
        (Kind::TrustedNetwork, Some(text)) => {
            let Some(network) = sender::range(text) else {
                return refuse(format!("invalid IP address or range {text:?}"));
            };
            Expiring::TrustedNetwork(network)
        }
        (Kind::Group | Kind::TrustedNetwork, None) => {
            return refuse("specify the name of the group or trusted network");
        }
        (
            Kind::PasswordOnly | Kind::UnknownUsers | Kind::DisabledUsers | Kind::Undelivered,
            Some(name),
        ) => {
            return refuse(format!("the exemption for {typed} takes no name; remove {name:?}"));
        }
    })
}

fn refuse<T>(reason: impl Into<String>) -> Result<T, AdminError> {
    Err(AdminError::field("expiries", reason))
}

pub(super) fn view(state: &State, expiry: &Expiry) -> ExemptionExpiry {
    let (exemption, name) = match &expiry.of {
        Expiring::PasswordOnly => (ExpiringExemption::PasswordOnly, None),
        Expiring::Group(group) => (ExpiringExemption::Group, Some(group.to_string())),
        Expiring::TrustedNetwork(network) => {
            (ExpiringExemption::TrustedNetwork, Some(network.to_string()))
        }
        Expiring::UnknownUsers => (ExpiringExemption::UnknownUsers, None),
        Expiring::DisabledUsers => (ExpiringExemption::DisabledUsers, None),
        Expiring::Undelivered => (ExpiringExemption::Undelivered, None),
    };
    ExemptionExpiry { exemption, name, until: last_day(state, expiry.until) }
}
