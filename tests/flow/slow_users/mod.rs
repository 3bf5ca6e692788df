//! Users take their time: every front with every method and every pace, at default settings.
//!
//! Each cell of the table is a user of its own. All sign in side by side, so the longest deadline has
//! to pass only once.

mod fallback;
mod front;
mod page;
mod person;

use std::time::Duration;

use futures::future::join_all;
use tokio::runtime::Handle;

use self::front::Applications;
use self::person::Person;
use crate::harness::{Scene, flow};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Front {
    Radius,
    Eap,
    Ldap,
    Rest,
    Adfs,
    Soap,
    Windows,
    Portal,
    Console,
    Oidc,
    Saml,
    ForwardAuth,
    Entra,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Method {
    Push,
    Call,
    SmsReply,
    Sms,
    Token,
    RecoveryCode,
    Questions,
    Passkey,
}

/// When a user answers.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Pace {
    AtOnce,
    After15Seconds,
    JustInTime,
    JustTooLate,
    Never,
}

const PACES: [Pace; 5] =
    [Pace::AtOnce, Pace::After15Seconds, Pace::JustInTime, Pace::JustTooLate, Pace::Never];

/// The methods that each front can offer.
const TABLE: [(Front, &[Method]); 13] = {
    use Method::*;
    const ON_PHONE: &[Method] = &[Push, Call, SmsReply];
    const WITHOUT_PROMPT: &[Method] = &[Push, Call, SmsReply, Token, RecoveryCode];
    const WITH_PROMPT: &[Method] = &[Push, Call, SmsReply, Sms, Token, RecoveryCode, Questions];
    const IN_BROWSER: &[Method] =
        &[Push, Call, SmsReply, Sms, Token, RecoveryCode, Questions, Passkey];
    [
        (Front::Radius, WITH_PROMPT),
        (Front::Eap, WITHOUT_PROMPT),
        (Front::Ldap, WITHOUT_PROMPT),
        (Front::Rest, WITH_PROMPT),
        (Front::Adfs, WITH_PROMPT),
        (Front::Soap, ON_PHONE),
        (Front::Windows, WITH_PROMPT),
        (Front::Portal, IN_BROWSER),
        (Front::Console, IN_BROWSER),
        (Front::Oidc, IN_BROWSER),
        (Front::Saml, IN_BROWSER),
        (Front::ForwardAuth, IN_BROWSER),
        (Front::Entra, &[Push, Call, SmsReply, Sms, Token, RecoveryCode, Passkey]),
    ]
};

/// Between the starts of two sign-ins, so that no rate limit is reached.
const SPACING: Duration = Duration::from_millis(100);

#[test]
#[ignore = "slow"]
fn every_front_and_method_keeps_the_deadline_that_the_user_was_shown() {
    flow(async |at| {
        let (carrier, applications) = (at.carrier().await, Applications::add(&at).await);
        let mut people = Vec::new();
        for (front, methods) in TABLE {
            for &method in methods {
                for pace in PACES {
                    people.push(Person::add(&at, people.len(), front, method, pace).await);
                }
            }
        }
        // The console's first page starts the tasks that keep its statistics and its index.
        at.console("first", "auditor", &[]).await;
        let tasks_before = lasting_tasks(&at).await;
        let (at, applications) = (&at, &applications);
        let results = join_all((0..).zip(&people).map(async |(place, person): (u32, &Person)| {
            at.wait(place * SPACING).await;
            let (is_in, ()) =
                tokio::join!(applications.sign_in(person), person.use_phone(&carrier));
            (is_in != person.was_in_time()).then(|| format!("{}: signed in: {is_in}", person.name))
        }));
        let wrong: Vec<_> = results.await.into_iter().flatten().collect();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));

        at.wait(Duration::from_secs(5)).await;
        let open = at.run(async |node| node.logins.look(|state| state.open_challenges().len()));
        assert_eq!(open.await, 0, "open challenges");
        assert_eq!(at.run(async |node| node.logins.prompts.waiting()).await, 0, "waiting requests");
        // The first EAP handshake starts the task that expires all of them.
        assert_eq!(lasting_tasks(at).await, tasks_before + 1, "tasks");
    });
}

/// How many tasks the node has between its periodic jobs.
async fn lasting_tasks(at: &Scene) -> usize {
    let mut fewest = usize::MAX;
    for _ in 0..20 {
        fewest = fewest.min(at.run(async |_| Handle::current().metrics().num_alive_tasks()).await);
        at.wait(SPACING).await;
    }
    fewest
}
