//! Work that is rare, but needs no node's host.

use watchword_api as api;

use super::{assert_mistake, assert_says, follow, owner, send, upload};
use crate::harness::{Accepted, Outcome as _, Scene, flow, flow_at_both_levels, text};

async fn generation(at: &Scene) -> (u64, bool) {
    let keys = at.run(async |node| *node.cluster.state().data_keys()).await;
    (keys.generation, keys.is_settled)
}

#[test]
fn an_upgrade_is_finished_and_the_data_key_is_replaced() {
    flow_at_both_levels(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/nodes").await;
        follow(&mut tab, "Upgrade and key rotation").await;
        if !at.is_upgraded() {
            follow(&mut tab, "Finish upgrade").await;
            send(&mut tab, &[]).await;
        }
        assert_says(&tab, "All features in this version are enabled");
        let (before, _) = generation(&at).await;
        follow(&mut tab, "Rotate data encryption key").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "encrypted with the new key");
        assert_eq!(generation(&at).await, (before + 1, true));
    });
}

#[test]
fn a_person_gets_another_name_and_recovery_codes_and_loses_the_pin() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let vpn = at.client_with("vpn", |policy| policy.first_factor = text("none")).await;
        at.user("jo").await;
        at.set_pin("jo", "4921").await.done();
        tab.open("/people/named/jo").await;
        follow(&mut tab, "Remove PIN").await;
        send(&mut tab, &[]).await;
        assert!(!at.view("jo").await.has_pin);
        follow(&mut tab, "Edit aliases").await;
        send(&mut tab, &[("add", "ann")]).await;
        assert_mistake(&tab, "add", "");
        send(&mut tab, &[("add", "joanna")]).await;
        follow(&mut tab, "Generate recovery codes").await;
        send(&mut tab, &[]).await;
        let text = tab.page.text();
        let behind = text.split_once("not be shown again. ").expect("the codes").1;
        let code = behind.split(' ').next().unwrap_or_default();
        assert_eq!(vpn.login("joanna", code).await, Accepted, "{behind}");
        tab.open("/people/named/jo/names").await;
        send(&mut tab, &[("remove", "joanna")]).await;
        assert!(at.view("jo").await.aliases.is_empty());
    });
}

#[test]
fn an_account_in_entra_is_linked_and_removed() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").await;
        let accounts =
            async || at.perform(api::ListEntraAccounts { user: "jo".to_owned() }).await.done();
        let id = "aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb";
        tab.open("/people/named/jo").await;
        follow(&mut tab, "Link Entra accounts").await;
        send(&mut tab, &[("object", id), ("tenant", "example.org")]).await;
        assert_mistake(&tab, "tenant", "not a tenant ID");
        send(&mut tab, &[("tenant", "aaaabbbb-0000-cccc-1111-dddd2222eeee")]).await;
        assert_eq!(accounts().await[0].object, id);
        follow(&mut tab, "Link Entra accounts").await;
        assert_says(&tab, "linked by an administrator");
        send(&mut tab, &[("remove", id)]).await;
        assert!(accounts().await.is_empty());
    });
}

#[test]
fn a_broken_recording_is_refused_and_a_good_one_is_removed() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        // A file that is cut off in its header.
        let wav = "RIFF4\0\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0";
        tab.open("/providers").await;
        follow(&mut tab, "Manage recordings").await;
        follow(&mut tab, "Add recording").await;
        upload(&mut tab, wav, &[("spoken", "fr")]).await;
        assert_mistake(&tab, "file", "");
        let body = api::RecordingSpec {
            prompt: "again".to_owned(),
            language: "fr".to_owned(),
            wav: "UklGRjQAAABXQVZFZm10IBAAAAABAAEAQB8AAIA+AAACABAAZGF0YRAAAAAAAAAAAAAAAAAAAAAAAAAA"
                .into(),
        };
        at.perform(api::PutRecording { body }).await.done();
        tab.open("/providers/recordings").await;
        follow(&mut tab, "Remove Incorrect entry, try again, French").await;
        send(&mut tab, &[]).await;
        assert!(at.perform(api::ListRecordings {}).await.done().is_empty());
    });
}
