//! The section `outage_plans`. A record is named by its directory.

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_admin_kit::find::find_outage_plan;
use watchword_api as api;
use watchword_core::state::State;
use watchword_domain_provisioning::directory::outage::spec_of;

use super::Put;
use crate::Admin;
use crate::configuration::document;

pub(super) fn names(state: &State) -> Vec<String> {
    let directories = state.outage_plans().filter_map(|(id, _)| state.directory(id));
    directories.map(|directory| directory.name.to_string()).collect()
}

pub(super) fn describe(state: &State, directory: &str) -> Result<Option<Value>> {
    let Ok((_, plan)) = find_outage_plan(state, directory) else { return Ok(None) };
    document::of(&spec_of(state, plan)).map(Some)
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let name = put.name.to_owned();
    let body = document::read(&put.wanted)?;
    admin.call(api::SetOutagePlan { name, body }).await.map(drop)
}
