//! Tables that are too wide or too long in one place.

use super::{ROWS_MAX, Reading, RowError, read_rows};

/// The first error in a table of users.
fn refusal(text: &str) -> Option<String> {
    match read_rows(text.as_bytes(), &Reading::default()) {
        Ok(mut rows) => rows.find_map(|(_, row)| row.err()).map(|error| error.to_string()),
        Err(error) => Some(error.to_string()),
    }
}

#[test]
fn a_table_is_limited_in_every_direction() {
    let names: Vec<_> = (0..1_000).map(|number| format!("c{number}")).collect();
    let namesakes: Vec<_> = (0..=1_000).map(|number| format!("jo@d{number}.example")).collect();
    for (text, reason) in [
        (format!("username\njo\n{}\n", ",".repeat(2_000_000)), "line 3 exceeds the limit"),
        (format!("username,{}\n", names.join(",")), "exceeds the limit of 1000 columns"),
        (format!("username,groups\njo,{}\n", "a;".repeat(1_001)), "limit of 1000 items"),
        (format!("username\n{}\n", namesakes.join("\n")), "more than 1000 domains"),
        ("\n".repeat(2_000) + "username\njo\n", "must be a header row"),
    ] {
        let error = refusal(&text).unwrap_or_default();
        assert!(error.contains(reason), "{reason}: {error}");
    }
}

#[test]
fn a_table_ends_at_the_limit_of_rows() {
    let text = "username\nann\nben\ncleo\n";
    let mut rows = read_rows(text.as_bytes(), &Reading::default()).expect("a heading");
    rows.row_count = ROWS_MAX - 1;
    assert!(matches!(rows.next(), Some((2, Ok(_)))));
    assert!(matches!(rows.next(), Some((3, Err(RowError::TooLong(_))))));
    assert!(rows.next().is_none());
}

#[test]
fn the_empty_columns_of_a_whole_spreadsheet_are_no_excess() {
    let empty = ",".repeat(16_382);
    assert_eq!(refusal(&format!("username,mail{empty}\njo,jo@example.org{empty}\n")), None);
}
