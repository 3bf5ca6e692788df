//! An owner who can sign in remains, also where only a directory could tell.

use watchword_api::{self as api, DirectoryTest, GrantView};

use crate::harness::{Outcome as _, Scene, flow, text};

pub(crate) const PASSWORD: &str = "correct horse";

/// Gives a user a role.
pub(crate) async fn appoint(at: &Scene, user: &str, role: &str) {
    let body = GrantView { role: role.to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: user.to_owned(), body }).await.done();
}

#[test]
fn a_directory_that_cannot_be_searched_must_first_accept_the_owner_in_a_test() {
    flow(async |at| {
        at.directory(|_, password| (password == "in the directory").then(Default::default)).await;
        at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let ask = async |sources: &str| {
            at.edit_client("console", |it| it.first_factor = text(sources)).await
        };
        let test = async |password: &str| {
            let body = DirectoryTest { username: "ann".to_owned(), password: password.to_owned() };
            at.perform(api::TestDirectory { name: "corp".to_owned(), body }).await.done();
        };
        test(PASSWORD).await;
        for sources in ["corp", "corp,local"] {
            let refused = ask(sources).await.refused();
            assert!(refused.contains("watchword directory test corp ann"), "{refused}");
        }
        ask("local,corp").await.done();
        test("in the directory").await;
        ask("corp").await.done();
    });
}
