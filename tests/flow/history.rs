//! Searches among attempts that only the archive has.

use watchword_api::{self as api, AttemptQuery, UsageQuery};

use crate::harness::{Accepted, Outcome as _, Question, Scene, flow, minutes, text};

async fn numbers(at: &Scene, query: &AttemptQuery) -> Vec<u64> {
    let query = query.clone();
    let page = at.perform(api::ListAttempts { query }).await.done();
    page.items.iter().map(|attempt| attempt.number).collect()
}

#[test]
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
