//! The section `offline`. A record is a site for which offline mode is enabled.

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_api::{self as api, AloneSpec, DryRun};
use watchword_core::state::State;
use watchword_domain_operations::cluster::lease::{deputy_of, terms_at, view};

use super::Put;
use crate::Admin;
use crate::configuration::document;

pub(super) fn names(state: &State) -> Vec<String> {
    let enabled = state.leases().iter().filter(|(_, lease)| lease.terms.is_some());
    enabled.map(|(deputy, _)| view::site_of(state, deputy)).collect()
}

/// `site` as its nodes spell it.
pub(super) fn stored_name(state: &State, site: &str) -> String {
    deputy_of(state, site).map_or_else(|| site.to_owned(), |deputy| view::site_of(state, deputy))
}

pub(super) fn describe(state: &State, site: &str) -> Result<Option<Value>> {
    let Some((deputy, terms)) = deputy_of(state, site).zip(terms_at(state, site)) else {
        return Ok(None);
    };
    let terms = view::terms(state, terms);
    let name = state.nodes().get(deputy).and_then(|node| node.name.as_deref());
    let mut record = document::of(&AloneSpec {
        hours: terms.hours,
        deputy: Some(name.map_or_else(|| deputy.to_string(), str::to_owned)),
        clients: terms.clients,
        groups: terms.groups,
    })?;
    document::prune(&mut record, &document::is_empty);
    Ok(Some(record))
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let site = put.name.to_owned();
    let body = document::read(&put.wanted)?;
    admin.call(api::AllowAlone { site, query: DryRun::default(), body }).await.map(drop)
}
