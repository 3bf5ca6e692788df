//! Tokens with serial numbers: python-pskc writes makers' files, and administrators give tokens to
//! users and take them back.

use std::process::Command;

use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, Outcome, PASSWORD, run};

/// The password of the file.
const FILE_PASSWORD: &str = "delivered in another envelope";

/// Writes a PSKC file with a foreign program. It has two tokens, 1001 and 1002, the first with the key of
/// `KEY`.
fn pskc(node: &Node, name: &str, options: &[&str]) -> String {
    let rows = format!("serial,secret\n1001,{}\n1002,{}\n", KEY.0, KEY.of("1002").0);
    let csv = node.directory().write_file("tokens.csv", &rows);
    let path = node.directory().path(name).display().to_string();
    let all = ["algorithm=hotp", "response_length=6", "response_encoding=DECIMAL", "counter=0"];
    let mut command = Command::new("csv2pskc");
    command.args(["--skip-rows", "1", "-c", "serial,secret", "-e", "base32", "-o", &path]);
    command.args(all.iter().flat_map(|one| ["-x", one])).args(options).arg(&csv);
    run(&mut command, "").done();
    path
}

fn import(node: &Node, arguments: &[&str]) -> Outcome {
    node.cli(&[&["method", "import"], arguments].concat())
}

#[test]
fn a_token_of_a_makers_file_is_handed_out_and_taken_back() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password\njo,{PASSWORD}\nmo,{PASSWORD}\n"));
    let file = pskc(&node, "tokens.pskc", &["-p", FILE_PASSWORD]);
    let secret = |text| node.directory().write_file("file.password", text).display().to_string();
    assert!(import(&node, &[&file]).refused().contains("the file is encrypted"));
    let wrong = import(&node, &[&file, "--password-file", &secret("another")]).refused();
    assert!(wrong.contains("incorrect password or key"), "{wrong}");
    let right = ["--password-file", &secret(FILE_PASSWORD)];
    let arguments = [&[file.as_str()], &right[..]].concat();
    assert_eq!(import(&node, &arguments).done(), "2 added, 0 already present, 0 rejected");
    assert_eq!(import(&node, &arguments).done(), "0 added, 2 already present, 0 rejected");

    let mut nas = Nas::new(&node);
    let typed = |counter| format!("{PASSWORD},{}", KEY.passcode(counter));
    assert_eq!(nas.login("jo", &typed(0)), Code::AccessReject);
    node.cli(&["method", "assign", "1001", "jo"]).done();
    assert_eq!(nas.login("jo", &typed(0)), Code::AccessAccept);
    let taken = node.cli(&["method", "assign", "1001", "mo"]).refused();
    assert!(taken.contains("unassign it first"), "{taken}");

    // The passcodes that the first owner has used stay used up for the next owner.
    node.cli(&["method", "release", "1001"]).done();
    assert_eq!(nas.login("jo", &typed(1)), Code::AccessReject);
    let stock = node.cli(&["method", "stock", "--format", "json"]).json();
    assert_eq!(stock["total"], 2);
    node.cli(&["method", "assign", "1001", "mo"]).done();
    assert_eq!(nas.login("mo", &typed(0)), Code::AccessReject);
    assert_eq!(nas.login("mo", &typed(1)), Code::AccessAccept);
}

#[test]
fn a_file_in_the_clear_or_under_a_key_is_read_too() {
    let key = "00112233445566778899aabbccddeeff";
    let node = Node::start();
    let clear = pskc(&node, "clear.pskc", &[]);
    assert_eq!(
        import(&node, &[&clear, "--dry-run"]).done(),
        "2 would be added, 0 already present, 0 rejected"
    );
    assert_eq!(node.cli(&["method", "stock", "--format", "json"]).json()["total"], 0);
    let sealed = pskc(&node, "sealed.pskc", &["-s", key]);
    let key_file = node.directory().write_file("file.key", key).display().to_string();
    let said = import(&node, &[&sealed, "--key-file", &key_file]).done();
    assert_eq!(said, "2 added, 0 already present, 0 rejected");
}

#[test]
fn keys_are_handed_out_under_a_password_and_that_is_noted() {
    let node = Node::start();
    node.import(&format!("username,hotp_key\njo,{}\n", KEY.of("jo").0));
    let clear = pskc(&node, "clear.pskc", &[]);
    import(&node, &[&clear]).done();
    let file = node.directory().path("all.pskc").display().to_string();
    let secret = node.directory().write_file("file.password", FILE_PASSWORD).display().to_string();
    let export = ["method", "export", &file, "--password-file", &secret];
    assert!(node.cli(&export).done().starts_with("3 tokens exported to "));
    assert!(node.cli(&export).refused().contains("already exists"));
    let device = &node.user("jo")["devices"][0];
    assert!(device["exported"].is_string());
    let to = device["exported_to"].as_str().expect("a name");
    assert!(to.starts_with("local uid "), "{to}");
    // All tokens exist already, even the one that has only an id instead of a serial number.
    let said = import(&node, &[&file, "--password-file", &secret]).done();
    assert_eq!(said, "0 added, 3 already present, 0 rejected");
    // Foreign programs can read the file, and so can another cluster.
    let mut command = Command::new("pskc2csv");
    let columns = ["-c", "serial,secret,counter", "-e", "base32", "-p", FILE_PASSWORD];
    let read = run(command.args(columns).arg(&file), "").done();
    assert!(read.contains(&format!("1001,{},0", KEY.0)), "{read}");
    let other = Node::start();
    let said = import(&other, &[&file, "--password-file", &secret]);
    assert_eq!(said.stdout, "2 added, 0 already present, 1 rejected");
    assert!(said.stderr.contains("user \"jo\" not found"), "{said}");
    other.import("username\njo\n");
    let said = import(&other, &[&file, "--password-file", &secret]).done();
    assert_eq!(said, "1 added, 2 already present, 0 rejected");
    assert_eq!(other.user("jo")["devices"][0]["kind"], "hotp");
}

#[test]
fn what_pskctool_has_signed_goes_in_and_it_reads_what_comes_out() {
    let node = Node::start();
    let clear = pskc(&node, "clear.pskc", &[]);
    let [key, certificate] = ["maker.key", "maker.pem"].map(|name| node.directory().path(name));
    let mut command = Command::new("openssl");
    command.args([
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-subj",
        "/CN=maker",
        "-keyout",
    ]);
    run(command.arg(&key).arg("-out").arg(&certificate), "").done();
    let mut command = Command::new("pskctool");
    command.args(["--sign", "--sign-key"]).arg(&key).arg("--sign-crt").arg(&certificate);
    let signed = run(command.arg(&clear), "").done();
    assert!(signed.contains("SignatureValue"), "{signed}");
    let signed = node.directory().write_file("signed.pskc", &signed).display().to_string();
    assert_eq!(import(&node, &[&signed]).done(), "2 added, 0 already present, 0 rejected");
    let file = node.directory().path("all.pskc").display().to_string();
    let secret = node.directory().write_file("file.password", FILE_PASSWORD).display().to_string();
    node.cli(&["method", "export", &file, "--password-file", &secret]).done();
    let read = run(Command::new("pskctool").args(["--info", &file]), "").done();
    assert!(read.contains("SerialNo: 1001") && read.contains("SerialNo: 1002"), "{read}");
}

#[test]
fn a_token_that_changes_every_minute_goes_in_and_out() {
    let [node, other] = [Node::start(), Node::start()];
    let rows = format!("serial,totp_key,period_seconds,digits,label\n2001,{},60,8,blue\n", KEY.0);
    let table = node.directory().write_file("tokens.csv", &rows).display().to_string();
    import(&node, &[&table]).done();
    let file = node.directory().path("all.pskc").display().to_string();
    let secret = node.directory().write_file("file.password", FILE_PASSWORD).display().to_string();
    node.cli(&["method", "export", &file, "--password-file", &secret]).done();
    import(&other, &[&file, "--password-file", &secret]).done();
    for node in [&node, &other] {
        let stock = node.cli(&["method", "stock", "--format", "json"]).json();
        let token = &stock["tokens"][0];
        assert_eq!((&token["period_seconds"], &token["digits"]), (&60.into(), &8.into()));
        assert_eq!(token["label"], "blue");
    }
}

#[test]
fn a_table_of_tokens_names_their_users_if_it_likes() {
    let node = Node::start();
    node.import("username\njo\n");
    let key = KEY.0;
    let [second, third] = ["2", "3"].map(|it| KEY.of(it).0);
    let rows = format!(
        "serial,hotp_key,username\n7001,{key},jo\n7002,{second},\n,{third},\n7004,,\n7005,{third},nobody\n7006,{key},jo\n"
    );
    let file = node.directory().write_file("tokens.csv", &rows).display().to_string();
    // A dry run finds the same errors, before anything is changed.
    let tried = import(&node, &[&file, "--dry-run"]);
    let said = import(&node, &[&file]);
    assert_eq!(said.stdout, "2 added, 0 already present, 4 rejected");
    assert_eq!((said.status, &said.stderr), (Some(1), &tried.stderr));
    assert_eq!(tried.stdout, "2 would be added, 0 already present, 4 rejected");
    for place in [
        "line 4: ",
        "line 5: ",
        "line 6: ",
        "line 7: the user already has a method with this secret key",
    ] {
        assert!(said.stderr.contains(place), "{said}");
    }
    assert_eq!(node.user("jo")["devices"][0]["serial"], "7001");
}
