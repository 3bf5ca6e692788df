//! The record of logins and changes: what is found in it, for how long, and how often.

use watchword_api::{
    self as api, AttemptQuery, AuditQuery, BlockSpec, Deletion, EventQuery, UsageQuery,
};
use watchword_core::user::device::Contact;

use crate::harness::{Accepted, Asked, Outcome as _, Question, Scene, days, flow, minutes, text};

async fn numbers(at: &Scene, query: &AttemptQuery) -> Vec<u64> {
    let query = query.clone();
    let page = at.perform(api::ListAttempts { query }).await.done();
    page.items.iter().map(|attempt| attempt.number).collect()
}

#[test]
#[ignore = "slow"]
fn a_search_finds_the_same_before_and_after_the_node_has_counted() {
    flow(async |at| {
        at.set("attempts.kept", "1024").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        // Jo's logins are in the first and the third block, and nothing of Jo is in the second.
        for (step, strangers) in [(0, 4_400), (1, 1_200)] {
            assert_eq!(vpn.login("jo", &jo.both(step)).await, Accepted);
            vpn.login("CORP\\Ghost", "wrong,000000").await;
            for _ in 0..strangers / 100 {
                vpn.ask_all(&vec![Question::login("stranger", "wrong,000000"); 100]).await;
            }
            at.pass(minutes(10)).await;
        }
        at.client("mail").await.login("stranger", "wrong,000000").await;
        let device = at.view("jo").await.devices.remove(0).id;
        let any = AttemptQuery::default;
        let searches = [
            (AttemptQuery { accepted: Some(true), ..any() }, vec![0, 4_402]),
            (AttemptQuery { accepted: Some(true), from: Some(1), ..any() }, vec![4_402]),
            (AttemptQuery { accepted: Some(true), limit: Some(1), ..any() }, vec![4_402]),
            (AttemptQuery { reason: text("passcode of"), ..any() }, vec![0, 4_402]),
            (AttemptQuery { reason: Some(device), ..any() }, vec![0, 4_402]),
            (AttemptQuery { reason: text("fraud"), ..any() }, vec![]),
            (AttemptQuery { user: text("ghost"), ..any() }, vec![1, 4_403]),
            (AttemptQuery { client: text("mail"), from: Some(0), ..any() }, vec![5_604]),
        ];
        for has_counted in [false, true] {
            for (query, found) in &searches {
                assert_eq!(&numbers(&at, query).await, found, "{query:?}, {has_counted}");
            }
            // An export reads page after page, from the archive into memory.
            let refused = AttemptQuery { accepted: Some(false), limit: Some(1_000), ..any() };
            let (mut from, mut exported) = (Some(0), 0);
            while from.is_some() {
                let query = AttemptQuery { from, ..refused.clone() };
                let page = at.perform(api::ListAttempts { query }).await.done();
                exported += page.items.len();
                from = page.next;
            }
            assert_eq!(exported, 5_603);
            let usage = at.perform(api::CountLogins { query: UsageQuery::default() });
            assert!(usage.await.done().is_complete);
        }
    });
}

/// Jo logs in, is blocked, gets the name Joan, and is deleted.
async fn come_and_go(at: &Scene) {
    let vpn = at.client("vpn").await;
    let jo = at.user("jo").with_password("correct horse").with_hotp().await;
    assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
    let body = BlockSpec { reason: "has left".to_owned(), ..BlockSpec::default() };
    at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
    at.edit_user("jo", |it| it.username = text("joan")).await.done();
    at.perform(api::DeleteUser { user: "joan".to_owned(), query: Deletion::default() })
        .await
        .done();
}

/// How many logins, events of users and changes of users there are.
async fn shown(at: &Scene) -> [usize; 3] {
    let events = at.perform(api::ListUserEvents { query: EventQuery::default() }).await.done();
    let query = AuditQuery { action: text("user"), ..AuditQuery::default() };
    let changes = at.perform(api::ListChanges { query }).await.done();
    [at.attempts().await.len(), events.len(), changes.items.len()]
}

/// Checks the archive, which must be whole.
pub(super) async fn verified(at: &Scene) -> api::IntegrityView {
    let found = at.perform(api::VerifyHistory {}).await.done();
    // The state of simulated nodes does not have their real keys.
    let is_whole = found.flaws.iter().all(|flaw| flaw.starts_with("the signature of node"));
    assert!(is_whole && found.missing == 0, "{found:?}");
    found
}

#[test]
fn nothing_outlives_the_days_of_the_history_although_nobody_logs_in() {
    flow(async |at| {
        at.begin_time_lapse().await;
        at.set("history.days", "1").await;
        at.set("audit.days", "0").await;
        come_and_go(&at).await;
        assert_eq!(shown(&at).await, [1, 1, 4]);
        at.skip(days(9)).await;
        at.run_timers(minutes(2)).await;
        assert_eq!(shown(&at).await, [0, 0, 0]);
        assert_eq!(verified(&at).await.records, 0);
        at.set("history.days", "90").await;
        at.restart().await;
        assert_eq!(shown(&at).await, [0, 0, 0], "they are gone, not hidden");
        assert_ne!(verified(&at).await.records, 0);
    });
}

#[test]
fn a_former_user_is_erased_by_any_name_that_the_records_show() {
    flow(async |at| {
        come_and_go(&at).await;
        let data = at
            .perform(api::ShowPersonalData { user: "jo".to_owned(), query: Default::default() })
            .await
            .done();
        assert_eq!([data.logins.len(), data.history.len()], [1, 1]);
        let query = Deletion { erase: true };
        at.perform(api::DeleteUser { user: "jo".to_owned(), query }).await.done();
        assert_eq!(shown(&at).await, [0, 0, 1], "only the erasure is left");
        at.pass(minutes(1)).await;
        assert_eq!(verified(&at).await.erased, 5);
    });
}

/// The reasons of the attempts that are results, not steps.
async fn results(at: &Scene) -> Vec<String> {
    let results = at.attempts().await.into_iter().filter(|one| !one.continued);
    results.map(|one| one.basis).collect()
}

#[test]
fn a_login_is_not_refused_while_its_user_is_asked_for_something_else() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        // There is no provider.
        at.add_phone("jo", "+49 30 22730000", Contact::Text).await;
        let asked = vpn.ask(&Question::login("jo", "correct horse,sms")).await;
        assert_eq!((asked.code, results(&at).await), (Asked, vec![]));
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(results(&at).await, ["passcode"]);

        at.set_temporary_pin("jo", "4711").await;
        assert_eq!(vpn.login("jo", &(jo.both(1) + "4711")).await, Asked);
        assert_eq!(results(&at).await, ["passcode"]);
        let refused = r#"{verdict="refused",reason="the PIN must be changed"}"#;
        assert_eq!(at.counted(&format!("watchword_attempts_total{refused}")), 0);
        // Nobody answers, and nothing else happens.
        at.pass(minutes(5)).await;
        at.pass(minutes(6)).await;
        assert_eq!(results(&at).await, ["passcode", "the PIN must be changed"]);
    });
}
