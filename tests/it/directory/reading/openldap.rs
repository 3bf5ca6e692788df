//! Reads of slapd.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use watchword_core::sync::{DirectoryPreset, SyncRule};
use watchword_directory::{FullRead, ReadMethod, message};

use super::{Mirror, filter, group};
use crate::harness::{Certificates, GROUPS, PEOPLE, READER, RelayFault, SYNCREPL, Slapd, TcpRelay};

pub(super) fn address(slapd: &Slapd) -> SocketAddr {
    slapd.ldap.trim_start_matches("ldap://").parse().expect("an address")
}

pub(super) fn mirror(servers: &[SocketAddr]) -> Mirror {
    Mirror::new((DirectoryPreset::OpenLdap, "dc=example,dc=org"), (servers, None), READER)
}

/// Starts a relay that drops the next message about bob while `is_armed`, and then disarms itself.
/// The list that it shortens still ends with success.
fn losing_bob(server: SocketAddr, is_armed: Arc<AtomicBool>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let pass_answers = move |mut server: &TcpStream, mut client: &TcpStream| -> io::Result<()> {
        let (mut bytes, mut buffer) = (Vec::new(), [0; 4096]);
        while let length @ 1.. = server.read(&mut buffer)? {
            bytes.extend_from_slice(&buffer[..length]);
            while let Some(length) = message::length(&bytes).expect("LDAP") {
                let answer: Vec<u8> = bytes.drain(..length).collect();
                let is_bob = answer.windows(8).any(|it| it == b"uid=bob,");
                if !(is_bob && is_armed.swap(false, Ordering::Relaxed)) {
                    client.write_all(&answer)?;
                }
            }
        }
        Ok(())
    };
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(server) else { return };
            _ = (client.set_nodelay(true), server.set_nodelay(true));
            thread::scope(|scope| {
                scope.spawn(|| {
                    _ = io::copy(&mut &client, &mut &server);
                    _ = server.shutdown(Shutdown::Both);
                });
                // An error ends this connection, as it would without the relay.
                _ = pass_answers(&server, &client);
            });
        }
    });
    address
}

#[test]
fn somebody_whom_a_list_leaves_out_is_not_gone() {
    let slapd = Slapd::company(&Certificates::new(), 0, SYNCREPL);
    let is_armed = Arc::new(AtomicBool::new(false));
    let mut mirror = mirror(&[losing_bob(address(&slapd), is_armed.clone())]);
    mirror.set_rules(&[SyncRule::default()]);
    is_armed.store(true, Ordering::Relaxed);
    let short = mirror.set_rules(&[SyncRule::default()]);
    assert!(short.left.is_empty() && short.read == ["alice", "bob", "carol"], "{short:?}");
    assert!(short.summary.notes.concat().contains("missing from its results"), "{short:?}");
    // A newcomer may have been left out, too.
    assert_eq!(mirror.read().summary.full, Some(FullRead::AfterPartial));
    mirror.read().assert_changes(&[], &[]);
}

fn dn(name: &str) -> String {
    format!("uid={name},{PEOPLE}")
}

#[test]
#[ignore = "slow"]
fn syncrepl_reads_only_those_whom_a_change_concerns() {
    // Without a session log, the server names those who remain.
    for config in [SYNCREPL, "overlay syncprov\n"] {
        let slapd = Slapd::company(&Certificates::new(), 1, config);
        let mut mirror = mirror(&[address(&slapd)]);
        let first = mirror.set_rules(&[group(&format!("cn=vpn,{GROUPS}")), filter("l=Bonn")]);
        assert_eq!(first.read, ["alice", "bob", "person0000"]);
        assert_eq!(first.summary.method, ReadMethod::Syncrepl);
        mirror.read().assert_changes(&[], &[]);
        slapd.admin.modify(&dn("carol"), "add", "l", "Bonn");
        mirror.read().assert_changes(&["carol"], &[]);
        assert_eq!(mirror.person("carol").rule, Some(1));
        let engineering = format!("cn=engineering,{GROUPS}");
        slapd.admin.modify(&engineering, "add", "member", &dn("Carol").to_uppercase());
        mirror.read().assert_changes(&["carol"], &[]);
        assert_eq!(mirror.person("carol").rule, Some(0));
        slapd.admin.delete(&dn("alice"));
        mirror.read().assert_changes(&[], &["alice"]);
        slapd.admin.delete(&engineering);
        mirror.read().assert_changes(&["bob", "carol", "person0000"], &["bob", "person0000"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_posix_group_has_its_listed_and_its_primary_members() {
    let schema = "include /etc/ldap/schema/nis.schema\n";
    let slapd = Slapd::company(&Certificates::new(), 0, schema);
    let unix = format!("cn=unix,{GROUPS}");
    let account = "objectClass: posixAccount\nuidNumber: 1\ngidNumber: 7\nhomeDirectory: /\n";
    slapd.admin.apply(&format!(
        "dn: {unix}\nobjectClass: posixGroup\ncn: unix\ngidNumber: 7\nmemberUid: bob\n\n{}",
        Slapd::person("dave", account)
    ));
    let first = mirror(&[address(&slapd)]).set_rules(&[group(&unix)]);
    assert_eq!(first.read, ["bob", "dave"]);
    assert_eq!(first.summary.method, ReadMethod::Timestamp);
}

#[test]
#[ignore = "slow"]
fn people_behind_a_new_referral_stay() {
    let slapd = Slapd::company(&Certificates::new(), 0, SYNCREPL);
    let (branch, mut mirror) = (format!("ou=branch,{PEOPLE}"), mirror(&[address(&slapd)]));
    slapd.admin.apply(&format!("dn: {branch}\nobjectClass: organizationalUnit\nou: branch\n"));
    slapd.admin.rename(&dn("bob"), &format!("uid=bob,{branch}"));
    mirror.set_rules(&[SyncRule::default()]);
    for entry in [format!("uid=bob,{branch}"), branch.clone(), dn("carol")] {
        slapd.admin.delete(&entry);
    }
    slapd.admin.apply(&format!(
        "dn: {branch}\nobjectClass: referral\nobjectClass: extensibleObject\nou: branch\n\
         ref: ldap://branch.invalid/{branch}\n"
    ));
    let read = mirror.read();
    read.assert_changes(&[], &["carol"]);
    assert!(read.summary.notes.concat().contains("a referral for their entries: 1"), "{read:?}");
}

#[test]
#[ignore = "slow"]
fn a_read_that_breaks_off_goes_on_at_the_next_server_and_stays_there() {
    let slapd = Slapd::company(&Certificates::new(), 1_200, SYNCREPL);
    let (first, second) = (TcpRelay::to(address(&slapd)), TcpRelay::to(address(&slapd)));
    let mut mirror = mirror(&[first.address, second.address]);
    mirror.set_rules(&[SyncRule::default()]);
    first.set(Some(RelayFault::CutAfter(first.bytes() / 2)));
    let read = mirror.set_rules(&[SyncRule::default()]);
    assert!(read.left.is_empty() && read.read.len() > 1_203, "{:?}", read.summary);
    assert!(read.summary.notes.concat().contains("closed the connection"), "{:?}", read.summary);

    first.set(None);
    let before = first.bytes();
    mirror.read().assert_changes(&[], &[]);
    assert_eq!(first.bytes(), before);
    second.set(Some(RelayFault::CutAfter(0)));
    let other = FullRead::OtherServer(format!("ldap://{}", second.address));
    assert_eq!(mirror.read().summary.full, Some(other));
    first.set(Some(RelayFault::CutAfter(0)));
    assert!(mirror.try_read().is_err());
}
