//! A person's data is handed out, and erased.

use serde_json::Value;
use watchword_api as api;

use super::{assert_mistake, assert_says, follow, owner, send};
use crate::harness::{Outcome as _, Tab, flow};

fn data(tab: &Tab) -> Value {
    serde_json::from_str(&tab.page.0).unwrap_or_else(|_| panic!("{}", tab.page.text()))
}

#[test]
fn the_data_of_a_person_is_downloaded_and_erased_and_that_of_a_namesake_stays() {
    flow(async |at| {
        let (mut tab, vpn) = (owner(&at).await, at.client("vpn").await);
        at.user("jo").await;
        vpn.login("jo", "first").await;
        vpn.login("jo", "second").await;
        let query = api::Deletion::default();
        at.perform(api::DeleteUser { user: "jo".to_owned(), query }).await.done();
        at.user("jo").await;
        vpn.login("jo", "third").await;

        tab.open("/people/named/jo").await;
        follow(&mut tab, "Export or erase data").await;
        let mut file = tab.clone();
        follow(&mut file, "Download data").await;
        let own = data(&file);
        assert_eq!(own["user"]["username"], "jo");
        let lengths = ["logins", "namesakes"].map(|list| own[list].as_array().map(Vec::len));
        assert_eq!(lengths, [Some(1), Some(0)]);
        follow(&mut tab, "Erase").await;
        send(&mut tab, &[]).await;
        assert_mistake(&tab, "sure", "Select the checkbox");
        send(&mut tab, &[("sure", "yes")]).await;
        assert_says(&tab, "User erased");

        tab.open("/people/former?name=jo").await;
        assert_says(&tab, "2 sign-ins");
        let mut file = tab.clone();
        follow(&mut file, "Download data").await;
        assert_ne!(data(&file)["id"], own["id"]);
        follow(&mut tab, "Erase").await;
        send(&mut tab, &[("sure", "yes")]).await;
        tab.open("/people/former?name=jo").await;
        assert_says(&tab, "No deleted user found");
    });
}

#[test]
fn deleted_user_is_erased_from_the_list() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("johanna").await;
        let query = api::Deletion::default();
        at.perform(api::DeleteUser { user: "johanna".to_owned(), query }).await.done();

        tab.open("/people/deleted").await;
        follow(&mut tab, "Erase").await;
        assert_says(&tab, "Erase johanna?");
        send(&mut tab, &[("sure", "yes")]).await;
        assert_says(&tab, "User erased");
        assert_says(&tab, "No deleted users found");
    });
}
