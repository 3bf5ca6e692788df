//! LDAP applications at a node that cannot reach their directory.

use std::time::Duration;

use watchword_api::{self as api, DirectoryState};

use crate::harness::ldap_message::{equal, search};
use crate::harness::{
    LdapConnection, LdapDirectory, LdapMood, Outcome as _, Placement, Scene, flow_of,
    flow_of_three, ldap_password, text, texts,
};

const JO: &str = "uid=jo,dc=example";
const SERVICE: &str = "uid=svc,dc=example";
const SUCCESS: u32 = 0;
const INVALID_CREDENTIALS: u32 = 49;
const UNAVAILABLE: u32 = 52;

/// The application `wiki`, whose user jo needs only the directory's password.
async fn wiki(at: &Scene) -> LdapDirectory {
    let directory = at.ldap_directory(2).await;
    at.user("jo").await;
    let ldap = api::LdapClientChange {
        addresses: texts(&[&LdapConnection::address()]),
        require_tls: Some(false),
        lookup_accounts: texts(&[SERVICE]),
        ..Default::default()
    };
    let policy = api::PolicyChange {
        first_factor: text("ad"),
        second_factor: text("none"),
        ..Default::default()
    };
    let protocol = api::ClientProtocol::Ldap(ldap);
    let body = api::ClientSpec { name: "wiki".to_owned(), protocol, policy };
    at.perform(api::AddApplication { body }).await.done();
    directory
}

async fn finds(connection: &mut LdapConnection, name: &str) -> bool {
    let (code, found) = connection.ask(&search("dc=example", 2, &equal("uid", name), &[])).await;
    code == SUCCESS && found.contains(&format!("uid={name},dc=example"))
}

async fn health(at: &Scene) -> api::DirectoryHealthView {
    at.perform(api::ShowStatus {}).await.done().directories.pop().expect("it was asked")
}

#[test]
fn binds_and_searches_go_through_another_node_until_the_directory_is_back() {
    flow_of_three(async |at| {
        let directory = wiki(&at).await;
        directory.drop_packets(0);
        let mut connection = at.connect_ldap().await;
        assert_eq!(connection.bind(SERVICE, &ldap_password("svc")).await, SUCCESS);
        assert!(finds(&mut connection, "jo").await);
        // An idle tunnel stays open, and a message may be longer than one of its chunks.
        at.wait(Duration::from_secs(70)).await;
        assert!(finds(&mut connection, &"long".repeat(20_000)).await);

        assert_eq!(connection.bind(JO, "a guess").await, INVALID_CREDENTIALS);
        assert!(finds(&mut connection, "anonymous").await);
        assert_eq!(connection.bind(JO, &ldap_password("jo")).await, SUCCESS);
        assert!(matches!(directory.senders_of("a guess")[..], [1 | 2]));
        let lost = health(&at).await;
        assert_eq!((lost.state, lost.via_node.is_some()), (DirectoryState::Unreachable, true));

        directory.pass_packets(0);
        at.wait(Duration::from_secs(10)).await;
        assert!(finds(&mut connection, "jo").await, "the bound connection stays");
        assert_eq!(connection.bind(JO, &ldap_password("jo")).await, SUCCESS);
        assert_eq!(directory.senders_of(&ldap_password("jo")).last(), Some(&0));
    });
}

#[test]
fn bind_whose_tunnel_breaks_reaches_the_directory_once_and_the_next_one_works() {
    flow_of_three(async |at| {
        let directory = wiki(&at).await;
        directory.drop_packets(0);
        let mut connection = at.connect_ldap().await;
        assert_eq!(connection.bind(JO, &ldap_password("jo")).await, SUCCESS);
        let helper = at.node(directory.senders_of(&ldap_password("jo"))[0]);
        directory.set_mood(LdapMood::Slow(Duration::from_millis(500)));
        let breaking = async {
            while directory.senders_of("a guess").is_empty() {
                at.wait(Duration::from_millis(10)).await;
            }
            at.break_connections_to(&helper).await;
        };
        let (code, ()) = futures::join!(connection.bind(JO, "a guess"), breaking);
        assert_eq!((code, directory.senders_of("a guess").len()), (UNAVAILABLE, 1));

        directory.set_mood(LdapMood::Well);
        at.wait(Duration::from_secs(5)).await;
        assert_eq!(connection.bind(JO, &ldap_password("jo")).await, SUCCESS);
    });
}

#[test]
fn witness_carries_no_bind() {
    flow_of(&[Placement::at("a"), Placement::at("b"), Placement::witness("c")], async |at| {
        let directory = wiki(&at).await;
        directory.drop_packets(0);
        directory.drop_packets(1);
        let mut connection = at.connect_ldap().await;
        assert_eq!(connection.bind(JO, &ldap_password("jo")).await, UNAVAILABLE);
        assert!(directory.senders_of(&ldap_password("jo")).is_empty());
    });
}
