//! The rules that are at least as strict as two versions of a policy.

use std::sync::Arc;

use ipnet::IpNet;

use super::{Rewind, common, common_limit, non_empty};
use crate::client::{
    Exemptions, Expiring, Expiry, GroupFactor, PolicyRules, RememberRule, Scope, SecondFactor,
};
use crate::factor::Factor;
use crate::group::is_weaker;
use crate::user::strength::PasskeyRule;

/// The methods that a policy requires.
#[derive(Clone)]
struct Methods {
    default: SecondFactor,
    overrides: Arc<[GroupFactor]>,
}

/// `earlier`, without what `last` does not allow.
pub(super) fn stricter_rules(
    rewind: &Rewind,
    earlier: &PolicyRules,
    last: &PolicyRules,
) -> PolicyRules {
    let last = renamed(rewind, last.clone().at(rewind.at.now));
    let methods = Methods::of(earlier).stricter(Methods::of(&last));
    let newly_denied = last.denied_networks.iter().filter(|it| !has(&earlier.denied_networks, it));
    let models = common_limit(&earlier.passkeys.models, &last.passkeys.models);
    let remembering = earlier.remembering.zip(last.remembering);
    let rules = PolicyRules {
        require_user_match: earlier.require_user_match || last.require_user_match,
        second_factor: methods.default,
        second_factor_of: methods.overrides,
        trusted_networks: common_networks(&earlier.trusted_networks, &last.trusted_networks),
        denied_networks: earlier.denied_networks.iter().chain(newly_denied).copied().collect(),
        remembering: remembering.map(|(earlier, last)| stricter_memory(earlier, last)),
        remember_browser_ms: earlier.remember_browser_ms.min(last.remember_browser_ms),
        exemptions: Exemptions {
            disabled: earlier.exemptions.disabled && last.exemptions.disabled,
            undelivered: earlier.exemptions.undelivered && last.exemptions.undelivered,
            unenrolled_until: earlier
                .exemptions
                .unenrolled_until
                .min(last.exemptions.unenrolled_until),
        },
        expiries: earlier.expiries.iter().chain(last.expiries.iter()).cloned().collect(),
        passkeys: PasskeyRule {
            grade: earlier.passkeys.grade.max(last.passkeys.grade),
            // No rule can allow no model at all.
            models: models.unwrap_or_else(|| earlier.passkeys.models.clone()),
        },
    };
    rules.tidied()
}

/// The addresses that are in both lists.
pub(super) fn common_networks(earlier: &[IpNet], last: &[IpNet]) -> Arc<[IpNet]> {
    let mut both = Vec::new();
    for network in earlier {
        if has(last, network) {
            both.push(*network);
            continue;
        }
        for part in last.iter().filter(|part| network.contains(*part)) {
            if !both.contains(part) && !earlier.contains(part) {
                both.push(*part);
            }
        }
    }
    both.into()
}

fn has(networks: &[IpNet], network: &IpNet) -> bool {
    networks.iter().any(|wide| wide.contains(network))
}

/// The rules of the last state, with the result's names for its groups.
fn renamed(rewind: &Rewind, mut rules: PolicyRules) -> PolicyRules {
    let rename_override =
        |(group, methods): &GroupFactor| Some((rewind.group_name(group)?, methods.clone()));
    let rename_expiry = |expiry: &Expiry| {
        let Expiring::Group(group) = &expiry.of else { return Some(expiry.clone()) };
        Some(Expiry { of: Expiring::Group(rewind.group_name(group)?), until: expiry.until })
    };
    rules.second_factor_of = rules.second_factor_of.iter().filter_map(rename_override).collect();
    rules.expiries = rules.expiries.iter().filter_map(rename_expiry).collect();
    rules
}

fn stricter_memory(earlier: RememberRule, last: RememberRule) -> RememberRule {
    let scope = match (earlier.scope, last.scope) {
        (Scope::Address, _) | (_, Scope::Address) => Scope::Address,
        (Scope::Client, _) | (_, Scope::Client) => Scope::Client,
        (Scope::User, Scope::User) => Scope::User,
    };
    RememberRule { for_ms: earlier.for_ms.min(last.for_ms), scope }
}

impl Methods {
    fn of(rules: &PolicyRules) -> Self {
        Self { default: rules.second_factor.clone(), overrides: rules.second_factor_of.clone() }
    }

    fn stricter(self, last: Self) -> Self {
        if !self.is_ever_weaker(&last) {
            return self;
        }
        if !last.is_ever_weaker(&self) {
            return last;
        }
        // Each is stricter for somebody, and a list of overrides cannot say "both". So everybody gets the
        // strictest rule.
        let overrides = self.overrides.iter().chain(last.overrides.iter());
        let all = overrides.map(|(_, methods)| methods).chain([&last.default]);
        Self { default: all.fold(self.default.clone(), stricter_factor), overrides: Arc::default() }
    }

    /// The first override counts in each list, so no more than two groups decide about a user.
    fn is_ever_weaker(&self, other: &Self) -> bool {
        self.groups().any(|one| {
            other
                .groups()
                .any(|two| is_weaker(self.of_member([one, two]), other.of_member([one, two])))
        })
    }

    /// The groups that have overrides, and `None` for all others.
    fn groups(&self) -> impl Iterator<Item = Option<&str>> {
        self.overrides.iter().map(|(group, _)| Some(&**group)).chain([None])
    }

    fn of_member(&self, groups: [Option<&str>; 2]) -> &SecondFactor {
        let own = self.overrides.iter().find(|(group, _)| groups.contains(&Some(&**group)));
        own.map_or(&self.default, |(_, methods)| methods)
    }
}

fn stricter_factor(one: SecondFactor, other: &SecondFactor) -> SecondFactor {
    if !is_weaker(&one, other) {
        return one;
    }
    if !is_weaker(other, &one) {
        return other.clone();
    }
    let allowed = |methods: &SecondFactor| -> Vec<Factor> {
        Factor::ALL.into_iter().filter(|factor| methods.allows(*factor)).collect()
    };
    let both = non_empty(common(&allowed(&one), &allowed(other)));
    // No method is stronger than a passkey.
    SecondFactor::Only(both.unwrap_or_else(|| [Factor::Passkey].into()))
}
