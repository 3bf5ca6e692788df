//! A cluster of an earlier release. Its nodes are replaced by nodes of this release, then taken back
//! and replaced again, while users log in.
//!
//! This needs the program of that release: `tests/run upgrade` builds it, and names it in
//! `WATCHWORD_RELEASED`.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;

use watchword_radius::packet::Code;

use crate::cluster::chaos::Client;
use crate::harness::{DEADLINE, Directory, KEY, Node, Question, program};

const RELEASED: &str = "WATCHWORD_RELEASED";
/// Threads that log users in, and the number of users of each thread.
const WORKERS: usize = 8;
pub(super) const USERS: usize = 40;
/// Passcodes of each user: more than a run needs. No passcode appears twice so near that the node
/// could take it for a later one.
pub(super) const PASSCODES: u64 = 2_000;
/// Logins between two replacements.
const LOGINS: usize = 200;

/// Makes the nodes compare their states every second, and take snapshots, which the other release
/// must read.
pub(super) fn comparing(directory: Directory) -> Directory {
    let file = fs::read_to_string(directory.config()).expect("its file");
    // The last section of the file is [raft].
    let file = format!("{file}compare_every = \"1s\"\nsnapshot_after = 500\n");
    directory.write_file("watchword.toml", &file);
    directory
}

/// Logs users in until nobody receives from `done`. Returns the number of logins. Sends each
/// passcode to two nodes at the same moment; exactly one of them must accept it.
pub(super) fn log_in(
    worker: usize,
    servers: &[SocketAddr],
    passcodes: &[String],
    done: &Sender<()>,
) -> u64 {
    let [mut one, mut other] = [0, 1].map(|side| Client::new(2 * worker + side, servers));
    let mut login = 0;
    loop {
        let user = format!("user{}", worker * USERS + login % USERS);
        let question = Question::login(&user, &passcodes[login / USERS]);
        let [here, there] = [0, 1].map(|next| servers[(worker + login + next) % servers.len()]);
        let codes = thread::scope(|scope| {
            let beside = scope.spawn(|| one.ask_first(here, servers, &question));
            let code = other.ask_first(there, servers, &question);
            [code, beside.join().expect("it is answered")]
        });
        let accepted = codes.iter().filter(|code| **code == Code::AccessAccept).count();
        assert_eq!(accepted, 1, "{user}, login {login}: {codes:?}");
        login += 1;
        if done.send(()).is_err() {
            return login as u64;
        }
    }
}

/// Waits for more logins. Earlier ones do not count.
pub(super) fn go_on(logins: &Receiver<()>) {
    let _before = logins.try_iter().count();
    for _ in 0..LOGINS {
        logins.recv_timeout(DEADLINE).expect("logins go on");
    }
}

/// Installs another release on a node, as the manual describes.
pub(super) fn replace(nodes: &mut Vec<Node>, place: usize, program: &Path) {
    let node = nodes.remove(place);
    node.cli(&["drain"]).done();
    let (directory, _) = node.stop();
    let node = directory.with_release(program).serve();
    node.wait_for_voters(3);
    nodes.insert(place, node);
}

/// Changes a user, a client and a setting at the first node and at the last one. While the nodes
/// are replaced one after the other, these two run different releases. Every node must know the
/// changes at once.
fn change(nodes: &[Node], round: usize) {
    for (end, place) in [("first", 0), ("last", nodes.len() - 1)] {
        let (name, node) = (format!("{end} {round}"), &nodes[place]);
        node.cli(&["user", "edit", "jo", "--full-name", &name]).done();
        node.cli(&["application", "edit", "wifi", "--application", &name]).done();
        node.cli(&["settings", "set", "oath.issuer", &name]).done();
        for node in nodes {
            let client = node.cli(&["application", "show", "wifi", "--format", "json"]).json();
            assert_eq!(client["application"], name);
            assert_eq!(node.user("jo")["full_name"], name);
            assert_eq!(node.cli(&["settings", "get", "oath.issuer"]).done(), name);
        }
    }
}

/// Waits until every node has found that all states are equal, including all entries that are in
/// the log now.
fn wait_until_equal(nodes: &[Node]) {
    let status = nodes[0].cli(&["status", "--format", "json"]).json();
    let last = status["last_log"].as_u64().expect("a number");
    for node in nodes {
        node.wait_for_status("that all hold the same", |status| {
            assert!(status["states_differ_at"].is_null(), "{status}");
            status["states_equal_at"].as_u64() >= Some(last)
        });
    }
}

/// Changes of many kinds. Each release must record them alike, or the states differ.
const CHANGES: &str = "
user add NAME --group staff --mail NAME@example.org
method add NAME totp
method add NAME codes
method add NAME phone --number +442079460123
method invite NAME
user pin NAME --generate
user bypass NAME --reason lost
user block NAME --reason lost
user unblock NAME
user disable NAME
directory add ldap NAME --server ldaps://127.0.0.1:1 --template uid={user},dc=example
directory remove NAME
provider add http NAME --url http://127.0.0.1:1/send --form to={to}&text={text}
provider remove NAME
application edit wifi --reply Filter-Id=NAME
token create
user alias add userNUMBER NAME.alias
settings set portal.name NAME
role set NAME users.see
admin add jo --role helpdesk
application add sdk NAME
user edit jo --mail NAME@example.org --request REQUEST
";

/// Makes all [`CHANGES`], for records whose names end with `number`.
fn change_much(node: &Node, number: usize) {
    let commands = CHANGES.replace("NAME", "nameNUMBER").replace("NUMBER", &number.to_string());
    for line in commands.replace("REQUEST", &format!("{number:032}")).trim().lines() {
        node.cli(&line.split(' ').collect::<Vec<_>>()).done();
    }
}

fn feature_level(node: &Node) -> u64 {
    let status = node.cli(&["status", "--format", "json"]).json();
    status["feature_level"].as_u64().expect("a level")
}

/// The program of the release, if there is one.
pub(super) fn released_program() -> Option<PathBuf> {
    let Some(released) = std::env::var_os(RELEASED) else {
        eprintln!("LEFT OUT: {RELEASED} names no program of a release; run: tests/run upgrade");
        return None;
    };
    let found = fs::canonicalize(&released);
    Some(found.unwrap_or_else(|error| panic!("{RELEASED} names {}: {error}", released.display())))
}

#[test]
fn logins_go_on_while_nodes_are_upgraded_and_taken_back() {
    let Some(released) = released_program() else { return };
    let today = Path::new(program());
    let first = |directory: Directory| comparing(directory).with_release(&released);
    let mut nodes = Vec::from(Node::three_by(first));
    let level = feature_level(&nodes[0]);
    nodes[0].add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    nodes[0].add_client("wifi", "127.0.0.2", &[]);
    let rows = (0..WORKERS * USERS).map(|user| format!("user{user},{}\n", KEY.0));
    nodes[0].import(&format!("username,hotp_key\njo,\n{}", rows.collect::<String>()));
    let servers: Vec<SocketAddr> = nodes.iter().map(|node| node.radius).collect();
    let passcodes = KEY.passcodes(0, PASSCODES);
    let (done, logins) = mpsc::channel();
    let count: u64 = thread::scope(|scope| {
        // The threads end when this is dropped, also if something fails here.
        let logins = logins;
        let workers: Vec<_> = (0..WORKERS)
            .map(|worker| {
                let (servers, passcodes, done) = (&servers, &passcodes, done.clone());
                scope.spawn(move || log_in(worker, servers, passcodes, &done))
            })
            .collect();
        go_on(&logins);
        let rounds = [today, &released, today].into_iter().flat_map(|program| [program; 3]);
        for (round, program) in rounds.enumerate() {
            replace(&mut nodes, round % 3, program);
            change(&nodes, round);
            change_much(&nodes[0], 2 * round);
            change_much(&nodes[2], 2 * round + 1);
            wait_until_equal(&nodes);
            go_on(&logins);
            println!("node {} runs {}", round % 3 + 1, program.display());
        }
        assert_eq!(feature_level(&nodes[0]), level, "no node raises it by itself");
        let upgrade = nodes[1].cli(&["upgrade", "--finish", "--format", "json"]).json();
        assert_eq!(upgrade["feature_level"], upgrade["newest"]);
        change_much(&nodes[2], 100);
        let changes = nodes[0].cli(&["audit", "--csv"]).done();
        let actions = ["user.alias", "role.set", "admin.set", "user.edit"];
        assert!(actions.iter().all(|action| changes.contains(action)), "{changes}");
        change(&nodes, 9);
        go_on(&logins);
        drop(logins);
        workers.into_iter().map(|worker| worker.join().expect("each login is answered")).sum()
    });
    wait_until_equal(&nodes);
    // There is one attempt for each request, on every node.
    for node in &nodes {
        node.wait_for_status("all attempts", |status| status["attempts"] == 2 * count);
        node.cli(&["audit", "verify"]).done();
    }
    println!("{count} logins, each passcode sent to two nodes");
}
