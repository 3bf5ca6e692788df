//! Compares answers to questions, whatever their spelling.

use unicode_normalization::UnicodeNormalization;

use crate::normalize::digit;

/// The letters and digits of an answer, in lower case. People do not remember how they spelt it.
pub fn normal(answer: &str) -> String {
    first_normal(answer).chars().map(digit).collect()
}

/// The same, but digits of other scripts stay as they are. The first release has hashed answers in
/// this form.
pub fn first_normal(answer: &str) -> String {
    let letters = answer.nfkc().filter(|letter| letter.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::{first_normal, normal};

    #[test]
    fn spelling_of_an_answer_does_not_matter() {
        assert_eq!(normal(" St. Mary's, Élan 7"), normal("st marys élan7"));
        assert_ne!(normal("one"), normal("two"));
        assert_eq!(normal("?!"), "");
        assert_eq!((&*normal("١٩٧٥"), &*first_normal("١٩٧٥")), ("1975", "١٩٧٥"));
    }
}
