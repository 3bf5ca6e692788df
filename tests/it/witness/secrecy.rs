//! A witness can read nothing: its disk, its memory and its traffic inside TLS are searched for
//! the names, numbers and keys of a cluster with 10,000 users.
//!
//! The same search at a full node is the control: there it must find them.

use std::fmt::Write;
use std::fs;

use data_encoding::BASE32_NOPAD;
use watchword_keys::Owner;
use watchword_radius::packet::Code;

use crate::cluster::certificate_dates::opened;
use crate::harness::{Directory, Nas, Node, Question, SECRET, Witness, oathtool};
use crate::witness::search::{Needle, disk, found, megabytes, memory};
use crate::witness::tap::Tap;
use crate::witness::witness_identity;

const USERS: usize = 10_000;
const WITNESS: u64 = 3;
/// What all users have in common, so that one search finds any of them.
const NAME: &str = "quokka.";
const FULL_NAME: &str = "Quillfeather";
const MAIL: &str = "@hidden.example.org";
const PHONE: &str = "4915177";
const GROUP: &str = "night-shift";
const TOKEN_KEY: &str = "key-of-a-token-";
const CLIENT: &str = "gateway-in-the-cellar";
/// What a full node has in the clear in its log.
const READABLE: [&str; 6] = ["name", "full name", "mail", "phone", "group", "client"];

fn token_key(user: usize) -> String {
    BASE32_NOPAD.encode(format!("{TOKEN_KEY}{user:05}").as_bytes())
}

fn import(node: &Node, users: std::ops::Range<usize>) {
    let mut csv = "username,full_name,mail,groups,phone,hotp_key\n".to_owned();
    for user in users {
        let (name, key) = (format!("{NAME}{user:05}"), token_key(user));
        writeln!(csv, "{name},Jo {FULL_NAME},{user}{MAIL},{GROUP},+{PHONE}{user:06},{key}")
            .expect("written");
    }
    node.import(&csv);
}

fn login(node: &Node, user: usize) -> Code {
    let passcode = oathtool(&["--hotp", "-b", "-c", "0", &token_key(user)]);
    let mut nas = Nas::new(node);
    let sent = nas.sealed(&Question::login(&format!("{NAME}{user:05}"), &passcode));
    nas.ask_again(&sent).code
}

/// The 32 secret bytes of an Ed25519 key in PKCS#8.
fn seed(pkcs8: &[u8]) -> Vec<u8> {
    pkcs8[16..48].to_vec()
}

/// Everything that the witness must not have, except a later data key.
fn needles(founder: &Directory, second: &Directory) -> Vec<Needle> {
    let (identity, keys) = opened(founder);
    let sealed = identity.authority_key.as_ref().expect("the founder has it");
    let authority = keys.open(Owner::AuthorityKey(identity.cluster), sealed).expect("it opens");
    vec![
        ("name", NAME.into()),
        ("full name", FULL_NAME.into()),
        ("mail", MAIL.into()),
        ("phone", PHONE.into()),
        ("group", GROUP.into()),
        ("client", CLIENT.into()),
        ("shared secret", SECRET.into()),
        ("token's key", TOKEN_KEY.into()),
        ("token's key in base32", BASE32_NOPAD.encode(TOKEN_KEY.as_bytes()).into()),
        ("authority's key", seed(&authority)),
        ("key of node 1", seed(identity.key.pkcs8())),
        ("key of node 2", seed(opened(second).0.key.pkcs8())),
        ("first data key", keys.current().as_bytes().to_vec()),
    ]
}

/// Lets the node of `directory` join through `first`, behind a relay of `tap`.
fn join(tap: &Tap, first: &Node, directory: Directory, flags: &[&str]) -> Directory {
    tap.stand_before(&directory);
    let (address, token) = (first.directory().peers(), first.token(flags));
    let join = ["join", &address, "--token", &token, "--no-serve"];
    directory.cli(&[&join[..], flags].concat()).done();
    directory
}

/// Starts two full nodes and a witness behind `tap`. Half of the users are there before the
/// witness joins.
fn cluster(tap: &Tap) -> (Node, Node, Witness) {
    let first = Directory::for_peers();
    tap.stand_before(&first);
    first.cli(&["init"]).done();
    tap.learn(&first, opened(&first).0);
    let first = first.serve();
    let second = join(tap, &first, Directory::for_peers(), &[]);
    tap.learn(&second, opened(&second).0);
    let second = second.serve();
    first.add_client(CLIENT, "127.0.0.1", &["--first-factor", "none"]);
    import(&first, 0..USERS / 2);
    let witness = join(tap, &first, Directory::for_witness(), &["--witness"]);
    tap.learn(&witness, witness_identity(&witness));
    let witness = witness.serve_witness().ready();
    first.wait_for_voters(3);
    import(&second, USERS / 2..USERS);
    (first, second, witness)
}

/// Searches `pieces`, and prints the result.
fn search(place: &str, needles: &[Needle], pieces: &[Vec<u8>]) -> Vec<&'static str> {
    let (found, bytes) = (found(needles, pieces), pieces.iter().map(Vec::len).sum::<usize>());
    println!("{place}: {:.1} MB searched, found: {found:?}", bytes as f64 / 1e6);
    assert!(bytes > 0, "there is nothing in {place}");
    found
}

#[test]
#[ignore = "slow"]
fn no_name_number_or_key_is_on_the_disk_in_the_memory_or_in_the_traffic_of_a_witness() {
    let tap = Tap::new();
    let (first, second, witness) = cluster(&tap);
    let mut needles = needles(first.directory(), second.directory());
    assert_eq!(login(&second, 0), Code::AccessAccept);
    let mut on_disk = disk(&witness.directory.path("data"));
    // The witness gets a snapshot with all users, and the full nodes get a key.
    first.cli(&["rekey", "--rotate"]).done();
    first.wait_for_status("the old key is gone", |status| status["data_keys_held"] == 1);
    let data_key = opened(first.directory()).1.current();
    needles.push(("second data key", data_key.as_bytes().to_vec()));

    // Only the first node and the witness know of this login, so the witness must lead.
    let second = second.kill();
    assert_eq!(login(&first, 1), Code::AccessAccept);
    let _first = first.kill();
    let second = second.serve();
    assert_eq!([login(&second, 1), login(&second, 2)], [Code::AccessReject, Code::AccessAccept]);

    let traffic = tap.streams(|ends| ends.contains(&WITNESS));
    on_disk.extend(disk(&witness.directory.path("data")));
    let in_memory = memory(&witness.process);
    let own_memory = megabytes(&witness.process, "RssAnon");
    println!("the witness has {own_memory} MB of its own in memory");
    let identity = fs::read(witness.directory.path("data/identity.json")).expect("its file");
    let own_key = seed(witness_identity(&witness.directory).key.pkcs8());
    let (_, log) = witness.stop();
    let places = [
        ("the witness's disk", &on_disk),
        ("the witness's memory", &in_memory),
        ("the witness's traffic", &traffic),
        ("the witness's log", &vec![log.into_bytes()]),
    ];
    let leaks = places.map(|(place, pieces)| search(place, &needles, pieces));
    assert!(leaks.iter().all(Vec::is_empty), "{leaks:?}");
    assert!(own_memory <= 100, "{own_memory} MB");

    // Controls. Each of these places was really read: it has what a witness does get.
    let has = |bytes: &[u8], pieces| !found(&[("", bytes.to_vec())], pieces).is_empty();
    assert!(has(&identity, &on_disk) && has(&own_key, &in_memory));
    assert!(has(&data_key.id().header(), &traffic), "no seal is in the traffic");
    // And the same search finds what a full node has.
    let controls: [(_, _, &[&str]); 3] = [
        ("a full node's disk", disk(&second.directory().path("data")), &[]),
        (
            "a full node's memory",
            memory(second.process()),
            &["shared secret", "key of node 2", "second data key"],
        ),
        (
            "the traffic between full nodes",
            tap.streams(|ends| !ends.contains(&WITNESS)),
            &["second data key"],
        ),
    ];
    for (place, pieces, secrets) in controls {
        let found = search(place, &needles, &pieces);
        for expected in READABLE.iter().chain(secrets) {
            assert!(found.contains(expected), "the search misses the {expected} in {place}");
        }
    }
}
