//! One form for all text that people type: names, passwords, passcodes, PINs and answers.
//!
//! The same text arrives in several forms. Some keyboards send an accent as a separate character,
//! some have digits of another script, and copied text may contain invisible marks.

use unicode_normalization::UnicodeNormalization;

/// Zero in each script that has its own digits on keyboards. The other nine digits follow it.
const ZEROS: [char; 18] = [
    '\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{a66}', '\u{ae6}', '\u{b66}', '\u{be6}',
    '\u{c66}', '\u{ce6}', '\u{d66}', '\u{e50}', '\u{ed0}', '\u{f20}', '\u{1040}', '\u{17e0}',
    '\u{1810}', '\u{ff10}',
];

/// Returns `text` in one form: composed letters, ASCII digits, plain spaces and no invisible marks.
pub fn plain(text: &str) -> String {
    if text.is_ascii() {
        return text.to_owned();
    }
    let letters = text.chars().filter(|letter| !is_mark(*letter)).nfc();
    written(letters.map(|letter| if is_blank(letter) { ' ' } else { digit(letter) }), text)
}

/// Returns `text` with composed letters and no other change. Directories and MS-CHAPv2 need this
/// form, because they compare the password as the user has set it there.
pub fn composed(text: &str) -> String {
    if text.is_ascii() { text.to_owned() } else { written(text.nfc(), text) }
}

/// Collects letters that were made of `text`. The string never grows: it may contain a secret, and
/// growing would leave copies of it in memory.
fn written(letters: impl Iterator<Item = char>, text: &str) -> String {
    // Normalisation makes no text more than three times as long.
    let mut written = String::with_capacity(3 * text.len());
    written.extend(letters);
    written
}

/// Returns the ASCII digit for a digit of any script, and every other letter unchanged.
pub fn digit(letter: char) -> char {
    if letter.is_ascii() {
        return letter;
    }
    let value = |zero: &char| u32::from(letter).checked_sub(u32::from(*zero)).filter(|it| *it < 10);
    let digit = ZEROS.iter().find_map(value).and_then(|value| char::from_digit(value, 10));
    digit.unwrap_or(letter)
}

/// Whether `letter` is an invisible mark, such as U+200E, which only changes how the text beside it
/// is shown. Directories ignore such marks, too (RFC 4518 section 2.2).
pub fn is_mark(letter: char) -> bool {
    matches!(letter,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
        | '\u{e0000}'..='\u{e0fff}')
}

/// Whether `letter` is a space of any width, but no tab or line break.
pub fn is_blank(letter: char) -> bool {
    letter.is_whitespace() && !letter.is_control()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_form_of_a_letter_does_not_matter() {
        for (typed, meant) in [
            ("Gru\u{308}n 7", "Grün 7"),
            ("Grün\u{a0}٧", "Grün 7"),
            ("\u{feff}Grün ۷\u{200e}", "Grün 7"),
            ("pass, word", "pass, word"),
            ("a\tb", "a\tb"),
        ] {
            assert_eq!(plain(typed), meant, "{typed:?}");
        }
        assert_eq!(composed("Gru\u{308}n\u{a0}٧\u{200e}"), "Grün\u{a0}٧\u{200e}");
        assert_ne!(plain("Grün"), plain("Grun"));
        assert_ne!(plain("Grün"), plain("grün"));
    }

    #[test]
    fn digits_of_all_keyboards_are_digits() {
        for typed in [
            "0123456789",
            "٠١٢٣٤٥٦٧٨٩",
            "۰۱۲۳۴۵۶۷۸۹",
            "०१२३४५६७८९",
            "๐๑๒๓๔๕๖๗๘๙",
            "０１２３４５６７８９",
        ] {
            assert_eq!(typed.chars().map(digit).collect::<String>(), "0123456789");
        }
        assert_eq!(digit('x'), 'x');
    }

    proptest! {
        #[test]
        fn what_is_plain_stays_so(text in any::<String>()) {
            prop_assert_eq!(plain(&plain(&text)), plain(&text));
        }

        #[test]
        fn ascii_stays_as_it_is(text in "[\\x00-\\x7f]{0,40}") {
            // With a mark, which is dropped, the text takes the general way.
            prop_assert_eq!(&plain(&format!("{text}\u{200e}")), &text);
            prop_assert_eq!(plain(&text), text);
        }
    }
}
