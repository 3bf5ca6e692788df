//! For how many round trips people wait. Times here are simulated ones.

use std::time::Duration;

use tokio::time::Instant;
use watchword_api::PAGE;

use super::{CONSOLE_PAGES, PASSWORD, ann};
use crate::harness::{Loaded, Pages, Question, flow, flow_of_three};

const ROUND_TRIP_MS: u64 = 200;

fn round_trips(page: &Loaded) -> u64 {
    assert_eq!(page.status, 200, "{page:?}");
    (page.took.as_millis() as u64 + ROUND_TRIP_MS / 2) / ROUND_TRIP_MS
}

#[test]
#[ignore = "slow"]
fn a_page_goes_to_the_leader_once_and_a_sign_in_three_times() {
    flow_of_three(async |at| {
        let follower = at.node(1);
        let (ann, mut console) = ann(&follower).await;
        at.lead().await;
        // The leader has its majority next door, so only the trips of the follower take time.
        at.spread([ROUND_TRIP_MS, 2, ROUND_TRIP_MS]).await;
        let mut found = Vec::new();
        for path in CONSOLE_PAGES {
            found.push((path, round_trips(&console.open(path).await)));
        }
        assert_eq!(found, CONSOLE_PAGES.map(|path| (path, 1)));

        for (counter, pages) in [(1, Pages::Portal), (2, Pages::PortalInDmz)] {
            let mut portal = follower.browser(pages);
            let form = round_trips(&portal.open("/").await);
            let first = round_trips(&portal.sign_in("ann", PASSWORD, &ann.passcode(counter)).await);
            let second = round_trips(&portal.open("/").await);
            assert_eq!([form, first, second], [0, 3, 1], "{pages:?}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_page_shows_what_another_node_has_just_changed() {
    flow_of_three(async |at| {
        let (_, mut console) = ann(&at.node(2)).await;
        let secret = console.secret().to_owned();
        at.lead().await;
        // The others decide long before the third node hears of it.
        at.spread([10, 400, 400]).await;
        let added = at.request(&secret, r#"POST /users {"username": "newcomer"}"#, &[]).await;
        assert_eq!(added.status, 201, "{added:?}");
        assert!(console.open("/people").await.text.contains("newcomer"));
        assert_eq!(at.request(&secret, "DELETE /sessions/current", &[]).await.status, 204);
        let page = console.open("/people").await;
        assert!(!page.text.contains("newcomer"), "{page:?}");
    });
}

#[test]
#[ignore = "slow"]
fn the_calls_of_a_page_share_a_fresh_read_only_for_seconds() {
    flow_of_three(async |at| {
        let far = at.node(2);
        let (_, console) = ann(&far).await;
        at.lead().await;
        let status = async |page: &str| {
            far.request(console.secret(), "GET /users", &[(PAGE, page)]).await.status
        };
        let [one, other] = ["1", "2"].map(|digit| digit.repeat(32));
        assert_eq!(status("7").await, 400);
        assert_eq!(status(&one).await, 200);
        far.fall_silent();
        assert_eq!(status(&one).await, 200, "it does not ask the leader again");
        assert_eq!(status(&other).await, 503);
        at.wait(Duration::from_secs(3)).await;
        assert_eq!(status(&one).await, 503);
    });
}

#[test]
fn a_waiting_phone_is_woken_by_the_entry_of_its_user() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).await;
        at.user("kim").with_password(PASSWORD).await;
        let (jo, kim) = (at.app("jo").await, at.app("kim").await);
        // The second time, no phone has waited in between.
        for (name, app, other) in [("jo", &jo, &kim), ("kim", &kim, &jo)] {
            let log_in = async {
                at.wait(Duration::from_millis(20)).await;
                vpn.send(&Question::login(name, PASSWORD));
                Instant::now()
            };
            let listen = async { (app.listen(Duration::from_secs(5)).await, Instant::now()) };
            let (sent, (logins, woken), of_other) =
                tokio::join!(log_in, listen, other.listen(Duration::from_millis(300)));
            assert_eq!(logins.len(), 1);
            assert!(woken - sent < Duration::from_millis(100), "{:?}", woken - sent);
            assert!(!of_other.contains(&logins[0]));
        }
    });
}
