//! Puts the state's time back after entries were stamped by clocks that ran ahead.
//!
//! Nobody knows when those entries were really written. So the latest one counts as written now,
//! and all times that lie ahead move back by the same amount: locks and blocks last no longer than
//! they would have. Bypasses, open challenges and remembered logins may come from the wrong time,
//! and would admit users. So these end.
//!
//! Some times stay as they are:
//!
//! * The dates in policies, exemptions and restrictions. Administrators choose them, whatever the clock shows.
//!   An end that was given as a duration does move.
//! * The history, the measured time, and the times that a directory reports.
//! * The times of leases. They stand for steps that a deputy may accept, and it may not hear of this.
//! * The steps of barred imports. One that was accepted while the time was ahead must stay used up.
//! * The times of incidents. The sender takes a time in the future for long ago.
//! * The end of a staged transaction. The next transaction replaces one that was abandoned.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::client::{Client, ClientKind, RadiusClient, WebProtocol};
use crate::factor::totp;
use crate::id::DeviceId;
use crate::limits::{CHALLENGE_MS_MAX, TIME_AHEAD_MS};
use crate::login::attempt::{Acceptance, Attempts, Verdict};
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::burst::BurstAnswers;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::challenge::sms_dedup::SeenSms;
use crate::login::challenge::unfinished::UnfinishedLogins;
use crate::login::lockout::denied_input::DeniedInput;
use crate::login::lockout::guess_budget::Guesses;
use crate::login::memory::habits::Habits;
use crate::login::memory::recent_accepts::AcceptedLogin;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::activation::{Activation, Activations};
use crate::user::device::{Device, Oath, Totp};
use crate::user::enrolment::Enrolments;
use crate::user::reminder::Reminder;
use crate::user::{Block, Bypass, User};

/// The way back from a time that was ahead.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shift {
    /// The right time.
    now: Timestamp,
    /// How far the latest entry's time was ahead of it.
    by_ms: u64,
    /// See [`Rules::corrects_all_times`](crate::format::Rules::corrects_all_times).
    pub(crate) corrects_all_times: bool,
}

impl Shift {
    /// Whether `time` lies ahead.
    pub(crate) fn is_ahead(self, time: Timestamp) -> bool {
        time > self.now
    }

    /// Corrects `time`, which a clock stamped while it ran ahead.
    pub(crate) fn back(self, time: Timestamp) -> Timestamp {
        Timestamp(time.0.saturating_sub(self.by_ms))
    }

    /// Corrects the time of an event, if it lies ahead.
    pub(crate) fn moment(self, time: Timestamp) -> Timestamp {
        if self.is_ahead(time) { self.back(time) } else { time }
    }

    /// Corrects the end of something that began at `since`, if that lies ahead.
    pub(crate) fn end(self, since: Timestamp, until: Timestamp) -> Timestamp {
        if self.is_ahead(since) { self.back(until) } else { until }
    }

    /// Corrects an end that was [given as a duration](Timestamp::ending_duration). Nobody knows when that began,
    /// so it keeps no more time than it had at the latest entry. A date stays.
    pub(crate) fn duration_end(self, until: Timestamp) -> Timestamp {
        if !until.is_duration_end() || !self.is_ahead(until) {
            return until;
        }
        self.back(until).max(self.now).minus_ms(1).ending_duration()
    }

    /// Whether a record that is kept for as long as its challenge lives expires later than any
    /// challenge can by the right time. Then nothing needs it any more.
    fn outlives(self, expires: Timestamp) -> bool {
        expires.ms_since(self.now) > 2 * CHALLENGE_MS_MAX
    }
}

impl State {
    /// Whether the time can be put back. That may be needed before [outdated](Self::is_outdated) data can be raised.
    pub fn can_correct_time(&self) -> bool {
        self.rules().corrects_time
    }

    /// Puts the time back to `now`, if the latest entry is more than [`TIME_AHEAD_MS`] ahead of it.
    pub fn correct_time(&mut self, now: Timestamp) {
        let by_ms = self.time.ms_since(now);
        if by_ms <= TIME_AHEAD_MS {
            return;
        }
        let shift = Shift { now, by_ms, corrects_all_times: self.rules().corrects_all_times };
        self.lower_totp_fence(now);
        self.correct_steps(shift);
        self.renew_totp_fence();
        self.correct_links(shift);
        let ahead = std::mem::replace(&mut self.time, now);
        self.correct_users(shift);
        self.correct_sign_ins(shift);
        if shift.corrects_all_times {
            self.correct_durations(shift);
        }
        // At worst, a sync is announced twice.
        self.announced_batches = OrdMap::default();
        // Nobody knows when an overlap began. It had better end too early than come back.
        let stays_until = if shift.corrects_all_times { now } else { ahead };
        change(
            &mut self.clients,
            |client| client.previous_secret_until().is_some_and(|until| until > stays_until),
            |client| correct_previous_secret(client, shift),
        );
        // A key that has signed goes on doing so. One that waits keeps the rest of its delay.
        change(
            &mut self.signing_keys,
            |key| {
                shift.is_ahead(key.created) || key.signs_from.is_some_and(|it| shift.is_ahead(it))
            },
            |key| {
                key.created = shift.moment(key.created);
                key.signs_from = key.signs_from.map(|from| shift.moment(from));
            },
        );
        self.accesses.correct_time(shift, ahead, self.rules().revokes_early);
        self.receipts.correct_time(shift);
        self.groups.correct_time(shift);
        self.gateways.correct_time(shift);
        self.outages.correct_time(shift);
        self.gap_state.correct_time(shift);
        self.history.correct_time(shift);
        self.totals.correct_time(shift, now);
        self.privileges.correct_time(shift);
        self.campaigns.correct_time(shift);
        self.notices.correct_time(shift);
        self.outbox.correct_time(shift);
        self.sources.correct_time(shift);
        self.settings.correct_time(shift);
        self.events.correct_time(shift);
        self.nodes.correct_time(shift);
        self.setup.correct_time(shift);
        // No backup must wait for a time that only a wrong clock has reached.
        self.backups.restart(now);
        // At worst, the certificate is renewed early.
        if let Some(due) = self.https.order.due {
            Arc::make_mut(&mut self.https).order.due = Some(shift.moment(due));
        }
        self.end_undated_grants(shift);
    }

    fn correct_users(&mut self, shift: Shift) {
        let guesses = |it: &Guesses| Guesses { last: shift.moment(it.last), ..*it };
        let habits = |it: &Habits| Habits { active: shift.moment(it.active), ..it.clone() };
        change(
            &mut self.users,
            |user| is_user_ahead(user, shift),
            |user| correct_user(user, shift),
        );
        change(
            &mut self.deleted.users,
            |entry| shift.is_ahead(entry.deleted),
            |entry| {
                entry.deleted = shift.moment(entry.deleted);
                correct_user(&mut entry.user, shift);
                if shift.corrects_all_times {
                    entry.guesses = entry.guesses.as_ref().map(guesses);
                    entry.habits = entry.habits.as_ref().map(habits);
                }
            },
        );
        for devices in [&mut self.devices, &mut self.deleted.devices] {
            change(
                devices,
                |device| is_device_ahead(device, shift),
                |device| correct_device(device, shift),
            );
        }
        change_all(&mut self.annotations, |notes| Arc::new(notes.corrected(shift)));
        change_all(&mut self.guesses, guesses);
        change_all(&mut self.denied_inputs, |inputs| {
            inputs.iter().map(|it| DeniedInput { seen: shift.moment(it.seen), ..*it }).collect()
        });
        change_all(&mut self.habits, habits);
        self.habits_since = shift.moment(self.habits_since);
    }

    fn correct_sign_ins(&mut self, shift: Shift) {
        self.attempts.correct_time(shift);
        if shift.corrects_all_times {
            self.redemptions.use_up_forgotten(&self.attempts, shift.now);
        }
        self.browsers.correct_time(shift);
        self.sms_dedup.0.rewrite(|seen| SeenSms { at: shift.moment(seen.at), ..*seen });
        self.accepted_logins
            .rewrite(|login| AcceptedLogin { since: shift.moment(login.since), ..*login });
        // Keeps the answers to challenges that could still be shown again.
        let answered = self.answered_challenges.iter().filter(|one| !shift.outlives(one.expires));
        self.answered_challenges = AnsweredChallenges::from_records(answered.collect());
        self.held_replies.retain(|reply| !shift.outlives(reply.expires));
        let open = self.open_challenges.iter().filter(|open| !shift.is_ahead(open.opened));
        self.open_challenges = OpenChallenges::from_records(open.cloned().collect());
        self.recent_logins.retain(|login| !shift.is_ahead(login.since));
        self.unfinished = UnfinishedLogins::default();
        self.burst_answers = BurstAnswers::default();
    }

    /// Nobody knows when these began. A user who needs one gets a new one.
    fn end_undated_grants(&mut self, shift: Shift) {
        self.access_passes = OrdMap::default();
        self.help_calls = OrdMap::default();
        self.enrolments = Enrolments::default();
        // Letters cannot be sent again so easily, and their deadline is a date.
        let letters = self.activations.iter().filter(|it| it.campaign.is_some());
        let mut kept = Activations::from_records(
            letters.map(|it| Activation { requests: None, nominal_expiry: None, ..*it }).collect(),
        );
        if shift.corrects_all_times {
            change_all(&mut self.activations.reminders, |it| Reminder {
                mailed: shift.moment(it.mailed),
                ..*it
            });
            self.make_reminders_due(shift.now, |invitation| invitation.campaign.is_none());
            kept.reminders = self.activations.reminders.clone();
        }
        self.activations = kept;
        self.void_queued_invitations();
        for (&campaign, _) in self.campaigns.records.clone().iter() {
            self.follow_campaign_codes(campaign);
        }
    }

    /// Whether a passcode of `device` for `step` was, or may have been, accepted while the time was
    /// ahead.
    pub(crate) fn is_spent(&self, device: DeviceId, step: u64) -> bool {
        self.spent_steps.get(&device).is_some_and(|(first, last)| (*first..=*last).contains(&step))
    }

    /// Corrects the times in the users' links, and so those at which leavers are deleted.
    fn correct_links(&mut self, shift: Shift) {
        for (&id, user) in self.users.clone().iter() {
            let corrected = user.link.as_ref().map(|link| link.corrected(shift));
            if corrected.as_ref() != user.link.as_deref() {
                self.set_link(id, corrected);
            }
        }
    }

    /// Makes TOTP tokens work again whose passcodes were accepted while the time was ahead.
    /// Remembers the time steps of those passcodes, because the time will reach these steps again,
    /// and no passcode may be accepted twice.
    fn correct_steps(&mut self, shift: Shift) {
        // The furthest step that `apply` accepts from a token whose clock is ahead.
        let margin = self.settings.totp_drift_steps_max() + self.settings.totp_window_steps() + 1;
        let latest =
            |time: Timestamp, token: &Totp| totp::step(time, token.period_seconds) + margin;
        let deleted = self.deleted.devices.iter();
        let deleted = deleted.map(|(id, device)| (*id, device.token.as_ref().unwrap_or(device)));
        let tokens =
            self.devices_and_tokens().chain(deleted).filter_map(|(id, device)| {
                match device.oath()? {
                    Oath::Totp(token) if token.last_step? > latest(shift.now, token) => Some(id),
                    _ => None,
                }
            });
        let tokens: Vec<_> = tokens.collect();
        if tokens.is_empty() {
            return;
        }
        let record = Record::of(&self.attempts, shift);
        for id in tokens {
            let imported =
                self.stored_device(id).filter(|it| it.imported.is_some()).map(|it| it.created);
            let oath = self.stored_device_mut(id).and_then(|it| it.token_mut().oath_mut());
            let Some(Oath::Totp(token)) = oath else { continue };
            let Some(last) = token.last_step else { continue };
            token.last_step = record.last_use(id).map(|time| latest(time, token));
            // An import uses steps up without any attempt, also those of the right time.
            if imported.is_some() {
                token.use_up_until(shift.now);
            }
            let since = imported.filter(|it| shift.is_ahead(*it)).unwrap_or(record.ahead_since);
            let first = totp::step(since, token.period_seconds).saturating_sub(margin);
            // Steps of an earlier time ahead may still lie in the future.
            let (earlier, later) = self.spent_steps.get(&id).copied().unwrap_or((first, last));
            self.spent_steps.insert(id, (first.min(earlier).min(last), last.max(later)));
        }
    }
}

/// Changes the values that need it; the others stay shared.
fn change<K: Ord + Clone, V: Clone>(
    map: &mut OrdMap<K, Arc<V>>,
    needs: impl Fn(&V) -> bool,
    change: impl Fn(&mut V),
) {
    let keys: Vec<_> =
        map.iter().filter(|(_, value)| needs(value)).map(|(key, _)| key.clone()).collect();
    for key in keys {
        if let Some(value) = map.get_mut(&key) {
            change(Arc::make_mut(value));
        }
    }
}

fn change_all<K: Ord + Copy, V: Clone>(map: &mut OrdMap<K, V>, changed: impl Fn(&V) -> V) {
    *map = map.iter().map(|(&key, value)| (key, changed(value))).collect();
}

fn correct_previous_secret(client: &mut Client, shift: Shift) {
    if let ClientKind::Radius(RadiusClient { previous_secret: Some(previous), .. }) =
        &mut client.kind
    {
        previous.until = shift.back(previous.until);
    } else if let ClientKind::Web(web) = &mut client.kind
        && let WebProtocol::Oidc(oidc) = &mut web.protocol
        && let Some(previous) = oidc.secret.as_mut().and_then(|it| it.previous.as_mut())
    {
        previous.until = shift.back(previous.until);
    }
}

fn is_user_ahead(user: &User, shift: Shift) -> bool {
    let User { created, pin, block, bypass, password_lockout, passcode_lockout, .. } = user;
    shift.is_ahead(*created)
        || pin.as_ref().is_some_and(|pin| shift.is_ahead(pin.set))
        || block.as_ref().is_some_and(|block| shift.is_ahead(block.since))
        || bypass.as_ref().is_some_and(|bypass| shift.is_ahead(bypass.until))
        || [password_lockout, passcode_lockout].into_iter().any(|lockout| lockout.is_ahead(shift))
}

fn correct_user(user: &mut User, shift: Shift) {
    user.created = shift.moment(user.created);
    if let Some(pin) = &mut user.pin {
        pin.set = shift.moment(pin.set);
    }
    if let Some(Block { since, until, .. }) = user.block.as_deref_mut() {
        *until = until.map(|until| shift.end(*since, until));
        *since = shift.moment(*since);
    }
    // Nobody knows when the bypass was granted.
    let lapses = |bypass: &Bypass| shift.is_ahead(bypass.until);
    user.bypass = user.bypass.take().filter(|bypass| !lapses(bypass));
    user.password_lockout.correct_time(shift);
    user.passcode_lockout.correct_time(shift);
}

fn is_device_ahead(device: &Device, shift: Shift) -> bool {
    let is_token_ahead = device.token.as_ref().is_some_and(|token| is_device_ahead(token, shift));
    shift.is_ahead(device.created) || device.exported.is_some() || is_token_ahead
}

fn correct_device(device: &mut Device, shift: Shift) {
    if let Some(token) = &mut device.token {
        correct_device(Arc::make_mut(token), shift);
    }
    device.created = shift.moment(device.created);
    if let Some(export) = &mut device.exported {
        Arc::make_mut(export).at = shift.moment(export.at);
    }
}

/// The facts about the time ahead, from the record of attempts.
struct Record {
    /// The time of the first attempt from then.
    ahead_since: Timestamp,
    /// The oldest time that the record covers; `None` if it holds every attempt there ever was.
    reaches: Option<Timestamp>,
    /// The last use of each token before that time.
    used: BTreeMap<DeviceId, Timestamp>,
}

impl Record {
    fn of(attempts: &Attempts, shift: Shift) -> Self {
        let mut used = BTreeMap::new();
        let mut all = attempts.iter_from(0).map(|(_, attempt)| attempt).peekable();
        let oldest = all.peek().map_or(shift.now, |attempt| attempt.time.min(shift.now));
        let reaches = (attempts.first() > 0).then_some(oldest);
        // A deputy's logins are not in the order of their decisions.
        let mut ahead_since = None::<Timestamp>;
        for attempt in all {
            let time = attempt.decided();
            if shift.is_ahead(time) {
                ahead_since = Some(ahead_since.map_or(time, |since| since.min(time)));
            } else if let Verdict::Accepted(Acceptance::Passcode(device)) = attempt.verdict {
                let last = used.entry(device).or_insert(time);
                *last = time.max(*last);
            }
        }
        Self { ahead_since: ahead_since.unwrap_or(shift.now), reaches, used }
    }

    /// The last time at which a token can have been used before the time ahead; `None`: never.
    fn last_use(&self, device: DeviceId) -> Option<Timestamp> {
        self.used.get(&device).copied().or(self.reaches)
    }
}
