//! Corrects the ends of exemptions that were given as a duration, after the clock has run ahead.
//!
//! A date means the same whatever the clock shows, and stays. "For two hours" was added to that clock.

use std::sync::Arc;

use super::{Client, PolicyRules, UserExemption};
use crate::persistent_map::OrdMap;
use crate::rewind::{UserLoss, Withheld};
use crate::state::State;
use crate::time_correction::Shift;

impl State {
    /// Reaches the copies from which an exemption can return, too.
    pub(crate) fn correct_durations(&mut self, shift: Shift) {
        correct_all(&mut self.clients, |client| correct_client(client, shift));
        correct_all(&mut self.policies, |policy| correct_rules(&mut policy.rules, shift));
        correct_all(&mut self.user_exemptions, |exemption| correct_exemption(exemption, shift));
        for (id, deleted) in &self.deleted.users.clone() {
            if !deleted.exemptions.is_empty()
                && let Some(deleted) = self.deleted.users.get_mut(id).map(Arc::make_mut)
            {
                deleted.exemptions.iter_mut().for_each(|(_, it)| correct_exemption(it, shift));
            }
        }
        correct_all(&mut self.withheld.clients, |client| correct_client(client, shift));
        correct_all(&mut self.withheld.items, |item| correct_withheld(item, shift));
        self.find_next_expiry();
    }
}

/// The values that stay as they are stay shared.
fn correct_all<K: Ord + Clone, V: Clone + PartialEq>(
    map: &mut OrdMap<K, Arc<V>>,
    correct: impl Fn(&mut V),
) {
    for (key, old) in &map.clone() {
        let mut new = V::clone(old);
        correct(&mut new);
        if new != **old {
            map.insert(key.clone(), Arc::new(new));
        }
    }
}

fn correct_client(client: &mut Client, shift: Shift) {
    let mut rules = client.policy.rules();
    correct_rules(&mut rules, shift);
    client.policy.set_rules(rules);
    if let Some(old_server) = &mut client.policy.old_server {
        old_server.until = old_server.until.map(|end| shift.duration_end(end));
    }
}

fn correct_rules(rules: &mut PolicyRules, shift: Shift) {
    for expiry in Arc::make_mut(&mut rules.expiries) {
        expiry.until = shift.duration_end(expiry.until);
    }
    let grace = &mut rules.exemptions.unenrolled_until;
    *grace = grace.map(|end| shift.duration_end(end));
}

fn correct_exemption(exemption: &mut UserExemption, shift: Shift) {
    exemption.until = exemption.until.map(|end| shift.duration_end(end));
}

fn correct_withheld(item: &mut Withheld, shift: Shift) {
    match item {
        Withheld::Policy(_, rules) => correct_rules(rules, shift),
        Withheld::ApplicationRules(_, client) => correct_client(client, shift),
        Withheld::User(_, UserLoss::Exemption(_, exemption)) => correct_exemption(exemption, shift),
        Withheld::Setting(..)
        | Withheld::Application(_)
        | Withheld::Source(_)
        | Withheld::Campaign(..)
        | Withheld::Role(..)
        | Withheld::GroupRole(..)
        | Withheld::Key(..)
        | Withheld::Token(_)
        | Withheld::Gateway(_)
        | Withheld::User(..) => {}
    }
}
