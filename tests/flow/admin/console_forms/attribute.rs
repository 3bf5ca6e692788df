//! The additional attributes of a user and of a source.

use serde_json::json;
use watchword_api as api;

use super::{assert_mistake, assert_says, owner, send};
use crate::harness::{Outcome as _, flow};
use crate::people::scim::client::ScimClient;

#[test]
fn attributes_are_added_and_removed_and_a_mistake_stands_beside_its_field() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").await;
        tab.open("/people/named/jo/edit").await;
        send(&mut tab, &[("user-attribute-surname", "Doe"), ("new-attribute", "Office")]).await;
        assert_mistake(&tab, "new-attribute-value", "clear its name");
        send(&mut tab, &[("new-attribute-value", "<b>Rome</b>\r\nOslo")]).await;
        assert_mistake(&tab, "new-attribute", "not a valid attribute name");
        send(&mut tab, &[("new-attribute", "office")]).await;
        tab.open("/people/named/jo").await;
        assert_says(&tab, "<b>Rome</b>, Oslo");

        tab.open("/people/named/jo/edit").await;
        send(&mut tab, &[("user-attribute-office", "x".repeat(513).as_str())]).await;
        assert_mistake(&tab, "user-attribute-office", "512 bytes");
        send(&mut tab, &[("user-attribute-office", "")]).await;
        assert_eq!(json!(at.view("jo").await.attributes), json!({ "surname": ["Doe"] }));

        ScimClient::connect(&at, "entra").await;
        let none = json!({ "user_attributes": { "given_name": "", "surname": "" } });
        let body = serde_json::from_value(none).done();
        at.perform(api::EditSource { name: "entra".to_owned(), body }).await.done();
        tab.open("/directories/source/entra").await;
        let mut forms = tab.page.all("form").into_iter();
        let offer = forms.find(|form| form.text().contains("Add default attributes"));
        tab.go(tab.filled(&offer.expect("a button"), &[])).await;
        let source = at.perform(api::ShowSource { name: "entra".to_owned() }).await.done().record;
        assert_eq!(source.user_attributes["given_name"], "name.givenName");
    });
}
