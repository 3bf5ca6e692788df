//! The declarations of released formats do not change.
//!
//! Golden bytes cannot show every edit. They still decode after a released format has gained a variant
//! or a setting, but the release itself would refuse it.

use std::fs;
use std::path::{Path, PathBuf};

use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::HEXLOWER;
use watchword_core::format::FEATURE_LEVEL;

/// Each released module of `src/format`, and the first bytes of the SHA-256 of its declarations.
const RELEASED: &[(&str, &str)] = &[
    ("v1", "2b6ce431b87df64c"),
    ("v2", "43e72184353510f1"),
    ("v3", "bff7a542619311ec"),
    ("v4", "0366a104b41382fb"),
    ("v5", "338bd7cfc4f98f66"),
];

/// How the first line of a declaration begins.
const OPENINGS: [&str; 3] = ["layouts! {", "additions! {", "pub(super) const SETTINGS"];

/// The source files of a format's module, sorted.
fn files(module: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/format").join(module);
    let mut files = vec![folder.with_extension("rs")];
    if folder.is_dir() {
        let entries = fs::read_dir(&folder).expect("a folder");
        files.extend(entries.map(|entry| entry.expect("an entry").path()));
    }
    files.retain(|file| file.is_file());
    files.sort();
    files
}

/// The layouts, additions and settings in `source`, without comments and white space.
fn declarations(source: &str) -> String {
    let mut found = String::new();
    let mut is_inside = false;
    for line in source.lines() {
        is_inside |= OPENINGS.iter().any(|opening| line.starts_with(opening));
        if is_inside {
            let code = line.split_once("//").map_or(line, |(code, _)| code);
            found.extend(code.split_whitespace());
        }
        if matches!(line, "}" | "];") {
            is_inside = false;
        }
    }
    found
}

#[test]
fn released_formats_keep_their_declarations() {
    assert_eq!(RELEASED.len() + 1, FEATURE_LEVEL as usize, "only the newest format is open");
    for (module, released) in RELEASED {
        let mut declared = String::new();
        for file in files(module) {
            declared += &declarations(&fs::read_to_string(file).expect("a source file"));
        }
        let present = HEXLOWER.encode(&digest(&SHA256, declared.as_bytes()).as_ref()[..8]);
        assert_eq!(
            present, *released,
            "src/format/{module} is released; declare the change in v{FEATURE_LEVEL}.rs. Update \
             this digest only after a rename that keeps all bytes and released names"
        );
    }
}
