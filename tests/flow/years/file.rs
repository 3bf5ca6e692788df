//! The company's configuration file. It is exported once, and edited only where an administrator changes a policy.

use anyhow::Result;
use serde_json::json;
use watchword_api::{self as api, Configuration, ConfigurationPlan, ConfigurationSpec, DryRun};

use super::model::App;
use crate::harness::Scene;

pub(super) const SCIM_TOKEN: &str =
    "wwk_000102030405060708090a0b0c0d0e0f_token-of-the-identity-provider-01";
/// The synced group that may use the application `lab`, as the file names it.
pub(super) const SYNCED_GROUP: &str = "Lab Users";
/// An administrator who leaves.
pub(super) const AUDITOR: &str = "audrey";
/// The label of an API key that leaks.
const KEY: &str = "report";

pub(super) struct ConfigurationFile {
    content: Configuration,
    /// The SCIM id of the group that the file means.
    pub(super) group: String,
    /// That of the group which has taken its first name.
    pub(super) namesake: Option<String>,
}

impl ConfigurationFile {
    /// Adds the records that only the file's check uses.
    pub(super) async fn create(at: &Scene) -> Result<Self> {
        at.user(AUDITOR).await;
        apply(at, toml::from_str(&format!("sources.entra.token = '{SCIM_TOKEN}'"))?).await?;
        let group = at.add_scim_group(SCIM_TOKEN, SYNCED_GROUP).await;
        let rights = format!(
            "administrators.{AUDITOR}.roles = [{{ role = 'auditor' }}]\n\
             applications.lab = {{ protocol.sdk = {{}}, policy.allowed_groups = ['{SYNCED_GROUP}'] }}"
        );
        apply(at, toml::from_str(&rights)?).await?;
        Ok(Self { content: Configuration::new(), group, namesake: None })
    }

    pub(super) async fn export(&mut self, at: &Scene) -> Result<()> {
        self.content = export(at).await?;
        Ok(())
    }

    /// Copies one record from a new export.
    pub(super) async fn update(&mut self, at: &Scene, section: &str, name: &str) -> Result<()> {
        let record = export(at).await?[section][name].clone();
        self.content.entry(section.to_owned()).or_default().insert(name.to_owned(), record);
        Ok(())
    }

    pub(super) fn add_key(&mut self, secret: &str) {
        let key = json!({ "application": "lab", "permissions": ["users.see"], "secret": secret });
        self.content.entry("keys".to_owned()).or_default().insert(KEY.to_owned(), key);
    }

    pub(super) fn remove_key(&mut self) {
        self.content.entry("keys".to_owned()).or_default().remove(KEY);
    }

    pub(super) async fn apply(&self, at: &Scene) -> Result<ConfigurationPlan> {
        apply(at, self.content.clone()).await
    }

    /// Applies it with `--overwrite` for each application, which gives back the exemptions that they have lost.
    pub(super) async fn overwrite_applications(&self, at: &Scene) -> Result<()> {
        let overwrite = App::ALL.map(|app| format!("applications.{}", app.name())).into();
        let configuration = self.content.clone();
        let body = ConfigurationSpec { configuration, overwrite, ..Default::default() };
        at.perform(api::ApplyConfiguration { query: DryRun::default(), body }).await?;
        Ok(())
    }
}

async fn apply(at: &Scene, configuration: Configuration) -> Result<ConfigurationPlan> {
    let body = ConfigurationSpec { configuration, ..Default::default() };
    Ok(at.perform(api::ApplyConfiguration { query: DryRun::default(), body }).await?)
}

async fn export(at: &Scene) -> Result<Configuration> {
    Ok(at.perform(api::ExportConfiguration {}).await?.configuration)
}
