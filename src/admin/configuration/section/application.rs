//! The section `applications`.

use serde_json::{Value, json};
use watchword_admin_kit::application::kind_of;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    self as api, ClientEdit, ClientProtocol, ClientSpec, ClientType, STORED_SECRET,
};
use watchword_core::client::{
    CONSOLE_NAME, Client, LdapClient, PORTAL_NAME, WebProtocol, built_in,
};
use watchword_core::command::{ClientFields, PutClient};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_domain_applications::client::catalogue::add_with_recipe;
use watchword_domain_applications::client::definition::{
    policy_of, protocol_of, required_fields, with_defaults,
};
use watchword_domain_applications::client::{allowed_groups, expiry};
use watchword_keys::Owner;

use super::{Put, Records};
use crate::Admin;
use crate::configuration::document;

/// The fields that SAML metadata supplies.
const FROM_METADATA: [&str; 6] = [
    "consumer_urls",
    "logout_url",
    "name_id_format",
    "name_format",
    "attributes",
    "signing_certificates",
];

pub(super) fn names(state: &State) -> Vec<String> {
    let own =
        state.clients().filter(|(id, _)| built_in(*id).is_none() && !is_of_source(state, *id));
    let own = own.map(|(_, client)| &*client.name);
    [CONSOLE_NAME, PORTAL_NAME].into_iter().chain(own).map(str::to_owned).collect()
}

/// A SCIM source has an application that holds its token.
fn is_of_source(state: &State, id: ClientId) -> bool {
    state.source_of_client(id).is_some()
}

pub(super) fn describe(records: &Records<'_>, name: &str) -> Result<Option<Value>> {
    let found = records.state.client_by_name(name);
    let Some((id, client)) = found.filter(|(id, _)| !is_of_source(&records.state, *id)) else {
        return Ok(None);
    };
    let stored = PutClient::of(id, client);
    let mut record = record_of(records, &stored)?;
    if let Some(secret) = secret_of(records, id, client)? {
        document::set(&mut record, &protocol_pointer(kind_of(&client.kind)), "secret", secret);
    }
    hide_reply_secrets(&mut record, &stored.fields);
    if !client.policy.catalogue_entry.is_empty() {
        document::set(&mut record, "", "catalogue", (&*client.policy.catalogue_entry).into());
    }
    Ok(Some(record))
}

fn record_of(records: &Records<'_>, client: &PutClient) -> Result<Value> {
    Ok(json!({
        "protocol": document::of(&protocol_of(&records.state, &client.fields)?)?,
        "policy": document::of(&policy_of(&records.state, records.dictionary, client))?,
    }))
}

fn secret_of(records: &Records<'_>, id: ClientId, client: &Client) -> Result<Option<Value>> {
    if let Some(radius) = client.radius() {
        return Ok(Some(document::secret(
            records.keys.open(Owner::ClientSecret(id), &radius.secret)?,
        )));
    }
    Ok(match client.web().map(|web| &web.protocol) {
        Some(WebProtocol::Oidc(oidc)) => {
            oidc.secret.map(|it| document::secret_with_digest(it.digest))
        }
        _ => None,
    })
}

/// Makes a secret of each reply rule that has one, such as Tunnel-Password.
fn hide_reply_secrets(record: &mut Value, fields: &ClientFields) {
    let (Some(Value::Array(texts)), Some(reply)) =
        (record.pointer_mut("/policy/reply"), fields.reply())
    else {
        return;
    };
    for text in
        texts.iter_mut().filter(|it| it.as_str().is_some_and(|it| it.ends_with(STORED_SECRET)))
    {
        let content = reply.rules.iter().flat_map(|rule| rule.attributes.iter().copied());
        *text = document::secret(text.to_string().bytes().chain(content).collect::<Vec<_>>());
    }
}

pub(super) fn defaults(records: &Records<'_>, name: &str, given: &Value) -> Result<Value> {
    let (id, client) = find_client(&records.state, name)?;
    let kind = kind_of(&client.kind);
    let (mut blank, protocol) =
        (with_defaults(&records.state, id, client)?, protocol_pointer(kind));
    let has = |pointer: &str| given.pointer(pointer).is_some_and(|value| value != "");
    if has("/policy/shared_policy") {
        // Any shared policy leaves the rules out.
        blank.policy.shared = records.state.policies().next().map(|(id, _)| id);
    }
    let mut defaults = record_of(records, &blank)?;
    document::set(&mut defaults, "/policy", "shared_policy", "".into());
    if has("/policy/allowed_groups") || has("/policy/groups") {
        document::take(&mut defaults, "/policy", "allow_all_users");
    }
    // These defaults follow other records, so an export names the value.
    let follows_portal = kind.is_web() && kind != ClientType::Entra;
    if kind == ClientType::Ldap || (follows_portal && has("/policy/first_factor")) {
        document::take(&mut defaults, "/policy", "first_factor");
    }
    if let Some(ldap) = client.ldap() {
        adjust_ldap_defaults(&records.state, ldap, given, &mut defaults);
    }
    let supplied: &[_] = if has("/protocol/saml/metadata") { &FROM_METADATA } else { &[] };
    for field in required_fields(kind).iter().chain(supplied) {
        document::take(&mut defaults, &protocol, field);
    }
    if built_in(id).is_none() && (kind == ClientType::Sdk || !has(&protocol)) {
        document::take(&mut defaults, "", "protocol");
    }
    Ok(defaults)
}

/// Keeps an unchanged file from changing what other fields, or the upgrade from 1.1, have set.
fn adjust_ldap_defaults(state: &State, stored: &LdapClient, given: &Value, defaults: &mut Value) {
    const LDAP: &str = "/protocol/ldap";
    if given.pointer("/protocol/ldap/burst_passcodes") == Some(&Value::Bool(true)) {
        document::set(defaults, LDAP, "burst_ms", LdapClient::USUAL_BURST_MS.into());
    }
    if stored.prompts_each_bind {
        document::take(defaults, LDAP, "prompt_each_bind");
    }
    if !state.rules().has_safe_ldap_defaults {
        document::take(defaults, LDAP, "burst_ms");
        document::take(defaults, LDAP, "require_tls");
    }
}

pub(super) async fn put(admin: &Admin, put: Put<'_>) -> Result<()> {
    let mut record = put.for_edit()?;
    let entry = document::take(&mut record, "", "catalogue");
    let mut spec: ClientSpec = document::read_named(put.name, &record)?;
    expiry::forbid_durations(&spec.policy)?;
    expiry::allow_past_dates(&mut spec.policy.expiries);
    if spec
        .policy
        .allowed_groups
        .as_ref()
        .or(spec.policy.groups.as_ref())
        .is_some_and(Vec::is_empty)
        && spec.policy.allow_all_users != Some(true)
    {
        return allowed_groups::refuse_empty();
    }
    let secret = format!("{}/secret", protocol_pointer(spec.protocol.kind()));
    let has_secret = put.stored.as_ref().is_some_and(|stored| stored.pointer(&secret).is_some());
    let fields = match &mut spec.protocol {
        // The previous secret is not part of the record, so a plan would find nothing to do.
        ClientProtocol::Radius(it) if it.revoke_old_secret => {
            return Err(AdminError::field(
                "revoke_old_secret",
                "a file cannot revoke the previous secret; run \
                 `watchword application edit NAME --keep-old-secret 0s`",
            ));
        }
        ClientProtocol::Radius(it) => Some((&mut it.secret, &mut it.keep_old_secret_seconds)),
        // Nobody would see a generated secret.
        ClientProtocol::Oidc(it)
            if it.new_secret || (it.public != Some(true) && it.secret.is_none() && !has_secret) =>
        {
            return Err(AdminError::field(
                "secret",
                "supply a client secret, or set public = true",
            ));
        }
        ClientProtocol::Oidc(it) => Some((&mut it.secret, &mut it.keep_old_secret_seconds)),
        _ => None,
    };
    if let Some((given, overlap_seconds)) = fields {
        // Sent again, the same secret would end the overlap with the previous one.
        given.take_if(|_| put.is_unchanged(&secret));
        if given.is_none() || !has_secret {
            *overlap_seconds = 0;
        }
    }
    if put.stored.is_none() {
        let Some(entry) = entry else {
            return admin.call(api::AddApplication { body: spec }).await.map(drop);
        };
        return add_with_recipe(admin, spec, &document::read::<String>(&entry)?).await;
    }
    if entry.is_some() && !put.is_unchanged("/catalogue") {
        return Err(AdminError::field("catalogue", "the catalogue entry cannot be changed"));
    }
    expiry::forbid_inheritance(&mut spec.policy);
    let body =
        ClientEdit { protocol: Some(spec.protocol), policy: spec.policy, ..ClientEdit::default() };
    admin.call(api::EditApplication { name: spec.name, body }).await.map(drop)
}

fn protocol_pointer(kind: ClientType) -> String {
    format!("/protocol/{kind}")
}
