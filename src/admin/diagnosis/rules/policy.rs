//! An application whose rules deny many users, and the change after which they began to.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::{CauseCode, ReasonCode, Remedy};
use watchword_core::client::Client;
use watchword_core::id::ClientId;
use watchword_core::time::Timestamp;

use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::changes::Change;
use crate::diagnosis::facts::{Facts, SignIn};

/// So many denied users stand out after a change, if they are at least half of those who tried.
const SEVERAL: usize = 3;
/// So many do, however many others get in.
const MANY: usize = 10;
/// So many do not all make a typo by chance.
const EVERYBODY_MIN: usize = 5;

/// Some reasons, and how many users must be denied for them.
struct Criterion {
    reasons: &'static [ReasonCode],
    is_many: fn(&Outcomes) -> bool,
    /// Whether users must have got in before the change.
    needs_earlier_sign_ins: bool,
}

/// The application's rules keep the user out.
const RULES: Criterion = Criterion {
    reasons: &[
        ReasonCode::NotInGroup,
        ReasonCode::NetworkDenied,
        ReasonCode::MethodNotAllowed,
        ReasonCode::NotEnrolled,
        ReasonCode::NoPassword,
        ReasonCode::NotInDirectory,
        ReasonCode::UnsupportedPasswordProtocol,
        ReasonCode::PasscodeRequired,
    ],
    is_many: |it| it.denied.len() >= MANY || (it.denied.len() >= SEVERAL && it.is_half_denied()),
    needs_earlier_sign_ins: false,
};

/// It reads what users type in another way. That looks like typos, but not everybody makes those.
const INPUT: Criterion = Criterion {
    reasons: &[ReasonCode::WrongPassword, ReasonCode::WrongPasscode],
    is_many: |it| it.users >= EVERYBODY_MIN && it.denied.len() == it.users,
    needs_earlier_sign_ins: true,
};

/// How the latest sign-in of each user has ended, during some time.
struct Outcomes {
    users: usize,
    /// By the number of the sign-in.
    denied: BTreeMap<u64, ReasonCode>,
}

impl Outcomes {
    /// `sign_ins` has the oldest first.
    fn of(sign_ins: &[SignIn<'_>], criterion: &Criterion) -> Self {
        let mut latest = BTreeMap::<_, &SignIn<'_>>::new();
        latest.extend(sign_ins.iter().filter_map(|it| Some((it.attempt.user?, it))));
        let denied = latest.values().filter(|it| criterion.reasons.contains(&it.code()));
        let denied = denied.map(|it| (it.number, it.code())).collect();
        Self { users: latest.len(), denied }
    }

    fn is_half_denied(&self) -> bool {
        2 * self.denied.len() >= self.users
    }

    /// Whether the share of denied users is less than half of that of `later`.
    fn is_better_than(&self, later: &Self) -> bool {
        self.denied.is_empty()
            || 2 * self.denied.len() * later.users < later.denied.len() * self.users
    }

    fn commonest_reason(&self) -> Option<ReasonCode> {
        let reasons: BTreeSet<_> = self.denied.values().copied().collect();
        reasons.into_iter().max_by_key(|code| self.denied.values().filter(|it| *it == code).count())
    }
}

pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    let mut by_client = BTreeMap::<ClientId, Vec<SignIn<'_>>>::new();
    for sign_in in &facts.sign_ins {
        by_client.entry(sign_in.client).or_default().push(*sign_in);
    }
    let mut causes = Vec::new();
    for (id, sign_ins) in by_client {
        let Some(client) = facts.state.client(id) else { continue };
        let changes: Vec<_> =
            facts.changes.listed.iter().filter(|it| changes_rules(facts, client, it)).collect();
        let mut criteria = [RULES, INPUT].into_iter();
        let recent = criteria.find_map(|it| after_change(facts, client, &sign_ins, &changes, &it));
        causes.extend(recent.or_else(|| without_change(client, &sign_ins, &changes)));
    }
    causes
}

fn changes_rules(facts: &Facts<'_>, client: &Client, change: &Change) -> bool {
    let about = &*change.event.about;
    match &*change.event.action {
        "client.edit" => about == &*client.name && change.touches(&["policy", "groups"]),
        "client.expire" => about == &*client.name,
        "policy.set" | "policy.expire" => {
            let shared = client.policy.shared.and_then(|id| facts.state.policy(id));
            shared.is_some_and(|policy| about == &*policy.name)
        }
        _ => false,
    }
}

/// Only sign-ins after the newest of `changes` count, because that may have been the repair.
fn after_change(
    facts: &Facts<'_>,
    client: &Client,
    sign_ins: &[SignIn<'_>],
    changes: &[&Change],
    criterion: &Criterion,
) -> Option<Cause> {
    let (earlier, later) = split(sign_ins, changes.first()?.event.time);
    let now = Some(Outcomes::of(later, criterion)).filter(criterion.is_many)?;
    let change = turning_point(earlier, changes, criterion, &now)?;
    let what = match &*change.event.action {
        "client.edit" => "The application was changed",
        "policy.set" => "Its shared policy was changed",
        _ => "An exemption expired",
    };
    Some(cause(client, now)?.with_change(facts, what, Some(change)))
}

/// The change may be hours old when the first users notice it. Without one, it takes more users.
fn without_change(client: &Client, sign_ins: &[SignIn<'_>], changes: &[&Change]) -> Option<Cause> {
    let (_, later) = split(sign_ins, changes.first().map_or(Timestamp(0), |it| it.event.time));
    let now = Outcomes::of(later, &RULES);
    if now.denied.len() < MANY || !now.is_half_denied() {
        return None;
    }
    cause(client, now)
}

fn cause(client: &Client, now: Outcomes) -> Option<Cause> {
    let name = &client.name;
    let text = format!(
        "Application \"{name}\" denies {} of {} users: {}",
        now.denied.len(),
        now.users,
        now.commonest_reason()?.label()
    );
    let cause = Cause::new(CauseCode::PolicyDenies, name, &text)
        .with_remedy(Remedy::ReviewApplication { application: name.to_string() });
    Some(cause.with_effect(Effect::SignIns(now.denied.into_keys().collect())))
}

/// The newest change before which things were better than `now`.
fn turning_point<'a>(
    mut earlier: &[SignIn<'_>],
    changes: &[&'a Change],
    criterion: &Criterion,
    now: &Outcomes,
) -> Option<&'a Change> {
    for (place, change) in changes.iter().enumerate() {
        let start = changes.get(place + 1).map_or(Timestamp(0), |it| it.event.time);
        let (rest, between) = split(earlier, start);
        let is_known = !between.is_empty() || !criterion.needs_earlier_sign_ins;
        if is_known && Outcomes::of(between, criterion).is_better_than(now) {
            return Some(change);
        }
        earlier = rest;
    }
    None
}

/// The sign-ins before `time`, and the others.
fn split<'s, 'a>(
    sign_ins: &'s [SignIn<'a>],
    time: Timestamp,
) -> (&'s [SignIn<'a>], &'s [SignIn<'a>]) {
    sign_ins.split_at(sign_ins.partition_point(|it| it.time() < time))
}
