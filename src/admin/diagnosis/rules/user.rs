//! Why one user cannot sign in.

use std::collections::BTreeSet;

use watchword_admin_kit::history::attempt;
use watchword_admin_kit::history::refusal_advice::advice_at;
use watchword_api::{self as api, CauseCode, Medium, Permission, ReasonCode, SignInStage};
use watchword_auth::DroppedCaller;
use watchword_base::clock::rfc3339;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Reason;
use watchword_core::user::User;

use crate::diagnosis::cause::{Cause, Effect, counted};
use crate::diagnosis::facts::{Facts, SignIn};
use crate::diagnosis::spelling::near_misses;
use crate::diagnosis::subject::Subject;
use crate::diagnosis::tables::drop_label;

/// The search for one user's causes.
struct Inquiry<'a> {
    facts: &'a Facts<'a>,
    subject: &'a Subject,
    /// The causes that were found without regard to the user.
    general: Vec<Cause>,
    /// The places of those that explain a failure of the user.
    explaining: BTreeSet<usize>,
    own: Vec<Cause>,
}

/// `general` with the user's own causes. All that concern the user come first.
pub(super) fn explain(facts: &Facts<'_>, subject: &Subject, general: Vec<Cause>) -> Vec<Cause> {
    let sign_ins = subject.sign_ins(facts);
    let drops = subject.drops(facts);
    let latest = sign_ins.first();
    let mut inquiry =
        Inquiry { facts, subject, general, explaining: BTreeSet::new(), own: Vec::new() };
    if !inquiry.check_account(latest) {
        inquiry.check_sign_ins(&sign_ins);
    }
    inquiry.check_drops(&drops, latest);
    if sign_ins.is_empty() && drops.is_empty() {
        inquiry.check_silence();
    }
    inquiry.into_causes()
}

impl Inquiry<'_> {
    fn into_causes(self) -> Vec<Cause> {
        let mut causes = self.own;
        let mut others = Vec::new();
        for (place, cause) in self.general.into_iter().enumerate() {
            if self.explaining.contains(&place) { causes.push(cause) } else { others.push(cause) }
        }
        causes.append(&mut others);
        causes
    }

    /// Adds `detail` to the first general cause that `explains` the failure. False if none does.
    fn blame(&mut self, explains: impl Fn(&Cause) -> bool, detail: &str) -> bool {
        let mut all = self.general.iter_mut().enumerate();
        let Some((place, cause)) = all.find(|(_, cause)| explains(cause)) else { return false };
        if self.explaining.insert(place) {
            cause.add_user_detail(detail);
        }
        true
    }

    /// Whether the account itself keeps the user out, whatever the log says.
    fn check_account(&mut self, latest: Option<&SignIn<'_>>) -> bool {
        let name = &self.subject.name;
        let Some(id) = self.subject.user() else {
            // An application may allow unknown users, or look them up in a directory that is down.
            let is_open = |it: &SignIn<'_>| it.is_allowed() || it.code().is_incomplete();
            if !latest.is_some_and(is_open) {
                self.own.push(unknown_user(self.facts, name));
                return true;
            }
            return false;
        };
        let Some(user) = self.facts.state.user(id) else { return false };
        let is_leaver = |it: &Cause| it.code() == CauseCode::SyncDisabledUsers && affects(it, id);
        if self.blame(is_leaver, &format!("User {name} is among them")) {
            return true;
        }
        let cause = closed_account(self.facts, name, id, user);
        let is_closed = cause.is_some();
        self.own.extend(cause);
        is_closed
    }

    fn check_sign_ins(&mut self, sign_ins: &[SignIn<'_>]) {
        let Some(latest) = open_failure(sign_ins) else { return };
        let facts = self.facts;
        let name = &self.subject.name;
        let view = attempt::view(facts.state, (latest.number, latest.attempt), false, None);
        let reason = latest.code().label();
        let time = &view.time;
        let detail = format!("The sign-in of {name} at {time} failed for this reason");
        if self.blame(|cause| explains(facts, cause, latest), &detail) {
            return;
        }
        let Some(code) = code_of(latest.code()) else { return };
        let text =
            format!("The sign-in of {name} to {} failed at {time}: {reason}", view.application);
        let mut cause = Cause::new(code, name, &text);
        if code == CauseCode::UserUnknown {
            cause.add_detail(&format!("The username was entered as \"{}\"", view.username));
        }
        let alike = sign_ins.iter().take_while(|it| it.code() == latest.code()).count();
        if alike > 1 {
            cause.add_detail(&format!("The last {alike} sign-ins failed for this reason"));
        }
        self.own.push(cause.with_detail(&view.next_step));
    }

    /// A gateway sends a dropped request again. So drops before the latest sign-in are over, unless
    /// their gateway still fails.
    fn check_drops(&mut self, drops: &[&DroppedCaller], latest: Option<&SignIn<'_>>) {
        let name = &self.subject.name;
        let mut unexplained = Vec::new();
        for drop in drops {
            let alike = drops.iter().filter(|it| it.address == drop.address);
            let count: u64 = alike.map(|it| u64::from(it.count)).sum();
            let detail = format!("This includes {} for {name}", counted(count, "request"));
            let is_over = latest.is_some_and(|it| it.time() >= drop.last);
            let is_outage = |cause: &Cause| {
                drop.cause == "undecided"
                    && matches!(cause.effect, Effect::Cluster | Effect::Directory(_))
            };
            if !self.blame(|cause| cause.effect.drops_from(drop.address), &detail)
                && !is_over
                && !self.blame(is_outage, &detail)
            {
                unexplained.push(*drop);
            }
        }
        let Some(last) = unexplained.into_iter().max_by_key(|it| it.last) else { return };
        let text = format!(
            "A request for {name} from {} was dropped at {}: {}",
            last.address,
            rfc3339(last.last),
            drop_label(&last.cause)
        );
        self.own.push(Cause::new(CauseCode::UserRequestsDropped, name, &text));
    }

    /// Nothing has arrived. That is no cause of its own where another would hide the requests.
    fn check_silence(&mut self) {
        let name = &self.subject.name;
        let text = format!("No request for {name} was recorded in {}", self.facts.period);
        let hides = |cause: &Cause| {
            matches!(cause.effect, Effect::Cluster | Effect::Directory(_) | Effect::Gateways(_))
        };
        if !self.own.is_empty() || !self.explaining.is_empty() || self.blame(hides, &text) {
            return;
        }
        let advice = "Check the username that was entered, and that the application sends its \
                      requests to Watchword. A sign-in that still waits for the user is not recorded yet";
        self.own.push(Cause::new(CauseCode::UserNoRequest, name, &text).with_detail(advice));
    }
}

/// The failure that is not over, of `sign_ins`, which have the latest first. Any later sign-in ends a
/// typo, but only one to the same application ends a denial by its rules.
fn open_failure<'s, 'a>(sign_ins: &'s [SignIn<'a>]) -> Option<&'s SignIn<'a>> {
    let latest = sign_ins.first()?;
    if !latest.is_allowed() {
        return Some(latest);
    }
    let mut clients = BTreeSet::new();
    let mut latest_of_each = sign_ins.iter().filter(|it| clients.insert(it.client));
    latest_of_each.find(|it| {
        matches!(code_of(it.code()), Some(CauseCode::UserNotAllowed | CauseCode::UserNoMethod))
    })
}

fn affects(cause: &Cause, user: UserId) -> bool {
    matches!(&cause.effect, Effect::Users(users) if users.contains(&user))
}

/// Whether the failure of `sign_in` is a consequence of `cause`.
fn explains(facts: &Facts<'_>, cause: &Cause, sign_in: &SignIn<'_>) -> bool {
    let client = facts.state.client(sign_in.client);
    match (&cause.effect, sign_in.code()) {
        (Effect::Cluster, ReasonCode::ClusterUnavailable)
        | (Effect::Delivery(Medium::Push), ReasonCode::NoResponse)
        | (Effect::Delivery(Medium::Text | Medium::Call), ReasonCode::DeliveryFailed)
        | (Effect::Delivery(Medium::Text), ReasonCode::SmsUndelivered) => true,
        (Effect::Directory(id), ReasonCode::DirectoryUnavailable) => {
            client.is_some_and(|client| client.policy.asks(*id))
        }
        (Effect::Users(_), _) => sign_in.attempt.user.is_some_and(|user| affects(cause, user)),
        (effect, ReasonCode::GatewayBlocked | ReasonCode::ApplicationRemoved) => {
            sign_in.attempt.gateway.as_ref().is_some_and(|it| effect.drops_from(it.address))
        }
        _ => false,
    }
}

/// The cause behind a denial, for a user whose account is open now. `None`: it was fixed since.
fn code_of(reason: ReasonCode) -> Option<CauseCode> {
    use ReasonCode::*;
    Some(match reason {
        UserDisabled | UserBlocked | Inactive | EndDatePassed => return None,
        _ if reason.failed_at() == Some(SignInStage::Lookup) => CauseCode::UserUnknown,
        DirectoryAccountDisabled => CauseCode::UserDisabled,
        DirectoryAccountExpired => CauseCode::UserExpired,
        PasswordLockout | PasscodeLockout | DirectoryAccountLocked => CauseCode::UserLockedOut,
        NotEnrolled | MethodNotAllowed => CauseCode::UserNoMethod,
        NotInGroup | NetworkDenied => CauseCode::UserNotAllowed,
        WrongPassword => CauseCode::UserWrongPassword,
        WrongPasscode | PasscodeReused | WrongPin => CauseCode::UserWrongPasscode,
        TokenOutOfSync => CauseCode::UserTokenDrift,
        _ => CauseCode::UserDenied,
    })
}

fn unknown_user(facts: &Facts<'_>, name: &str) -> Cause {
    let text = match facts.state.find_user(name) {
        Err(error) => format!("Username \"{name}\" matches no single user: {error}"),
        Ok(_) => format!("No user has the username \"{name}\""),
    };
    let mut cause = Cause::new(CauseCode::UserUnknown, name, &text);
    let mut similar = near_misses(facts.state, name);
    similar.retain(|name| {
        facts.permits_for(Permission::SeeUsers, facts.state.named(name).map(|it| it.0))
    });
    if !similar.is_empty() {
        cause.add_detail(&format!("Did you mean {}?", api::listed(similar, "or")));
    }
    cause.with_detail(advice_at(None, Reason::UserUnknown))
}

fn closed_account(facts: &Facts<'_>, name: &str, id: UserId, user: &User) -> Option<Cause> {
    let now = facts.period.now;
    let cause = |code: CauseCode, state: &str, reason: Reason| {
        Cause::new(code, name, &format!("User {name} {state}")).with_detail(advice_at(None, reason))
    };
    let mut changes = facts.changes.listed.iter().filter(|it| it.event.user == Some(id));
    if user.is_leaver() {
        let text = format!("User {name} was disabled by a sync");
        let cause = Cause::new(CauseCode::UserDisabled, name, &text);
        let change = changes.find(|it| it.event.action == "user.leave");
        let advice = "Check that the user is enabled in the directory, and within the sync's scope";
        return Some(cause.with_change(facts, "The user was disabled", change).with_detail(advice));
    }
    if !user.enabled {
        let change = changes.find(|it| it.value("enabled").is_some());
        let cause = cause(CauseCode::UserDisabled, "is disabled", Reason::UserDisabled);
        return Some(cause.with_change(facts, "The user was disabled", change));
    }
    if let Some(block) = user.block_at(now) {
        let state = format!("has been blocked since {}", rfc3339(block.since));
        let change = changes.find(|it| it.event.action == "user.block");
        let cause = cause(CauseCode::UserBlocked, &state, Reason::UserBlocked);
        return Some(cause.with_change(facts, "The user was blocked", change));
    }
    if let Some(end) = user.end_date().filter(|end| *end <= now) {
        let state = format!("expired at {}", rfc3339(end));
        return Some(cause(CauseCode::UserExpired, &state, Reason::AccountEnded));
    }
    if facts.state.is_inactive((id, user), now) {
        return Some(cause(
            CauseCode::UserDisabled,
            "is disabled for inactivity",
            Reason::Inactive,
        ));
    }
    let passwords = &user.password_lockout;
    let closed = passwords.closed_until(now, facts.state.settings().password_limits());
    let (until, reason) = match passwords.locked_until(now).or(closed) {
        Some(until) => (until, Reason::PasswordLocked),
        None => (user.passcode_lockout.locked_until(now)?, Reason::PasscodeLocked),
    };
    let state = format!("is locked out until {}", rfc3339(until));
    Some(cause(CauseCode::UserLockedOut, &state, reason))
}
