//! What the command line can do, the console can: it calls each operation of the API, unless
//! `operations.txt` says why not.

use std::fs;
use std::path::Path;

use watchword_api::{Declaration, declarations};

/// The code of the console and of its sign-in, without comments and tests.
fn code_in(folder: &Path) -> String {
    let mut code = String::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            code += &code_in(&path);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).expect("a source");
            let lines = text.lines().map(str::trim).take_while(|line| *line != "#[cfg(test)]");
            lines.filter(|line| !line.starts_with("//")).for_each(|line| code.extend([line, "\n"]));
        }
    }
    code
}

/// Whether the code makes a request. Asking for its permission is not enough.
fn calls(code: &str, operation: &Declaration) -> bool {
    let request = format!("{} {{", operation.name);
    code.match_indices(&request).any(|(at, _)| !code[..at].ends_with(char::is_alphanumeric))
}

/// What is wrong, if the console has this code.
fn faults(code: &str) -> Vec<String> {
    let list = fs::read_to_string("../flow/admin/console_forms/operations.txt").expect("the list");
    let mut missing = declarations();
    missing.retain(|operation| !calls(code, operation));
    let (mut faults, mut has_reason) = (Vec::new(), false);
    for line in list.lines().filter(|line| !line.starts_with('#')) {
        if !line.starts_with(' ') {
            has_reason = !line.is_empty();
            continue;
        }
        for excused in line.split_whitespace() {
            let before = missing.len();
            missing.retain(|operation| match excused.strip_suffix('*') {
                Some(path) => !operation.path.starts_with(path),
                None => operation.name != excused,
            });
            if missing.len() == before || !has_reason {
                faults.push(format!("{excused} needs no excuse, or has none"));
            }
        }
    }
    faults.extend(missing.iter().map(|operation| format!("no page calls {}", operation.name)));
    faults
}

#[test]
#[ignore = "slow"]
fn the_console_calls_each_operation_or_has_a_reason() {
    let folders = ["../../src/front/pages/console", "../../src/sign_in"];
    let code = folders.map(|folder| code_in(Path::new(folder))).concat();
    assert_eq!(faults(&code), [""; 0], "see tests/flow/admin/console_forms/operations.txt");
    let without = code.replace("TakeBackup {", "");
    assert_eq!(faults(&without), ["no page calls TakeBackup"]);
    assert_eq!(faults(&(code + "ListStock {}")), ["ListStock needs no excuse, or has none"]);
}
