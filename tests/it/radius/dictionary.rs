//! `dictionary`: the names of RADIUS attributes.

use std::collections::BTreeMap;
use std::fs;

use serde_json::json;
use watchword_radius::dictionary::Dictionary;

use crate::harness::Node;

const ACME: &str = "# Acme gateways\nVENDOR\tAcme\t99999\nBEGIN-VENDOR\tAcme\nFLAGS internal\n\
                    ATTRIBUTE\tAcme-Role\t1\tinteger\nVALUE\tAcme-Role\tGuest\t7\nEND-VENDOR\tAcme\n";

fn add(node: &Node, file: &str, text: &str) -> Vec<String> {
    let path = node.directory().write_file(file, text);
    ["dictionary", "add", path.to_str().expect("UTF-8")].map(str::to_owned).to_vec()
}

fn words(words: &[String]) -> Vec<&str> {
    words.iter().map(String::as_str).collect()
}

#[test]
fn a_dictionary_is_added_listed_shown_found_in_and_removed() {
    let [node, other, _] = Node::three();
    let added = node.cli(&words(&add(&node, "dictionary.acme", ACME)));
    assert!(added.stderr.contains("line 4: FLAGS is ignored"), "{added}");
    added.done();
    let listed = other.cli(&["dictionary", "list", "--format", "json"]).json();
    assert_eq!(listed[0]["name"], "acme");
    assert_eq!(listed[0]["notes"], json!(["dictionary acme, line 4: FLAGS is ignored"]));
    assert_eq!(other.cli(&["dictionary", "show", "acme"]).done().trim_end(), ACME.trim_end());
    let found = other.cli(&["dictionary", "find", "ACME", "--format", "json"]).json();
    let role = json!([{
        "name": "Acme-Role", "number": "26.99999.1", "vendor": "Acme", "data_type": "integer",
        "values": [["Guest", 7]],
    }]);
    assert_eq!(found, role);
    let table = other.cli(&["dictionary", "find", "cisco-avpair"]).done();
    assert!(table.contains("26.9.1"), "the built-in table is there, too: {table}");

    // A dictionary cannot be removed while another one needs it. Rules that use its names do not
    // keep it.
    let more =
        ACME.replace('#', "BEGIN-VENDOR Acme\nATTRIBUTE Acme-Port 2 integer\nEND-VENDOR Acme\n#");
    let more = more.lines().take(3).collect::<Vec<_>>().join("\n");
    node.cli(&words(&add(&node, "more", &more))).done();
    let said = node.cli(&["dictionary", "remove", "acme"]).refused();
    assert!(said.contains("dictionary more, line 1: unknown vendor \"Acme\""), "{said}");
    node.cli(&["dictionary", "remove", "more"]).done();
    node.add_client("vpn", "127.0.0.1", &["--reply", "Acme-Role=Guest"]);
    let removed = node.cli(&["dictionary", "remove", "acme"]).done();
    assert_eq!(removed, "dictionary acme removed");
    let client = &other.cli(&["application", "list", "--format", "json"]).json()[0];
    assert_eq!(client["reply"], json!(["Attr-26.99999.1 = 0x00000007"]));
    node.cli(&["dictionary", "remove", "acme"]).refused();
    node.cli(&["dictionary", "show", "acme"]).refused();
    node.cli(&["dictionary", "find", "acme"]).refused();
    node.cli(&["dictionary", "find", ""]).misused();
}

#[test]
fn what_is_wrong_with_a_dictionary_is_said_with_its_line_and_nothing_changes() {
    let node = Node::start();
    node.cli(&words(&add(&node, "dictionary.acme", ACME))).done();
    let too_long = "#\n".repeat(32 * 1024);
    for (text, problem) in [
        ("\n$INCLUDE dictionary.other\n", "line 2: $INCLUDE is not supported"),
        ("VENDOR Acme 1\n", "line 1: Acme is defined differently in dictionary acme, line 2"),
        ("ATTRIBUTE X 1 struct\n", "line 1: data type \"struct\" is not supported"),
        (&*too_long, "the dictionary exceeds 64512 bytes"),
        ("\n", "the dictionary file is empty"),
    ] {
        let said = node.cli(&words(&add(&node, "bad", text))).refused();
        assert!(said.contains(problem), "{said}");
    }
    let listed = node.cli(&["dictionary", "list", "--format", "json"]).json();
    assert_eq!(listed.as_array().map(Vec::len), Some(1));
    // When the same file is added again, it replaces the first version.
    node.cli(&words(&add(&node, "dictionary.acme", "# nothing\n"))).done();
    node.cli(&["dictionary", "find", "acme"]).refused();
}

/// Files of FreeRADIUS that are refused, and the reason.
const REFUSED: &[(&str, &str)] = &[
    ("dictionary", "line 68: $INCLUDE is not supported"),
    ("dictionary.compat", "line 28: unknown attribute \"Auth-Type\""),
    ("dictionary.freedhcp", "line 238: unknown attribute \"FreeDHCP-Opcode\""),
    ("dictionary.freeradius.evs5", "line 10: vendors in extended attributes"),
    ("dictionary.freeradius.internal", "line 64: Client-Shortname is a server-internal attribute"),
    ("dictionary.vqp", "line 33: 11008 is not a valid type"),
];

#[test]
fn the_files_of_freeradius_are_read() {
    let mut refused = BTreeMap::new();
    let mut read = 0;
    for entry in fs::read_dir("/usr/share/freeradius").expect("FreeRADIUS is installed") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).expect("a text");
        match Dictionary::read([(&*name, &*text)]) {
            Ok(_) => read += 1,
            Err(error) => {
                refused.insert(name, error.to_string());
            }
        }
    }
    assert!(read > 200, "{read} were read");
    let unexpected: Vec<_> = refused
        .iter()
        .filter(|(name, error)| {
            let known = REFUSED.iter().find(|(known, _)| known == name);
            !known.is_some_and(|(_, why)| error.contains(why))
        })
        .collect();
    assert!(unexpected.is_empty(), "{unexpected:#?}");
    assert_eq!(refused.len(), REFUSED.len());
}
