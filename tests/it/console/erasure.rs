//! After an erasure, no file of any node has the user's name, email address or phone number.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use watchword_radius::packet::Code;

use super::roles::Desk;
use super::upload::{latest, rested, upload};
use crate::harness::{Certificates, Directory, KEY, Nas, Node, may_look_again};

const PERSONAL: [&str; 5] = ["johanna", "zeller", "private@example.net", "22730000", "jmeier"];

/// A node rewrites its store five checkpoints after an erasure.
fn with_frequent_checkpoints(directory: Directory) -> Directory {
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file(
        "watchword.toml",
        &file.replace("[raft]\n", "[raft]\ncompare_every = \"1s\"\n"),
    );
    directory
}

fn files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| files(&entry.path())).collect(),
        Err(_) => vec![path.to_owned()],
    }
}

/// Each file of `node` that has one of the `texts`, with that text.
fn search(node: &Node, texts: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for path in files(&node.directory().path("")) {
        // It may be a socket, or gone by now.
        let Ok(bytes) = fs::read(&path) else { continue };
        let content = String::from_utf8_lossy(&bytes).to_ascii_lowercase();
        let held = texts.iter().filter(|text| content.contains(**text));
        found.extend(held.map(|text| format!("{}: {text}", path.display())));
    }
    found
}

/// The content of the files of the jobs, which is encrypted.
fn job_files(node: &Node) -> Vec<Vec<u8>> {
    let paths = files(&node.directory().path("data/jobs"));
    paths.iter().filter_map(|path| fs::read(path).ok()).collect()
}

/// Imports `table` by a job, and returns its ID.
fn import(desk: &Desk<'_>, table: &Path) -> String {
    upload(desk, &format!("table=@{}", table.display()));
    let page = latest(desk);
    rested(desk, &page);
    desk.send(&page, "do=start");
    assert!(rested(desk, &page).contains("2 users added"));
    page.rsplit('/').next().expect("an id").to_owned()
}

#[test]
#[ignore = "slow"]
fn no_file_of_three_nodes_has_an_erased_user() {
    let certificates = Certificates::new();
    let nodes =
        Node::three_by(|directory| with_frequent_checkpoints(directory).with_https(&certificates));
    let [first, second, third] = &nodes;
    first.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    let desk = Desk::new(first, &certificates, "owner", &[]);
    let (key, other_key) = (KEY.of("johanna"), KEY.of("kimberly"));
    let table = certificates.path("staff.csv");
    let rows = format!(
        "username,full_name,mail,phone,hotp_key\n\
         johanna,Johanna Zeller,zeller@example.org,+493022730000,{}\nkimberly,Kim Doe,,,{}\n",
        key.0, other_key.0
    );
    fs::write(&table, rows).expect("a file");

    let mut nas = Nas::new(second);
    assert_eq!(nas.login("Johanna@exmaple.org", "123456"), Code::AccessReject);
    let undone = import(&desk.at(third), &table);
    third.cli(&["user", "job", "undo", &undone]).done();
    rested(&desk, &format!("/people/jobs/named/{undone}"));
    import(&desk.at(second), &table);
    assert_eq!(nas.login("johanna", &key.passcode(0)), Code::AccessAccept);
    assert_eq!(nas.login("johanna", &key.wrong_passcode(1)), Code::AccessReject);
    first
        .cli(&["user", "edit", "johanna", "--rename", "jmeier", "--mail", "private@example.net"])
        .done();
    assert_eq!(nas.login("johanna", &key.passcode(1)), Code::AccessReject);
    for node in &nodes {
        node.cli(&["audit", "verify"]).done();
        assert!(search(node, &PERSONAL).iter().any(|found| found.contains("raft/")));
    }
    let jobs_before = [second, third].map(job_files);

    first.cli(&["user", "delete", "jmeier", "--erase", "--yes"]).done();

    let begun = Instant::now();
    let mut sign_ins = 0;
    for node in &nodes {
        while let found @ [_, ..] = &search(node, &PERSONAL)[..] {
            assert!(may_look_again(begun), "{found:#?}\n{}", node.process());
            assert_eq!(nas.login("kimberly", &other_key.passcode(sign_ins)), Code::AccessAccept);
            sign_ins += 1;
        }
    }
    for (node, before) in [second, third].into_iter().zip(jobs_before) {
        while job_files(node) == before {
            assert!(may_look_again(begun), "the job's file is unchanged");
        }
    }
    println!("no file has any of {PERSONAL:?} after {:?} and {sign_ins} sign-ins", begun.elapsed());

    let restarted = nodes
        .map(Node::kill)
        .map(|directory| directory.start_by(|command| command))
        .map(Node::ready);
    for node in &restarted {
        node.wait_for_voters(3);
        assert!(node.cli(&["audit", "verify"]).done().contains("erased: "));
        assert_eq!(search(node, &PERSONAL), [""; 0]);
        assert!(!search(node, &["kimberly"]).is_empty());
    }
    assert_eq!(
        Nas::new(&restarted[0]).login("kimberly", &other_key.passcode(sign_ins)),
        Code::AccessAccept
    );
}

#[test]
#[ignore = "slow"]
fn erasure_reaches_an_archive_that_was_set_aside() {
    let directory = with_frequent_checkpoints(Directory::for_peers());
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import("username\njohanna\nkimberly\n");
    let (directory, _) = node.stop();
    let aside = directory.path("data/archive.1");
    fs::create_dir(&aside).expect("a folder");
    for file in files(&directory.path("data/archive")) {
        fs::copy(&file, aside.join(file.file_name().expect("a name"))).expect("copied");
    }
    let node = directory.serve();
    let is_set_aside =
        |name| search(&node, &[name]).iter().any(|found| found.contains("archive.1"));
    assert!(is_set_aside("johanna"));

    node.cli(&["user", "delete", "johanna", "--erase", "--yes"]).done();
    let begun = Instant::now();
    while is_set_aside("johanna") {
        assert!(may_look_again(begun), "{}", node.process());
    }
    assert!(is_set_aside("kimberly"));
}
