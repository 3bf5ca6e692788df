//! Secrets are not visible: not in the log, not in the files, and not in messages for the operator.

use std::fs::{self, Permissions};
use std::io::{Read, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::thread;

use data_encoding::{BASE32_NOPAD, BASE64_NOPAD, HEXLOWER, HEXUPPER};
use watchword_radius::packet::Code;

use crate::harness::{Directory, Nas, Node, Process, Question, SECRET, code_of, oathtool};

const KEY: &str = "a-key-nobody-may-see";
const OTHER_KEY: &str = "second-key-in-hiding";
const PASSWORD: &str = "never-on-any-medium-1";
const OTHER_PASSWORD: &str = "never-on-any-medium-2";
const PASSPHRASE: &str = "for-the-backup-and-nobody-else";
const TYPED_WRONG: &str = "a-wrong-guess-is-private-too";

/// Returns the forms in which `secret` could appear.
fn spellings(secret: &str) -> Vec<String> {
    let bytes = secret.as_bytes();
    let decimals =
        |separator: &str| bytes.iter().map(u8::to_string).collect::<Vec<_>>().join(separator);
    vec![
        secret.to_owned(),
        BASE32_NOPAD.encode(bytes),
        BASE32_NOPAD.encode(bytes).to_lowercase(),
        HEXLOWER.encode(bytes),
        HEXUPPER.encode(bytes),
        BASE64_NOPAD.encode(bytes),
        decimals(","),
        decimals(", "),
    ]
}

/// Returns all files below `dir` as text. Other bytes do not matter, because the secrets are ASCII.
fn files(dir: &Path) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).expect("the directory is there") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            found.extend(files(&path));
        } else if path.is_file() {
            found.push((path.display().to_string(), text(&path)));
        }
    }
    found
}

fn text(file: &Path) -> String {
    String::from_utf8_lossy(&fs::read(file).expect("the file is there")).into_owned()
}

/// Checks that none of `secrets` is in any place, in any form.
fn assert_hidden(secrets: &[&str], places: &[(String, String)]) {
    for (place, text) in places {
        for spelling in secrets.iter().flat_map(|secret| spellings(secret)) {
            assert!(!text.contains(&spelling), "{spelling} is in {place}");
        }
    }
}

/// Writes every packet to and from these TCP ports of the loopback device to `file`, in full
/// length.
fn capture(ports: &[String], file: &Path) -> Process {
    let filter =
        ports.iter().map(|port| format!("tcp port {port}")).collect::<Vec<_>>().join(" or ");
    let mut command = Command::new("tcpdump");
    command.args(["-i", "lo", "--immediate-mode", "-U", "-Z", "root", "-s", "0", "-w"]).arg(file);
    let capture = Process::spawn("tcpdump", command.arg(filter));
    capture.wait_for_error("that it listens", |line| line.contains("listening on").then_some(()));
    capture
}

/// A node that logs everything that it can log.
fn talkative() -> Node {
    let directory = Directory::initialised();
    let config = fs::read_to_string(directory.config()).expect("the file is there");
    directory.write_file("watchword.toml", &format!("{config}level = \"trace\"\n"));
    directory.serve()
}

#[test]
fn no_secret_is_in_the_clear_in_store_or_log() {
    let node = talkative();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.cli_with(&["user", "add", "jo-in-the-clear", "--password"], &format!("{PASSWORD}\n"))
        .done();
    let key = BASE32_NOPAD.encode(KEY.as_bytes());
    let add = ["method", "add", "jo-in-the-clear", "hotp", "--digits", "8", "--key", &key];
    node.cli(&add).done();
    let other = BASE32_NOPAD.encode(OTHER_KEY.as_bytes());
    node.import(&format!("username,password,totp_key\nmo,{OTHER_PASSWORD},{other}\n"));
    let mut nas = Nas::new(&node);
    let passcode = oathtool(&["--hotp", "-b", "-d", "8", "-c", "0", &key]);
    let asked = nas.ask(&Question::login("jo-in-the-clear", PASSWORD));
    let answer = Question::login("jo-in-the-clear", &passcode).answering(&asked);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    assert_eq!(nas.login("jo-in-the-clear", TYPED_WRONG), Code::AccessReject);
    assert_eq!(nas.login("mo", &format!("{OTHER_PASSWORD},98765432")), Code::AccessReject);
    node.cli_with(&["test", "jo-in-the-clear"], &format!("{PASSWORD},98765432\n")).refused();
    node.cli_with(&["user", "edit", "mo", "--password"], &format!("{PASSWORD}\n")).done();
    // A request that the node cannot read must not appear in the log either.
    node.cli(&["method", "add", "nobody", "hotp", "--key", &key]).refused();
    let (directory, log) = node.stop();
    assert!(log.contains("\"level\":\"TRACE\"") || log.contains("\"level\":\"DEBUG\""), "{log}");

    let text = directory.cli(&["log", "dump"]).done();
    let json = directory.cli(&["log", "dump", "--format", "json"]).done();
    for line in json.lines() {
        let entry: serde_json::Value = serde_json::from_str(line).expect("a line is JSON");
        assert!(entry["index"].is_u64() || entry["snapshot"].is_u64(), "{line}");
    }
    let mut places = files(&directory.path("data"));
    assert!(places.len() >= 4, "{}", places.len());
    places.push(("the log".to_owned(), log));
    places.push(("log dump".to_owned(), text));
    places.push(("log dump --format json".to_owned(), json));
    let secrets =
        [KEY, OTHER_KEY, PASSWORD, OTHER_PASSWORD, TYPED_WRONG, SECRET, passcode.as_str()];
    assert_hidden(&secrets, &places);
    // Control: the search finds names, which are not secret.
    for place in ["data/raft/sled/db", "log dump", "log dump --format json"] {
        let found = places
            .iter()
            .any(|(name, text)| name.ends_with(place) && text.contains("jo-in-the-clear"));
        assert!(found, "the search is blind in {place}");
    }
}

#[test]
fn no_secret_is_in_the_clear_between_nodes_or_in_a_backup() {
    let directories = [(); 3].map(|()| Directory::for_peers());
    let [home, ..] = &directories;
    let file = home.path("peers.pcap");
    let port = |directory: &Directory| directory.peers().rsplit(':').next().expect("a port").into();
    let mut capture = capture(&directories.each_ref().map(port), &file);

    let [first, second, third] = directories;
    first.cli(&["init"]).done();
    let first = first.serve();
    let token = first.token(&["--uses", "2"]);
    let [second, third] = [second, third].map(|directory| directory.join(&first, &token));
    first.wait_for_voters(3);
    // These commands go to a follower, so that everything is also forwarded.
    second.add_client("vpn", "127.0.0.1", &[]);
    let key = BASE32_NOPAD.encode(KEY.as_bytes());
    second.import(&format!("username,password,hotp_key\njo-in-the-clear,{PASSWORD},{key}\n"));
    let mut nas = Nas::new(&third);
    let passcode = oathtool(&["--hotp", "-b", "-d", "6", "-c", "0", &key]);
    let login = format!("{PASSWORD},{passcode}");
    assert_eq!(nas.login("jo-in-the-clear", &login), Code::AccessAccept);
    assert_eq!(nas.login("jo-in-the-clear", TYPED_WRONG), Code::AccessReject);
    let passphrase = second.directory().write_file("passphrase", PASSPHRASE);
    let backup = second.directory().path("a.backup");
    let [backup_path, passphrase] =
        [&backup, &passphrase].map(|path| path.to_str().expect("UTF-8"));
    second.cli(&["backup", backup_path, "--passphrase-file", passphrase]).done();

    let mut places = vec![("the backup".to_owned(), text(&backup))];
    for node in [third, second] {
        let (directory, log) = node.stop();
        places.push(("the log".to_owned(), log));
        places.extend(files(&directory.path("data")));
    }
    capture.signal("INT");
    assert!(capture.wait().success(), "{capture}");
    let packets = text(&file);
    // Control: the name of the called node is sent before the encryption begins.
    assert!(packets.contains("node-2."), "the capture is blind");
    places.push(("the capture".to_owned(), packets));
    let secrets = [KEY, PASSWORD, TYPED_WRONG, SECRET, PASSPHRASE, &passcode, &token];
    assert_hidden(&secrets, &places);
}

#[test]
fn the_dump_shows_the_log_in_order_and_needs_the_node_to_be_stopped() {
    let node = Node::start();
    node.import("username\njo\n");
    node.cli(&["settings", "set", "block.days", "7"]).done();
    let said = node.cli(&["log", "dump"]).refused();
    assert!(said.contains("in use by another process"), "{said}");
    let (directory, _) = node.stop();
    let text = directory.cli(&["log", "dump"]).done();
    assert!(text.starts_with("vote term "), "{text}");
    let indices: Vec<u64> = text
        .lines()
        .skip(1)
        .filter_map(|line| line.split(' ').next().and_then(|index| index.parse().ok()))
        .collect();
    assert!(indices.len() >= 4 && indices.is_sorted(), "{text}");
    let added = text.lines().position(|line| line.contains("AddUser") && line.contains("\"jo\""));
    let set = text.lines().position(|line| line.contains("block.days"));
    assert!(added.is_some() && added < set, "{text}");
    // The command changes nothing.
    assert_eq!(directory.cli(&["log", "dump"]).done(), text);
    let node = directory.serve();
    assert_eq!(node.user("jo")["state"], "enabled");
}

#[test]
fn what_a_provider_says_of_a_user_is_masked_in_the_log() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--timeout", "30s", "--second-factor", "call"]);
    node.import("username,password\njo,correct horse\n");
    node.cli(&["method", "add", "jo", "phone", "--number", "+49 30 22730000", "--by", "call"])
        .done();
    node.cli(&["settings", "set", "app.url", "https://127.0.0.1"]).done();
    let exchange = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/calls", exchange.local_addr().expect("an address"));
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    let add = ["provider", "add", "voice", "calls", "--url", &url, "--sender", "+49302273"];
    node.cli(&[&add[..], &["--account", "mfa", "--password-file", &secret]].concat()).done();
    let body = "21211: 'To' 49 30-2273 0000 (%2B493022730000, 030/22730000) of jo@example.org is no number";
    let answer =
        format!("HTTP/1.1 400 Bad Request\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    let refusing = thread::spawn(move || {
        let (mut asked, _) = exchange.accept().expect("a call");
        let mut request = Vec::new();
        while !request.ends_with(b"Timeout=30") {
            let mut byte = [0];
            asked.read_exact(&mut byte).expect("a request");
            request.extend(byte);
        }
        asked.write_all(answer.as_bytes()).expect("an answer");
    });
    assert_eq!(Nas::new(&node).login("jo", "correct horse"), Code::AccessReject);
    refusing.join().expect("it was asked");
    let line = node.process().wait_for_error("that nobody was called", |line| {
        line.contains("call failed").then(|| line.to_owned())
    });
    assert!(line.contains("21211: 'To' …") && line.contains("is no number"), "{line}");
    for part in ["2273", "0000", "jo@"] {
        assert!(!line.contains(part), "{part} is in {line}");
    }
}

#[test]
fn a_secret_that_others_can_see_is_warned_of() {
    let node = Node::start();
    node.import("username\njo\n");
    let key = BASE32_NOPAD.encode(KEY.as_bytes());
    let key_file = node.directory().write_file("token.key", &format!("{key}\n"));
    let add = ["method", "add", "jo", "hotp"];
    let by_file = node.cli(&[&add[..], &["--key-file", &key_file.display().to_string()]].concat());
    assert!(by_file.stderr.is_empty() && by_file.done().contains(&key));
    let other = BASE32_NOPAD.encode(OTHER_KEY.as_bytes());
    let by_flag = node.cli(&[&add[..], &["--key", &other]].concat());
    assert!(by_flag.stderr.contains("--key-file") && !by_flag.stderr.contains(&other), "{by_flag}");
    by_flag.done();

    let table = node.directory().write_file("users.csv", "username,password\nmo,correct horse\n");
    let [users, list] = ["users.csv", "list.csv"].map(|name| node.directory().path(name));
    fs::write(&list, "username,mail\nalice,alice@example.org\n").expect("written");
    let import = |file: &Path| node.cli(&["user", "import", &file.display().to_string()]);
    let open =
        |file: &Path| fs::set_permissions(file, Permissions::from_mode(0o644)).expect("chmod");
    assert!(import(&table).stderr.is_empty());
    [&users, &list].into_iter().for_each(|file| open(file));
    let warned = import(&users);
    assert!(warned.stderr.contains("chmod 600") && warned.stderr.contains("users.csv"), "{warned}");
    assert!(import(&list).stderr.is_empty(), "nothing in it is secret");
}
