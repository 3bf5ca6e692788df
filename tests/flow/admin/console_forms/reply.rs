//! Reply attributes and dictionaries.

use watchword_api as api;
use watchword_radius::attribute::AttributeType;

use super::{assert_mistake, assert_says, follow, owner, send, upload};
use crate::harness::{Outcome as _, Question, Scene, Tab, flow, text, texts};

const PAGE: &str = "/applications/named/vpn/reply";

async fn begin(tab: &mut Tab, attribute: &str) {
    tab.open(PAGE).await;
    follow(tab, "Add attribute").await;
    send(tab, &[("attribute", attribute)]).await;
}

async fn vpn(at: &Scene) -> api::ClientView {
    at.perform(api::ShowApplication { name: "vpn".to_owned() }).await.done().record
}

#[test]
fn attributes_are_added_and_removed_one_by_one_and_reach_the_gateway() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let gateway = at.client_with("vpn", |policy| {
            policy.first_factor = text("none");
            policy.reply = texts(&["Filter-Id=old", "Tunnel-Password:1=hush"]);
        });
        let gateway = gateway.await;
        let jo = at.user("jo").in_groups(&["Sales"]).with_hotp().await;
        tab.open("/applications/named/vpn").await;
        follow(&mut tab, "Reply attributes").await;
        assert!(!tab.page.0.contains("hush"));
        follow(&mut tab, "Remove Filter-Id").await;
        send(&mut tab, &[]).await;

        begin(&mut tab, "Filter-Id").await;
        send(&mut tab, &[("value", r#"'a' "b\""#), ("scope", "groups")]).await;
        assert_mistake(&tab, "groups", "Select at least one group");
        send(&mut tab, &[("groups", "Sales")]).await;
        begin(&mut tab, "Tunnel-Type").await;
        assert!(tab.page.all("option").iter().any(|option| option.text() == "VLAN"));
        send(&mut tab, &[("value", "VLAN"), ("tag", "1")]).await;
        begin(&mut tab, "Framed-IP-Address").await;
        send(&mut tab, &[("value", "192.0.2")]).await;
        assert_mistake(&tab, "value", "Framed-IP-Address must be");

        let accept = gateway.ask(&Question::login("jo", &jo.passcode(0))).await;
        let told = |kind| accept.all(kind).collect::<Vec<_>>();
        assert_eq!(told(AttributeType::FILTER_ID), [br#"'a' "b\""#]);
        assert_eq!(told(AttributeType(64)), [[1, 0, 0, 13]]);
        let held = at.run(async |node| {
            let state = node.cluster.state();
            let (_, client) = state.client_by_name("vpn").expect("the client");
            client.kind.reply().expect("a reply").rules[0].attributes.to_vec()
        });
        assert_eq!(
            held.await,
            b"\x45\x07\x01hush",
            "the secret beside the removed attribute stays"
        );

        tab.open(PAGE).await;
        follow(&mut tab, "Edit forwarded attributes").await;
        send(&mut tab, &[("mode", "except"), ("names", "Class"), ("names-more", "Framed-MTU")])
            .await;
        assert_says(&tab, "all of its attributes except");
        assert_eq!(vpn(&at).await.reply_filter.as_str(), "except:Class,Framed-MTU");
        assert_eq!(vpn(&at).await.reply.len(), 3);
    });
}

#[test]
fn a_dictionary_is_uploaded_and_its_names_can_be_chosen() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("vpn").await;
        let file = "VENDOR Acme 99999\nBEGIN-VENDOR Acme\nATTRIBUTE Acme-Level 1 integer\n\
                    VALUE Acme-Level Boss 15\nEND-VENDOR Acme\n";
        tab.open("/applications/dictionaries/add").await;
        upload(&mut tab, "VENDOR Acme 99999\nnonsense\n", &[("name", "acme")]).await;
        assert_mistake(&tab, "file", "2");
        upload(&mut tab, file, &[]).await;
        assert_says(&tab, "Dictionary acme saved");
        follow(&mut tab, "Add dictionary").await;
        upload(&mut tab, "VENDOR Other 99998", &[("name", "acme")]).await;
        assert_mistake(&tab, "name", "already");
        tab.open("/applications/dictionaries/file?name=acme").await;
        assert_eq!(tab.page.0, file);

        tab.open(&format!("{PAGE}/add")).await;
        send(&mut tab, &[("attribute-search", "acme"), ("picker", "attribute")]).await;
        assert_says(&tab, "Acme-Level");
        send(&mut tab, &[("attribute", "Acme-Level")]).await;
        send(&mut tab, &[]).await;
        assert_eq!(vpn(&at).await.reply, ["Acme-Level = Boss"]);
        tab.open("/applications/dictionaries/remove?name=acme").await;
        send(&mut tab, &[]).await;
        assert_eq!(vpn(&at).await.reply, ["Attr-26.99999.1 = 0x0000000f"]);
    });
}
