//! Refuses a path or value that differs invisibly from what an administrator sees.
//!
//! An environment file with Windows line ends makes `/data` into `/data\r`, where a node would create an empty
//! cluster. Nothing is trimmed, because the other path may be in use already.

use watchword_core::normalize::is_mark;

/// A character that nobody sees.
#[derive(Debug, thiserror::Error)]
#[error("contains the invisible character U+{:04X}; remove it", u32::from(*.0))]
pub struct Invisible(char);

/// Refuses a text with any invisible character, or with a space at its start or end.
pub fn check(text: &str) -> Result<(), Invisible> {
    match text.chars().find(|letter| is_invisible(*letter)) {
        Some(letter) => Err(Invisible(letter)),
        None => check_ends(text),
    }
}

/// The same for the two ends alone. Messages and certificates have line breaks, and some scripts need joiners.
pub fn check_ends(text: &str) -> Result<(), Invisible> {
    let mut ends = text.chars().next().into_iter().chain(text.chars().next_back());
    ends.find(|letter| *letter == ' ' || is_invisible(*letter)).map(Invisible).map_or(Ok(()), Err)
}

/// `text` as an administrator sees it.
pub fn visible(text: &str) -> String {
    text.trim().chars().filter(|letter| !is_invisible(*letter)).collect()
}

fn is_invisible(letter: char) -> bool {
    const FILLERS: [char; 5] = ['\u{115f}', '\u{1160}', '\u{2800}', '\u{3164}', '\u{ffa0}'];
    letter.is_control()
        || (letter.is_whitespace() && letter != ' ')
        || is_mark(letter)
        || FILLERS.contains(&letter)
}
