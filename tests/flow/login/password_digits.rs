//! A directory password that ends in six digits, after a lifetime of typing errors.

use std::cell::Cell;
use std::rc::Rc;

use watchword_api::UserState;

use crate::harness::{
    Accepted, Asked, Nas, Rejected, Scene, User, assert_says, flow, minutes, text,
};

const PASSWORD: &str = "summer202612";

/// Jo at a VPN, with the number of wrong passwords that the directory has seen.
async fn worn_out(at: &Scene) -> (User, Nas, Rc<Cell<u32>>) {
    let wrong = Rc::new(Cell::new(0));
    let counter = wrong.clone();
    at.directory(move |_, typed| {
        counter.set(counter.get() + u32::from(typed != PASSWORD));
        (typed == PASSWORD).then(Vec::new)
    })
    .await;
    let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
    let jo = at.user("jo").with_hotp().await;
    for typo in 0..17 {
        assert!(!at.view("jo").await.password_checked_twice);
        assert_eq!(vpn.login("jo", &format!("sum{typo}er202612")).await, Rejected);
        if typo % 8 == 0 {
            at.pass(minutes(16)).await;
        }
    }
    assert!(at.view("jo").await.password_checked_twice);
    assert_eq!(wrong.replace(0), 17, "until then, the directory is asked once");
    (jo, vpn, wrong)
}

#[test]
fn typing_errors_never_make_the_right_password_wrong() {
    flow(async |at| {
        let (jo, vpn, wrong) = worn_out(&at).await;
        for _ in 0..3 {
            assert_eq!(vpn.login("jo", PASSWORD).await, Asked);
        }
        assert_eq!(wrong.get(), 1, "the node remembers which reading was right");
        assert_eq!(vpn.login("jo", &format!("{PASSWORD}{}", jo.passcode(0))).await, Accepted);
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{}", jo.passcode(1))).await, Accepted);
        let shown = at.view("jo").await;
        assert_eq!((shown.restrictions, shown.guesses), (Vec::new(), None));

        let mut tab = at.console("desk", "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        assert_says(&tab, "Many incorrect passwords ended in digits.");
    });
}

#[test]
fn second_reading_gives_neither_free_guesses_nor_more_wrong_passwords() {
    flow(async |at| {
        let (jo, vpn, wrong) = worn_out(&at).await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Asked);
        let guess = format!("{PASSWORD}{}", jo.wrong_passcode(0));
        assert_eq!(vpn.login("jo", &guess).await, Rejected);
        assert_eq!(at.view("jo").await.guesses.map(|it| it.spent), Some(3));

        at.pass(minutes(16)).await;
        wrong.set(0);
        assert_eq!(vpn.login("jo", "no digits").await, Rejected);
        for number in 0..8 {
            assert_eq!(vpn.login("jo", &format!("winter{number:06}")).await, Rejected);
        }
        assert_eq!((at.view("jo").await.state, wrong.get()), (UserState::Locked, 10));
    });
}
