//! What this node's state says about a request and its user.
//!
//! It is read at one moment, and may be old when a password has been compared. So `apply` checks
//! each finding.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::vec;

use data_encoding::BASE64URL_NOPAD;
use watchword_core::client::{FirstFactor, PasscodeInput, SecondFactor, Source};
use watchword_core::command::{Decision, FirstProof, Proof};
use watchword_core::directory::Directory;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::factor::{DIGITS_MIN, Factor, Passcode};
use watchword_core::id::{ClusterId, DeviceId, DirectoryId, RequestId, UserId};
use watchword_core::login::attempt::{Asker, Decided, Exemption, Reason, Verdict};
use watchword_core::login::policy;
use watchword_core::provider::Medium;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Device, Passkey, Question};
use watchword_core::user::name::UserName;
use watchword_core::user::{Method, User};
use zeroize::Zeroizing;

use super::factor::credential_split::{self, Appended};
use super::factor::passcode::{PasscodeMatch, match_passcode};
use super::out_of_band::sms_reply::lost_texts;
use super::retry::session_retry::{repeated_code, repeated_passcode};
use super::{Error, Request};
use watchword_base::clock;
use watchword_keys::{KeyError, Keyring};

/// What the state says about a request.
#[expect(clippy::large_enum_variant, reason = "there is one for each login, and only for a moment")]
pub(super) enum Seen<'a> {
    /// A copy of it was decided.
    Decided(Decision),
    /// Nobody has this name.
    Nobody,
    /// The request is a login of this user.
    User(Subject<'a>),
}

/// The login being examined: a known user, at a moment.
pub(super) struct Subject<'a> {
    pub(super) request: &'a Request,
    pub(super) now: Timestamp,
    pub(super) id: UserId,
    pub(super) user: Arc<User>,
    /// Whether the user can show the code of an invitation.
    pub(super) is_invited: bool,
    /// How many passwords, or responses made of one, were compared with the user's.
    pub(super) compared: AtomicUsize,
    /// The user's devices that the client allows.
    devices: Vec<(DeviceId, Arc<Device>)>,
    /// The tokens inside the user's apps that the client allows.
    app_tokens: Vec<(DeviceId, Arc<Device>)>,
    /// Whether both factors were shown so lately that the client does not ask for the second one.
    pub(super) is_remembered: bool,
    /// The directories that the client asks.
    directories: Vec<(DirectoryId, Arc<Directory>)>,
    pub(super) settings: Settings,
    /// The second factor that was typed for this same login, if the login was accepted a moment
    /// ago. Its client may not have got the reply.
    pub(super) typed_before: Option<Proof>,
    /// This cluster, which its challenges name.
    pub(super) cluster: ClusterId,
    /// What each provider carries, such as texts. Empty if the user has no telephone.
    carried: Vec<Medium>,
    /// Phones whose latest texts did not arrive.
    lost: Vec<DeviceId>,
    /// Whether the user cannot be asked, because no provider carries what the user's devices need.
    pub(super) is_out_of_reach: bool,
}

/// How a user who has typed no passcode is asked for the second factor.
pub(super) enum Way {
    /// In the apps.
    App,
    /// By a call.
    Call,
    /// By a text to this telephone.
    Text(DeviceId),
    /// By a text to this telephone, which is answered from there.
    Reply(DeviceId),
    /// Where the login is typed.
    Passcode,
}

/// A PIN as it was typed.
pub(super) type TypedPin = Option<Zeroizing<Vec<u8>>>;

impl<'a> Seen<'a> {
    /// Looks `request` up in `state`, when this node's clock shows `now`.
    pub(super) fn in_state(state: &State, request: &'a Request, now: Timestamp) -> Self {
        let now = now.max(state.time());
        let found = state.named(&request.username);
        if let Some(decision) = decided_before(state, request, found.map(|(_, user)| user), now) {
            return Self::Decided(decision);
        }
        let Some((id, user)) = found else { return Self::Nobody };
        let allowed = |(id, device): (DeviceId, &Arc<Device>)| {
            request.policy.allows(user, device).then(|| (id, device.clone()))
        };
        let devices: Vec<_> = state.devices_for(request.asker, user).filter_map(allowed).collect();
        let app_tokens = state.app_tokens_for(request.asker, user).filter_map(allowed).collect();
        let has_phone = devices.iter().any(|(_, device)| device.phone().is_some());
        let providers = if has_phone { state.providers() } else { Vec::new() };
        let carried = providers.iter().map(|(_, provider)| provider.fields.gateway.medium());
        Self::User(Subject {
            request,
            now,
            id,
            user: match request.asker {
                // A method that is being tried opens nothing, so it needs no PIN.
                Asker::Trial(_) if user.pin.is_some() => {
                    Arc::new(User { pin: None, ..User::clone(user) })
                }
                _ => user.clone(),
            },
            is_invited: policy::is_invited(state, request.asker, id, now),
            compared: AtomicUsize::new(0),
            carried: carried.collect(),
            lost: lost_texts(state, id),
            is_out_of_reach: has_phone && policy::is_out_of_reach(state, user, &request.policy),
            devices,
            app_tokens,
            is_remembered: match request.asker {
                Asker::Client(client) => {
                    policy::remembers(state, now, &request.policy, id, client, request.place())
                }
                Asker::Console | Asker::Event(_) | Asker::Again(_) | Asker::Trial(_) => false,
            },
            directories: directories(state, &request.policy.first_factor),
            settings: state.settings().clone(),
            typed_before: None,
            cluster: state.nodes().cluster(),
        })
    }
}

impl Subject<'_> {
    /// Whether `state` shows the same factors of the user.
    pub(super) fn is_current(&self, state: &State) -> bool {
        let Some(now) = state.user(self.id) else { return false };
        let revision = |user: &User| user.password.as_ref().map(|password| password.revision);
        revision(now) == revision(&self.user)
            && (now.pin == self.user.pin || matches!(self.request.asker, Asker::Trial(_)))
            && now.bypass == self.user.bypass
            && now.devices == self.user.devices
            && self.devices.iter().all(|(id, device)| {
                let now = state.device_for(self.request.asker, *id);
                now.is_some_and(|now| is_shown_alike(now, device))
            })
            && self.app_tokens.iter().all(|(id, token)| state.app_token(*id) == Some(token))
            && self.directories.iter().all(|(id, asked)| state.directory(*id) == Some(asked))
    }

    /// One of the directories that the client asks, as it was when the examination began.
    pub(super) fn directory(&self, id: DirectoryId) -> Option<&Directory> {
        let mut asked = self.directories.iter().filter(|(asked, _)| *asked == id);
        asked.next().map(|(_, directory)| directory.as_ref())
    }

    /// The directory of this revision, among those that the client asks.
    pub(super) fn directory_at(&self, revision: u64) -> Option<DirectoryId> {
        let mut asked = self.directories.iter().filter(|(_, one)| one.revision == revision);
        asked.next().map(|(id, _)| *id)
    }

    /// Why the user can show no second factor, if so.
    pub(super) fn lacks_device(&self) -> Option<Reason> {
        let has_none = self.devices.is_empty() && self.app_tokens.is_empty();
        match (self.user.devices.is_empty(), has_none) {
            (_, true) if self.is_invited => None,
            (_, false) => None,
            (true, true) => Some(Reason::DeviceMissing),
            (false, true) => Some(Reason::FactorNotAllowed),
        }
    }

    /// Why the client demands no second factor of this user, if so.
    pub(super) fn exemption(&self) -> Option<Exemption> {
        let exemptions = Some(&self.request.policy.exemptions);
        let applies = |reason| policy::exempts(exemptions, &self.user, self.now, reason);
        let unenrolled = (!self.is_invited).then_some(Exemption::Unenrolled);
        [Exemption::Disabled].into_iter().chain(unenrolled).find(|reason| applies(*reason))
    }

    /// Ways to ask for the second factor, best first: what was requested just now (`wish`), the
    /// user's preference, then the client's order. Ways that cannot work here are left out.
    pub(super) fn ways(&self, wish: Option<Method>) -> vec::IntoIter<Way> {
        let takes_challenge = self.request.takes_challenge();
        // A token's passcode is always one of the ways. It comes last if the order does not contain
        // it.
        let order = match self.request.policy.second_factor_for(&self.user) {
            SecondFactor::Only(factors) => {
                factors.iter().filter_map(|factor| Method::of(*factor)).collect()
            }
            SecondFactor::None | SecondFactor::Any => self.settings.method_order(),
        };
        let order = order.into_iter().chain([Method::Passcode]);
        let mut methods: Vec<_> = wish.into_iter().chain(self.user.method).chain(order).collect();
        let mut known = BTreeSet::new();
        methods.retain(|method| known.insert(method.name()));
        let ways = methods.into_iter().flat_map(|method| {
            let is_such = |device: &Device| Method::of(device.factor()) == Some(method);
            let devices = self.devices.iter().chain(&self.app_tokens);
            let devices = devices.filter(move |(_, device)| is_such(device));
            let mut ways: Vec<_> = devices
                .filter_map(|(id, device)| match method {
                    Method::App => Some(Way::App),
                    Method::Call => self.carried.contains(&Medium::Call).then_some(Way::Call),
                    Method::Text => {
                        let is_answered =
                            device.phone().is_some_and(|one| one.contact == Contact::Reply);
                        let can_text = takes_challenge || is_answered;
                        let way = if is_answered { Way::Reply(*id) } else { Way::Text(*id) };
                        (can_text && self.carried.contains(&Medium::Text)).then_some(way)
                    }
                    Method::Passcode => takes_challenge.then_some(Way::Passcode),
                })
                .collect();
            if method != Method::Text {
                // Only texts go to one phone at a time.
                ways.truncate(1);
            }
            ways.sort_by_key(|way| self.has_lost(way));
            ways
        });
        let mut ways: Vec<_> = ways.collect();
        // A second provider may succeed. Without one, other ways come first, unless the user asked
        // for a text.
        let has_another = self.carried.iter().filter(|one| **one == Medium::Text).count() > 1;
        if !has_another && wish != Some(Method::Text) {
            ways.sort_by_key(|way| self.has_lost(way));
        }
        let is_exempt = self.is_out_of_reach && self.request.policy.exemptions.undelivered;
        let has_codes = |device: &Device| device.codes().is_some_and(|codes| !codes.is_empty());
        let has_passkey =
            takes_challenge && self.devices.iter().any(|(_, device)| device.passkey().is_some());
        // Users type a recovery code, or that of an invitation, in place of a passcode. The login asks
        // for one only if it can ask for nothing else.
        let has_code = self.is_invited || self.devices.iter().any(|(_, device)| has_codes(device));
        let needs_code = has_code && !is_exempt && self.questions().is_none();
        if ways.is_empty() && takes_challenge && (needs_code || has_passkey) {
            ways.push(Way::Passcode);
        }
        // Pages offer passkeys together with the field for a passcode.
        let is_page = self.request.asker.is_at_own_pages() && self.request.comes_back;
        if has_passkey && is_page && wish.is_none() && self.user.method.is_none() {
            ways.insert(0, Way::Passcode);
        }
        ways.into_iter()
    }

    /// Whether the latest text on this way did not arrive.
    fn has_lost(&self, way: &Way) -> bool {
        matches!(way, Way::Text(phone) | Way::Reply(phone) if self.lost.contains(phone))
    }

    /// The questions that the client lets the user answer.
    pub(super) fn questions(&self) -> Option<(DeviceId, &[Question])> {
        self.devices.iter().find_map(|(id, device)| Some((*id, device.questions()?)))
    }

    /// The passkey with this id, in base64url.
    pub(super) fn passkey(&self, id: &str) -> Option<(DeviceId, &Passkey)> {
        let id = BASE64URL_NOPAD.decode(id.as_bytes()).ok()?;
        let mut passkeys = self.devices.iter().filter_map(|(id, one)| Some((*id, one.passkey()?)));
        passkeys.find(|(_, passkey)| *passkey.credential == *id)
    }

    /// Compares the typed passcode with the user's tokens that the client allows. Also returns the
    /// PIN that was typed after it.
    pub(super) fn match_passcode(
        &self,
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<(PasscodeMatch, TypedPin), Error> {
        self.match_passcode_of(&self.tokens(), keys, typed)
    }

    /// The same with `devices`.
    pub(super) fn match_passcode_of(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<(PasscodeMatch, TypedPin), Error> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Ok((PasscodeMatch::Wrong, None)) };
        let readings: Vec<_> = match &self.user.pin {
            None => Passcode::parse(typed).map(|passcode| (passcode, None)).into_iter().collect(),
            Some(_) => {
                lengths(devices).into_iter().filter_map(|length| with_pin(typed, length)).collect()
            }
        };
        let mut best = PasscodeMatch::Wrong;
        for (passcode, pin) in readings {
            let repeated = repeated_passcode(self.typed_before, devices, keys, &passcode);
            if let Some(found) = repeated.map_err(|source| self.key_error(source))? {
                return Ok((found, pin));
            }
            let found = match_passcode(&self.settings, keys, devices, &passcode, clock::now());
            match found.map_err(|source| self.key_error(source))? {
                PasscodeMatch::Wrong => {}
                PasscodeMatch::Used => best = PasscodeMatch::Used,
                fresh @ PasscodeMatch::Fresh { .. } => return Ok((fresh, pin)),
            }
        }
        Ok((best, None))
    }

    /// The devices and the tokens inside apps.
    fn tokens(&self) -> Vec<(DeviceId, Arc<Device>)> {
        [&self.devices[..], &self.app_tokens[..]].concat()
    }

    /// Whether the user has a token that the client allows. One inside an app does not count: its user
    /// is asked in the app, and rarely types a passcode.
    pub(super) fn has_token(&self) -> bool {
        self.devices.iter().any(|(_, device)| device.oath().is_some())
    }

    /// The typed text, read as a texted passcode and the PIN after it. `None` if it is something
    /// else.
    pub(super) fn texted(&self, typed: &[u8]) -> Option<(Passcode, TypedPin)> {
        let typed = std::str::from_utf8(typed).ok()?;
        match &self.user.pin {
            None => Passcode::parse(typed).map(|passcode| (passcode, None)),
            Some(_) => with_pin(typed, DIGITS_MIN),
        }
    }

    /// The typed recovery code, if it is on one of the user's sheets.
    pub(super) fn recovery(&self, typed: &[u8]) -> Option<Proof> {
        let code = RecoveryCode::parse(std::str::from_utf8(typed).ok()?)?;
        let found = self.devices.iter().find_map(|&(device, ref sheet)| {
            let code = code.digest(device);
            sheet.codes()?.contains(&code).then_some(Proof::Recovery { device, code })
        });
        found.or_else(|| repeated_code(self.typed_before, &code))
    }

    pub(super) fn key_error(&self, source: KeyError) -> Error {
        Error::Key { username: self.user.name.text(), source }
    }

    /// Whether a first factor that was shown before a challenge still counts. The password or the
    /// directory must be unchanged, and the client must still use it. A client that has checked the
    /// first factor itself must still do so.
    pub(super) fn vouches(&self, first: FirstProof) -> bool {
        let present = match first {
            FirstProof::Client | FirstProof::Signed => None,
            FirstProof::Password { .. } => self.user.password.as_ref().map(|one| one.revision),
            FirstProof::Directory { directory, .. } => {
                self.directory(directory).map(|directory| directory.revision)
            }
        };
        policy::takes_first(Some(&self.request.policy), first, present)
    }

    /// Finds the passcode at the end of the typed text. The user's passcodes may have several
    /// lengths; a right one is preferred.
    pub(super) fn appended_passcode(&self, keys: &Keyring) -> Result<Option<Appended>, Error> {
        let input = self.request.policy.passcode_input;
        if !matches!(input, PasscodeInput::Appended | PasscodeInput::Auto) {
            return Ok(None);
        }
        let typed = self.request.credential.typed();
        let pin = self.user.pin.as_ref().map_or(0, |pin| pin.digits);
        // A user without a token that the client allows may type a passcode all the same.
        let shortest = credential_split::appended(typed, usize::from(DIGITS_MIN));
        let mut candidate = None;
        for length in lengths(&self.tokens()).into_iter().rev() {
            let length = usize::from(length) + usize::from(pin);
            let Some(at) = credential_split::appended(typed, length) else { continue };
            let digits = typed.get(at..).unwrap_or_default();
            let (found, _) = self.match_passcode(keys, digits)?;
            if found != PasscodeMatch::Wrong {
                return Ok(Some(Appended { at, is_right: true }));
            }
            candidate = candidate.or(Some(Appended { at, is_right: false }));
        }
        Ok(candidate.or(shortest.map(|at| Appended { at, is_right: false })))
    }
}

/// How many digits the tokens' passcodes have.
fn lengths(devices: &[(DeviceId, Arc<Device>)]) -> BTreeSet<u8> {
    devices.iter().filter_map(|(_, device)| Some(device.oath()?.digits())).collect()
}

/// The proof of a first factor that the client has checked. From feature level 2 on, it says
/// whether the client has signed the name.
pub(super) fn vouched(state: &State, request: &Request) -> FirstProof {
    match request.is_signed && state.is_exact() {
        true => FirstProof::Signed,
        false => FirstProof::Client,
    }
}

/// Whether typed text proves the same with both versions of a device. With an app it never proves
/// anything, so a new push address makes no difference. Otherwise a user could change that address
/// again and again, and no wrong guess would count.
fn is_shown_alike(one: &Device, other: &Device) -> bool {
    (one.factor() == Factor::App && other.factor() == Factor::App) || one.kind == other.kind
}

/// Reads a passcode of `length` digits, and the PIN after it.
fn with_pin(typed: &str, length: u8) -> Option<(Passcode, TypedPin)> {
    let (passcode, pin) = Passcode::parse_with_pin(typed, length)?;
    Some((passcode, Some(Zeroizing::new(pin.into_bytes()))))
}

/// The directories among `sources`, in their order.
pub(super) fn directories(
    state: &State,
    sources: &FirstFactor,
) -> Vec<(DirectoryId, Arc<Directory>)> {
    let directories = sources.sources().iter().filter_map(|source| match source {
        Source::Local => None,
        Source::Directory(id) => Some((*id, state.directory(*id)?.clone())),
    });
    directories.collect()
}

/// The decision on a copy of this request. It is looked up only if the examination may compare a
/// password, or may end in a challenge although the first copy was accepted (by a bypass, which is
/// used up now). Any other examination ends in an entry, and `apply` finds the decision itself.
fn decided_before(
    state: &State,
    request: &Request,
    user: Option<&Arc<User>>,
    now: Timestamp,
) -> Option<Decision> {
    let compares_password =
        request.policy.first_factor != FirstFactor::None && request.challenge.is_none();
    let typed = request.credential.typed();
    if !compares_password && !typed.is_empty() && credential_split::wish(typed).is_none() {
        return None;
    }
    // If the node could not reach the user, it may have asked for a token's passcode since.
    let has_token = || {
        let is_token = |(id, device): (DeviceId, &Arc<Device>)| {
            device.oath().is_some() || state.app_token(id).is_some()
        };
        user.is_some_and(|user| state.devices_of(user).any(is_token))
    };
    let goes_on = |decision: &Decision| match decision.verdict {
        Verdict::Refused(reason) => reason.is_unreached() && has_token(),
        Verdict::Accepted(_) => false,
    };
    decided_lately(state, request.id, now).filter(|decision| !goes_on(decision))
}

/// Whether `name`, as a directory writes it, may mean `user`. The domain before or after the name
/// does not matter.
pub(super) fn is_called(user: &UserName, name: &str) -> bool {
    let local = |name: &str| {
        let name = name.rsplit_once('\\').map_or(name, |(_, user)| user);
        let name = name.split_once('@').map_or(name, |(user, _)| user);
        UserName::canonical(name).ok()
    };
    let user = local(user.as_str());
    user.is_some() && user == local(name)
}

/// The decision for all copies of a request that was decided a moment ago.
pub(super) fn decided_lately(
    state: &State,
    request: RequestId,
    now: Timestamp,
) -> Option<Decision> {
    match state.attempts().decision(request, now)? {
        Decided::Lately(attempt, earlier) => Some(Decision::again(attempt, earlier)),
        Decided::LongAgo => None,
    }
}
