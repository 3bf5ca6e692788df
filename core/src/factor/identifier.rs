//! The identifier that a YubiKey may type in front of its passcode.
//!
//! It has twelve characters: two for the manufacturer, two for the type of token and eight for the
//! token itself. Each part is written in decimal digits or in Yubico's letters for hexadecimal
//! digits. By default, the identifier is `ubhe` and the serial number.

/// Yubico's tokens for RFC 4226, with the type in letters or in digits.
const BEGINNINGS: [&str; 2] = ["ubhe", "ub63"];
/// Characters of an identifier.
const LENGTH: usize = 12;
/// Yubico's letters for hexadecimal digits. They are on the same keys of all keyboards.
const MODHEX: &str = "cbdefghijklnrtuv";

/// Removes the identifier in front of `typed`, if there is one.
pub fn without(typed: &str) -> &str {
    let typed = typed.trim();
    match typed.split_at_checked(LENGTH) {
        Some((identifier, passcode)) if is_identifier(identifier) => passcode,
        _ => typed,
    }
}

/// Returns where the identifier at the end of `typed` begins, or the length of `typed` if there is
/// none.
pub fn at_end_of(typed: &[u8]) -> usize {
    let begins = typed.len().checked_sub(LENGTH).filter(|&at| {
        let identifier = typed.get(at..).and_then(|bytes| std::str::from_utf8(bytes).ok());
        identifier.is_some_and(is_identifier)
    });
    begins.unwrap_or(typed.len())
}

fn is_identifier(text: &str) -> bool {
    let token = BEGINNINGS.iter().find_map(|beginning| text.strip_prefix(beginning));
    token.is_some_and(|token| {
        token.chars().all(|one| one.is_ascii_digit())
            || token.chars().all(|one| MODHEX.contains(one))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identifier_is_no_part_of_the_passcode_or_of_the_password() {
        for (typed, passcode) in [
            ("ubhe00012345123456", "123456"),
            ("ubhecccbdefg123456", "123456"),
            (" ub6300012345123456", "123456"),
            ("123456", "123456"),
            ("ubuntu123456123456", "ubuntu123456123456"),
            ("grünes haus", "grünes haus"),
        ] {
            assert_eq!(without(typed), passcode, "{typed}");
        }
        assert_eq!(at_end_of(b"secretubhe00012345"), 6);
        assert_eq!(at_end_of(b"clubhouse1234"), 13);
        assert_eq!(at_end_of(b"he00012345"), 10);
    }
}
