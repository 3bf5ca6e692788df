//! The data key is replaced while users log in. The key that wraps it is replaced while the node is
//! stopped.

use std::fs;
use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use serde_json::Value;
use watchword_backup::backup_file::{self, Backup};
use watchword_core::State;
use watchword_core::data_key::Secret;
use watchword_core::sealed::KeyId;
use watchword_keys::{Keyring, Owner};
use watchword_node::config::Config;
use watchword_radius::packet::Code;

use super::backup::{passphrase, restore};
use crate::cluster::faults::{by_role, login};
use crate::harness::{
    DEADLINE, Directory, KEY, Nas, Node, Question, SECRET, code_of, may_look_again, with_alice,
};

const PASSPHRASE: &str = "correct horse battery";

/// Three nodes with a client that sends only passcodes (127.0.0.1) and one that sends passwords,
/// too (127.0.0.2).
fn nodes(users: usize) -> [Node; 3] {
    let nodes = with_alice(Node::three());
    nodes[0].add_client("wifi", "127.0.0.2", &[]);
    let row = |name: String, password: &str| format!("{name},{password},{}\n", KEY.of(&name).0);
    let rows = (0..users).map(|user| row(format!("user{user}"), ""));
    let rows = rows.chain((0..4).map(|user| row(format!("password{user}"), "swordfish")));
    nodes[0].import(&format!("username,password,hotp_key\n{}", rows.collect::<String>()));
    nodes
}

/// Returns everything that a node has stored, decrypted.
fn taken_from(node: &Node) -> Backup {
    let passphrase = node.directory().write_file("backup.passphrase", PASSPHRASE);
    let file = node.directory().path("taken");
    let words = [&file, &passphrase].map(|path| path.to_str().expect("UTF-8"));
    node.cli(&["backup", words[0], "--passphrase-file", words[1]]).done();
    let bytes = fs::read(&file).expect("a backup");
    fs::remove_file(&file).expect("removed");
    backup_file::read(&bytes, PASSPHRASE.as_bytes()).expect("it opens")
}

fn keys_of(node: &Node) -> Vec<Option<KeyId>> {
    let state = taken_from(node).state;
    let mut keys: Vec<_> = state.secrets().map(|(_, sealed)| sealed.key()).collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

fn keyring(directory: &Directory) -> Keyring {
    let config = Config::read(&directory.config()).expect("its file");
    Keyring::load(&config.data_dir, &config.key_source().expect("one way")).expect("it opens")
}

fn status(node: &Node) -> Value {
    node.cli(&["status", "--format", "json"]).json()
}

/// Does only one step of a replacement, as if the command were interrupted after it.
fn step(node: &Node, begin: bool) -> Value {
    let mut answer = String::new();
    ask_for_step(node, begin).read_to_string(&mut answer).expect("an answer");
    let (head, body) = answer.split_once("\r\n\r\n").expect("a head");
    assert!(head.starts_with("HTTP/1.1 200"), "{answer}");
    serde_json::from_str(body).expect("JSON")
}

/// Asks for a step. The answer comes on the connection that this returns.
fn ask_for_step(node: &Node, begin: bool) -> UnixStream {
    let socket = node.directory().path("data/admin.sock");
    let mut stream = UnixStream::connect(socket).expect("the node runs");
    stream.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
    let body = format!("{{\"begin\":{begin}}}");
    let request = format!(
        "POST /MultiFactorAuthWebServiceSdk/v1/rekey HTTP/1.1\r\nHost: watchword\r\nConnection: close\r\n\
         Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(request.as_bytes()).expect("it is sent");
    stream
}

fn wait_until_given_up(nodes: &[&Node]) {
    for node in nodes {
        node.wait_for_status("the old key is given up", |status| {
            status["data_keys_held"] == 1 && status["rekey_unfinished"] == false
        });
        // The node has stored a snapshot that does not need the old key, before it has deleted that
        // key.
        assert_ne!(status(node)["snapshot"], 0);
    }
}

/// Logs in its own users at `node` until `stop` is set. Each login must be accepted.
fn log_in_until(stop: &AtomicBool, done: &AtomicU64, node: &Node, worker: usize) {
    let mut by_passcode = Nas::new(node);
    let mut by_password = Nas::at("127.0.0.2", node.radius, SECRET);
    for counter in 0..2_000 {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        let login = |user: String, password: &str| {
            Question::login(&user, &format!("{password}{}", KEY.of(&user).passcode(counter)))
        };
        let alone = login(format!("user{worker}"), "");
        let with_password = login(format!("password{worker}"), "swordfish,");
        for (nas, question) in [(&mut by_passcode, alone), (&mut by_password, with_password)] {
            let sent = nas.sealed(&question);
            nas.send(&sent.bytes);
            assert_eq!(nas.ask_again(&sent).code, Code::AccessAccept);
            done.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Waits for some more logins.
fn wait_for_logins(done: &AtomicU64) {
    let (begun, before) = (Instant::now(), done.load(Ordering::Relaxed));
    while done.load(Ordering::Relaxed) < before + 20 {
        assert!(may_look_again(begun), "nobody logs in any more");
    }
}

#[test]
fn the_data_key_is_replaced_while_users_log_in_and_the_old_one_opens_nothing_more() {
    let nodes = nodes(4_500);
    // This user has a PIN, and an earlier one.
    nodes[0].cli(&["user", "add", "pinned"]).done();
    for pin in ["4711\n", "2580\n"] {
        nodes[0].cli_with(&["user", "pin", "pinned"], pin).done();
    }
    let secret = nodes[0].directory().write_file("smpp.secret", "secret").display().to_string();
    let provider = ["provider", "add", "smpp", "carrier", "--address", "localhost"];
    let account = ["--account", "mfa", "--password-file", &secret];
    nodes[0].cli(&[&provider[..], &account].concat()).done();
    let before = taken_from(&nodes[0]);
    let old_key = keyring(nodes[0].directory()).current().id();
    assert_eq!(keys_of(&nodes[0]), [Some(old_key)]);
    let mut wifi = Nas::at("127.0.0.2", nodes[1].radius, SECRET);
    let asked = wifi.ask(&Question::login("password3", "swordfish"));
    assert_eq!(asked.code, Code::AccessChallenge);
    let (stop, done) = (AtomicBool::new(false), AtomicU64::new(0));
    thread::scope(|scope| {
        for (worker, node) in nodes.iter().enumerate() {
            let (stop, done) = (&stop, &done);
            scope.spawn(move || log_in_until(stop, done, node, worker));
        }
        wait_for_logins(&done);
        let said = nodes[1].cli(&["rekey", "--rotate"]).done();
        assert!(said.contains("4516 secrets re-encrypted with data encryption key"), "{said}");
        wait_until_given_up(&nodes.each_ref());
        wait_for_logins(&done);
        stop.store(true, Ordering::Relaxed);
    });
    // No login was recorded twice, and all nodes have all logins.
    let attempts = done.load(Ordering::Relaxed);
    for node in &nodes {
        node.wait_for_status("all attempts", |status| status["attempts"] == attempts);
    }
    // The node has made this challenge with the old key.
    let answer = Question::login("password3", &KEY.of("password3").passcode(0)).answering(&asked);
    let mut elsewhere = Nas::at("127.0.0.2", nodes[2].radius, SECRET);
    assert_eq!(code_of(&mut elsewhere, &answer), Code::AccessAccept);

    let new_key = keyring(nodes[0].directory()).current().id();
    assert_ne!(new_key, old_key);
    for node in &nodes {
        assert_eq!(keys_of(node), [Some(new_key)]);
        assert_eq!(status(node)["data_key"], new_key.to_string());
    }
    let nodes = nodes.map(|node| node.stop().0);
    for directory in &nodes {
        let keys = keyring(directory);
        assert_eq!(keys.ids(), [new_key]);
        for (secret, sealed) in before.state.secrets() {
            assert!(keys.open(owner(&before.state, secret), sealed).is_err(), "{secret:?}");
        }
        assert!(identity_key(directory) == new_key, "the node's own key is sealed anew");
    }
    // The nodes can start with the data that they have now.
    let nodes = nodes.map(|directory| directory.start_by(|command| command)).map(Node::ready);
    assert_eq!(login(&nodes[0], 0), Code::AccessAccept);
    assert_eq!(login(&nodes[1], 0), Code::AccessReject);
}

/// Returns the owner that a secret is sealed for.
fn owner(state: &State, secret: Secret) -> Owner {
    match secret {
        Secret::UserPassword(id) => Owner::UserPassword(id),
        Secret::UserNtHash(id) => Owner::UserNtHash(id),
        Secret::BackupPassphrase => Owner::BackupPassphrase,
        Secret::StoredPassword(id) => Owner::StoredPassword(id),
        Secret::DeviceKey(id) | Secret::AppToken(id) => Owner::DeviceKey(id),
        Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) => Owner::ClientSecret(id),
        Secret::AuthorityKey => {
            Owner::AuthorityKey(state.nodes().authority().expect("founded").cluster)
        }
        Secret::DirectorySecret(id) => Owner::DirectorySecret(id),
        Secret::HttpsKey | Secret::AcmeCertificateKey | Secret::EapKey => Owner::HttpsKey,
        Secret::AcmeAccountKey => Owner::AcmeAccountKey,
        Secret::SigningKey(id) => Owner::SigningKey(id),
        Secret::UserPin(id, _) => Owner::UserPin(id),
        Secret::ProviderPassword(id) => Owner::ProviderPassword(id),
        Secret::Answer(id, _) => Owner::DeviceKey(id),
    }
}

/// Returns every secret of the node, decrypted.
fn in_the_clear(node: &Node) -> Vec<(Secret, Vec<u8>)> {
    let (state, keys) = (taken_from(node).state, keyring(node.directory()));
    let open = |(secret, sealed)| {
        (secret, keys.open(owner(&state, secret), sealed).expect("it opens").to_vec())
    };
    state.secrets().map(open).collect()
}

/// Returns the id of the key that seals the node's private key.
fn identity_key(directory: &Directory) -> KeyId {
    let text = fs::read_to_string(directory.path("data/identity.json")).expect("it is there");
    let identity: Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(identity["sealed_authority_key"], Value::Null);
    let sealed = identity["sealed_key"].as_str().expect("a key");
    let sealed = data_encoding::BASE64.decode(sealed.as_bytes()).expect("base64");
    KeyId::split(&sealed).expect("sealed").0
}

#[test]
fn a_node_that_does_not_answer_is_named_and_nothing_changes() {
    let [first, second, third] = with_alice(Node::three());
    let before = status(&first)["data_key"].clone();
    let third = third.kill();
    let refused = second.cli(&["rekey", "--rotate"]).refused();
    assert!(
        refused.contains("node 3 is not responding; bring it back online or remove it first"),
        "{refused}"
    );
    for node in [&first, &second] {
        let status = status(node);
        assert_eq!(
            (&status["data_key"], &status["rekey_unfinished"]),
            (&before, &Value::Bool(false))
        );
        assert_eq!(status["data_keys_held"], 1, "no key was made in vain");
    }
    // The data key also stays the same if a node answers but cannot store the new one.
    let third = third.serve();
    let key_file = third.directory().path("data.key");
    let aside = third.directory().path("aside.key");
    fs::rename(&key_file, &aside).expect("renamed");
    let refused = first.cli(&["rekey", "--rotate"]).refused();
    assert!(
        refused.contains("node 3 rejected the new data encryption key: cannot access"),
        "{refused}"
    );
    for node in [&first, &second, &third] {
        assert_eq!(status(node)["data_key"], before);
    }
    fs::rename(&aside, &key_file).expect("renamed");
    let third = third.kill();
    // A node that was admitted but has not started yet counts, too.
    let token = first.token(&[]);
    let waiting = Directory::for_peers();
    waiting.cli(&["join", &first.directory().peers(), "--token", &token, "--no-serve"]).done();
    first.cli(&["remove", "3", "--yes"]).done();
    let refused = first.cli(&["rekey", "--rotate"]).refused();
    assert!(refused.contains("node 4 is not responding"), "{refused}");
    let fourth = waiting.serve();
    first.cli(&["rekey", "--rotate"]).done();
    wait_until_given_up(&[&first, &second, &fourth]);
    assert_ne!(status(&fourth)["data_key"], before);
    assert_eq!(login(&fourth, 0), Code::AccessAccept);
    drop(third);
}

#[test]
fn a_replacement_that_was_interrupted_is_gone_on_with_whatever_happened_meanwhile() {
    let [first, second, third] = nodes(10);
    let old = keyring(first.directory()).current().id();
    let begun = step(&first, true);
    assert!(begun["begun"] == true && begun["is_finished"] == false, "{begun}");
    let said = second.cli(&["status"]).done();
    assert!(said.contains("INCOMPLETE, run: watchword rekey --rotate"), "{said}");
    // Logins and changes still work, and new secrets are sealed with the new key.
    assert_eq!(login(&third, 0), Code::AccessAccept);
    second.cli_with(&["user", "add", "carol", "--password"], "correct horse\n").done();
    third.add_client("lan", "127.0.0.3", &[]);
    second.cli(&["application", "edit", "wifi", "--passcode-input", "challenge"]).done();
    let new: KeyId = taken_from(&second).state.data_keys().current.expect("a key");
    assert_ne!(new, old);
    // A node that joins during the replacement needs both keys, and so does a backup.
    let fourth = Directory::for_peers().join(&first, &first.token(&[]));
    assert_eq!(login(&fourth, 1), Code::AccessAccept);
    let restored = Directory::for_peers();
    let file = restored.path("to-restore").display().to_string();
    fourth.cli(&["backup", &file, "--passphrase-file", &passphrase(fourth.directory())]).done();
    // A node that was down continues the replacement when it is back, even if it was the one that
    // began it.
    let (first, third) = (first.kill().serve(), third.kill());
    let said = second.cli(&["rekey", "--rotate"]).done();
    assert!(said.contains("an interrupted key rotation was completed"), "{said}");
    let third = third.serve();
    let nodes = [&first, &second, &third, &fourth];
    wait_until_given_up(&nodes);
    for (counter, node) in (2..).zip(nodes) {
        assert_eq!(keys_of(node), [Some(new)]);
        assert_eq!(keyring(node.directory()).ids(), [new]);
        assert_eq!(login(node, counter), Code::AccessAccept);
    }
    // A single node that has recovered continues with the new key.
    let directory = second.kill();
    drop((first, third, fourth));
    directory.cli(&["recover", "--yes", "--stopped-at", "now"]).done();
    let alone = directory.serve();
    assert_eq!(login(&alone, 16), Code::AccessAccept);
    alone.cli(&["rekey", "--rotate"]).done();
    wait_until_given_up(&[&alone]);
    assert_ne!(keys_of(&alone), [Some(new)]);
    drop(alone);
    crate::harness::run(&mut restore(&restored, &file), "").done();
    let restored = restored.serve();
    // In the cluster from the backup, the replacement is as unfinished as it was in the backup.
    assert_eq!(status(&restored)["rekey_unfinished"], true);
    restored.cli(&["rekey", "--rotate"]).done();
    wait_until_given_up(&[&restored]);
    assert_eq!(keys_of(&restored), [Some(new)]);
    assert_eq!(login(&restored, 13), Code::AccessAccept);
}

#[test]
fn a_leader_that_dies_while_it_seals_anew_takes_nothing_along() {
    let (leader, [second, third]) = by_role(nodes(4_500));
    let before = in_the_clear(&leader);
    let old = keyring(leader.directory()).current().id();
    let (stop, done) = (AtomicBool::new(false), AtomicU64::new(0));
    let leader = thread::scope(|scope| {
        for (worker, node) in [&second, &third].into_iter().enumerate() {
            let (stop, done) = (&stop, &done);
            scope.spawn(move || log_in_until(stop, done, node, worker));
        }
        wait_for_logins(&done);
        assert_eq!(step(&leader, true)["left"], 4_513);
        second.wait_for_status("it has begun", |status| status["rekey_unfinished"] == true);
        let entries = |status: &Value| {
            let number = |name: &str| status[name].as_u64().expect("a number");
            number("applied") - number("attempts")
        };
        let begun = entries(&status(&second));
        // Nobody reads the answer. This one step cannot seal all secrets.
        let _answer = ask_for_step(&leader, false);
        second.wait_for_status("it is under way", |status| entries(status) > begun + 5);
        let leader = leader.kill();
        wait_for_logins(&done);
        assert_eq!(status(&second)["rekey_unfinished"], true);
        let said = second.cli(&["rekey", "--rotate"]).done();
        assert!(said.contains("4513 secrets re-encrypted with data encryption key"), "{said}");
        assert!(said.contains("an interrupted key rotation was completed"), "{said}");
        let leader = leader.serve();
        wait_until_given_up(&[&leader, &second, &third]);
        wait_for_logins(&done);
        stop.store(true, Ordering::Relaxed);
        leader
    });
    let attempts = done.load(Ordering::Relaxed);
    let new = keyring(second.directory()).current().id();
    assert_ne!(new, old);
    for node in [&leader, &second, &third] {
        node.wait_for_status("all attempts", |status| status["attempts"] == attempts);
        assert_eq!(keyring(node.directory()).ids(), [new]);
        assert_eq!(keys_of(node), [Some(new)]);
        assert!(in_the_clear(node) == before, "every secret is what it was");
    }
    assert_eq!(login(&leader, 0), Code::AccessAccept);
}

#[test]
fn a_node_that_crashes_between_two_writes_starts_and_goes_on() {
    let directory = Directory::for_peers();
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    assert_eq!(step(&node, true)["is_finished"], false);
    let read = |directory: &Directory, name: &str| {
        let text = fs::read_to_string(directory.path(name)).expect("it is there");
        (name.to_owned(), text)
    };
    let files = ["data/keyring.json", "data/identity.json"];
    let before = files.map(|name| read(node.directory(), name));
    node.cli(&["rekey", "--rotate"]).done();
    wait_until_given_up(&[&node]);
    let (mut directory, _) = node.stop();
    let new = keyring(&directory).current().id();
    // The node writes its identity first, then the keyring. So after a crash, either one of them is
    // old, or both are.
    for (counter, old) in (0..).zip([&before[..1], &before[..]]) {
        for (name, text) in old {
            directory.write_file(name, text);
        }
        assert_eq!(keyring(&directory).ids().len(), 2);
        let node = directory.serve();
        wait_until_given_up(&[&node]);
        assert_eq!(login(&node, counter), Code::AccessAccept);
        directory = node.kill();
        assert_eq!(keyring(&directory).ids(), [new]);
        assert_eq!(identity_key(&directory), new);
    }
}

#[test]
fn what_wraps_the_data_key_is_changed_while_the_node_is_stopped() {
    let directory = Directory::initialised();
    let node = directory.serve();
    let key = *keyring(node.directory()).current().as_bytes();
    let file = fs::read_to_string(node.directory().config()).expect("its file");
    let by_key = "[key]\nkey_file = \"data.key\"\n";
    node.directory().write_file("wrapping.passphrase", "correct horse\n");
    node.directory().write_file("old.toml", &file);
    let other = file.replace(by_key, "[key]\npassphrase_file = \"wrapping.passphrase\"\n");
    node.directory().write_file("watchword.toml", &other);
    let wrap = |directory: &Directory, old: &str| {
        let old = directory.path(old);
        directory.cli(&["rekey", "--wrap", "--old-config", old.to_str().expect("UTF-8")])
    };
    let refused = wrap(node.directory(), "old.toml").refused();
    assert!(refused.contains("the node is running; stop it first"), "{refused}");
    let (directory, _) = node.stop();
    let refused = directory.cli(&["serve"]).refused();
    assert!(refused.contains("wrapped by a key file or credential"), "{refused}");
    assert!(refused.contains("watchword rekey --wrap --old-config FILE"), "{refused}");
    let before = fs::read(directory.path("data/keyring.json")).expect("it is there");
    let wrong = file.replace("data.key", "absent.key");
    directory.write_file("wrong.toml", &wrong);
    assert!(wrap(&directory, "wrong.toml").refused().contains("absent.key"));
    directory.write_file("none.toml", "[key]\n");
    assert!(wrap(&directory, "none.toml").refused().contains("requires exactly one of"));
    let same = wrap(&directory, "watchword.toml").refused();
    assert!(same.contains("[key] is identical in"), "{same}");
    assert_eq!(fs::read(directory.path("data/keyring.json")).expect("it is there"), before);
    directory.cli(&["rekey", "--wrap"]).misused();
    directory.cli(&["rekey"]).misused();
    directory.cli(&["rekey", "--rotate", "--old-config", "old.toml"]).misused();

    let said = wrap(&directory, "old.toml").done();
    assert!(
        said.contains("the data encryption key is now wrapped by ") && said.contains("passphrase"),
        "{said}"
    );
    assert!(wrap(&directory, "old.toml").done().contains("already"), "asked twice");
    assert_eq!(*keyring(&directory).current().as_bytes(), key);
    let node = directory.serve();
    // While the node runs, it needs the passphrase again.
    node.cli(&["rekey", "--rotate"]).done();
    wait_until_given_up(&[&node]);
    let (directory, _) = node.stop();
    let key = *keyring(&directory).current().as_bytes();
    // The wrapping goes back to the key file. For this, `old.toml` needs only the section [key].
    directory.write_file("old.toml", "[key]\npassphrase_file = \"wrapping.passphrase\"\n");
    directory.write_file("watchword.toml", &file);
    fs::remove_file(directory.path("data.key")).expect("removed");
    wrap(&directory, "old.toml").done();
    assert!(Path::new(&directory.path("data.key")).exists(), "a missing key file is made");
    assert_eq!(*keyring(&directory).current().as_bytes(), key);
    directory.serve();
}
