//! What people see and change of their own accounts.
//!
//! Nobody needs a role for this, only a session. `apply` decides what is offered, and whether the
//! second factor was shown lately: see [`watchword_core::user::self_service`].

use std::collections::BTreeMap;

use watchword_admin_kit::access::session::sessions_of;
use watchword_admin_kit::history::attempt::AttemptReader;
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::user::parse_language;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, AccountView, AttemptQuery, AttemptView, CodesSpec, LoginView, MethodKind,
    MethodView, PinRules, PortalView, SessionView, Sheet,
};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, PagePorts, PasskeySite};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::access::Holder;
use watchword_core::access::actor::Actor;
use watchword_core::command::{
    AssignDevice, ChangeUser, DisownLogin, EndAccess, EndOtherSessions, EndSessions, GrantBypass,
    LoseDevice, NewDevice, RenameDevice, ReplaceCodes, RevokeDevice, StepUp, UserChange,
};
use watchword_core::factor::digits;
use watchword_core::history::event::BY_USER;
use watchword_core::id::{AccessId, ClientId, DeviceId, RequestId, UserId};
use watchword_core::limits::PIN_DIGITS;
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Device, Kind, PhoneOrigin};
use watchword_core::user::self_service::Offer;
use watchword_core::user::strength::EnrolledBy;
use watchword_core::{Command, Refusal};
use zeroize::Zeroizing;

use super::application::{limits, retirement, web_applications};
use super::help_call::waits_for_passkey;
use super::password::own_length_min;
use crate::SelfService;
use crate::login::page::{PageInput, page_step, page_view};
use crate::login::{go_on, view};
use crate::user::device::{codes_for, questions_for};
use crate::user::{check_method, parse_method};

/// Recovery codes on a sheet that somebody makes without saying how many.
pub(super) const CODES: usize = 10;
/// How many of their latest logins people see.
const LOGINS_SHOWN: usize = 50;

/// The person who calls, with the session.
#[derive(Clone, Copy)]
pub(crate) struct SessionHolder {
    pub(crate) user: UserId,
    pub(crate) session: AccessId,
    /// The client at which the person has signed in.
    pub(crate) client: ClientId,
}

/// How the portal looks. Unless a page asks, an answer also shows that this node reaches the others.
#[compiled_here]
impl Handler<api::ShowPortal> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ShowPortal) -> Result<PortalView> {
        let state = caller.state_unless_cached().await?;
        let settings = state.settings();
        Ok(PortalView {
            name: settings.portal_name().to_string(),
            colour: settings.portal_colour().to_string(),
            logo: settings.portal_logo().to_string(),
            help: settings.portal_help().to_string(),
            language: settings.user_language().to_string(),
            time: rfc3339(clock::now()),
        })
    }
}

#[compiled_here]
impl Handler<api::ShowAccount> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ShowAccount) -> Result<AccountView> {
        let (SessionHolder { user, session, client }, state) = signed_in(caller).await?;
        let record = state.user(user).ok_or(Refusal::AccessUnknown)?;
        let (used, now) = (last_uses(&state, user), clock::now().max(state.time()));
        let method = |(id, device): (DeviceId, &std::sync::Arc<Device>)| {
            let used = used.get(&id).map(|at| rfc3339(*at));
            let rename = Command::from(RenameDevice { device: id, label: device.label.clone() });
            let may_rename = device.is_everyday()
                && device.serial.is_empty()
                && state.check_level(&rename).is_ok();
            let is_guarded = !state.may_give_up((user, record), id, session);
            let limits = limits(&state, user, device, now);
            let end = retirement(&state, record, device);
            let is_retired = end.is_some_and(|end| end <= now);
            let retirement = end.map(rfc3339);
            MethodView {
                used,
                may_rename,
                is_guarded,
                limits,
                retirement,
                is_retired,
                ..method_view(id, device)
            }
        };
        let settings = state.settings();
        let mut offers = state.offers_to(record, now);
        offers.retain(|offer| is_set_up(&state, *offer));
        let suggests = settings.suggestions(record).into_iter().filter(|one| offers.contains(one));
        let questions = settings.portal_questions(settings.language_of(record));
        let may_change = state.may_change_methods(user, session);
        let ways = caller.logins.api().ways(Asker::StepUp(client), user);
        Ok(AccountView {
            username: state.own_name(user).to_string(),
            full_name: record.profile.full_name.to_string(),
            language: record.profile.language.map(|language| language.to_string()),
            method: record.method.map(|method| method.name().to_owned()),
            methods: state.devices_of(record).map(method).collect(),
            suggests: suggests.map(|offer| offer.name().to_owned()).collect(),
            questions: questions.split(';').map(|one| one.trim().to_owned()).collect(),
            bypass_seconds: settings.bypass_seconds(),
            bypass_seconds_max: settings.own_bypass_seconds_max(record),
            offers: offers.iter().map(|offer| offer.name().to_owned()).collect(),
            has_pin: record.pin.is_some(),
            pin_rules: Some(PinRules {
                digits_min: settings.pin_digits_min(),
                digits_max: u64::from(*PIN_DIGITS.end()),
                allows_weak: settings.pin_weak() != 0,
            }),
            password_length_min: own_length_min(&state, record),
            may_change,
            needs_stronger_method: state.is_limited(session),
            needs_access_pass: ways.is_empty() && !state.grants(user).is_empty(),
            step_up_ways: ways.into_iter().map(str::to_owned).collect(),
            has_shown_passkey: may_change
                && matches!(state.voucher_in(session), EnrolledBy::Passkey(_)),
            has_help_call: waits_for_passkey(&state, user, now),
            bypass_until: record.bypass_at(now).map(|bypass| rfc3339(bypass.until)),
            session: session.to_string(),
            campaign: state.open_campaigns(user, now).first().map(|(_, it)| (*it).into()),
            web_applications: web_applications(&state, user, caller.context.from.as_str(), now),
        })
    }
}

#[compiled_here]
impl Handler<api::EditAccount> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::EditAccount) -> Result<AccountView> {
        let edit = op.body;
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        let record = state.user(user).ok_or(Refusal::AccessUnknown)?;
        let method = edit.method.as_deref().map(parse_method).transpose()?;
        if let Some(Some(method)) = method {
            check_method(&state, record, method)?;
        }
        let language = edit.language.as_deref().map(parse_language).transpose()?;
        let pin = match edit.pin {
            Some(typed) => {
                // Whether a PIN is one of the earlier ones is for its user alone.
                check_offer(caller, &state, Offer::Pin)?;
                let malformed = || {
                    AdminError::invalid("the PIN must contain only digits")
                        .with_code(api::ProblemCode::PinNotDigits)
                };
                let pin = Zeroizing::new(digits(&typed).ok_or_else(malformed)?);
                if let Err(unfit) = caller.logins.factors.try_pin(user, &pin).await? {
                    return Err(AdminError::from(unfit).in_field("pin"));
                }
                let new = caller.logins.factors.hashed_pin(user, &pin, false).await?;
                Some(UserChange { pin: Some(Some(new)), ..UserChange::default() })
            }
            None => None,
        };
        // Each is a change of its own, because each may be allowed or not.
        let method = method.map(|method| UserChange { method: Some(method), ..Default::default() });
        let language =
            language.map(|language| UserChange { language: Some(language), ..Default::default() });
        for change in [method, language, pin].into_iter().flatten() {
            caller.propose(ChangeUser { user, change }.into()).await?;
        }
        caller.call(self, api::ShowAccount {}).await
    }

    async fn recall(&self, caller: &Caller, op: api::EditAccount) -> Result<AccountView> {
        // The PIN is the last of the changes, and could not be set twice.
        let before_pin =
            u64::from(op.body.method.is_some()) + u64::from(op.body.language.is_some());
        match caller.cluster.look(|state| caller.context.has_made(state, before_pin)) {
            true => caller.call(self, api::ShowAccount {}).await,
            false => self.handle(caller, op).await,
        }
    }
}

#[compiled_here]
impl Handler<api::StepUp> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::StepUp) -> Result<LoginView> {
        let shown = op.body;
        let (SessionHolder { user, session, client }, username) = {
            let (holder, state) = signed_in(caller).await?;
            (holder, state.own_name(holder.user))
        };
        let (asker, id) = (Asker::StepUp(client), RequestId(caller.draw()?));
        let (remote, text) = (caller.context.from.clone(), Default::default());
        let browser = caller.context.browser;
        let login = ApiLogin { asker, id, username, remote, server: None, browser, text };
        let typed =
            LoginInput { passcode: shown.passcode.map(Zeroizing::new), ..LoginInput::default() };
        let (name, timeout) = (shown.login.as_deref(), wait_time(shown.wait_seconds));
        if let Some(mut step) = shown.page {
            let is_first = name.is_none() && step.way.is_none() && step.ask.is_none();
            let begins = is_first && typed.passcode.is_none() && !step.key.is_empty();
            if !step.key.is_empty() {
                // Another session must not get the decision on this one's form.
                step.key = format!("{session}{}", step.key);
            }
            let (question, passkey) = (shown.login, shown.passkey);
            let input = PageInput { step, question, typed, passkey, begins, timeout };
            let ticket = caller.logins.tickets.ticket_of_session(user, id);
            let (_, page) = page_step(caller, &login, Some(ticket), input).await?;
            if let LoginStatus::Accepted { attempt, .. } = page.status {
                caller.replica.propose_alone(StepUp { session, attempt }.into()).await?;
            }
            return Ok(page_view(&page, view(&page.status, false), None));
        }
        let standing = go_on(caller, &login, name, (typed, shown.passkey), timeout).await?;
        let unknown = || AdminError::NotFound {
            what: "confirmation",
            name: shown.login.clone().unwrap_or_default(),
        };
        let standing = standing.ok_or_else(unknown)?;
        if let LoginStatus::Accepted { attempt, .. } = standing {
            caller.replica.propose_alone(StepUp { session, attempt }.into()).await?;
        }
        Ok(view(&standing, false))
    }

    /// The log knows the copies of a page's step without a receipt.
    fn repetition(op: &api::StepUp) -> Repetition {
        Repetition::unless(op.body.page.is_some())
    }

    /// While the user answers out of band, a page asks again and again, perhaps under one key.
    async fn refresh(
        &self,
        caller: &Caller,
        op: api::StepUp,
        kept: LoginView,
    ) -> Result<LoginView> {
        if kept.status == api::LoginState::Open && !kept.typed {
            self.handle(caller, op).await
        } else {
            Ok(kept)
        }
    }
}

/// Removes a method of the caller. The last one is removed only if it is lost.
#[compiled_here]
impl Handler<api::RemoveOwnMethod> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::RemoveOwnMethod) -> Result<()> {
        let (id, is_lost) = (op.id.as_str(), op.query.lost);
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        let device = parse_id(id)?;
        let own = state.device(device).filter(|device| device.user == Some(user));
        let own =
            own.ok_or_else(|| AdminError::NotFound { what: "method", name: id.to_owned() })?;
        caller
            .propose(match is_lost {
                true => LoseDevice { device }.into(),
                false if own.serial.is_empty() => RevokeDevice { device }.into(),
                false => AssignDevice { device, user: None }.into(),
            })
            .await
    }
}

#[compiled_here]
impl Handler<api::RenameOwnMethod> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::RenameOwnMethod) -> Result<()> {
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        let device = parse_id(&op.id)?;
        if state.device(device).is_none_or(|device| device.user != Some(user)) {
            return Err(AdminError::NotFound { what: "method", name: op.id });
        }
        caller.propose(RenameDevice { device, label: op.body.label.trim().into() }.into()).await
    }
}

/// Makes recovery codes for the caller. Earlier ones end.
#[compiled_here]
impl Handler<api::ReplaceOwnCodes> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ReplaceOwnCodes) -> Result<Sheet> {
        let state = caller.state().await?;
        let SessionHolder { user, .. } = check_offer(caller, &state, Offer::Codes)?;
        codes_for(caller, user, CodesSpec { count: CODES }, renewal).await
    }
}

/// Sets the questions of the caller. Earlier ones end.
#[compiled_here]
impl Handler<api::ReplaceOwnQuestions> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::ReplaceOwnQuestions) -> Result<()> {
        let state = caller.state().await?;
        let SessionHolder { user, .. } = check_offer(caller, &state, Offer::Questions)?;
        questions_for(caller, user, op.body, renewal).await.map(drop)
    }
}

#[compiled_here]
impl Handler<api::GrantOwnBypass> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::GrantOwnBypass) -> Result<AccountView> {
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        let seconds = op.body.seconds.unwrap_or(state.settings().bypass_seconds());
        if !(10..=86_400).contains(&seconds) {
            let reason = "the bypass duration must be between 10 and 86400 seconds".to_owned();
            return Err(AdminError::field("seconds", reason));
        }
        let (reason, by, for_ms) = ("by the user".into(), BY_USER.into(), seconds * 1000);
        caller.propose(GrantBypass { user, reason, by, for_ms }.into()).await?;
        caller.call(self, api::ShowAccount {}).await
    }
}

#[compiled_here]
impl Handler<api::EndOwnBypass> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::EndOwnBypass) -> Result<AccountView> {
        let (SessionHolder { user, .. }, _) = signed_in(caller).await?;
        let (reason, by) = ("withdrawn".into(), BY_USER.into());
        caller.propose(GrantBypass { user, reason, by, for_ms: 0 }.into()).await?;
        caller.call(self, api::ShowAccount {}).await
    }
}

#[compiled_here]
impl Handler<api::DisownLogin> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::DisownLogin) -> Result<()> {
        let number = op.number;
        let (SessionHolder { user, session, .. }, _) = signed_in(caller).await?;
        let logins = own_logins(caller, 100).await?;
        let login = logins
            .iter()
            .find(|login| login.number == number)
            .ok_or_else(|| AdminError::NotFound { what: "sign-in", name: number.to_string() })?;
        let reason = format!("login {number} to {} at {}", login.client, login.time).into();
        caller.propose(DisownLogin { user, session, reason }.into()).await?;
        let details = watchword_core::outbox::FraudDetails {
            username: login.username.as_str().into(),
            application: login.application.as_str().into(),
            remote: login.remote.as_str().into(),
        };
        caller.logins.prompts.mail_fraud_report(user, details);
        Ok(())
    }
}

#[compiled_here]
impl Handler<api::ListOwnSessions> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ListOwnSessions) -> Result<Vec<SessionView>> {
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        Ok(sessions_of(&state, user))
    }
}

#[compiled_here]
impl Handler<api::EndOwnSessions> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::EndOwnSessions) -> Result<()> {
        let (SessionHolder { user, .. }, _) = signed_in(caller).await?;
        caller.propose(EndSessions { user }.into()).await
    }

    /// No copy gets this far: the session has ended.
    fn repetition(_: &api::EndOwnSessions) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::EndOtherOwnSessions> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::EndOtherOwnSessions) -> Result<()> {
        let (SessionHolder { user, session, .. }, state) = signed_in(caller).await?;
        state.require(|rules| rules.ends_other_sessions)?;
        caller.propose(EndOtherSessions { user, session }.into()).await
    }
}

#[compiled_here]
impl Handler<api::EndOwnSession> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::EndOwnSession) -> Result<()> {
        let id = op.id.as_str();
        let unknown = || AdminError::NotFound { what: "session", name: id.to_owned() };
        let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
        let access = id.parse().map_err(|_| unknown())?;
        if !state.accesses().sessions_of(user).any(|session| session == access) {
            return Err(unknown());
        }
        match caller.propose(EndAccess { access }.into()).await {
            Err(AdminError::Refused(Refusal::AccessUnknown)) => Err(unknown()),
            ended => ended,
        }
    }
}

#[compiled_here]
impl Handler<api::ListOwnLogins> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ListOwnLogins) -> Result<Vec<AttemptView>> {
        own_logins(caller, LOGINS_SHOWN).await
    }
}

/// The person who calls, and a fresh state.
async fn signed_in(caller: &Caller) -> Result<(SessionHolder, State)> {
    let state = caller.state().await?;
    Ok((session_holder(caller, &state)?, state))
}

/// The person who calls. Every operation on the own account asks this, so a closed portal is
/// closed to sessions of the console, too.
pub(crate) fn session_holder(caller: &Caller, state: &State) -> Result<SessionHolder> {
    let Actor::Session { user, session } = caller.context.actor else {
        return Err(AdminError::invalid("this operation requires a signed-in user"));
    };
    // A session for web applications may have shown less than the portal asks for.
    let access = state.valid_access(session, clock::now()).filter(|it| it.web.is_none());
    let holder = access.map(|access| &access.holder);
    let Some(&Holder::Person { client, .. }) = holder else {
        return Err(Refusal::AccessUnknown.into());
    };
    let is_open = state.user(user).is_some_and(|user| state.settings().is_portal_open(user));
    if !is_open {
        return Err(Refusal::PortalClosed.into());
    }
    caller.context.note_subject(user);
    Ok(SessionHolder { user, session, client })
}

/// Refuses what is not offered to the caller, or needs the second factor first.
pub(crate) fn check_offer(caller: &Caller, state: &State, offer: Offer) -> Result<SessionHolder> {
    let holder = session_holder(caller, state)?;
    let record = state.user(holder.user).ok_or(Refusal::AccessUnknown)?;
    if !state.offers_to(record, clock::now()).contains(&offer) {
        return Err(Refusal::NotOffered.into());
    }
    if state.is_limited(holder.session) {
        return Err(Refusal::OwnFactorNeeded.into());
    }
    state.check_enrolment_hold(offer, holder.session)?;
    if !state.may_change_methods(holder.user, holder.session) {
        return Err(Refusal::SecondFactorNeeded.into());
    }
    Ok(holder)
}

/// The latest logins of the caller, the latest first.
async fn own_logins(caller: &Caller, limit: usize) -> Result<Vec<AttemptView>> {
    let (SessionHolder { user, .. }, state) = signed_in(caller).await?;
    let (name, limit) = (state.own_name(user).to_string(), Some(limit.clamp(1, 100)));
    let query = AttemptQuery { user: Some(name), limit, ..AttemptQuery::default() };
    let page =
        caller.history.attempts_page(&state, &query, AttemptReader::Themselves(user)).await?;
    let mut logins = page.items;
    // The steps of a login are one login for its user.
    logins.retain(|login| !login.continued);
    logins.reverse();
    Ok(logins)
}

/// Whether the nodes have what it takes: an address for phones and passkeys, or a provider.
fn is_set_up(state: &State, offer: Offer) -> bool {
    match offer {
        Offer::App => !state.settings().app_url().is_empty(),
        Offer::Passkey => {
            PasskeySite::new(&state.settings().app_url(), "", &PagePorts::default()).is_some()
        }
        Offer::Text => !state.carriers(Contact::Text.into()).is_empty(),
        Offer::Call => !state.carriers(Contact::Call.into()).is_empty(),
        Offer::Authenticator
        | Offer::Token
        | Offer::Codes
        | Offer::Questions
        | Offer::Pin
        | Offer::Method
        | Offer::Language
        | Offer::Bypass => true,
    }
}

/// When each method was used last, among the latest logins.
fn last_uses(state: &State, user: UserId) -> BTreeMap<DeviceId, Timestamp> {
    let attempts = state.attempts();
    let latest = attempts.iter_from(attempts.next().saturating_sub(LOOKED_THROUGH));
    let theirs = latest.filter(|(_, attempt)| attempt.user == Some(user));
    // A later use takes the place of an earlier one.
    let uses = theirs.filter_map(|(_, attempt)| match attempt.verdict {
        Verdict::Accepted(by) => Some((by.device()?, attempt.decided())),
        Verdict::Refused(_) => None,
    });
    uses.collect()
}

/// Logins that are looked through for the last use of a method. With ten logins a second, these are the
/// last half hour.
const LOOKED_THROUGH: u64 = 16_384;

pub(crate) fn method_view(id: DeviceId, device: &Device) -> MethodView {
    let (kind, number) = match &device.kind {
        Kind::App { .. } => (MethodKind::App, None),
        Kind::Passkey(_) => (MethodKind::Passkey, None),
        Kind::Phone(phone) => {
            let kind = match phone.contact {
                Contact::Text => MethodKind::Text,
                Contact::Call => MethodKind::Call,
                Contact::Reply => MethodKind::Reply,
            };
            (kind, Some(phone.hint()))
        }
        Kind::Oath { .. } if device.serial.is_empty() => (MethodKind::Authenticator, None),
        Kind::Oath { .. } => (MethodKind::Token, Some(device.serial.to_string())),
        Kind::Codes(_) | Kind::ScratchCodes { .. } => (MethodKind::Codes, None),
        Kind::Questions(_) => (MethodKind::Questions, None),
    };
    MethodView {
        id: id.to_string(),
        kind,
        label: device.label.to_string(),
        may_rename: false,
        number,
        from_source: device.origin == Some(PhoneOrigin::Source),
        codes_left: device.codes().map(<[_]>::len),
        added: rfc3339(device.created),
        used: None,
        is_guarded: false,
        limits: Vec::new(),
        retirement: None,
        is_retired: false,
    }
}

/// Codes or questions in place of the earlier ones.
fn renewal(user: UserId, device: NewDevice) -> Command {
    ReplaceCodes { user, device }.into()
}
