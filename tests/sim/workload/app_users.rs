//! Users with phones. They approve or decline logins in the app or in a call, at any node, and some
//! change their minds at another node. They get what the provider delivers.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use tokio::task::spawn_local;
use tokio::time::sleep;
use watchword_auth::{AppAnswer, AppError};
use watchword_cluster::ProposeError;
use watchword_core::id::ChallengeId;

use crate::environment::host::Host;
use crate::history::{ChangeRequest, Class, End, Event, History, Person, SharedHistory};
use crate::peer::phone::{Call, hear, next_turn};
use crate::peer::provider::{ProviderHandler, ProviderReply, ProviderRequest};
use crate::workload::nas::RunFlags;

/// The key that a user presses to approve.
const APPROVES: &str = "#";

/// The software of the users' host.
pub(crate) async fn run(
    hosts: Rc<Vec<Rc<Host>>>,
    history: SharedHistory,
    flags: Rc<RunFlags>,
    seed: u64,
) -> turmoil::Result {
    let random = RefCell::new(fastrand::Rng::with_seed(seed));
    let any_host = || {
        let running = hosts.iter().filter(|host| host.running.borrow().is_some());
        random.borrow_mut().choice(running.cloned().collect::<Vec<_>>())
    };
    loop {
        let pause = random.borrow_mut().u64(5..60);
        sleep(Duration::from_millis(pause)).await;
        let phones: Vec<_> = {
            let history = history.borrow();
            let people = history.people.iter().enumerate();
            people.filter_map(|(person, one)| Some((person, one.phone.clone()?))).collect()
        };
        let ringing = {
            let mut history = history.borrow_mut();
            let mut people = history.people.iter_mut().enumerate();
            people.find_map(|(person, one)| Some((person, one.calls.pop()?)))
        };
        if let Some((person, call)) = ringing {
            // Some press a second time, because they hear nothing.
            let keys: &[&str] = match random.borrow_mut().u8(0..100) {
                0..60 => &[APPROVES],
                60..80 => &[APPROVES, APPROVES],
                80..90 => &["0#"],
                _ => &[],
            };
            for &keys in keys {
                let Some(host) = any_host() else { continue };
                let wish =
                    ChangeRequest::Answer { person, challenge: call.0, approves: keys == APPROVES };
                let number = history.borrow_mut().invoke(wish, host.number);
                let history = history.clone();
                spawn_local(async move {
                    let end = take_call(&host, call, keys).await;
                    history.borrow_mut().end(number, end);
                });
            }
        }
        let drawn = random.borrow_mut().choice(phones);
        let (Some((person, phone)), Some(host)) = (drawn, any_host()) else { continue };
        if flags.is_over.get() {
            continue;
        }
        for question in phone.clone().ask(&host).await {
            let words: &[AppAnswer] = match random.borrow_mut().u8(0..100) {
                0..60 => &[AppAnswer::Approve],
                60..75 => &[AppAnswer::Decline],
                75..90 => &[AppAnswer::Decline, AppAnswer::Approve],
                _ => &[AppAnswer::Approve, AppAnswer::Decline],
            };
            for &word in words {
                let Some(host) = any_host() else { continue };
                let (phone, question, history) = (phone.clone(), question.clone(), history.clone());
                let (challenge, approves) = (question.challenge, word == AppAnswer::Approve);
                let wish = ChangeRequest::Answer { person, challenge, approves };
                let number = history.borrow_mut().invoke(wish, host.number);
                spawn_local(async move {
                    let end = end_of(phone.answer(&host, question, word.into()).await);
                    history.borrow_mut().end(number, end);
                });
            }
        }
    }
}

/// Returns how the answer to a login has ended.
pub(crate) fn end_of(answered: Option<Result<(), AppError>>) -> End {
    match answered {
        Some(Ok(())) => End::Done(None),
        Some(Err(AppError::Refused(_))) => End::Refused,
        Some(Err(AppError::Propose(error))) if !matches!(error, ProposeError::OutcomeUnknown) => {
            End::Refused
        }
        Some(Err(_)) | None => End::Unknown,
    }
}

/// Answers a call, presses keys, and checks what the node says then.
async fn take_call(host: &Host, call: Call, keys: &'static str) -> End {
    let greeting = hear(host, call, String::new(), "").await.unwrap_or_default();
    let Some(turn) = next_turn(&greeting) else { return End::Refused };
    let expected =
        if keys == APPROVES { "Your sign-in is approved." } else { "Thank you for your report." };
    match hear(host, call, turn.to_owned(), keys).await {
        Some(said) if said.contains(expected) => End::Done(None),
        // The node says "nobody is let in" also when it does not know the outcome.
        _ => End::Unknown,
    }
}

/// Delivers texts, calls and pushes to the users. Sometimes it refuses a request, or delivers it
/// and does not answer.
pub(crate) fn handler(history: SharedHistory, seed: u64) -> ProviderHandler {
    let random = RefCell::new(fastrand::Rng::with_seed(seed));
    Rc::new(move |request| {
        let luck = random.borrow_mut().u8(0..100);
        if luck < 5 {
            return ProviderReply::Busy;
        }
        reach(request, &mut history.borrow_mut());
        if luck < 10 { ProviderReply::Silence } else { ProviderReply::Taken }
    })
}

fn reach(request: ProviderRequest, history: &mut History) {
    match request {
        ProviderRequest::Push(name) => {
            let woken = history.people.iter().position(|one| one.name == name);
            woken.map(|person| history.note(Event::Reached(person, None)));
        }
        ProviderRequest::Text { number, text } => {
            if let Some(person) = of_number(history, Class::Texted, &number, None) {
                person.texts.push(text);
            }
        }
        ProviderRequest::Call(number, call) => {
            if let Some(person) = of_number(history, Class::Called, &number, Some(call.0)) {
                person.calls.push(call);
            }
        }
    }
}

/// Finds the user with this number, and notes a call about a login, or a text.
fn of_number<'a>(
    history: &'a mut History,
    class: Class,
    number: &str,
    called_for: Option<ChallengeId>,
) -> Option<&'a mut Person> {
    let is_meant = |one: &Person| one.class == class && one.number() == number;
    let person = history.people.iter().position(is_meant)?;
    history.note(Event::Reached(person, called_for));
    history.people.get_mut(person)
}
