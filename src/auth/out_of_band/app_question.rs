//! What an app shows its user about a login that waits.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::client::{CONSOLE, ClientKind};
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::browser::Browser;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use crate::out_of_band::application;

/// What stands before and behind the name of somebody at the help desk who verifies a caller.
const HELP_DESK_WORDS: (&str, &str) = ("Are you speaking to ", " of the help desk?");

/// A login that a user may approve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApprovalRequest {
    /// Its challenge.
    pub challenge: ChallengeId,
    /// What the user is about to log in to, or the program that wants something confirmed.
    pub application: SmolStr,
    /// What the program says about it. May be empty. The app signs it with the answer.
    pub text: Arc<str>,
    /// Whether it is something else than a login, such as a payment.
    pub is_event: bool,
    /// The question, if it is one of the nodes' own. An app can ask it in the phone's language, in
    /// place of `application` and `text`.
    pub standard: Option<StandardQuestion>,
    /// Where the login comes from.
    pub remote: SmolStr,
    /// The user's browser, if the login is at a page.
    pub browser: Browser,
    /// The time since which it waits.
    pub opened: Timestamp,
    /// The time until which the user can answer.
    pub expires: Timestamp,
    /// Whether an approval needs the number that the login shows.
    pub needs_number: bool,
    /// Whether it needs the user's PIN.
    pub needs_pin: bool,
    /// Whether the login goes on only when its user presses Enter there.
    pub needs_enter: bool,
    /// Whether it was approved, and has not gone on yet.
    pub is_approved: bool,
    /// How many days a report of fraud blocks the user. Zero: it does not.
    pub block_days: u64,
}

/// A question whose words come from the nodes, and from no administrator or program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum StandardQuestion {
    /// Shall this app become a method?
    Trial,
    /// An administrator tests the user's login.
    Test,
    /// Is the user the one who is calling the help desk?
    HelpDesk {
        /// Who has taken the call.
        name: String,
    },
}

/// The text by which `name` of the help desk verifies a caller.
pub fn help_desk_question(name: &str) -> String {
    let (before, behind) = HELP_DESK_WORDS;
    format!("{before}{name}{behind}")
}

/// The logins that `user` may answer in the app `device`.
pub(super) fn questions(state: &State, user: UserId, device: DeviceId) -> Vec<ApprovalRequest> {
    let now = clock::now();
    let waiting = state.open_challenges().asking(user);
    let waiting = waiting.filter(|open| open.expires > now && may_answer(state, open, device));
    // A new phone must not show a question that its user has given up with the lost one.
    let added = state.device(device).map(|device| device.created).unwrap_or_default();
    let waiting = waiting.filter(|open| open.opened >= added);
    waiting.filter_map(|open| question(state, open, state.user(user)?)).collect()
}

/// Whether the app `device` may answer this login. An app that is being tried answers only that.
pub(super) fn may_answer(state: &State, open: &OpenChallenge, device: DeviceId) -> bool {
    state.device_for(open.unanswered.asker, device).is_some()
}

/// Whether an approval needs the user's PIN, if there is one.
pub(super) fn needs_pin(open: &OpenChallenge) -> bool {
    !matches!(open.unanswered.asker, Asker::Trial(_))
}

fn question(state: &State, open: &OpenChallenge, user: &User) -> Option<ApprovalRequest> {
    let ChallengeMethod::App { number } = open.asked else { return None };
    let (asker, text) = (open.unanswered.asker, open.explanation.clone().unwrap_or_default());
    // Pages, programs and plug-ins ask for the result by themselves.
    let client = asker.client().and_then(|client| state.client(client));
    let has_prompt =
        client.is_some_and(|it| matches!(it.kind, ClientKind::Radius(_) | ClientKind::Radsec(_)));
    Some(ApprovalRequest {
        challenge: open.id,
        application: application(state, asker),
        standard: standard_question(state, asker, user, &text),
        text,
        is_event: matches!(asker, Asker::Event(_) | Asker::Trial(_)),
        remote: open.unanswered.remote.clone(),
        browser: open.unanswered.browser,
        opened: open.opened,
        expires: open.expires,
        needs_number: number.is_some(),
        needs_pin: user.pin.is_some() && needs_pin(open),
        needs_enter: has_prompt && !open.is_waited_for(),
        is_approved: open.approved.is_some_and(|by| state.app(by.device).is_some()),
        block_days: state.settings().fraud_block_days(),
    })
}

fn standard_question(
    state: &State,
    asker: Asker,
    user: &User,
    text: &str,
) -> Option<StandardQuestion> {
    match asker {
        Asker::Trial(_) => {
            let built_in =
                Settings::default().app_trial_message(state.settings().language_of(user));
            (text == &*built_in).then_some(StandardQuestion::Trial)
        }
        Asker::AdminTest => Some(StandardQuestion::Test),
        Asker::Event(client) if client == CONSOLE => {
            let (before, behind) = HELP_DESK_WORDS;
            let name = text.strip_prefix(before)?.strip_suffix(behind)?;
            Some(StandardQuestion::HelpDesk { name: name.to_owned() })
        }
        Asker::Client(_) | Asker::Event(_) | Asker::StepUp(_) | Asker::HelpDesk => None,
    }
}
