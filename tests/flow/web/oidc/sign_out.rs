//! One sign-out ends the browser's sessions in the portal, in the console and for single sign-on.

use anyhow::Result;
use axum::body::Body;
use axum::http::Request;
use watchword_api::{self as api, OidcClientChange, PORTAL_PAGE, SignIn, SignOutToken};

use super::application::{
    Application, ISSUER, PASSWORD, SILENT, Tokens, sign_out, verify, with_wiki,
};
use crate::harness::{Loaded, Outcome as _, Pages, Scene, WebTab, minutes, text};

/// A browser that is signed in to the wiki and to the portal.
async fn signed_in(app: &Application) -> Result<(WebTab, Tokens)> {
    let mut tab = app.at.web_tab();
    let tokens = app.sign_in(&mut tab, &[]).await?;
    tab.open(PORTAL_PAGE).await;
    app.answer_pages(&mut tab).await;
    tab.assert_says("Sign out");
    Ok((tab, tokens))
}

fn portal_sessions(at: &Scene) -> usize {
    at.look(|state| {
        let open =
            state.accesses().iter().filter_map(|(id, _)| state.valid_access(id, state.time()));
        open.filter(|it| it.person().is_some() && it.web.is_none()).count()
    })
}

fn token_cookie(site: &str, secret: &str) -> String {
    let token = SignOutToken::of_secret(secret).expect("a session");
    format!("watchword-sign-out-{site}={}", token.token)
}

/// Posts the form **Sign out** of `pages` from a page that is `origin` to it.
async fn post_sign_out(at: &Scene, pages: Pages, origin: &str, cookies: &[String]) -> Loaded {
    let request = Request::post("/sign-out")
        .header("cookie", cookies.join("; "))
        .header("sec-fetch-site", origin)
        .header("content-type", "application/x-www-form-urlencoded");
    at.serve(pages, request.body(Body::empty()).expect("a request")).await
}

#[test]
fn portal_sign_out_ends_single_sign_on_of_this_browser_only() {
    with_wiki(async |app| {
        let endpoint = app.at.logout_endpoint("wiki").await;
        let backchannel_logout_uri = Some(endpoint.uri.clone());
        app.edit(OidcClientChange { backchannel_logout_uri, ..OidcClientChange::default() }).await;
        let on_phone = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        let (mut tab, tokens) = signed_in(&app).await?;

        tab.press("Sign out", &[]).await;
        assert_eq!(tab.cookie("watchword"), None);
        app.gets_error(&mut tab, &SILENT, "login_required").await?;
        app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")?;
        let (_, logout) = verify(&endpoint.token(0).await, &app.keys().await?)?;
        assert_eq!(logout["sid"], tokens.claims["sid"]);
        app.user_info(&on_phone.access).await.json().map(drop)
    });
}

#[test]
fn portal_sign_out_ends_single_sign_on_after_the_portal_session_has_expired() {
    with_wiki(async |app| {
        let (mut tab, tokens) = signed_in(&app).await?;
        app.at.pass(minutes(120)).await;
        let tokens = app.tokens(app.refresh(&tokens.refresh).await).await?;
        assert_eq!(portal_sessions(&app.at), 0);
        tab.press("Sign out", &[]).await;
        app.refresh(&tokens.refresh).await.is_error(400, "invalid_grant")
    });
}

#[test]
fn single_sign_on_sign_out_ends_the_portal_session() {
    with_wiki(async |app| {
        let (mut tab, tokens) = signed_in(&app).await?;
        sign_out(&mut tab, &[("id_token_hint", tokens.id.as_str())]).await;
        assert_eq!(portal_sessions(&app.at), 0, "at an application's request");

        let (mut tab, _) = signed_in(&app).await?;
        tab.open(&format!("{ISSUER}/")).await;
        tab.press("Sign out", &[]).await;
        assert_eq!(portal_sessions(&app.at), 0, "on our own page");
        Ok(())
    });
}

#[test]
fn link_on_another_site_does_not_end_the_portal_session() {
    with_wiki(async |app| {
        let mut tab = app.at.web_tab();
        tab.open(PORTAL_PAGE).await;
        app.answer_pages(&mut tab).await;
        sign_out(&mut tab, &[]).await;
        tab.open(PORTAL_PAGE).await;
        tab.assert_says("Sign out");
        Ok(())
    });
}

#[test]
fn sign_out_in_a_dmz_portal_or_the_console_ends_all_sessions_of_the_browser() {
    with_wiki(async |app| {
        let at = &app.at;
        let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        for (counter, pages) in [(0, Pages::PortalInDmz), (1, Pages::Console)] {
            let mut tab = at.web_tab();
            let tokens = app.sign_in(&mut tab, &[]).await?;
            let console = at
                .sign_in(SignIn {
                    username: "ann".to_owned(),
                    password: text(PASSWORD),
                    passcode: Some(ann.passcode(counter)),
                    ..SignIn::default()
                })
                .await;
            let single_sign_on = tab.cookie("watchword").expect("a session");
            let mut cookies =
                vec![token_cookie("sso", &single_sign_on), token_cookie("admin", &console)];
            if pages == Pages::Console {
                cookies.push(format!("watchword={console}"));
            }

            assert_eq!(post_sign_out(at, pages, "cross-site", &cookies).await.status, 403);
            app.user_info(&tokens.access).await.json()?;
            at.perform_as(&console, api::ShowCaller {}).await.done();

            assert_eq!(post_sign_out(at, pages, "same-origin", &cookies).await.status, 303);
            app.user_info(&tokens.access).await.is_error(401, "invalid_token")?;
            assert!(at.perform_as(&console, api::ShowCaller {}).await.is_err());
        }
        Ok(())
    });
}

#[test]
fn session_id_alone_signs_nobody_out() {
    with_wiki(async |app| {
        let mut tab = app.at.web_tab();
        let tokens = app.sign_in(&mut tab, &[]).await?;
        let secret = tab.cookie("watchword").expect("a session");
        let body = SignOutToken::of_secret(&format!("{secret}x")).expect("the same session ID");
        app.at.perform(api::SignOutWithToken { body }).await.done();
        let body = SignOutToken { token: "nonsense".to_owned() };
        let refusal = app.at.perform(api::SignOutWithToken { body }).await.refused();
        assert!(refusal.contains("not a sign-out token"), "{refusal}");
        app.user_info(&tokens.access).await.json().map(drop)
    });
}
