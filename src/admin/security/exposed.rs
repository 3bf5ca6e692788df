//! The list of [exposed secrets](watchword_core::exposure).

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ExposedSecretKind as Kind};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::access::Holder;
use watchword_core::access::permission::Permission;
use watchword_core::data_key::Secret;
use watchword_core::exposure::ExposedSecret;
use watchword_core::id::{ClientId, DeviceId};
use watchword_core::state::State;

use crate::Dispatcher;

#[compiled_here]
impl Handler<api::ListExposedSecrets> for Dispatcher {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListExposedSecrets,
    ) -> Result<Vec<api::ExposedSecret>> {
        let state = caller.state_for(api::ListExposedSecrets::NEEDS).await?;
        // A part of the list would look like all of it.
        state.check_permission(&caller.context.actor, Permission::SeeUsers, None)?;
        off_thread(move || list(&state)).await.map_err(|_| AdminError::UnexpectedResult)
    }
}

/// All of them, the most urgent first. Blocks.
pub(super) fn list(state: &State) -> Vec<api::ExposedSecret> {
    let mut all: Vec<_> = state.exposed_secrets().into_iter().map(|it| view(state, it)).collect();
    all.sort_by(|a, b| (a.kind, &a.holder, &a.detail).cmp(&(b.kind, &b.holder, &b.detail)));
    all
}

fn view(state: &State, secret: ExposedSecret<'_>) -> api::ExposedSecret {
    match secret {
        ExposedSecret::Sealed(secret) => sealed(state, secret),
        ExposedSecret::OidcSecret(id) => row(Kind::ApplicationSecret, client_name(state, id), ""),
        ExposedSecret::Setting(key) => row(Kind::SecretUrl, key, ""),
        ExposedSecret::ApiKey(id) => {
            let application = match state.accesses().get(id).map(|key| &key.holder) {
                Some(&Holder::Application { client, .. }) => client_name(state, client),
                Some(Holder::Person { .. }) | None => "",
            };
            row(Kind::ApiKey, application, &format!("ID {id}"))
        }
    }
}

fn sealed(state: &State, secret: Secret) -> api::ExposedSecret {
    match secret {
        Secret::UserPassword(id) | Secret::UserNtHash(id) | Secret::StoredPassword(id) => {
            row(Kind::Password, &state.own_name(id), "")
        }
        Secret::UserPin(id, _) => row(Kind::Pin, &state.own_name(id), ""),
        Secret::DeviceKey(id) => method(state, Kind::TokenKey, id),
        Secret::AppToken(id) => method(state, Kind::AppPasscodes, id),
        Secret::Answer(id, _) => method(state, Kind::SecurityAnswers, id),
        Secret::ClientSecret(id) => row(Kind::ApplicationSecret, client_name(state, id), ""),
        Secret::PreviousClientSecret(id) => {
            row(Kind::ApplicationSecret, client_name(state, id), "previous secret")
        }
        Secret::DirectorySecret(id) => {
            row(Kind::DirectorySecret, state.directory(id).map_or("", |it| &it.name), "")
        }
        Secret::ProviderPassword(id) => {
            row(Kind::ProviderSecret, state.provider(id).map_or("", |it| &it.fields.name), "")
        }
        Secret::HttpsKey => row(Kind::HttpsKey, "", ""),
        Secret::EapKey => row(Kind::EapKey, "", ""),
        Secret::AcmeAccountKey => row(Kind::AcmeKey, "", "account"),
        Secret::AcmeCertificateKey => row(Kind::AcmeKey, "", "certificate"),
        Secret::SigningKey(id) => row(Kind::SigningKey, "", &format!("ID {id}")),
        Secret::AuthorityKey => row(Kind::SigningKey, "", "cluster CA"),
        Secret::BackupPassphrase => row(Kind::RecoveryKey, "", ""),
    }
}

fn method(state: &State, kind: Kind, id: DeviceId) -> api::ExposedSecret {
    let device = state.device(id);
    let user = device.and_then(|it| it.user).map(|user| state.own_name(user)).unwrap_or_default();
    match device.filter(|it| !it.serial.is_empty()) {
        Some(token) => row(kind, &user, &token.serial),
        None => row(kind, &user, &format!("ID {id}")),
    }
}

fn client_name(state: &State, id: ClientId) -> &str {
    state.client(id).map_or("", |client| &client.name)
}

fn row(kind: Kind, holder: &str, detail: &str) -> api::ExposedSecret {
    api::ExposedSecret { kind, holder: holder.to_owned(), detail: detail.to_owned() }
}
