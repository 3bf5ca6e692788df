//! The text of one cell, and what spreadsheets and other programs do to it.

use watchword_base::output::csv;

/// Whether `word` is one of the words in `list`.
pub(super) fn has_word(list: &str, word: &str) -> bool {
    list.split(' ').any(|one| one == word)
}

/// A field without what programs put around it: invisible marks, `="0012"` to keep the zeros,
/// `'+49` so that it is no formula.
pub(super) fn bare(text: &str) -> &str {
    let text = text.trim_matches(is_mark);
    let text = formula(text).map_or(text, |text| text.trim_matches(is_mark));
    text.strip_prefix('\'').filter(|rest| csv::looks_like_formula(rest)).unwrap_or(text)
}

/// The text in `="0012"`, which keeps a spreadsheet from taking it for a number.
pub(super) fn formula(text: &str) -> Option<&str> {
    text.strip_prefix("=\"").and_then(|text| text.strip_suffix('"'))
}

fn is_mark(letter: char) -> bool {
    letter.is_whitespace()
        || matches!(letter, '\u{feff}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether a program has written this for an empty cell.
pub(super) fn is_null(text: &str) -> bool {
    ["NULL", "(null)", "(NULL)", "<null>", "\\N"].contains(&text)
}

/// Whether a program has written that it could not write the value: an error of a spreadsheet in
/// any language (`#N/A`, `#BEZUG!`, `#####`), or the name of a list.
pub(super) fn is_failure(text: &str) -> bool {
    let is_error = text.strip_prefix('#').is_some_and(|rest| {
        let is_loud = rest.ends_with(['!', '?']) && !rest.contains([' ', '@']);
        ["N/A", "NV", "N/D"].contains(&rest)
            || (is_loud && !rest.chars().any(char::is_lowercase))
            || (!rest.is_empty() && rest.chars().all(|letter| letter == '#'))
    });
    let is_list = (text.starts_with("System.") && text.ends_with(['[', ']']))
        || text.starts_with("System.Collections.")
        || text.starts_with("Microsoft.ActiveDirectory.")
        || text == "[object Object]";
    is_error || is_list
}

/// Whether a spreadsheet has turned the text into a number that is too long for a cell:
/// `2,60022E+12`.
pub(super) fn is_rounded(text: &str) -> bool {
    text.split_once(['E', 'e']).is_some_and(|(number, power)| {
        let is_number = |text: &str| text.chars().all(|digit| digit.is_ascii_digit());
        let has_mark = number.contains(['.', ',']);
        let digits = power.strip_prefix('+');
        number.starts_with(|digit: char| digit.is_ascii_digit())
            && is_number(&number.replace(['.', ','], ""))
            // `12E4` may be hexadecimal.
            && digits.or(has_mark.then_some(power)).is_some_and(|digits| {
                !digits.is_empty() && is_number(digits)
            })
    })
}

/// Whether a spreadsheet has rounded a number as long as a key, and written it out in full: it keeps
/// 17 digits at most, and fills up with zeros.
pub(super) fn is_zero_filled(text: &str) -> bool {
    text.len() >= 32
        && !text.starts_with('0')
        && text.trim_end_matches('0').len() <= 17
        && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether the text is a whole number with marks between its thousands: `260,022,001,001`.
pub(super) fn is_grouped(text: &str) -> bool {
    [',', '.', '\'', '’', '\u{a0}', '\u{202f}'].into_iter().any(|mark| {
        let mut groups = text.split(mark);
        let first = groups.next().unwrap_or_default();
        let is_number = |group: &str| group.chars().all(|digit| digit.is_ascii_digit());
        let mut others = 0;
        (1..=3).contains(&first.len())
            && is_number(first)
            && groups.inspect(|_| others += 1).all(|group| group.len() == 3 && is_number(group))
            // A maker may print `12.345`.
            && others > usize::from(mark == '.')
    })
}

/// The text without the `.0` that some programs add to whole numbers. With more digits, they have
/// rounded the number.
pub(super) fn whole(text: &str) -> &str {
    let number = text.strip_suffix(".0").or_else(|| text.strip_suffix(",0"));
    let is_exact = |number: &&str| {
        (1..=15).contains(&number.len()) && number.chars().all(|digit| digit.is_ascii_digit())
    };
    number.filter(is_exact).unwrap_or(text)
}

/// The text with ordinary letters, digits and signs in place of the wide ones that Asian input
/// methods write.
pub(super) fn narrow(text: &str) -> String {
    if text.is_ascii() {
        return text.to_owned();
    }
    let ordinary = |letter: char| match letter {
        '\u{ff01}'..='\u{ff5e}' => {
            char::from_u32(u32::from(letter) - 0xff01 + u32::from('!')).unwrap_or(letter)
        }
        _ => letter,
    };
    text.chars().map(ordinary).collect()
}

/// Returns as much of a field as fits into a message.
pub(super) fn shown(value: &str) -> String {
    value.chars().take(40).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_program_could_not_write_is_no_value() {
        for text in ["#N/A", "#NV", "#BEZUG!", "#DIV/0!", "#¿NOMBRE?", "#####", "System.Object[]"]
        {
            assert!(is_failure(text), "{text}");
        }
        let list = "Microsoft.ActiveDirectory.Management.ADPropertyValueCollection";
        assert!(is_failure(list));
        for text in ["#1001", "#", "#akoch", "vpn", "System.Admins", "# 5 new!", "N/A"] {
            assert!(!is_failure(text), "{text}");
        }
    }

    #[test]
    fn rounded_numbers_are_known_as_all_programs_write_them() {
        for text in ["2,60022E+12", "2.600220010011234e+16", "1e+05", "1.0E7"] {
            assert!(is_rounded(text), "{text}");
        }
        for text in ["12E4", "e+5", "1.5", "7e9a", "1.2E", "steve+1"] {
            assert!(!is_rounded(text), "{text}");
        }
    }
}
