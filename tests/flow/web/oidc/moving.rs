//! The client secret or the public URL changes, and the application goes on working meanwhile.

use anyhow::ensure;
use serde_json::json;
use watchword_api::{self as api, DryRun, SettingsEdit};

use super::application::with_wiki;
use crate::harness::{Outcome as _, text};

#[test]
fn the_client_secret_in_use_outlasts_two_replacements() {
    with_wiki(async |wiki| {
        let rotate = async || {
            let made = wiki.at.perform(api::RenewSecret { name: wiki.name.clone() }).await.done();
            let mut updated = wiki.clone();
            updated.secret = made.secret;
            updated
        };
        let (unused, second) = (rotate().await, rotate().await);
        let mut tab = wiki.at.web_tab();
        wiki.sign_in(&mut tab, &[]).await?;
        unused.refresh("any").await.is_error(401, "invalid_client")?;
        second.sign_in_silently(&mut tab, &[]).await?;
        rotate().await;
        second.sign_in_silently(&mut tab, &[]).await?;
        wiki.refresh("any").await.is_error(401, "invalid_client")
    });
}

#[test]
fn a_new_public_url_first_says_what_breaks_and_the_previous_one_is_served() {
    with_wiki(async |wiki| {
        let at = &wiki.at;
        at.app("jo").await;
        let warnings = async |dry_run| {
            let changes = [("app.url".to_owned(), text("https://login.example.org"))].into();
            let body = SettingsEdit { changes, if_revision: None };
            let view = at.perform(api::EditSettings { query: DryRun { dry_run }, body }).await;
            json!(view.done())["warnings"].to_string()
        };
        let expected = warnings(true).await;
        ensure!(
            expected.contains("affected phones: 1") && expected.contains(": wiki"),
            "{expected}"
        );
        at.set("app.previous_url", "https://mfa.example.org").await;
        ensure!(warnings(false).await == "null");

        for (host, issuer) in [
            ("mfa.example.org", "https://mfa.example.org/sso"),
            ("login.example.org", "https://login.example.org/sso"),
            ("forged.example", "https://login.example.org/sso"),
        ] {
            let path = "/.well-known/openid-configuration";
            let document = wiki.call("GET", path, &[("host", host)], &[]).await.json()?;
            ensure!(document["issuer"] == issuer, "{host}: {document}");
        }
        Ok(())
    });
}
