//! A CSV file or a list of users, as an administrator may hand it in: any bytes.

#![no_main]

use watchword_import::{Reading, read_list, read_rows};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    if let Ok(rows) = read_rows(bytes, &Reading::default()) {
        let mut last = 0;
        for (line, _) in rows {
            assert!(line >= last, "line numbers never run backwards");
            last = line;
        }
    }
    let lines: Vec<_> = String::from_utf8_lossy(bytes).lines().map(str::to_owned).collect();
    let mut last = 1;
    for entry in read_list(&lines, &|name| name.len() == 4).unwrap_or_default() {
        assert!((last..=lines.len() as u64).contains(&entry.line), "each entry has its line");
        last = entry.line;
        let placed = entry.place(&|_| Vec::new());
        assert!(!matches!(placed, Ok(watchword_import::Placement::User(_))), "there are no users");
    }
});
