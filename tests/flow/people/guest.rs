//! Guests, who choose a password with their invitation.

use watchword_api::{self as api, FirstPassword, InvitationSpec};

use crate::harness::{Outcome as _, Pages, Scene, assert_says, flow, press, text};

const PASSWORD: &str = "tangerine harbour 41";

pub(crate) fn invitation(user: &str) -> api::InviteUser {
    let body = InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: true };
    api::InviteUser { user: user.to_owned(), body }
}

async fn choose(at: &Scene, code: &str) -> Result<(), watchword_admin::AdminError> {
    let body =
        FirstPassword { code: code.to_owned(), password: "another long password".to_owned() };
    at.perform(api::ChooseFirstPassword { body }).await
}

#[test]
fn a_guest_chooses_a_password_once_and_goes_on_to_enrol() {
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        at.user("guest").await;
        let code = at.perform(invitation("guest")).await.done().code;
        let mut tab = at.tab(Pages::Portal);
        tab.open("/MultiFactorAuth/invitation").await;
        press(&mut tab, "Continue", &[("code", &code)]).await;
        assert_says(&tab, "Choose a password");
        press(&mut tab, "Continue", &[("password", "short"), ("again", "short")]).await;
        assert_says(&tab, "Choose a password");
        press(&mut tab, "Continue", &[("password", PASSWORD), ("again", PASSWORD)]).await;
        choose(&at, &code).await.refused();
        press(&mut tab, "Sign in", &[("password", PASSWORD)]).await;
        assert_says(&tab, "Choose a method");
    });
}

#[test]
fn an_invitation_sets_no_password_for_an_account_that_is_in_use_or_has_ended() {
    flow(async |at| {
        at.user("local").with_password(PASSWORD).await;
        at.user("enrolled").with_hotp().await;
        at.user("expired").await;
        at.edit_user("expired", |it| it.valid_until = text("2001-01-01")).await.done();
        for name in ["local", "enrolled", "expired"] {
            at.perform(invitation(name)).await.refused();
        }
        at.user("plain").await;
        let mut plain = invitation("plain");
        plain.body.choose_password = false;
        choose(&at, &at.perform(plain).await.done().code).await.refused();
    });
}

#[test]
fn a_guests_code_sets_no_password_once_the_account_has_a_role() {
    flow(async |at| {
        at.user("guest").await;
        let code = at.perform(invitation("guest")).await.done().code;
        let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "guest".to_owned(), body }).await.done();
        choose(&at, &code).await.refused();
    });
}
