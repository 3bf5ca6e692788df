//! What commands say while their node is down.

use crate::harness::Directory;

#[test]
fn an_import_blames_the_node_and_not_the_file() {
    let directory = Directory::new();
    let file = directory.write_file("users.csv", "username\njo\n");
    let outcome = directory.cli(&["user", "import", &file.display().to_string()]);
    assert!(outcome.stderr.contains("cannot reach the node"), "{outcome}");
    assert!(!outcome.stderr.contains("rows"), "{outcome}");
}
