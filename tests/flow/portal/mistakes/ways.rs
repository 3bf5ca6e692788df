//! Which way comes first, how long each may take, and what it costs to change between them.

use watchword_core::user::device::Contact;

use super::*;
use crate::harness::{Outcome as _, flow, minutes, text};

const IN_APP: &str = "Confirm on your phone";

#[test]
fn a_sheet_of_codes_may_lie_in_another_room() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        let app = at.app("jo").await;
        let codes = at.add_codes("jo", 2).await;
        // The second pause begins when the sign-in has nearly ended.
        for (way, code, before, after) in [
            ("Enter a code", jo.passcode(0), 0, 14),
            ("Use a recovery code", codes[0].replace(' ', "+"), 14, 9),
        ] {
            let mut tab = after_password(&at).await;
            at.pass(minutes(before)).await;
            choose(&mut tab, way).await;
            assert!(app.logins().await.is_empty(), "the phone asks no more");
            at.pass(minutes(after)).await;
            answer(&mut tab, &code).await;
            assert_eq!(title(&tab), ACCOUNT, "{way}: {}", tab.page.text());
        }
    });
}

#[test]
fn the_last_way_of_this_browser_comes_before_the_default_and_the_order() {
    flow(async |at| {
        let carrier = at.carrier().await;
        crate::portal::passkey::enrol(&at).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        assert_eq!(title(&after_password(&at).await), "Use your passkey");
        at.app("jo").await;
        let mut tab = after_password(&at).await;
        assert_eq!(title(&tab), IN_APP);
        choose(&mut tab, "Get a text message").await;
        answer(&mut tab, &carrier.passcode(0).await).await;

        sign_in_again(&mut tab).await;
        assert_eq!(title(&tab), TEXTED);
        assert_eq!(title(&after_password(&at).await), IN_APP, "another browser");
        at.user("mo").with_password(PASSWORD).await;
        at.add_phone("mo", NUMBER, Contact::Text).await;
        at.app("mo").await;
        let form = password_form(&mut tab, "mo", PASSWORD).await;
        tab.go(form).await;
        assert_eq!(title(&tab), IN_APP, "another person");

        at.edit_user("jo", |it| it.method = text("passkey")).await.done();
        give_password(&mut tab).await;
        assert_eq!(title(&tab), "Use your passkey");
    });
}

#[test]
fn nobody_has_texts_sent_without_end_by_changing_the_way() {
    flow(async |at| {
        let carrier = at.carrier().await;
        jo_with_token(&at).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        at.set("lockout.passcode_failures", "3").await;
        let mut tab = after_password(&at).await;
        choose(&mut tab, "Enter a code").await;
        choose(&mut tab, "Get a text message").await;
        press(&mut tab, "Send a new code").await;
        press(&mut tab, "Send a new code").await;
        assert_says(&tab, "Too many attempts", "temporarily locked");
        press(&mut tab, "Try again").await;
        assert_eq!(carrier.requests().len(), 3);
    });
}
