//! When the exemptions of a policy expire, as administrators set and see it.
//!
//! No edit makes an expiring exemption permanent unnoticed: its successor inherits the date, or the
//! answer has a warning.

use std::collections::BTreeSet;
use std::mem::discriminant;
use std::sync::Arc;

use watchword_admin_kit::user::exemption_end::{end_text, parse_end};
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{Advice, ClientView, ExemptionExpiry, ExpiringExemption, PolicyChange};
use watchword_base::date::End;
use watchword_base::{clock, sender};
use watchword_core::client::{Expiring, Expiry, PolicyRules};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// The expiries after an edit from `old` to `new`, which still has those of `old`.
pub(super) fn changed(
    state: &State,
    typed: Option<&[ExemptionExpiry]>,
    old: &PolicyRules,
    new: &PolicyRules,
) -> Result<Arc<[Expiry]>> {
    let mut expiries = match typed {
        Some([]) => return Ok([].into()),
        Some(typed) => parse(state, typed, new)?,
        None => old.expiries.to_vec(),
    };
    for of in unnamed(typed, new).into_iter().filter(|of| !old.has(of)) {
        expiries.extend(inherited_end(&of, old, new).map(|until| Expiry { of, until }));
    }
    // The state keeps them sorted, so the same expiries in another order are no change.
    expiries.sort_unstable();
    Ok(expiries.into())
}

/// Names each exemption that is permanent in `new` without a `never`, although it had a date in `old` or
/// replaces one of its kind that had.
pub(crate) fn warnings(
    state: &State,
    typed: Option<&[ExemptionExpiry]>,
    old: &PolicyRules,
    new: &PolicyRules,
) -> Vec<Advice> {
    let warning = |of: Expiring| {
        let replaces = |earlier: &Expiring| {
            discriminant(earlier) == discriminant(&of) && !new.has(earlier) && !old.has(&of)
        };
        let until = old.expiries.iter().find(|it| it.of == of || replaces(&it.of))?.until;
        let lost = view(state, &Expiry { of, until });
        Some(Advice::from(format!(
            "the exemption for {lost} is now permanent (previously {}); set an expiry date if it \
             should still expire",
            lost.period()
        )))
    };
    let permanent = unnamed(typed, new).into_iter().filter(|of| new.end_of(of).is_none());
    permanent.filter_map(warning).collect()
}

/// Says `never` for each exemption to which a configuration file gives no date. It would otherwise inherit
/// one, and the file's meaning would depend on what is stored.
pub fn forbid_inheritance(change: &mut PolicyChange) {
    let no_exemptions = ClientView { require_user_match: true, ..ClientView::default() };
    let never = change.exemptions_after(&no_exemptions);
    // A date counts if it follows `never`.
    change.expiries = change.expiries.take().map(|dated| [never, dated].concat());
}

/// Lets the dates of a configuration file pass, because the file must stay valid.
pub fn allow_past_dates(expiries: &mut Option<Vec<ExemptionExpiry>>) {
    expiries.iter_mut().flatten().for_each(|expiry| expiry.may_have_passed = true);
}

/// Refuses a duration in a configuration file. Each apply would start it anew, also after it has ended.
pub fn forbid_durations(change: &PolicyChange) -> Result<()> {
    let exempt = change.exempt.as_ref().and_then(|text| text.parse().ok());
    let grace = exempt.and_then(|it| it.unenrolled_until);
    let expiries = change.expiries.iter().flatten().map(|it| ("expiries", &it.until));
    let mut ends = expiries
        .chain(grace.iter().map(|end| ("exempt", end)))
        .chain(change.old_server_until.iter().map(|end| ("old_server_until", end)));
    let Some((field, end)) = ends.find(|(_, end)| matches!(End::parse(end), Ok(End::After(_))))
    else {
        return Ok(());
    };
    let reason = format!(
        "a configuration file cannot contain the duration {end:?}, because each apply would restart it; \
         use a date, or a time such as 2027-01-31T18:00:00Z"
    );
    Err(AdminError::field(field, reason))
}

/// The exemptions of `rules` for which `typed` has neither a date nor `never`.
fn unnamed(typed: Option<&[ExemptionExpiry]>, rules: &PolicyRules) -> BTreeSet<Expiring> {
    let named: Vec<_> = typed.into_iter().flatten().flat_map(exemption).collect();
    let groups = rules.second_factor_of.iter().map(|(name, _)| Expiring::Group(name.clone()));
    let networks = rules.trusted_networks.iter().copied().map(Expiring::TrustedNetwork);
    let others = [
        Expiring::PasswordOnly,
        Expiring::UnknownUsers,
        Expiring::DisabledUsers,
        Expiring::Undelivered,
    ];
    groups.chain(networks).chain(others).filter(|of| rules.has(of) && !named.contains(of)).collect()
}

/// The end of what an `added` exemption narrows, widens or spells differently. Of several, the earliest.
fn inherited_end(added: &Expiring, old: &PolicyRules, new: &PolicyRules) -> Option<Timestamp> {
    if let Expiring::TrustedNetwork(network) = added {
        let around = old.trusted_networks.iter().filter(|it| it.contains(network));
        if let Some(narrowest) = around.max_by_key(|it| it.prefix_len()) {
            return old.end_of(&Expiring::TrustedNetwork(*narrowest));
        }
    }
    let is_continued = |earlier: &Expiring| match (earlier, added) {
        (Expiring::TrustedNetwork(part), Expiring::TrustedNetwork(whole)) => whole.contains(part),
        (Expiring::PasswordOnly, Expiring::Group(_))
        | (Expiring::Group(_), Expiring::PasswordOnly) => !new.has(earlier),
        _ => false,
    };
    old.expiries.iter().filter(|it| is_continued(&it.of)).map(|it| it.until).min()
}

/// Reads the expiries for `rules`, which still have the earlier ones.
fn parse(state: &State, typed: &[ExemptionExpiry], rules: &PolicyRules) -> Result<Vec<Expiry>> {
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
        let Some(until) = parse_end(state, "expiries", date, old)? else { continue };
        if !one.may_have_passed && Some(until) != old && until <= clock::now().max(state.time()) {
            return refuse(format!(
                "the expiry date {date} is in the past; specify today or a later date"
            ));
        }
        expiries.push(Expiry { of, until });
    }
    Ok(expiries)
}

fn exemption(typed: &ExemptionExpiry) -> Result<Expiring> {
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

fn refuse<T>(reason: impl Into<String>) -> Result<T> {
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
    ExemptionExpiry {
        exemption,
        name,
        until: end_text(state, expiry.until),
        may_have_passed: false,
    }
}
