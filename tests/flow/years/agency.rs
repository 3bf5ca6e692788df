//! An agency provisions a crew of temporary workers by SCIM. Each crew has the names of the one before.

use anyhow::Result;
use serde_json::{Value, json};
use watchword_api::{self as api, ScimUserEdit, ScimUserSpec};
use watchword_core::id::{DeviceId, UserId};

use super::file::SCIM_TOKEN;
use crate::harness::Scene;

/// More than any threshold lets pass.
pub(super) const CREW: usize = 7;

#[derive(Clone, Default)]
pub(super) struct Agency {
    pub(super) crew: Vec<Worker>,
    /// The crew before.
    pub(super) laid_off: Vec<Worker>,
}

#[derive(Clone)]
pub(super) struct Worker {
    pub(super) user: UserId,
    pub(super) token: DeviceId,
    scim_id: String,
    attributes: Value,
}

impl Worker {
    /// `season` tells the worker from earlier ones of this name. The provider sends no permanent ID.
    pub(super) async fn hire(
        at: &Scene,
        place: usize,
        season: u32,
        token: api::DeviceSpec,
    ) -> Result<Self> {
        let name = format!("temp{place}@agency.example");
        let attributes = json!({
            "userName": name,
            "externalId": format!("temp{place}"),
            "displayName": format!("Worker {place} of season {season}"),
        });
        let body = ScimUserSpec { attributes: attributes.to_string(), skipped: Vec::new() };
        let scim_id = at.perform_as(SCIM_TOKEN, api::AddScimUser { body }).await?.id;
        let user = at.view(&name).await.id.parse()?;
        let token =
            at.perform(api::AddToken { user: name, body: token }).await?.device.id.parse()?;
        Ok(Self { user, token, scim_id, attributes })
    }

    pub(super) async fn deactivate(&self, at: &Scene) -> Result<()> {
        let mut attributes = self.attributes.clone();
        attributes["active"] = json!(false);
        let attributes = attributes.to_string();
        let body = ScimUserEdit { attributes, previous: None, skipped: Vec::new() };
        at.perform_as(SCIM_TOKEN, api::EditScimUser { id: self.scim_id.clone(), body }).await?;
        Ok(())
    }

    pub(super) async fn delete(&self, at: &Scene) -> Result<()> {
        at.perform_as(SCIM_TOKEN, api::RemoveScimUser { id: self.scim_id.clone() }).await?;
        Ok(())
    }
}
