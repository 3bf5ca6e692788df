//! Devices: enrol tokens, phones and recovery codes, revoke, resynchronise.

use data_encoding::BASE32_NOPAD;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::mail::reminder::CODES_LABEL;
use watchword_admin_kit::user::method::{parse_id, unknown_method};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, ANSWER_LETTERS_MIN, CodesSpec, DeviceKind, DeviceSpec, DeviceView, Enrolled,
    NumberOrigin, PhoneSpec, ProblemCode, QuestionsSpec, Sheet, parse_key, parse_phone,
};
use watchword_auth as auth;
use watchword_base::clock::{self, rfc3339};
use watchword_base::{compiled_here, random};
use watchword_core::Command;
use watchword_core::access::permission::Permission;
use watchword_core::command::{
    AddDevice, BarImport, ImportDevice, NewDevice, RecordVersion, RenameDevice, ResyncDevice,
    RevokeDevice,
};
use watchword_core::factor::question::normal;
use watchword_core::factor::recovery::{RecoveryCode, new_code};
use watchword_core::factor::{
    Algorithm, DIGITS_MAX, DIGITS_MIN, Passcode, hotp, is_same_key, totp,
};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::limits::{QUESTIONS_MAX, RECOVERY_CODES_MAX};
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::device::{Device, Kind, Oath, PhoneOrigin, Question, Totp};
use watchword_core::user::import::{Fingerprint, ImportMark};
use watchword_keys::{KeyError, Owner};
use zeroize::Zeroizing;

use super::method_strength::{enrolled_by, enrolled_with, passkey_view, waits_until};
use super::otpauth_uri::otpauth_uri;
use super::token_stock::current_device;
use crate::Users;

/// How many time steps ahead of a token's known drift another server may have accepted a passcode.
const STEPS_AHEAD_MAX: u64 = 100;

/// A device as shown.
pub(crate) fn device_view(state: &State, id: DeviceId, device: &Device) -> DeviceView {
    let view = DeviceView {
        id: id.to_string(),
        kind: device.factor().into(),
        serial: Some(device.serial.to_string()).filter(|serial| !serial.is_empty()),
        label: device.label.to_string(),
        last_used: state.totals().last_use(id).map(rfc3339),
        algorithm: device.oath().map(Oath::algorithm),
        digits: device.oath().map(Oath::digits),
        period_seconds: None,
        drift_steps: None,
        next_counter: None,
        used: None,
        number: device.phone().map(|phone| phone.number.to_string()),
        extension: device
            .phone()
            .map(|phone| phone.extension.to_string())
            .filter(|extension| !extension.is_empty()),
        contact: device.phone().map(|phone| phone.contact),
        origin: device.origin.map(|origin| match origin {
            PhoneOrigin::Source => NumberOrigin::Source,
            PhoneOrigin::Proved => NumberOrigin::Proved,
        }),
        codes_left: device.codes().map(<[_]>::len),
        questions: device
            .questions()
            .map(|all| all.iter().map(|question| question.text.to_string()).collect()),
        exported: device.exported.as_ref().map(|export| rfc3339(export.at)),
        exported_to: device.exported.as_ref().map(|export| export.by.to_string()),
        created: rfc3339(device.created),
        enrolled_by: device.enrolled_by.map(enrolled_by),
        enrolled_with: device.enrolled_by.and_then(enrolled_with),
        passkey: device.passkey().map(|passkey| passkey_view(state, passkey)),
        waits_until: waits_until(state, device).map(rfc3339),
    };
    match device.oath() {
        Some(Oath::Totp(token)) => DeviceView {
            period_seconds: Some(token.period_seconds),
            drift_steps: Some(token.drift),
            used: Some(token.last_step.is_some()),
            ..view
        },
        Some(Oath::Hotp(token)) => DeviceView {
            next_counter: Some(token.next_counter),
            used: Some(token.next_counter > 0),
            ..view
        },
        None => view,
    }
}

#[compiled_here]
impl Handler<api::AddToken> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddToken) -> Result<Enrolled> {
        let (name, spec) = (op.user.as_str(), op.body);
        let spec = spec.resolved()?;
        let state = caller.state().await?;
        let (_, record) = caller.find_visible(&state, api::AddToken::NEEDS, name)?;
        let (device, key) = new_device(caller, &spec)?;
        let id = device.id;
        let issuer = state.settings().oath_issuer();
        let uri = otpauth_uri(&issuer, record.name.as_str(), &spec, &key);
        caller
            .change(|state| {
                let (user, record) = find_user(state, name)?;
                // It is there if the request is sent again.
                if state.device(id).is_none() {
                    check_new_key(caller, state, record, (&key, spec.algorithm))?;
                    if spec.key.is_some() {
                        caller.fingerprinter.check_token_key(
                            state,
                            &key,
                            spec.algorithm,
                            spec.revive,
                        )?;
                    }
                }
                let add = if spec.revive {
                    revival(user, device.clone(), &key)
                } else {
                    addition(user, device.clone())
                };
                Ok((RecordVersion::devices(state, user), add))
            })
            .await?;
        Ok(Enrolled {
            device: current_device(caller, id).await?,
            key: BASE32_NOPAD.encode(&key),
            uri,
        })
    }
}

#[compiled_here]
impl Handler<api::AddPhone> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddPhone) -> Result<DeviceView> {
        let spec = op.body;
        let phone = parse_phone(&spec, None)?;
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::AddPhone::NEEDS, &op.user)?;
        add_other(caller, user, &spec.label, |_| Ok(Kind::Phone(phone)), addition).await
    }
}

/// Makes recovery codes. Codes of earlier sheets work until an administrator revokes them.
#[compiled_here]
impl Handler<api::AddCodes> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddCodes) -> Result<Sheet> {
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::AddCodes::NEEDS, &op.user)?;
        codes_for(caller, user, op.body, addition).await
    }
}

#[compiled_here]
impl Handler<api::AddQuestions> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddQuestions) -> Result<DeviceView> {
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::AddQuestions::NEEDS, &op.user)?;
        questions_for(caller, user, op.body, addition).await
    }
}

#[compiled_here]
impl Handler<api::RemoveMethod> for Users {
    async fn handle(&self, caller: &Caller, op: api::RemoveMethod) -> Result<()> {
        let state = caller.state().await?;
        let device = find_visible_device(caller, &state, &op.id)?;
        caller.propose(RevokeDevice { device }.into()).await?;
        bar_before_upgrade(caller, &state, device).await
    }
}

#[compiled_here]
impl Handler<api::RenameMethod> for Users {
    async fn handle(&self, caller: &Caller, op: api::RenameMethod) -> Result<DeviceView> {
        let device = find_visible_device(caller, &caller.state().await?, &op.id)?;
        caller.propose(RenameDevice { device, label: op.body.label.trim().into() }.into()).await?;
        current_device(caller, device).await
    }
}

/// Moves a device to where two consecutive passcodes show it to be. Both are used up.
#[compiled_here]
impl Handler<api::ResyncToken> for Users {
    async fn handle(&self, caller: &Caller, op: api::ResyncToken) -> Result<DeviceView> {
        let name = op.id.as_str();
        let state = caller.state().await?;
        let device = find_visible_device(caller, &state, name)?;
        let record = state.device(device).ok_or_else(|| unknown_method(name))?;
        // Before the answer shows whether the passcodes are right.
        state.check_permission(&caller.context.actor, api::ResyncToken::NEEDS, record.user)?;
        let passcode = |field, text: &str| {
            let reason = || AdminError::field(field, "the passcode must be 6 to 8 digits");
            Passcode::parse(text).ok_or_else(reason)
        };
        let (first, second) =
            (passcode("first", &op.body.first)?, passcode("second", &op.body.second)?);
        let Kind::Oath { key, oath } = &record.kind else {
            return Err(AdminError::invalid(
                "only hardware tokens and authenticator apps can be resynchronised",
            ));
        };
        let generator = auth::generator(&caller.keys, device, key, oath)?;
        let settings = state.settings();
        let found = match oath {
            Oath::Hotp(token) => {
                let window = settings.hotp_resync_counters();
                hotp::resynchronise(&generator, &first, &second, token.next_counter, window)
            }
            Oath::Totp(token) => {
                let window = u32::try_from(settings.totp_resync_steps()).unwrap_or(u32::MAX);
                let current = totp::step(clock::now(), token.period_seconds);
                let steps = totp::window(current, 0, window);
                let after = token.last_step.map_or(0, |last| last.saturating_add(1));
                let steps = *steps.start().max(&after)..=*steps.end();
                totp::resynchronise(&generator, &first, &second, steps)
            }
        };
        let first = found.ok_or_else(|| {
            let reason = "the passcodes do not match; enter two consecutive, unused passcodes from this token";
            AdminError::field("second", reason)
        })?;
        caller.propose(ResyncDevice { device, first }.into()).await?;
        let state = caller.state().await?;
        let record = state.device(device).ok_or_else(|| unknown_method(name))?;
        Ok(device_view(&state, device, record))
    }

    async fn recall(&self, caller: &Caller, op: api::ResyncToken) -> Result<DeviceView> {
        let device = find_visible_device(caller, &caller.state().await?, &op.id)?;
        current_device(caller, device).await
    }
}

#[compiled_here]
impl Handler<api::ListMethods> for Users {
    async fn handle(&self, caller: &Caller, op: api::ListMethods) -> Result<Vec<DeviceView>> {
        Ok(caller.call(self, api::ShowUser { user: op.user }).await?.record.devices)
    }
}

/// Without fingerprints, only the table of imports can remember the key of the revoked token `id`.
async fn bar_before_upgrade(caller: &Caller, before: &State, id: DeviceId) -> Result<()> {
    if before.rules().fingerprints_secrets {
        return Ok(());
    }
    let Some(Kind::Oath { key, oath }) = before.device(id).map(|device| &device.kind) else {
        return Ok(());
    };
    let Ok(key) = caller.keys.open(Owner::DeviceKey(id), key) else { return Ok(()) };
    let fingerprint = Fingerprint::of_token(&key);
    let bar = BarImport { user: None, serial: "".into(), fingerprint, used: oath.used_up() };
    caller.replica.propose_alone(bar.into()).await
}

pub(crate) async fn codes_for(
    caller: &Caller,
    user: UserId,
    spec: CodesSpec,
    command: fn(UserId, NewDevice) -> Command,
) -> Result<Sheet> {
    if !(1..=RECOVERY_CODES_MAX).contains(&spec.count) {
        let reason =
            format!("the number of recovery codes must be between 1 and {RECOVERY_CODES_MAX}");
        return Err(AdminError::invalid(reason));
    }
    let codes = std::iter::repeat_with(|| Ok(new_code(caller.draw()?)));
    let codes: Vec<String> = codes.take(spec.count).collect::<Result<_>>()?;
    let sheet = |id| Ok(sheet_of(id, &codes));
    let device = add_other(caller, user, CODES_LABEL, sheet, command).await?;
    Ok(Sheet { device, codes: codes.iter().map(|code| auth::in_groups(code)).collect() })
}

pub(crate) async fn questions_for(
    caller: &Caller,
    user: UserId,
    spec: QuestionsSpec,
    command: fn(UserId, NewDevice) -> Command,
) -> Result<DeviceView> {
    let state = caller.state().await?;
    // Before the answers are hashed.
    if spec.questions.len() > QUESTIONS_MAX {
        let reason = format!("a user can have at most {QUESTIONS_MAX} security questions");
        let error = AdminError::invalid(reason).with_code(ProblemCode::TooManyQuestions);
        return Err(error.with_value("max", QUESTIONS_MAX));
    }
    let asked = state.settings().questions_asked();
    if (spec.questions.len() as u64) < asked {
        let reason =
            format!("not enough security questions; sign-in requires {asked} (questions.asked)");
        let error = AdminError::invalid(reason).with_code(ProblemCode::TooFewQuestions);
        return Err(error.with_value("min", asked));
    }
    let answers: Vec<_> =
        spec.questions.iter().map(|one| Zeroizing::new(normal(&one.answer))).collect();
    if answers.iter().any(|answer| answer.chars().count() < ANSWER_LETTERS_MIN) {
        let reason =
            format!("each answer must contain at least {ANSWER_LETTERS_MIN} letters or digits");
        let error = AdminError::invalid(reason).with_code(ProblemCode::AnswerTooShort);
        return Err(error.with_value("min", ANSWER_LETTERS_MIN));
    }
    let hashing =
        move || answers.iter().map(|answer| auth::hash_password(answer.as_bytes())).collect();
    let hashes: Result<Vec<_>, _> =
        watchword_cluster::off_thread(hashing).await.map_err(|_| AdminError::UnexpectedResult)?;
    let hashes = hashes?;
    let questions = |id| {
        let sealed = spec.questions.iter().zip(&hashes).map(|(one, hash)| {
            let answer = caller.keys.seal(Owner::DeviceKey(id), hash.as_bytes())?;
            Ok(Question { text: one.text.trim().into(), answer })
        });
        Ok(Kind::Questions(sealed.collect::<Result<_, KeyError>>()?))
    };
    add_other(caller, user, "questions", questions, command).await
}

/// Enrols something that shares no key.
async fn add_other(
    caller: &Caller,
    user: UserId,
    label: &str,
    kind: impl FnOnce(DeviceId) -> Result<Kind>,
    command: fn(UserId, NewDevice) -> Command,
) -> Result<DeviceView> {
    let id = DeviceId(caller.draw()?);
    let (serial, label) = ("".into(), label.trim().into());
    let device = NewDevice { id, serial, label, kind: kind(id)? };
    caller.propose(command(user, device)).await?;
    current_device(caller, id).await
}

/// Refuses a key that a device of the user has already: each passcode would work twice.
pub(crate) fn check_new_key(
    caller: &Caller,
    state: &State,
    user: &User,
    key: (&[u8], Algorithm),
) -> Result<()> {
    match token_with_key(caller, state, user, key)? {
        Some(_) => Err(AdminError::invalid("the user already has a method with this secret key")),
        None => Ok(()),
    }
}

/// Whether the user has a token with the key in `spec`. True if `spec` has no key.
pub fn holds(caller: &Caller, state: &State, user: &User, spec: DeviceSpec) -> Result<bool> {
    let spec = spec.resolved()?;
    let key = spec.key.as_deref().map(parse_key).transpose()?;
    let Some(key) = key else { return Ok(true) };
    Ok(token_with_key(caller, state, user, (&key, spec.algorithm))?.is_some())
}

/// The user's token that has this key.
pub(crate) fn token_with_key(
    caller: &Caller,
    state: &State,
    user: &User,
    (key, algorithm): (&[u8], Algorithm),
) -> Result<Option<DeviceId>> {
    for (id, device) in state.devices_of(user) {
        let Some((held, oath)) = device.key().zip(device.oath()) else { continue };
        let held = caller.keys.open(Owner::DeviceKey(id), held)?;
        if is_same_key((&held, oath.algorithm()), (key, algorithm)) {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

/// Returns the command's data for `spec`, and the key before it was sealed.
pub fn new_device(caller: &Caller, spec: &DeviceSpec) -> Result<(NewDevice, Zeroizing<Vec<u8>>)> {
    device_with_key(caller, spec, spec.key.as_deref().map(parse_key).transpose()?)
}

/// The same with the key of `spec`, which was read already.
pub(crate) fn device_with_key(
    caller: &Caller,
    spec: &DeviceSpec,
    key: Option<Zeroizing<Vec<u8>>>,
) -> Result<(NewDevice, Zeroizing<Vec<u8>>)> {
    let id = DeviceId(caller.context.record_id(caller.draw()?));
    let key = match key {
        Some(key) => key,
        // As long as the hash, which RFC 4226 section 4 and RFC 6238 section 3 advise.
        None => Zeroizing::new(match spec.algorithm {
            Algorithm::Sha1 => caller.draw::<20>()?.to_vec(),
            Algorithm::Sha256 => caller.draw::<32>()?.to_vec(),
            Algorithm::Sha512 => caller.draw::<64>()?.to_vec(),
        }),
    };
    if !(DIGITS_MIN..=DIGITS_MAX).contains(&spec.digits) {
        return Err(AdminError::invalid("the passcode length must be 6, 7 or 8 digits"));
    }
    if spec.kind == DeviceKind::Totp && !matches!(spec.period_seconds, 30 | 60) {
        return Err(AdminError::invalid("the time step must be 30 or 60 seconds"));
    }
    let fingerprint = caller.fingerprinter.of_token(&key, spec.algorithm)?;
    let sealed = caller.keys.seal(Owner::DeviceKey(id), &key)?.with_fingerprint(fingerprint);
    let &DeviceSpec { algorithm, digits, period_seconds, counter, .. } = spec;
    let kind = match spec.kind {
        DeviceKind::Totp => {
            let now = totp::step(clock::now(), period_seconds);
            let drift = spec.drift_steps;
            // A step far in the future cannot be a time step: the other program has counted
            // something else.
            let latest = now.saturating_add_signed(drift.max(0).into()) + STEPS_AHEAD_MAX;
            let last_step = spec.last_step.filter(|last| (1..=latest).contains(last));
            let totp = Totp { algorithm, digits, period_seconds, drift, deviation: 0, last_step };
            Kind::Oath { key: sealed, oath: Oath::Totp(totp) }
        }
        DeviceKind::Hotp => Kind::hotp(sealed, algorithm, digits, counter),
    };
    let (serial, label) = (spec.serial.trim().into(), spec.label.trim().into());
    Ok((NewDevice { id, serial, label, kind }, key))
}

/// A device by its id or serial number. For a role for some groups, those of other users are not there.
pub(crate) fn find_visible_device(caller: &Caller, state: &State, name: &str) -> Result<DeviceId> {
    let id = find_device(state, name)?;
    let owner = state.device(id).and_then(|device| state.user(device.user?));
    match owner.zip(state.reach(&caller.context.actor, Permission::HelpUsers).ok()) {
        Some((owner, reach)) if !reach.covers(Some(owner)) => Err(unknown_method(name)),
        Some(_) | None => Ok(id),
    }
}

/// What the state keeps of these recovery codes.
pub(crate) fn sheet_of(id: DeviceId, codes: &[String]) -> Kind {
    let codes = codes.iter().filter_map(|code| RecoveryCode::parse(code));
    Kind::Codes(codes.map(|code| code.digest(id)).collect())
}

/// A phone to enrol along with its user.
pub(crate) fn new_phone(spec: &PhoneSpec) -> Result<NewDevice> {
    let kind = Kind::Phone(parse_phone(spec, None)?);
    let label = spec.label.trim().into();
    Ok(NewDevice { id: DeviceId(random::bytes()?), serial: "".into(), label, kind })
}

/// A device by its id or serial number.
pub(crate) fn find_device(state: &State, name: &str) -> Result<DeviceId> {
    let id = parse_id(name);
    if id.as_ref().is_ok_and(|id| state.device(*id).is_some()) {
        return id;
    }
    state.device_by_serial(name).map_or(id, |(id, _)| Ok(id))
}

/// Adds a token whose `key` may have been revoked.
fn revival(user: UserId, device: NewDevice, key: &[u8]) -> Command {
    let mark = ImportMark { was_in_use: false, ..ImportMark::in_use(Fingerprint::of_token(key)) };
    ImportDevice { user: Some(user), device, mark, pin: None, revives: true }.into()
}

/// One more device.
fn addition(user: UserId, device: NewDevice) -> Command {
    AddDevice { user: Some(user), device }.into()
}
