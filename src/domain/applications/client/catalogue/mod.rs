//! The catalogue: adds a known product with fitting defaults and a secret that the node makes.

pub(crate) mod entry;
pub(crate) mod recipe;
mod web;

use data_encoding::BASE32_NOPAD;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use watchword_admin_kit::directory::resolve_first_factor;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AdfsClientChange, CatalogueEntry, CatalogueSpec, ClientEdit, ClientProtocol,
    ClientSpec, ClientType, ClientView, ClientWithSecret, KeySpec, LdapClientChange,
    OidcClientChange, PrivacyIdeaChange, RadiusChange, SdkChange,
};
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::client::{Source, WebProtocol};
use watchword_core::directory::DirectoryKind;
use watchword_core::limits::CLIENT_TIMEOUT_MS;
use watchword_core::provider::Medium;
use watchword_core::state::State;

use self::entry::Entry;
use super::policy::user_source_by_default;
use super::setup::setup_of;
use super::{add_client, eap, invalid};
use crate::{ApiKeys, Applications};

/// For how long the earlier shared secret counts beside a new one.
const OLD_SECRET_SECONDS: u64 = 24 * 3_600;
/// Some products wait for a minute at most. One whose entry asks for more can also wait for a call.
const MINUTE_MS: u64 = 60_000;
const NO_ADDRESS: &str = "Web applications redirect users to the public URL, which is not set yet.";

#[compiled_here]
impl Handler<api::ListCatalogue> for Applications {
    async fn handle(&self, caller: &Caller, _: api::ListCatalogue) -> Result<Vec<CatalogueEntry>> {
        let state = caller.state_for(api::ListCatalogue::NEEDS).await?;
        let view = |entry: &Entry| {
            let obstacle = if lacks_address(&state, entry) { NO_ADDRESS } else { "" };
            CatalogueEntry {
                id: entry.id.clone(),
                title: entry.title.clone(),
                group: entry.group.heading().to_owned(),
                summary: entry.summary.clone(),
                kind: entry.kind,
                first_factors: first_factors(&state, entry),
                obstacle: obstacle.to_owned(),
                host_hint: entry.host.clone(),
                profile_hint: entry.profile.clone(),
                sets_urls: entry.sets_urls(),
                sets_claims: entry.protocol.is_some(),
                launch_url_hint: entry
                    .launch_url_hint
                    .clone()
                    .filter(|_| state.rules().has_launch_urls),
            }
        };
        Ok(Entry::all()?.iter().map(view).collect())
    }
}

#[compiled_here]
impl Handler<api::AddFromCatalogue> for Applications {
    async fn handle(&self, caller: &Caller, op: api::AddFromCatalogue) -> Result<ClientWithSecret> {
        let (entry, spec) = (Entry::find(&op.entry)?, op.body);
        let state = caller.state().await?;
        if lacks_address(&state, entry) {
            return Err(
                AdminError::invalid(NO_ADDRESS).with_code(api::ProblemCode::PublicUrlMissing)
            );
        }
        let mut defaults = entry.policy.clone();
        if spec.policy.shared_policy.as_ref().is_some_and(|name| !name.is_empty()) {
            // The shared policy has these rules.
            defaults.take_rules();
        }
        if state.rules().has_launch_urls {
            defaults.launch_url = web::launch_url(entry, &spec);
        }
        let mut policy = with_defaults(&spec.policy, &defaults)?;
        if spec.policy.timeout_ms.is_none() && !state.carriers(Medium::Call).is_empty() {
            let for_call = *CLIENT_TIMEOUT_MS.end();
            policy.timeout_ms =
                policy.timeout_ms.map(|ms| if ms > MINUTE_MS { for_call } else { ms });
        }
        if matches!(entry.kind, ClientType::Sdk | ClientType::Adfs) {
            // Its key gets this permission. If that failed, the client would be left without a key.
            state.check_permission(&caller.context.actor, Permission::LogUsersIn, None)?;
        }
        let usable = first_factors(&state, entry);
        policy.first_factor =
            policy.first_factor.or_else(|| usable.first().map(|it| it.as_str().into()));
        if let (None, Some(usual), Some(sources)) =
            (&spec.policy.eap, &entry.policy.eap, &policy.first_factor)
        {
            let sources = resolve_first_factor(&state, sources)?;
            policy.eap = Some(eap::usable(&state, &sources, usual.clone()));
        }
        let shared_secret = draw_shared_secret(caller)?;
        let protocol = protocol(entry, &spec, &shared_secret)?;
        let application =
            add_client(caller, ClientSpec { name: spec.name, protocol, policy }, &entry.id).await?;
        let secret = match entry.kind {
            ClientType::Radius => Some(shared_secret),
            ClientType::Oidc => client_secret(&application),
            ClientType::Radsec
            | ClientType::Ldap
            | ClientType::Entra
            | ClientType::Saml
            | ClientType::ForwardAuth => None,
            ClientType::Sdk | ClientType::PrivacyIdea | ClientType::Adfs => {
                let key = api::AddKey { name: application.name.clone(), body: KeySpec::default() };
                ApiKeys.handle(caller, key).await?.secret
            }
        };
        with_setup(caller, application, Some(entry), secret).await
    }
}

#[compiled_here]
impl Handler<api::RenewSecret> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RenewSecret) -> Result<ClientWithSecret> {
        replace_secret(caller, op.name, OLD_SECRET_SECONDS).await
    }
}

#[compiled_here]
impl Handler<api::RevokeSecret> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RevokeSecret) -> Result<ClientWithSecret> {
        replace_secret(caller, op.name, 0).await
    }
}

async fn replace_secret(
    caller: &Caller,
    name: String,
    keep_old_secret_seconds: u64,
) -> Result<ClientWithSecret> {
    let state = caller.state().await?;
    let (_, client) = find_client(&state, &name)?;
    let (protocol, shared_secret) = match client.web().map(|web| &web.protocol) {
        Some(WebProtocol::Oidc(oidc)) if oidc.secret.is_some() => {
            let change = OidcClientChange {
                new_secret: true,
                keep_old_secret_seconds,
                ..Default::default()
            };
            (ClientProtocol::Oidc(change), None)
        }
        None if client.radius().is_some() => {
            let secret = Some(draw_shared_secret(caller)?);
            let change = RadiusChange {
                secret: secret.clone(),
                keep_old_secret_seconds,
                ..Default::default()
            };
            (ClientProtocol::Radius(change), secret)
        }
        Some(_) | None => {
            return invalid(format!(
                "application {name} has no secret; only RADIUS (UDP) applications and \
                 confidential OpenID Connect clients have one"
            ));
        }
    };
    let body = ClientEdit { protocol: Some(protocol), ..ClientEdit::default() };
    let application =
        Applications.handle(caller, api::EditApplication { name, body }).await?.record;
    let secret = shared_secret.or_else(|| client_secret(&application));
    with_setup(caller, application, Entry::of(client)?, secret).await
}

/// Adds an application that shows the recipe of `entry`, but gets none of its defaults.
pub async fn add_with_recipe(caller: &Caller, spec: ClientSpec, entry: &str) -> Result<()> {
    let entry = Entry::find(entry)?;
    if entry.kind != spec.protocol.kind() {
        let reason = format!("catalogue entry {} is for protocol {}", entry.id, entry.kind);
        return Err(AdminError::field("catalogue", reason));
    }
    add_client(caller, spec, &entry.id).await.map(drop)
}

/// 120 bits as 24 letters and digits: some gateways take no other characters, and at most 31.
pub(super) fn draw_shared_secret(caller: &Caller) -> Result<String> {
    Ok(BASE32_NOPAD.encode(&caller.draw::<15>()?).to_lowercase())
}

async fn with_setup(
    caller: &Caller,
    application: ClientView,
    entry: Option<&Entry>,
    secret: Option<String>,
) -> Result<ClientWithSecret> {
    let state = caller.state().await?;
    let client = find_client(&state, &application.name)?;
    let setup = setup_of(caller, &state, client, entry, secret.as_deref()).await?;
    Ok(ClientWithSecret { application, secret, setup })
}

/// The steps for a web application name the public address, and those with its secret are shown once.
fn lacks_address(state: &State, entry: &Entry) -> bool {
    entry.kind.is_web() && state.settings().app_url().is_empty()
}

/// The secret for OpenID Connect that a change has just made.
fn client_secret(application: &ClientView) -> Option<String> {
    application.oidc.as_ref()?.secret.clone()
}

/// Who can check the passwords of such an application. The first is the default.
fn first_factors(state: &State, entry: &Entry) -> Vec<String> {
    if entry.policy.first_factor.is_some() {
        return Vec::new();
    }
    let fits = |kind: &DirectoryKind| match kind {
        DirectoryKind::Ldap(_) => true,
        DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => entry.kind != ClientType::Ldap,
    };
    let mut usable: Vec<_> = state.directories().filter(|(_, it)| fits(&it.kind)).collect();
    // LDAP cannot check MS-CHAPv2, which most devices send inside EAP.
    let rank = |kind: &DirectoryKind| match kind {
        DirectoryKind::Winbind(_) if entry.policy.eap.is_some() => 0,
        DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) => 1,
        DirectoryKind::Radius(_) => 2,
    };
    usable.sort_by_key(|(_, it)| (rank(&it.kind), it.name.clone()));
    // If the best directory is not synced, its users would be taken for local ones.
    let is_synced =
        usable.first().is_none_or(|(id, _)| state.user_sources().contains(&Source::Directory(*id)));
    let names = usable.into_iter().map(|(_, directory)| directory.name.to_string());
    let mut all: Vec<_> = names.chain(["local".to_owned()]).collect();
    if let Some(own) = user_source_by_default(state, entry.kind) {
        all.insert(if is_synced { 0 } else { all.len() }, own.as_str().to_owned());
    }
    all
}

/// `change`, with `defaults` for the fields that it leaves out.
fn with_defaults<T>(change: &T, defaults: &T) -> Result<T>
where
    T: Serialize + DeserializeOwned,
{
    let given = |fields: &T| match serde_json::to_value(fields) {
        Ok(Value::Object(fields)) => Ok(fields.into_iter().filter(|(_, value)| !value.is_null())),
        Ok(_) | Err(_) => Err(AdminError::UnexpectedResult),
    };
    let merged = Value::Object(given(defaults)?.chain(given(change)?).collect());
    serde_json::from_value(merged).map_err(|_| AdminError::UnexpectedResult)
}

fn protocol(entry: &Entry, spec: &CatalogueSpec, secret: &str) -> Result<ClientProtocol> {
    let refuse = |name, reason: &str| Err(AdminError::field(name, reason));
    let is_web = entry.kind.is_web();
    let has_addresses = !is_web && !matches!(entry.kind, ClientType::Sdk | ClientType::Adfs);
    if has_addresses && spec.addresses.is_empty() {
        return refuse("addresses", "enter at least one IP address for the application");
    }
    if !has_addresses && !spec.addresses.is_empty() {
        let by = if is_web { "the content of its requests" } else { "its API key" };
        return refuse(
            "addresses",
            &format!("this application is identified by {by}, not by IP address"),
        );
    }
    if entry.host.is_none() && spec.host.is_some() {
        return refuse("host", "this application type does not use a hostname");
    }
    if entry.profile.is_none() && spec.profile.is_some() {
        return refuse("profile", "this application type does not use a connection profile");
    }
    if !is_web && spec.protocol.is_some() {
        return refuse("protocol", "protocol settings apply only to web applications");
    }
    if entry.kind != ClientType::Adfs && spec.federation_service.is_some() {
        return refuse(
            "federation_service",
            "a Federation Service name applies only to AD FS applications",
        );
    }
    let addresses = Some(spec.addresses.clone());
    Ok(match entry.kind {
        ClientType::Radius => {
            let secret = Some(secret.to_owned());
            ClientProtocol::Radius(RadiusChange { addresses, secret, ..RadiusChange::default() })
        }
        ClientType::Ldap => {
            ClientProtocol::Ldap(LdapClientChange { addresses, ..LdapClientChange::default() })
        }
        ClientType::PrivacyIdea => ClientProtocol::PrivacyIdea(PrivacyIdeaChange { addresses }),
        ClientType::Sdk => ClientProtocol::Sdk(SdkChange {}),
        ClientType::Adfs => ClientProtocol::Adfs(AdfsClientChange {
            federation_service: spec.federation_service.clone(),
            after_password: None,
        }),
        ClientType::Oidc | ClientType::Entra | ClientType::Saml | ClientType::ForwardAuth => {
            web::protocol(entry, spec)?
        }
        ClientType::Radsec => {
            return invalid("RadSec applications cannot be added from the catalogue");
        }
    })
}
