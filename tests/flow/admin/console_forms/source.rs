//! The settings of a source.

use watchword_api as api;

use super::{assert_mistake, owner, send, value};
use crate::harness::{Outcome as _, flow};

#[test]
fn a_switch_says_whether_a_field_is_read_and_the_country_is_chosen() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let ldap = serde_json::json!({ "name": "corp", "fields": { "ldap": {
            "servers": ["ldaps://ldap.example"], "base": "dc=example", "filter": "(uid={user})",
        }}});
        let body = serde_json::from_value(ldap).expect("a directory");
        at.perform(api::AddDirectory { body }).await.done();
        let fields = serde_json::json!({ "preset": "openldap", "rules": [{}] });
        let source = serde_json::json!({ "directory": "corp", "fields": fields });
        let body = serde_json::from_value(source).expect("a source");
        at.perform(api::AddSource { body }).await.done();
        at.company().put(1, "di@corp");

        tab.open("/directories/source/corp/settings").await;
        assert!(tab.page.0.contains(r#"<option value="GB">GB (+44)"#));
        assert_eq!([value(&tab, "reads-principal"), value(&tab, "reads-mail")], ["", "yes"]);
        let typed = [
            ("reads-principal", "yes"),
            ("attribute-principal", "krbPrincipalName"),
            ("reads-mail", ""),
            ("country", "GB"),
            ("person-filter", "(uid="),
        ];
        send(&mut tab, &typed).await;
        assert_mistake(&tab, "person-filter", "");
        send(&mut tab, &[("person-filter", "(uid=*)")]).await;
        // The preview carries the change.
        let inputs = tab.page.all("input");
        let change: String = inputs.iter().map(|input| input.get("value")).collect();
        for part in [r#""mail":"none""#, r#""principal":"krbPrincipalName""#, r#""country":"GB""#] {
            assert!(change.contains(part), "{part}: {change}\n{}", tab.page.text());
        }
    });
}
