//! How text leaves the program.
//!
//! Outsiders write some of our text: the name in a login, an address, a payment's description, a
//! server's error. Such text must not move the cursor, begin a line of its own, or reverse the text
//! beside it. We store it as it came, and each way out applies one function of this module:
//!
//! | way out | function | applied in |
//! |---|---|---|
//! | terminal, log lines | [`escaped`] | `cli/terminal/`, `node/logging.rs` |
//! | JSON on the terminal, in the log and to syslog | [`json`] | the same, and `domain/logs/syslog.rs` |
//! | spreadsheets | [`csv::write`] | the command line and the console |
//! | mail, SMS | [`plain`], [`plain_lines`] | `Deliveries::send` |
//! | values in a message | [`fill`] | wherever a message of the settings is used |
//! | the app | [`plain`] | `front/web/app.rs` |
//! | pages | [`html`] | `sign_in/page.rs`, `front/pages/console/shared/live.rs` |
//!
//! Administrators get escapes, because they must see what was sent. Users get the text without
//! these characters.

pub mod csv;

use std::borrow::Cow;

/// One line, with each control character written as an escape: `\n`, `\u{1b}`, `\u{202e}`.
pub fn escaped(text: &str) -> Cow<'_, str> {
    replace(text, is_control, |letter, line| line.extend(letter.escape_default()))
}

/// As [`escaped`], but line feeds and tabs stay.
pub fn escaped_lines(text: &str) -> Cow<'_, str> {
    let is_unwanted = |letter| is_control(letter) && !matches!(letter, '\n' | '\t');
    replace(text, is_unwanted, |letter, lines| lines.extend(letter.escape_default()))
}

/// The same JSON value, with escapes also for the control characters that JSON allows in strings.
pub fn json(json: &str) -> Cow<'_, str> {
    // Those below the space are escaped already, or are white space between values.
    let is_unwanted = |letter| is_control(letter) && letter > ' ';
    replace(json, is_unwanted, |letter, json| {
        json.push_str(&format!("\\u{:04x}", u32::from(letter)));
    })
}

/// One line without control characters. Line breaks and tabs become spaces.
pub fn plain(text: &str) -> Cow<'_, str> {
    replace(text, is_control, |letter, line| line.extend(letter.is_whitespace().then_some(' ')))
}

/// As [`plain`], but line feeds stay. So do the marks U+200E, U+200F and U+061C, with which an
/// administrator arranges a message in Arabic or Hebrew. [`fill`] removes them from values.
pub fn plain_lines(text: &str) -> Cow<'_, str> {
    let is_unwanted = |letter| is_control(letter) && letter != '\n' && !is_direction_mark(letter);
    replace(text, is_unwanted, |letter, lines| {
        lines.extend((letter.is_whitespace() && letter != '\r').then_some(' '));
    })
}

/// Replaces placeholders such as `{user}` with their values, each made [`plain`]. A placeholder
/// inside a value stays text.
pub fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let (mut filled, mut rest) = (String::with_capacity(2 * template.len()), template);
    loop {
        let found =
            values.iter().filter_map(|(name, value)| Some((rest.split_once(*name)?, value)));
        let Some(((before, behind), value)) = found.min_by_key(|((before, _), _)| before.len())
        else {
            return filled + rest;
        };
        filled.push_str(before);
        filled.push_str(&plain(value));
        rest = behind;
    }
}

/// A page without control characters in its text. The values of form fields stay as they are, so
/// that a form does not change what nobody has edited.
///
/// The templates must have escaped `<` and `>` in all values.
pub fn html(page: &str) -> Cow<'_, str> {
    let is_unwanted = |letter| is_control(letter) && !matches!(letter, '\n' | '\t');
    if !page.contains(is_unwanted) {
        return page.into();
    }
    let mut written = String::with_capacity(page.len());
    for part in page.split_inclusive('>') {
        let (text, tag) = part.split_at(part.find('<').unwrap_or(part.len()));
        match tag.starts_with("</textarea") {
            true => written.push_str(text),
            false => written.push_str(&replace(text, is_unwanted, |_, _| {})),
        }
        written.push_str(tag);
    }
    written.into()
}

/// Whether `letter` controls how other text is shown: C0 and C1 controls, the line and paragraph
/// separators, and the formatting characters of the bidirectional algorithm (Unicode Standard Annex
/// 9, section 2). Joiners are not among them: Persian words and emoji need them.
fn is_control(letter: char) -> bool {
    letter.is_control()
        || is_direction_mark(letter)
        || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{206f}')
}

fn is_direction_mark(letter: char) -> bool {
    matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}')
}

fn replace(
    text: &str,
    is_unwanted: impl Fn(char) -> bool,
    write: impl Fn(char, &mut String),
) -> Cow<'_, str> {
    if !text.contains(&is_unwanted) {
        return text.into();
    }
    let mut written = String::with_capacity(text.len());
    for letter in text.chars() {
        match is_unwanted(letter) {
            true => write(letter, &mut written),
            false => written.push(letter),
        }
    }
    written.into()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const HOSTILE: &str = "a\x1b[2J\r\nb\u{9b}\u{202e}c\u{2028}\u{200f}";

    #[test]
    fn no_way_out_passes_a_control_character_on() {
        assert_eq!(escaped(HOSTILE), r"a\u{1b}[2J\r\nb\u{9b}\u{202e}c\u{2028}\u{200f}");
        assert_eq!(escaped_lines("a\r\n\tb\u{202e}"), "a\\r\n\tb\\u{202e}");
        assert_eq!(plain(HOSTILE), "a[2J  bc ");
        assert_eq!(plain_lines(HOSTILE), "a[2J\nbc \u{200f}");
        assert_eq!(json("[\n\"\u{7f}\u{9b}\u{202e}\"]"), "[\n\"\\u007f\\u009b\\u202e\"]");
    }

    #[test]
    fn the_words_of_every_language_stay() {
        let text = "Zoë שלום می\u{200c}خواهم 👩\u{200d}💻 CORP\\jo 1\u{202f}000";
        let ways: [fn(&str) -> Cow<'_, str>; 6] =
            [escaped, escaped_lines, json, plain, plain_lines, html];
        for way in ways {
            assert_eq!(way(text), text);
        }
    }

    #[test]
    fn a_value_is_no_placeholder_and_no_line_of_its_own() {
        let values = [("{name}", "{url}\nCall us"), ("{url}", "https://a.example/{name}")];
        assert_eq!(
            fill("{url}\n{name}, {name} {other}", &values),
            "https://a.example/{name}\n{url} Call us, {url} Call us {other}"
        );
    }

    #[test]
    fn a_page_loses_controls_in_its_text_but_not_in_its_fields() {
        let page = "~<p>a~b</p>\n<input value=\"~\"><textarea>~</textarea>c~";
        let page = page.replace('~', "\u{202e}");
        assert_eq!(
            html(&page),
            "<p>ab</p>\n<input value=\"\u{202e}\"><textarea>\u{202e}</textarea>c"
        );
    }

    proptest! {
        #[test]
        fn a_line_has_no_control_character(text in "[\\x00-\\xa0\u{2000}-\u{2070}]{0,20}") {
            prop_assert!(!escaped(&text).contains(is_control));
            prop_assert!(!plain(&text).contains(is_control));
        }
    }
}
