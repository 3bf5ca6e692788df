//! Why one user cannot sign in.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use watchword_admin_kit::history::attempt;
use watchword_api::{CauseCode, Medium, ReasonCode, SignInStage, counted};
use watchword_auth::{DroppedCaller, Misconfiguration};
use watchword_base::clock::rfc3339;
use watchword_core::gateway::GatewayFaultCause;
use watchword_core::time::Timestamp;
use watchword_domain_applications::gateway::fault_alert::next_step;

use super::account::{closed_account, resync_advice, unknown_user};
use super::directory::plan_coverage;
use super::path::is_on_path;
use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::facts::{Facts, SignIn};
use crate::diagnosis::spelling::is_mistyped;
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
    let is_closed = inquiry.check_account(latest);
    let is_in_outage = inquiry.check_drops(&drops, latest);
    let last_request = drops.iter().map(|it| it.last).chain(latest.map(SignIn::time)).max();
    if !is_closed && !inquiry.check_typos(last_request) && !is_in_outage {
        inquiry.check_sign_ins(&sign_ins);
    }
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
            if let (Effect::Directory(directory), Some(user)) = (&cause.effect, self.subject.user())
                && let Some(coverage) = plan_coverage(self.facts, *directory, user)
            {
                cause.add_user_detail(&coverage);
            }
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
        let is_leaver = |it: &Cause| matches!(&it.effect, Effect::Users(all) if all.contains(&id));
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
        let detail = if media_of(latest.code()).is_empty() {
            format!("The sign-in of {name} at {time} failed for this reason")
        } else {
            // The record names neither the method nor the provider.
            format!("This may be why the sign-in of {name} failed at {time}: {reason}")
        };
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
        cause.add_detail(&view.next_step);
        if matches!(latest.code(), ReasonCode::WrongPasscode | ReasonCode::TokenOutOfSync)
            && let Some(user) = latest.attempt.user
        {
            cause.add_detail(&resync_advice(facts, user).unwrap_or_default());
        }
        self.own.push(cause);
    }

    /// A gateway sends a dropped request again. So drops before the latest sign-in are over, unless
    /// their gateway still fails. True if a general cause has struck since that sign-in.
    fn check_drops(&mut self, drops: &[&DroppedCaller], latest: Option<&SignIn<'_>>) -> bool {
        let facts = self.facts;
        let mut has_struck = false;
        let name = &self.subject.name;
        let mut unexplained = Vec::new();
        let mut counts = BTreeMap::<IpAddr, u64>::new();
        for drop in drops {
            *counts.entry(drop.address).or_default() += facts.period.count(&drop.minutes);
        }
        for drop in drops {
            let count = counts.get(&drop.address).copied().unwrap_or_default();
            let detail = format!("This includes {} for {name}", counted(count, "request"));
            let is_over = latest.is_some_and(|it| it.time() >= drop.last);
            let is_of_gateway = self.blame(|cause| cause.effect.drops_from(drop.address), &detail);
            if is_over {
                continue;
            }
            // The record does not say what the request has waited for.
            let guess = format!("This may be why a request for {name} was not decided");
            if is_of_gateway || self.blame(|cause| explains_drop(facts, cause, drop), &guess) {
                has_struck = true;
            } else {
                unexplained.push(*drop);
            }
        }
        let Some(last) = unexplained.into_iter().max_by_key(|it| it.last) else {
            return has_struck;
        };
        let text = format!(
            "A request for {name} from {} was dropped at {}: {}",
            last.address,
            rfc3339(last.last),
            drop_label(&last.cause)
        );
        let cause = Cause::new(CauseCode::UserRequestsDropped, name, &text);
        self.own.push(cause.with_detail(drop_advice(facts, last)));
        has_struck
    }

    /// Whether an unknown name that resembles the user's was entered after `last_request`.
    fn check_typos(&mut self, last_request: Option<Timestamp>) -> bool {
        let Some(user) = self.subject.user().and_then(|id| self.facts.state.user(id)) else {
            return false;
        };
        let newest_first = self.facts.sign_ins.iter().rev();
        let mut later = newest_first.take_while(|it| Some(it.time()) > last_request);
        let Some(typo) = later.find(|it| {
            it.attempt.user.is_none()
                && !it.is_allowed()
                && is_mistyped(user.name.as_str(), &it.attempt.username)
        }) else {
            return false;
        };
        let name = &self.subject.name;
        let text = format!(
            "A sign-in failed at {} with the unknown username \"{}\", which resembles {name}",
            rfc3339(typo.time()),
            typo.attempt.username
        );
        let cause = Cause::new(CauseCode::UserUnknown, name, &text);
        self.own.push(cause.with_detail("Ask the user to check the username"));
        true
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

fn drop_advice(facts: &Facts<'_>, drop: &DroppedCaller) -> &'static str {
    let mut runs = facts.traffic.drops.get(&drop.address).into_iter().flatten();
    match runs.find(|run| run.cause == drop.cause).and_then(|run| run.misconfiguration) {
        Some(Misconfiguration::WrongSecret) => next_step(GatewayFaultCause::WrongSecret),
        Some(Misconfiguration::Unsigned) => next_step(GatewayFaultCause::Unsigned),
        Some(Misconfiguration::Unmatched) => next_step(GatewayFaultCause::Unmatched),
        None => "",
    }
}

/// Whether the failure of `sign_in` is a consequence of `cause`.
fn explains(facts: &Facts<'_>, cause: &Cause, sign_in: &SignIn<'_>) -> bool {
    let is_needed = is_on_path(facts.state, &cause.effect, sign_in.client, sign_in.attempt.user);
    match (&cause.effect, sign_in.code()) {
        (Effect::Cluster, ReasonCode::ClusterUnavailable) => true,
        (Effect::Delivery(medium), reason) => is_needed && media_of(reason).contains(medium),
        (Effect::Directory(_), ReasonCode::DirectoryUnavailable) => is_needed,
        (Effect::SignIns(numbers), _) => numbers.contains(&sign_in.number),
        (effect, ReasonCode::GatewayBlocked | ReasonCode::ApplicationRemoved) => {
            sign_in.attempt.gateway.as_ref().is_some_and(|it| effect.drops_from(it.address))
        }
        _ => false,
    }
}

/// Whether `cause` can have kept the requests of `drop` from being decided.
fn explains_drop(facts: &Facts<'_>, cause: &Cause, drop: &DroppedCaller) -> bool {
    if drop.cause != "undecided" {
        return false;
    }
    let mut senders = facts.traffic.gateways.keys().filter(|it| it.address == drop.address);
    match cause.effect {
        Effect::Cluster => true,
        Effect::Directory(_) => {
            senders.any(|it| is_on_path(facts.state, &cause.effect, it.client, drop.user))
        }
        _ => false,
    }
}

/// The kinds of message whose loss ends a sign-in with `reason`.
fn media_of(reason: ReasonCode) -> &'static [Medium] {
    match reason {
        ReasonCode::NoResponse => &[Medium::Push],
        ReasonCode::DeliveryFailed => &[Medium::Text, Medium::Call],
        ReasonCode::SmsUndelivered => &[Medium::Text],
        _ => &[],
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
