//! What this node's state says about a request and its user.
//!
//! It is read at one moment, and may be old when a password has been compared. So `apply` checks
//! each finding.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use data_encoding::BASE64URL_NOPAD;
use watchword_core::client::{FirstFactor, Source};
use watchword_core::command::{Decision, FirstProof, Proof, Typed};
use watchword_core::directory::Directory;
use watchword_core::factor::Factor;
use watchword_core::factor::recovery::RecoveryDigest;
use watchword_core::id::{AccessId, ClusterId, DeviceId, DirectoryId, RequestId, UserId};
use watchword_core::login::access::{Access, Situation, policy};
use watchword_core::login::attempt::{Asker, PastDecision, Reason, Verdict};
use watchword_core::login::drift::DriftRule;
use watchword_core::login::lockout::denied_input::DeniedInput;
use watchword_core::outage::StoredPassword;
use watchword_core::provider::Medium;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::device::{Contact, Device, Passkey, Question};
use watchword_keys::KeyError;

use crate::examine::old_server::old_server_for;
use crate::factor::credential_split::{self, PinForm};
use crate::out_of_band::sms_reply::lost_texts;
use crate::{Decider, Error, Request};

/// What the state says about a request.
#[expect(clippy::large_enum_variant, reason = "there is one for each login, and only for a moment")]
pub(crate) enum UserLookup<'a> {
    /// A copy of it was decided.
    Decided(Decision),
    /// Nobody has this name.
    Unknown,
    /// The request is a login of this user.
    User(LoginContext<'a>),
}

/// The login being examined: a known user, at a moment.
pub(crate) struct LoginContext<'a> {
    pub(crate) request: &'a Request,
    pub(crate) now: Timestamp,
    pub(crate) id: UserId,
    pub(crate) user: Arc<User>,
    /// Whether the user can show the code of an invitation.
    pub(crate) is_invited: bool,
    /// The digest of the user's temporary access pass, if it counts here.
    pub(crate) access_pass: Option<RecoveryDigest>,
    /// Whether the user's guess budget is used up. Then `devices` has nothing that can be guessed, but
    /// tokens, of which two passcodes count.
    pub(crate) is_budget_spent: bool,
    /// See [`State::compares_blindly`].
    pub(crate) compares_blindly: bool,
    pub(crate) guards_first_method: bool,
    /// Which time steps are valid.
    pub(crate) drift_rule: DriftRule,
    /// Whether denied second factors are remembered. Those of a method that is being tried are not.
    pub(crate) marks_inputs: bool,
    /// The second factors that were denied before.
    pub(crate) denied_inputs: Option<Arc<[DeniedInput]>>,
    /// How many passwords, or responses made of one, were compared with the user's.
    pub(crate) compared: AtomicUsize,
    /// Whether digits that count as part of the password were compared with the user's codes, and matched none.
    pub(crate) has_missed_code: AtomicBool,
    /// The user's devices that the client allows.
    pub(crate) devices: Vec<(DeviceId, Arc<Device>)>,
    /// The tokens inside the user's apps that the client allows.
    pub(crate) app_tokens: Vec<(DeviceId, Arc<Device>)>,
    /// The tokens and moving factors of accepted passcodes that the client may send again.
    pub(crate) stored_passcodes: Vec<(DeviceId, u64)>,
    /// The HOTP tokens that need two consecutive passcodes after a gap, each with its window.
    pub(crate) unsynced_tokens: Vec<(DeviceId, u64)>,
    /// Whether nothing replaces the second factor at this client.
    pub(crate) needs_second: bool,
    /// Whether the user signs in at the nodes' own pages.
    pub(crate) is_at_pages: bool,
    /// Whether the client is a web application.
    pub(crate) is_web: bool,
    /// The user's sessions whose first factor the client takes.
    sessions: Vec<AccessId>,
    /// The directories that the client asks.
    directories: Vec<(DirectoryId, Arc<Directory>)>,
    /// The password that may replace the check by one of them, in an emergency or a drill.
    pub(crate) emergency_password: Option<Box<StoredPassword>>,
    /// The old server, if the login goes there.
    pub(crate) old_server: Option<(DirectoryId, Arc<Directory>)>,
    pub(crate) settings: Settings,
    /// The second factor that was typed for this same login, if the login was accepted a moment
    /// ago. Its client may not have got the reply.
    pub(crate) previous_proof: Option<Proof>,
    /// This cluster.
    pub(crate) cluster: ClusterId,
    /// The cluster or the fork, which its challenges name.
    pub(crate) decider: ClusterId,
    /// Who checks this user's password, in order.
    pub(crate) sources: &'a [Source],
    /// What each provider carries, such as texts. Empty if the user has no phone.
    pub(crate) provider_media: Vec<Medium>,
    /// Phones whose latest texts did not arrive.
    pub(crate) lost: Vec<DeviceId>,
    /// Whether the user cannot be asked, because no provider carries what the user's devices need.
    pub(crate) is_out_of_reach: bool,
}

impl<'a> UserLookup<'a> {
    /// Looks `request` up in `state`, when this node's clock shows `now`.
    pub(crate) fn in_state(state: &State, request: &'a Request, now: Timestamp) -> Self {
        let now = now.max(state.time());
        let found = state.named(&request.username);
        if let Some(decision) = earlier_decision(state, request, found.map(|(_, user)| user), now) {
            return Self::Decided(decision);
        }
        let Some((id, user)) = found else { return Self::Unknown };
        let is_budget_spent = lacks_budget(state, request.asker, id);
        let access_pass = state.access_pass_at(request.asker, &request.policy, id, now);
        // The lock lets the portal ask for the pass, but for nothing that it protects.
        let is_pass_only =
            access_pass.is_some() && user.passcode_lockout.locked_until(now).is_some();
        let allowed = |(id, device): (DeviceId, &Arc<Device>)| {
            let is_barred = (is_budget_spent && device.needs_guess_budget())
                || (is_pass_only && device.passkey().is_none());
            let counts = state.accepts_method(request.asker, &request.policy, user, device, now)
                && !is_barred;
            (counts && !asks_in_vain(state, device)).then(|| (id, device.clone()))
        };
        let mut devices: Vec<(DeviceId, Arc<Device>)> = Vec::new();
        let mut app_tokens = Vec::new();
        for (id, device) in state.devices_for(request.asker, user) {
            devices.extend(allowed((id, device)));
            if device.factor() == Factor::App {
                app_tokens.extend(state.app_token(id).and_then(|token| allowed((id, token))));
            }
        }
        let mut stored_passcodes = Vec::new();
        if let Some(client) = state.client_that_stores_passcodes(request.asker) {
            for &(token, _) in devices.iter().chain(&app_tokens) {
                let stored = state.stored_passcodes(token, client).iter();
                stored_passcodes.extend(stored.map(|&moving_factor| (token, moving_factor)));
            }
        }
        let unsynced_tokens = devices.iter().filter(|(id, _)| state.needs_two_passcodes(*id));
        let unsynced_tokens = unsynced_tokens.map(|&(id, _)| (id, state.hotp_window(id))).collect();
        let has_phone = devices.iter().any(|(_, device)| device.phone().is_some());
        let providers = if has_phone { state.providers() } else { Vec::new() };
        let provider_media = providers.iter().map(|(_, provider)| provider.fields.gateway.medium());
        let web = request.asker.client().and_then(|client| state.client(client));
        let web = web.filter(|client| client.web().is_some());
        let sessions = web.into_iter().flat_map(|client| {
            let all = state.web_sessions(id, now).map(|(_, session)| session);
            all.filter(move |session| session.has_password_for(state, user, client))
                .map(|session| session.sid)
        });
        let sources = request.policy.first_factor.sources_for(state, user);
        Self::User(LoginContext {
            is_at_pages: state.is_at_pages(request.asker),
            is_web: web.is_some(),
            sessions: sessions.collect(),
            request,
            now,
            id,
            user: match user.pin.is_some() && !request.asker.takes_pin() {
                true => Arc::new(User { pin: None, ..User::clone(user) }),
                false => user.clone(),
            },
            is_invited: policy::is_invited(state, request.asker, id, now),
            access_pass: access_pass.map(|pass| pass.digest),
            is_budget_spent,
            compares_blindly: state.compares_blindly(id),
            guards_first_method: state.rules().guards_first_method,
            drift_rule: state.drift_rule(),
            marks_inputs: state.marks_inputs() && !matches!(request.asker, Asker::Trial(_)),
            denied_inputs: state.denied_inputs(id).cloned(),
            compared: AtomicUsize::new(0),
            has_missed_code: AtomicBool::new(false),
            provider_media: provider_media.collect(),
            lost: lost_texts(state, id),
            is_out_of_reach: has_phone && policy::is_out_of_reach(state, user, &request.policy),
            devices,
            app_tokens,
            stored_passcodes,
            unsynced_tokens,
            needs_second: policy::needs_second(state, request.asker),
            sources,
            directories: directories(state, sources),
            emergency_password: request.emergency_password(state, (id, user), now),
            old_server: old_server_for(state, request),
            settings: state.settings().clone(),
            previous_proof: None,
            cluster: state.nodes().cluster(),
            decider: state.decider_id(),
        })
    }
}

impl LoginContext<'_> {
    /// Whether `state` shows the same factors of the user.
    pub(crate) fn is_current(&self, state: &State) -> bool {
        let Some(now) = state.user(self.id) else { return false };
        let pass =
            state.access_pass_at(self.request.asker, &self.request.policy, self.id, self.now);
        let revision = |user: &User| user.password.as_ref().map(|password| password.revision);
        revision(now) == revision(&self.user)
            && (now.pin == self.user.pin || !self.request.asker.takes_pin())
            && now.bypass == self.user.bypass
            && self.emergency_password.as_ref().is_none_or(|compared| {
                state.stored_password(self.id).is_some_and(|it| it.serial == compared.serial)
            })
            && self.access_pass == pass.map(|pass| pass.digest)
            && (self.compares_blindly || !state.compares_blindly(self.id))
            && (!self.is_budget_spent || state.is_budget_spent(self.id))
            && now.devices == self.user.devices
            && self.request.policy.first_factor.sources_for(state, now) == self.sources
            && self.devices.iter().all(|(id, device)| {
                let now = state.device_for(self.request.asker, *id);
                now.is_some_and(|now| proves_the_same(now, device))
            })
            && self.app_tokens.iter().all(|(id, token)| state.app_token(*id) == Some(token))
            && self.directories.iter().all(|(id, asked)| state.directory(*id) == Some(asked))
    }

    /// One of the directories that the client asks, as it was when the examination began.
    pub(crate) fn directory(&self, id: DirectoryId) -> Option<&Directory> {
        let mut asked = self.directories.iter().filter(|(asked, _)| *asked == id);
        asked.next().map(|(_, directory)| directory.as_ref())
    }

    /// The directory of this revision, among those that the client asks.
    pub(crate) fn directory_at(&self, revision: u64) -> Option<DirectoryId> {
        let mut asked = self.directories.iter().filter(|(_, one)| one.revision == revision);
        asked.next().map(|(id, _)| *id)
    }

    /// Why the user can show no second factor, if so.
    pub(crate) fn lacks_device(&self) -> Option<Reason> {
        let has_none = self.devices.is_empty() && self.app_tokens.is_empty();
        match (self.user.devices.is_empty(), has_none) {
            (_, true) if self.is_invited || self.access_pass.is_some() => None,
            (_, false) => None,
            (true, true) => Some(Reason::DeviceMissing),
            (false, true) if self.is_budget_spent => Some(Reason::GuessBudgetSpent),
            (false, true) => Some(Reason::FactorNotAllowed),
        }
    }

    /// Tells `apply` more about the typed text.
    pub(crate) fn note_typed(&self, typed: Typed) {
        self.request.observed().typed = typed;
    }

    /// Notes that digits which count as part of the password were compared with the user's codes.
    pub(crate) fn note_missed_code(&self) {
        self.has_missed_code.store(self.compares_blindly, Ordering::Relaxed);
    }

    /// What follows a passcode.
    pub(crate) fn pin_form(&self) -> PinForm {
        match PinForm::of(&self.user) {
            PinForm::None | PinForm::Digits if self.is_budget_spent => PinForm::MorePasscodes,
            form => form,
        }
    }

    /// This login as the rules of access see it.
    pub(crate) fn situation<'a>(&'a self, state: &'a State) -> Situation<'a> {
        self.request.situation(state, Some((self.id, &self.user)), self.now)
    }

    /// The questions that the client lets the user answer.
    pub(crate) fn questions(&self) -> Option<(DeviceId, &[Question])> {
        self.devices.iter().find_map(|(id, device)| Some((*id, device.questions()?)))
    }

    /// How long the user has to answer a challenge. A passkey takes longer than a passcode: it may
    /// be on a phone that must scan a code first.
    pub(crate) fn challenge_seconds(&self) -> u64 {
        let has_passkey = || self.devices.iter().any(|(_, device)| device.passkey().is_some());
        match self.is_at_pages && has_passkey() {
            true => self.settings.passkey_seconds(),
            false => self.settings.challenge_seconds(),
        }
    }

    /// The passkey with this id, in base64url.
    pub(crate) fn passkey(&self, id: &str) -> Option<(DeviceId, &Passkey)> {
        let id = BASE64URL_NOPAD.decode(id.as_bytes()).ok()?;
        let mut passkeys = self.devices.iter().filter_map(|(id, one)| Some((*id, one.passkey()?)));
        passkeys.find(|(_, passkey)| *passkey.credential == *id)
    }

    pub(crate) fn key_error(&self, source: KeyError) -> Error {
        Error::Key { username: self.user.name.text(), source }
    }

    /// Whether a first factor that was shown before a challenge still counts. The password or the
    /// directory must be unchanged, and the client must still use it. A client that has checked the
    /// first factor itself must still do so.
    pub(crate) fn first_factor_holds(&self, first: FirstProof) -> bool {
        if let Some(sid) = first.session() {
            return self.sessions.contains(&sid);
        }
        if let FirstProof::Stored { serial, .. } = first
            && self.emergency_password.as_ref().is_none_or(|it| it.serial != serial)
        {
            return false;
        }
        let present = match first.source() {
            None => None,
            Some((Source::Local, _)) => self.user.password.as_ref().map(|one| one.revision),
            Some((Source::Directory(directory), _)) => {
                self.directory(directory).map(|directory| directory.revision)
            }
        };
        policy::takes_first(Some(&self.request.policy), self.sources, first, present)
    }

    /// What the user must show, now that the first factor is right.
    pub(crate) fn access(&self, decider: &Decider, is_name_authentic: bool) -> Access {
        decider.look(|state| {
            let mut situation = self.situation(state);
            situation.origin.is_name_authentic = is_name_authentic;
            situation.decide()
        })
    }
}

/// Whether the guess budget of `user` is used up. A method that is being tried needs none.
pub(crate) fn lacks_budget(state: &State, asker: Asker, user: UserId) -> bool {
    state.is_budget_spent(user) && !matches!(asker, Asker::Trial(_))
}

/// Whether a deputy that is alone would refuse the answer to a question on `device`.
fn asks_in_vain(state: &State, device: &Device) -> bool {
    state.is_fork()
        && (device.questions().is_some()
            || device.phone().is_some_and(|phone| phone.contact == Contact::Reply))
}

/// The proof of a first factor that the client has checked. It says whether the client has signed the name.
pub(crate) fn client_proof(request: &Request) -> FirstProof {
    if request.is_signed { FirstProof::Signed } else { FirstProof::Client }
}

/// Whether typed text proves the same with both versions of a device. With an app it never proves
/// anything, so a new push address makes no difference. Otherwise a user could change that address
/// again and again, and no wrong guess would count.
fn proves_the_same(one: &Device, other: &Device) -> bool {
    (one.factor() == Factor::App && other.factor() == Factor::App) || one.kind == other.kind
}

/// The directories among `sources`, in their order.
pub(crate) fn directories(state: &State, sources: &[Source]) -> Vec<(DirectoryId, Arc<Directory>)> {
    let directories = sources.iter().filter_map(|source| match source {
        Source::Local => None,
        Source::Directory(id) => Some((*id, state.directory(*id)?.clone())),
    });
    directories.collect()
}

/// The decision on a copy of this request. It is looked up only if the examination may compare a
/// password, or may end in a challenge although the first copy was accepted (by a bypass, which is
/// used up now). Any other examination ends in an entry, and `apply` finds the decision itself.
fn earlier_decision(
    state: &State,
    request: &Request,
    user: Option<&Arc<User>>,
    now: Timestamp,
) -> Option<Decision> {
    let compares_password = (request.policy.first_factor != FirstFactor::None
        && request.challenge.is_none())
        || old_server_for(state, request).is_some();
    let typed = request.credential.typed();
    if !compares_password && !typed.is_empty() && credential_split::parse_choice(typed).is_none() {
        return None;
    }
    // If the node could not reach the user, it may have asked for a token's passcode since.
    let has_token = || {
        let is_token = |(id, device): (DeviceId, &Arc<Device>)| {
            device.oath().is_some() || state.app_token(id).is_some()
        };
        user.is_some_and(|user| state.devices_of(user).any(is_token))
    };
    let continues = |decision: &Decision| match decision.verdict {
        Verdict::Refused(reason) => reason.is_unreached() && has_token(),
        Verdict::Accepted(_) => false,
    };
    recent_decision(state, request.id, now).filter(|decision| !continues(decision))
}

/// The decision for all copies of a request that was decided a moment ago.
pub(crate) fn recent_decision(
    state: &State,
    request: RequestId,
    now: Timestamp,
) -> Option<Decision> {
    match state.attempts().decision(request, now)? {
        PastDecision::Lately(attempt, earlier) => Some(Decision::again(attempt, earlier)),
        PastDecision::LongAgo => None,
    }
}
