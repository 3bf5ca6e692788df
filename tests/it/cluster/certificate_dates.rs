//! Certificates whose dates are wrong: a clock was days off when they were made.

use std::fs;
use std::ops::Range;
use std::time::Duration;

use rcgen::{CertificateParams, DistinguishedName, DnType, Issuer, KeyPair, PKCS_ED25519};
use rustls::pki_types::PrivatePkcs8KeyDer;
use watchword_base::clock;
use watchword_cluster::node_name;
use watchword_core::time::Timestamp;
use watchword_keys::identity::Identity;
use watchword_keys::{Keyring, Owner};
use watchword_node::config::Config;
use watchword_radius::packet::Code;

use crate::cluster::faults::login;
use crate::cluster::time::set_clock;
use crate::harness::{Directory, Node, run, with_alice};

/// Returns the identity and the keys of the node in a directory.
pub(crate) fn opened(directory: &Directory) -> (Identity, Keyring) {
    let config = Config::read(&directory.config()).expect("its file");
    let source = config.key_source().expect("one way");
    let keys = Keyring::load(&config.data_dir, &source).expect("it opens");
    (Identity::load(&config.data_dir, &keys).expect("an identity"), keys)
}

/// Gives a node a certificate that is valid on these days, counted from now.
fn certify(founder: &Directory, node: &Directory, days: &Range<i64>) {
    let (Identity { authority_key, cluster, .. }, keys) = opened(founder);
    let sealed = authority_key.expect("the founder has it");
    let authority = keys.open(Owner::AuthorityKey(cluster), &sealed).expect("it opens");
    let pair = |pkcs8: &[u8]| {
        let der = PrivatePkcs8KeyDer::from(pkcs8);
        KeyPair::from_pkcs8_der_and_sign_algo(&der, &PKCS_ED25519).expect("a key")
    };
    let mut issuer = CertificateParams::default();
    issuer.distinguished_name = DistinguishedName::new();
    issuer.distinguished_name.push(DnType::CommonName, format!("Watchword cluster {cluster}"));
    let issuer = Issuer::new(issuer, pair(&authority));

    let (identity, keys) = opened(node);
    let mut params = CertificateParams::new([node_name(cluster, identity.node)]).expect("a name");
    let at = |days: i64| {
        let day = Duration::from_secs(24 * 60 * 60) * u32::try_from(days.abs()).expect("few");
        let now = Duration::from_millis(clock::now().0);
        if days < 0 { now - day } else { now + day }
    };
    let date = |days| time::OffsetDateTime::UNIX_EPOCH + at(days);
    (params.not_before, params.not_after) = (date(days.start), date(days.end));
    let certificate = params.signed_by(&pair(identity.key.pkcs8()), &issuer).expect("signed");
    let certified = Timestamp(at(days.start + 1).as_millis() as u64);
    let certified = Identity { certificate: certificate.der().clone(), certified, ..identity };
    certified.save(&node.path("data"), &keys).expect("written");
}

#[test]
fn nodes_with_certificates_of_another_time_find_each_other_and_get_new_ones() {
    for days in [39..130, -130..-39] {
        let nodes = with_alice(Node::three()).map(Node::kill);
        nodes.iter().for_each(|node| certify(&nodes[0], node, &days));
        let key = |directory: &Directory| opened(directory).0.key.public_key();
        let first_key = key(&nodes[0]);
        let nodes = nodes.map(|directory| directory.start_by(|command| command));
        for (counter, node) in (0..).zip(&nodes) {
            node.wait_for_status("it is ready", |status| status["ready"] == true);
            node.process().wait_for_error("a new certificate", |line| {
                line.contains("the node's certificate was renewed").then_some(())
            });
            assert_eq!(login(node, counter), Code::AccessAccept);
        }
        assert_eq!(key(nodes[0].directory()), first_key, "its signatures must still be its own");
    }
}

#[test]
fn a_clock_that_the_others_do_not_share_renews_no_certificate() {
    let [_first, _second, third] = Node::three();
    let third = third.kill();
    let identity = || fs::read(third.path("data/identity.json")).expect("its identity");
    let before = identity();
    let mut serve = third.command(&["serve"]);
    let off = crate::harness::Process::spawn("the node", set_clock(&mut serve, "+40d"));
    off.wait_for_error("that it has started", |line| {
        line.contains("\"node started\"").then_some(())
    });
    third.wait_for_status("it knows", |status| {
        status["not_ready"].as_str().is_some_and(|why| why.contains("ahead of the other nodes"))
    });
    drop(off);
    assert!(identity() == before, "it is as it was");
}

#[test]
fn a_cluster_that_was_made_days_ahead_takes_nodes_in() {
    let directory = Directory::for_peers();
    run(set_clock(&mut directory.command(&["init"]), "+3d"), "").done();
    let first = directory.start_by(|command| command);
    // The first entries of the log have a time that is days ahead.
    first.cli(&["clock", "--accept"]).done();
    let first = first.ready();
    let _second = Directory::for_peers().join(&first, &first.token(&[]));
    first.wait_for_voters(2);
}
