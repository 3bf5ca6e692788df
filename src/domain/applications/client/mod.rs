//! Clients: the systems that may ask for a decision.

mod address_attribute;
mod adfs;
pub mod allowed_groups;
pub mod catalogue;
pub mod definition;
pub mod dictionary;
mod disconnect;
mod eap;
pub mod expiry;
pub mod ineffective;
pub mod ldap;
mod move_report;
mod old_server;
pub(crate) mod passkey_rule;
pub(crate) mod policy;
pub(crate) mod privacyidea;
mod protocol;
mod remembered_address;
mod reply_attribute;
pub mod reply_rule;
pub mod requests;
pub mod secret_revocation;
pub mod setup;
mod shared_address;
pub mod signing_key;
mod timeout_advice;
pub mod web;

use std::sync::Arc;

use ipnet::IpNet;
use watchword_admin_kit::application::{exception_kinds, kind_of};
use watchword_admin_kit::caller::record_version::versioned;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::group::empty_groups;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ClientEdit, ClientProtocol, ClientSpec, ClientView, Versioned};
use watchword_auth::SecretAge;
use watchword_base::{compiled_here, sender};
use watchword_core::Command;
use watchword_core::client::{CONSOLE, Client, ClientKind, ExemptionScope, LookupAccount, PORTAL};
use watchword_core::command::{
    AddClient, ClientFields, EditClient, PutClient, RecordVersion, RemoveClient,
};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_radius::dictionary::Dictionary;

use self::dictionary::names;
use self::ineffective::check_effective;
use self::ldap::edited_lookup_accounts;
use self::protocol::{changed_protocol, new_protocol};
use self::requests::secret_use::{revocation_warning, secret_to_keep, watch_secrets};
use self::shared_address::{check_shared_address, secret_advice};
use self::signing_key::provide_signing_key;
use self::web::oidc::draw_oidc_secret;
use crate::Applications;
use crate::policy::exempt_users::exempt_users;

#[compiled_here]
impl Handler<api::AddApplication> for Applications {
    async fn handle(&self, caller: &Caller, op: api::AddApplication) -> Result<ClientView> {
        add_client(caller, op.body, "").await
    }
}

/// `entry` is that of the catalogue, or empty.
async fn add_client(caller: &Caller, spec: ClientSpec, entry: &str) -> Result<ClientView> {
    let state = caller.state().await?;
    let id = ClientId(caller.draw()?);
    let (kind, secret) = (spec.protocol.kind(), draw_oidc_secret(caller, Some(&spec.protocol))?);
    if kind.is_web() {
        web::check_cluster(&state)?;
    }
    let mut change = spec.policy.clone();
    // In a file, an omitted field must keep its meaning.
    if change.first_factor.is_none() && !caller.is_applying_file {
        change.first_factor = policy::user_source_by_default(&state, kind);
    }
    let (mut policy, pace) = policy::of_new_client(&state, kind, &change)?;
    policy.catalogue_entry = entry.into();
    policy::check_browser_rules(id, kind, &policy)?;
    let fields = new_protocol(caller, &state, id, &policy, &spec, &secret).await?;
    let fields = web::with_changed_policy(&spec.policy, fields)?;
    let mut put = PutClient {
        id,
        name: spec.name.trim().into(),
        policy,
        pace,
        fields: policy::with_changed_reply(&spec.policy, &state, None, fields)?,
    };
    allowed_groups::change(&state, &spec.policy, &mut put)?;
    put.check_fields(&state)?;
    check_effective(caller, &state, &put)?;
    check_shared_address(caller, &state, &put)?;
    let name = put.name.to_string();
    let purpose = match &put.fields {
        ClientFields::Web(web) => web.protocol.key_purpose(),
        _ => None,
    };
    let command = AddClient(put).into();
    if let Some(purpose) = purpose {
        provide_signing_key(caller, &state, purpose, &command).await?;
    }
    caller.propose(command).await?;
    Ok(show_changed(caller, name, Some(&spec.protocol), secret).await?.record)
}

/// Shows a client after `change`, with `secret` if the change has given it that.
async fn show_changed(
    caller: &Caller,
    name: String,
    change: Option<&ClientProtocol>,
    secret: String,
) -> Result<Versioned<ClientView>> {
    let Versioned { version, record } =
        caller.call(&Applications, api::ShowApplication { name }).await?;
    let mut record =
        caller.cluster.look(|state| web::oidc::with_drawn_secret(state, record, secret));
    web::requested_attribute::warn_of_unmapped(change, &mut record)?;
    Ok(Versioned { version, record })
}

/// What an edit needs from directories and other nodes. The repeated part of a change cannot ask them.
struct EditInputs {
    lookup_accounts: Option<Arc<[LookupAccount]>>,
    oidc_secret: String,
    kept_secret: SecretAge,
}

/// The command that makes this change to an application. Nothing is proposed.
pub(crate) async fn client_edit(
    caller: &Caller,
    state: &State,
    name: &str,
    edit: ClientEdit,
) -> Result<Command> {
    let inputs = edit_inputs(caller, name, &edit).await?;
    Ok(EditClient(edited_client(caller, state, name, &edit, &inputs)?).into())
}

async fn edit_inputs(caller: &Caller, name: &str, edit: &ClientEdit) -> Result<EditInputs> {
    let lookup_accounts = edited_lookup_accounts(caller, name, edit).await?;
    let oidc_secret = draw_oidc_secret(caller, edit.protocol.as_ref())?;
    let kept_secret = secret_to_keep(caller, name, edit.protocol.as_ref()).await?;
    Ok(EditInputs { lookup_accounts, oidc_secret, kept_secret })
}

fn edited_client(
    caller: &Caller,
    state: &State,
    name: &str,
    edit: &ClientEdit,
    inputs: &EditInputs,
) -> Result<PutClient> {
    let (id, client) = find_client(state, name)?;
    let policy = policy::of_edited_client(state, client, &edit.policy)?;
    policy::check_browser_rules(id, kind_of(&client.kind), &policy)?;
    let protocol = edit.protocol.as_ref();
    let fields = changed_protocol(caller, state, id, client, protocol, &inputs.oidc_secret)?;
    let mut fields = web::with_changed_policy(&edit.policy, fields)?;
    web::mapping::edit_mapping(&mut fields, edit)?;
    if inputs.kept_secret == SecretAge::Previous {
        requests::secret_use::keep_previous_secret(client, &mut fields);
    }
    if let (ClientFields::Ldap(ldap), Some(accounts)) = (&mut fields, &inputs.lookup_accounts) {
        ldap.lookup_accounts = accounts.clone();
    }
    let mut put = PutClient {
        id,
        name: edit.name.as_ref().map_or_else(|| client.name.clone(), |new| new.trim().into()),
        policy,
        pace: policy::changed_pace(&edit.policy, client.pace),
        fields: policy::with_changed_reply(&edit.policy, state, client.kind.reply(), fields)?,
    };
    allowed_groups::change(state, &edit.policy, &mut put)?;
    put.check_fields(state)?;
    check_effective(caller, state, &put)?;
    check_shared_address(caller, state, &put)?;
    Ok(put)
}

#[compiled_here]
impl Handler<api::EditApplication> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::EditApplication,
    ) -> Result<Versioned<ClientView>> {
        let (name, edit) = (op.name.as_str(), op.body);
        let inputs = edit_inputs(caller, name, &edit).await?;
        let before = caller.state().await?;
        let mut warnings = expiry_warnings(&before, name, &edit)?;
        let (id, _) = find_client(&before, name)?;
        caller
            .change(|state| {
                let put = edited_client(caller, state, name, &edit, &inputs)?;
                Ok((RecordVersion::client(state, put.id), EditClient(put).into()))
            })
            .await?;
        let name = edit.name.as_deref().map_or(name, str::trim);
        if caller.draft.is_none() {
            watch_secrets(caller, name, edit.protocol.as_ref());
        }
        let protocol = edit.protocol.as_ref();
        let mut shown = show_changed(caller, name.to_owned(), protocol, inputs.oidc_secret).await?;
        warnings.extend(
            disconnect::warning(&before, &caller.cluster.state(), id)
                .filter(|_| caller.draft.is_none()),
        );
        if caller.draft.is_none() {
            warnings.extend(revocation_warning(&before, &caller.cluster.state(), id));
        }
        for advice in warnings {
            shown.record.warn(advice);
        }
        Ok(shown)
    }

    async fn recall(
        &self,
        caller: &Caller,
        op: api::EditApplication,
    ) -> Result<Versioned<ClientView>> {
        let secret = draw_oidc_secret(caller, op.body.protocol.as_ref())?;
        let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
        show_changed(caller, name, op.body.protocol.as_ref(), secret).await
    }
}

fn expiry_warnings(state: &State, name: &str, edit: &ClientEdit) -> Result<Vec<api::Advice>> {
    let (_, client) = find_client(state, name)?;
    let new = policy::of_edited_client(state, client, &edit.policy)?.rules();
    let typed = edit.policy.expiries.as_deref();
    Ok(expiry::warnings(state, typed, &client.policy.rules(), &new))
}

#[compiled_here]
impl Handler<api::RemoveApplication> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RemoveApplication) -> Result<()> {
        let name = op.name.as_str();
        let (client, _) = find_client(&caller.state().await?, name)?;
        if [CONSOLE, PORTAL].contains(&client) {
            return Err(AdminError::invalid(format!(
                "{name} is a built-in application; it can be edited but not removed"
            )));
        }
        caller.propose(RemoveClient { client }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ShowApplication> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ShowApplication,
    ) -> Result<Versioned<ClientView>> {
        let state = caller.state_for(api::ShowApplication::NEEDS).await?;
        let (id, client) = find_client(&state, &op.name)?;
        let mut shown = view(&state, &*names(&state)?, id, client);
        if let Some(warning) = secret_advice(caller, &state, id, client) {
            shown.warn(warning);
        }
        if let Some(advice) = remembered_address::advice(&state, id, client) {
            shown.warn(advice);
        }
        // A web application has this warning in its set-up.
        let groups = &client.policy.allowed_groups;
        let empty = empty_groups(caller, &state, groups).await?;
        if let Some(text) = allowed_groups::empty_warning(groups, &empty) {
            shown.warn(text.into());
        }
        // No user is exempt at the built-in applications, even under a shared policy.
        if ![CONSOLE, PORTAL].contains(&id) {
            let mut scopes = vec![ExemptionScope::Client(id)];
            scopes.extend(client.policy.shared.map(ExemptionScope::Policy));
            shown.exempt_users = exempt_users(caller, &state, &scopes);
        }
        Ok(versioned(&RecordVersion::client(&state, id), shown))
    }
}

#[compiled_here]
impl Handler<api::ListApplications> for Applications {
    async fn handle(&self, caller: &Caller, _: api::ListApplications) -> Result<Vec<ClientView>> {
        let state = caller.state_for(api::ListApplications::NEEDS).await?;
        let names = names(&state)?;
        let clients = state.clients().map(|(id, client)| view(&state, &names, id, client));
        let mut clients: Vec<_> = clients.collect();
        clients.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(clients)
    }
}

/// Its body has blank values for the fields that the caller has left out.
#[compiled_here]
impl Handler<api::ReplaceApplication> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ReplaceApplication,
    ) -> Result<Versioned<ClientView>> {
        self.handle(caller, api::EditApplication { name: op.name, body: op.body }).await
    }

    async fn recall(
        &self,
        caller: &Caller,
        op: api::ReplaceApplication,
    ) -> Result<Versioned<ClientView>> {
        self.recall(caller, api::EditApplication { name: op.name, body: op.body }).await
    }
}

/// Addresses and ranges; a bare address is a range of one.
fn parse_addresses(texts: &[String]) -> Result<Arc<[IpNet]>> {
    texts
        .iter()
        .map(|text| {
            let invalid = || {
                AdminError::field(
                    "addresses",
                    format!(
                        "invalid IP address or range {text:?}; use a format such as 192.0.2.7 or \
                     192.0.2.0/24"
                    ),
                )
            };
            sender::range(text).ok_or_else(invalid)
        })
        .collect()
}

fn view(state: &State, names: &Dictionary, id: ClientId, client: &Client) -> ClientView {
    let mut shown = ClientView {
        id: id.to_string(),
        name: client.name.to_string(),
        kind: kind_of(&client.kind),
        timeout_ms: client.pace.timeout_ms,
        rate: client.pace.rate_per_second.unwrap_or(0),
        catalogue_entry: Some(client.policy.catalogue_entry.to_string())
            .filter(|it| !it.is_empty()),
        exceptions: exception_kinds(state, id, client),
        ..policy::view(state, names, client)
    };
    let checks = [
        old_server::advice,
        eap::advice,
        eap::certificate_advice,
        timeout_advice::advice,
        allowed_groups::unknown_users_advice,
        web::mapping::source_advice,
    ];
    for warning in checks.iter().filter_map(|check| check(state, client)) {
        shown.warn(warning);
    }
    for advice in ineffective::advice(state, id, client) {
        shown.warn(advice);
    }
    for advice in passkey_rule::advice(state, &client.policy.passkeys, [id].into_iter()) {
        shown.warn(advice);
    }
    match &client.kind {
        ClientKind::Radius(radius) => protocol::radius_view(state, (id, radius), shown),
        ClientKind::Radsec(radsec) => protocol::radsec_view(&radsec.certificate, shown),
        ClientKind::Sdk => ClientView { known_by: vec!["keys".to_owned()], ..shown },
        ClientKind::Ldap(application) => ldap::view(state, application, shown),
        ClientKind::PrivacyIdea(plug_in) => privacyidea::view(plug_in, shown),
        ClientKind::Adfs(farm) => adfs::view(farm, shown),
        ClientKind::Web(application) => web::view(state, application, shown),
    }
}

pub fn invalid<T>(reason: impl Into<String>) -> Result<T> {
    Err(AdminError::invalid(reason))
}
