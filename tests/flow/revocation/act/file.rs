//! The configuration file that a pipeline applies, and the changes that administrators make beside it.

use anyhow::Result;
use serde_json::json;
use watchword_api as api;
use watchword_core::id::AccessId;

use super::source::{SCIM_GROUP, SCIM_TOKEN, Sources};
use crate::harness::Scene;
use crate::revocation::intent::{Cause, Intent, Scope};
use crate::revocation::right::Right;
use crate::revocation::world::{World, parse};

/// Only its members may use the application `tunnel`.
pub(super) const ADMITTING_GROUP: &str = "remote";
/// Its members must use the app there.
pub(super) const RESTRICTING_GROUP: &str = "strict";
pub(super) const DIRECT_ROLE: &str = "helpdesk";
pub(super) const GROUP_ROLE: &str = "auditor";
/// The file gives this user a role.
pub(crate) const ADMINISTRATOR: &str = "filed";

fn sources() -> String {
    format!(
        r#"
        sources.idp.token = "{SCIM_TOKEN}"
        sources.plant = {{ directory = "plant", preset = "openldap", rules = [{{}}] }}
        directories.plant.ldap.servers = ["ldaps://ldap.example"]
        directories.plant.ldap.base = "dc=example"
        directories.plant.ldap.filter = "(uid={{user}})"
        "#
    )
}

fn rights() -> String {
    format!(
        r#"
        groups.{ADMITTING_GROUP} = {{}}
        groups.{RESTRICTING_GROUP} = {{}}
        administrators.{ADMINISTRATOR}.roles = [{{ role = "{DIRECT_ROLE}" }}]

        [applications.tunnel]
        protocol.radius = {{ addresses = ["198.51.100.1"], secret = "the secret of the file" }}
        policy.first_factor = "none"
        policy.allowed_groups = ["{ADMITTING_GROUP}"]
        policy.second_factor_of = ["{RESTRICTING_GROUP}: app"]

        [applications.lab]
        protocol.sdk = {{}}
        policy.allowed_groups = ["{SCIM_GROUP}"]

        [applications.webmail]
        protocol.sdk = {{}}

        [keys.nightly]
        application = "webmail"
        permissions = ["users.see"]
        secret = "wwk_101112131415161718191a1b1c1d1e1f_key-of-the-script-0123456789abcdef"
        "#
    )
}

pub(crate) async fn set_up(at: &Scene) -> Result<Sources> {
    send(at, &sources()).await?;
    let group = at.add_scim_group(SCIM_TOKEN, SCIM_GROUP).await;
    let body = parse(json!({ "role": GROUP_ROLE }));
    at.perform(api::AddGroupRole { name: SCIM_GROUP.to_owned(), body }).await?;
    send(at, &rights()).await?;
    Ok(Sources::new(group))
}

async fn send(at: &Scene, file: &str) -> Result<()> {
    let configuration: api::Configuration = toml::from_str(file)?;
    let body = parse(json!({ "configuration": configuration }));
    at.perform(api::ApplyConfiguration { query: Default::default(), body }).await?;
    Ok(())
}

/// The file has not changed, so it names nothing to give. It may take back what somebody gave beside it.
pub(super) async fn apply(world: &mut World) -> Result<Intent> {
    send(&world.at, &rights()).await?;
    Ok(Intent::taking(Scope::Everything))
}

pub(super) async fn revoke_api_key(world: &mut World) -> Result<Intent> {
    let mut keys: Vec<AccessId> = Vec::new();
    for right in world.judge.rights() {
        if let Right::ApiKey(key) = right {
            keys.push(*key);
        }
    }
    let key = world.pick(&keys)?;
    world.perform(api::RemoveKey { id: key.to_string() }).await?;
    Ok(Intent::revoking(Cause::ApiKeyRevoked(key)))
}

pub(super) async fn replace_secret(world: &mut World) -> Result<Intent> {
    let secret = format!("the new secret number {}", world.next_number());
    let radius = json!({ "secret": secret, "keep_old_secret_seconds": 0 });
    let body = parse(json!({ "protocol": { "radius": radius } }));
    world.perform(api::EditApplication { name: "tunnel".to_owned(), body }).await?;
    let mut intent = Intent::giving(Scope::SharedSecret(secret));
    for right in world.judge.rights() {
        if let Right::SharedSecret(old) = right {
            intent = intent.and(Intent::revoking(Cause::SecretReplaced(old.clone())));
        }
    }
    Ok(intent)
}

pub(super) async fn change_policy(world: &mut World) -> Result<Intent> {
    let methods = world.pick(&["app", "any"])?;
    let body = parse(json!({ "policy": { "second_factor": methods } }));
    world.perform(api::EditApplication { name: "webmail".to_owned(), body }).await?;
    let cause = Cause::Tightened("webmail");
    Ok(if methods == "any" { Intent::lifting(cause) } else { Intent::revoking(cause) })
}
