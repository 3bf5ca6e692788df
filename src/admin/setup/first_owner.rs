//! The link that makes the first owner.
//!
//! Only root on a node's host can make the link. Its holder chooses a name and a password, and proves
//! an authenticator app, so that the owner has a second factor from the start.

use data_encoding::BASE32_NOPAD;
use watchword_admin_kit::access::digest;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{ActorContext, AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, DeviceKind, DeviceSpec, FirstOwnerSpec, FirstOwnerView, OwnerDraft, OwnerLinkView,
    UserSpec, parse_key,
};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, random};
use watchword_core::access::actor::Actor;
use watchword_core::command::{AddFirstOwner, AddOwnerLink, AddUser};
use watchword_core::factor::{Generator, Passcode, totp};
use watchword_core::state::State;
use watchword_core::{Command, Refusal};
use watchword_domain_users::user::device::{holds, new_device};
use watchword_domain_users::user::otpauth_uri::otpauth_uri;
use watchword_domain_users::user::{addition, check_first_password};

use crate::{Admin, Dispatcher};

/// Random bytes of a link's code, and of the key for the authenticator app.
const SECRET_BYTES: usize = 20;

#[compiled_here]
impl Handler<api::AddOwnerLink> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::AddOwnerLink) -> Result<OwnerLinkView> {
        let code = BASE32_NOPAD.encode(&caller.draw::<SECRET_BYTES>()?).to_ascii_lowercase();
        caller.propose(AddOwnerLink { digest: digest(&code) }.into()).await?;
        let link = caller.state().await?.setup().link.ok_or(Refusal::OwnerLinkUnknown)?;
        Ok(OwnerLinkView { code, expires: clock::rfc3339(link.until) })
    }
}

/// The console's sign-in page asks this, so it must not wait for other nodes.
#[compiled_here]
impl Handler<api::ShowFirstOwner> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::ShowFirstOwner) -> Result<FirstOwnerView> {
        Ok(FirstOwnerView { exists: caller.cluster.look(State::has_owner) })
    }
}

#[compiled_here]
impl Handler<api::DraftFirstOwner> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::DraftFirstOwner) -> Result<OwnerDraft> {
        let state = caller.state().await?;
        state.check_owner_link(&digest(&op.body.code), clock::now())?;
        let key = match &op.body.key {
            Some(key) => parse_key(key)?.to_vec(),
            None => random::bytes::<SECRET_BYTES>()?.to_vec(),
        };
        let (settings, spec) = (state.settings(), DeviceSpec::new(DeviceKind::Totp));
        Ok(OwnerDraft {
            key: BASE32_NOPAD.encode(&key),
            uri: otpauth_uri(&settings.oath_issuer(), "owner", &spec, &key),
            password_length_min: settings.password_length_min(),
        })
    }

    fn repetition(_: &api::DraftFirstOwner) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::AddFirstOwner> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::AddFirstOwner) -> Result<()> {
        let admin = &self.admin(caller);
        let spec = op.body;
        // The holder of the link has no rights yet, so the node acts, for that address.
        let context = ActorContext::new(Actor::Node(admin.node()), &admin.context.from, None);
        let node = admin.with_context(context);
        match node.add_first_owner(&spec).await {
            Ok(()) => node.adopt_address(&spec.origin).await,
            // The first of two clicks has won.
            Err(AdminError::Refused(Refusal::OwnerExists))
                if admin.has_made_owner(&spec).await? => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn repetition(_: &api::AddFirstOwner) -> Repetition {
        Repetition::Anew
    }
}

impl Admin {
    async fn add_first_owner(&self, spec: &FirstOwnerSpec) -> Result<()> {
        let (state, digest) = (self.state().await?, digest(&spec.code));
        // Before the password is hashed, which strangers must not cause.
        state.check_owner_link(&digest, clock::now())?;
        let length_min = state.settings().password_length_min();
        if (spec.password.chars().count() as u64) < length_min {
            let reason = format!("the password must be at least {length_min} characters long");
            return Err(AdminError::field("password", reason));
        }
        let token = token_of(spec);
        let (device, key) = new_device(self, &token)?;
        check_passcode(&state, &token, &key, &spec.passcode)?;
        let (username, password) = (spec.username.clone(), Some(spec.password.clone()));
        let user = UserSpec { username, password, ..UserSpec::default() };
        check_first_password(self, &user).await?;
        let user: AddUser = match addition(self, &state, user, vec![device], false).await {
            Ok((_, Command::AddUser(user))) => user,
            Ok(_) => return Err(AdminError::UnexpectedResult),
            Err(error) => return Err(beside_field(error)),
        };
        self.propose(AddFirstOwner { digest, user }.into()).await.map_err(beside_field)
    }

    /// Whether the user of `spec` exists, and has its key. Nobody else has seen that key.
    async fn has_made_owner(&self, spec: &FirstOwnerSpec) -> Result<bool> {
        let state = self.state().await?;
        let Ok((id, user)) = find_user(&state, &spec.username) else { return Ok(false) };
        // A stranger must not learn that the name exists, so a malformed key is no other answer.
        let holds = || holds(self, &state, user, token_of(spec)).unwrap_or(false);
        Ok(!state.grants(id).is_empty() && holds())
    }

    /// Takes the address at which the first owner has come for that of invitations. The set-up list
    /// says so if there is none, so a failure here must not hide that the owner exists.
    async fn adopt_address(&self, origin: &str) {
        let has_address = self.cluster.look(|state| !state.settings().app_url().is_empty());
        if origin.is_empty() || has_address || self.host.is_console_apart {
            return;
        }
        let changes = [("app.url".to_owned(), Some(origin.to_owned()))].into();
        let body = api::SettingsEdit { changes, if_revision: None };
        let edit = api::EditSettings { query: api::DryRun::default(), body };
        if let Err(error) = self.call(edit).await {
            tracing::warn!(
                error = chain(&error),
                "cannot use the first owner's address as app.url"
            );
        }
    }
}

fn token_of(spec: &FirstOwnerSpec) -> DeviceSpec {
    let (key, label) = (Some(spec.key.clone()), String::new());
    DeviceSpec { key, label, ..DeviceSpec::new(DeviceKind::Totp) }
}

/// Checks that the app has the key. This does not use the passcode up: the sign-in that follows does.
fn check_passcode(state: &State, token: &DeviceSpec, key: &[u8], typed: &str) -> Result<()> {
    let generator = Generator::new(key, token.algorithm, token.digits);
    let window = u32::try_from(state.settings().totp_window_steps()).unwrap_or(u32::MAX);
    let steps = totp::window(totp::step(clock::now(), token.period_seconds), 0, window);
    let found = Passcode::parse(typed).and_then(|it| totp::find(&generator, &it, steps, None));
    let reason = "incorrect passcode; check that the time is correct on the phone and the server, or scan \
     the new QR code if you reopened the link";
    found.map(drop).ok_or_else(|| AdminError::field("passcode", reason))
}

/// Names the field of a refusal of the new user.
fn beside_field(error: AdminError) -> AdminError {
    let name = match &error {
        AdminError::Name(_) | AdminError::Refused(Refusal::UserExists(_)) => "username",
        AdminError::Refused(Refusal::OwnersShutOut) => {
            let reason = "this account requires the console to allow local passwords and authenticator app \
             passcodes; allow both with “watchword application edit console” on a node, then \
             submit this form again";
            return AdminError::invalid(reason);
        }
        _ => return error,
    };
    AdminError::field(name, error.to_string())
}
