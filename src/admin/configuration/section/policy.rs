//! The section `policies`.

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_api::{
    self as api, PolicyChange, PolicyRulesChange, SharedPolicyEdit, SharedPolicySpec,
};
use watchword_core::client::{PolicyRules, Scope};
use watchword_core::state::State;
use watchword_domain_applications::client::definition::rules_of;
use watchword_domain_applications::client::expiry;

use super::Put;
use crate::Admin;
use crate::configuration::document;

pub(super) fn describe(state: &State, name: &str) -> Result<Option<Value>> {
    state.policy_by_name(name).map(|(_, policy)| record_of(state, &policy.rules)).transpose()
}

pub(super) fn defaults(state: &State) -> Result<Value> {
    record_of(state, &PolicyRules::default())
}

fn record_of(state: &State, rules: &PolicyRules) -> Result<Value> {
    document::of(&rules_of(state, rules, Scope::Address))
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let name = put.name.to_owned();
    let mut rules: PolicyRulesChange = document::read(&put.wanted)?;
    expiry::forbid_durations(&rules.clone().into())?;
    expiry::allow_past_dates(&mut rules.expiries);
    if put.stored.is_none() {
        let body = SharedPolicySpec { name, from_application: None, rules };
        return admin.call(api::AddPolicy { body }).await.map(drop);
    }
    let mut change = PolicyChange::from(rules);
    expiry::forbid_inheritance(&mut change);
    let body = SharedPolicyEdit { name: None, rules: change.take_rules() };
    admin.call(api::EditPolicy { name, body }).await.map(drop)
}
