//! What somebody has typed to find a user, and the text of a user in which it is looked for.

use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::name::comparable;

/// Signs inside a name, which some people write and others leave out: O'Brien, Anne-Marie.
const JOINERS: [char; 9] = ['\'', '’', '‘', 'ʼ', '`', '-', '\u{2010}', '\u{2013}', '\u{2014}'];
/// Marks a phone number in the text of a user. No name contains it.
const PHONE: char = '\t';

/// What somebody looks for.
pub struct SearchTerm {
    /// As it was typed. It counts only if it has no words, as the name `..` has none.
    literal: String,
    words: Vec<Word>,
    /// What stands before the `@`, and the words behind it.
    address: Option<(String, Vec<Word>)>,
    /// Its digits, if it can be a phone number.
    digits: Option<String>,
}

/// A word, which may have had [`JOINERS`] in it.
struct Word {
    /// Without them.
    joined: String,
    /// With spaces in their place.
    spaced: String,
}

impl SearchTerm {
    pub(super) fn new(typed: &str) -> Self {
        let text = comparable(typed.trim());
        let name = match text.rsplit_once('\\') {
            Some((_, name)) if !name.is_empty() => name,
            _ => &text,
        };
        let (name, address) = match name.split_once('@') {
            Some((name, domain)) if !name.is_empty() => {
                (name, Some((searchable(name), words_of(domain))))
            }
            _ => (name, None),
        };
        let is_number = text.chars().all(|one| one.is_ascii_digit() || "+-/() .".contains(one));
        let digits: String = text.chars().filter(char::is_ascii_digit).collect();
        // People write the number of their country in other ways.
        let digits = digits.trim_start_matches('0').to_owned();
        let digits = Some(digits).filter(|digits| is_number && digits.len() >= 3);
        Self { literal: name.to_owned(), words: words_of(name), address, digits }
    }

    /// What to look for in the index: a text without any of it is not meant.
    pub(super) fn needles(&self) -> Vec<&str> {
        let pieces = self.words.iter().flat_map(|word| word.spaced.split(' '));
        let longest = pieces.max_by_key(|piece| piece.len()).unwrap_or(&self.literal);
        match self.digits.as_deref() {
            // Whatever has the word has the digits.
            Some(digits) if longest.contains(digits) => vec![digits],
            digits => [longest].into_iter().chain(digits).collect(),
        }
    }

    /// Whether it is in the text of a user, which `describe` has written.
    pub fn is_in(&self, text: &str) -> bool {
        let (names, phones) = text.split_once(PHONE).unwrap_or((text, ""));
        if self.digits.as_ref().is_some_and(|digits| phones.contains(digits.as_str())) {
            return true;
        }
        let has = |word: &Word| names.contains(&word.joined) || names.contains(&word.spaced);
        let has_words = match self.words.is_empty() {
            true => names.lines().next().is_some_and(|name| name.contains(&self.literal)),
            false => self.words.iter().all(has),
        };
        // A whole mail address must not find everybody who has its beginning somewhere.
        has_words
            && self.address.as_ref().is_none_or(|(name, domain)| {
                domain.iter().all(has) || names.lines().any(|part| part == name)
            })
    }

    /// Whether it is all of this full name, in any order of the words.
    pub(super) fn is_whole(&self, full_name: &str) -> bool {
        let sorted = |words: &[Word]| {
            let mut words: Vec<_> = words.iter().map(|word| word.joined.clone()).collect();
            words.sort_unstable();
            words
        };
        !self.words.is_empty() && sorted(&self.words) == sorted(&words_of(&comparable(full_name)))
    }
}

fn words_of(text: &str) -> Vec<Word> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !JOINERS.contains(&letter));
    let words = words.map(|word| {
        let pieces: Vec<_> = word.split(JOINERS).filter(|piece| !piece.is_empty()).collect();
        Word { joined: pieces.concat(), spaced: pieces.join(" ") }
    });
    words.filter(|word| !word.joined.is_empty()).collect()
}

/// A text as it is searched and sorted.
pub fn searchable(text: &str) -> String {
    let mut text = comparable(text);
    text.retain(|letter| !JOINERS.contains(&letter));
    text
}

/// The name that lists show, as it is searched and sorted.
pub(super) fn shown_name(user: &User) -> String {
    let full_name = &*user.profile.full_name;
    searchable(if full_name.is_empty() { user.name.as_str() } else { full_name })
}

/// Adds the text of a user: the user name as it is, [`shown_name`], all else that people know of the
/// user, and last the phone numbers. Each part ends with a line break, so that no word is found
/// across two of them.
pub(super) fn describe(state: &State, user: &User, text: &mut String) {
    let name = user.name.as_str();
    text.extend([name, "\n", shown_name(user).as_str(), "\n"]);
    let mut add = |part: &str| {
        let part = searchable(part);
        if !part.is_empty() && part != name {
            text.extend([part.as_str(), "\n"]);
        }
    };
    if name.contains(JOINERS) {
        add(name);
    }
    add(&user.profile.mail);
    for alias in user.aliases() {
        add(alias.bare().as_str());
        if alias.has_domain() {
            add(&alias.to_string());
        }
    }
    let mut phones = String::new();
    for (_, device) in state.devices_of(user) {
        add(&device.serial);
        if let Some(phone) = device.phone() {
            phones.push(PHONE);
            phones.push_str(&phone.number);
        }
    }
    if !phones.is_empty() {
        text.extend([phones.as_str(), "\n"]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_found_however_it_is_written() {
        let finds = |typed| SearchTerm::new(typed).is_in("jo\njo doe\n\t+49151234567\n");
        assert!(finds("0151 234-567") && finds("+49 (151)"));
        assert!(!finds("jo 151") && !finds("0152"));
    }

    #[test]
    fn a_full_name_is_whole_in_any_order() {
        let is_whole = |typed| SearchTerm::new(typed).is_whole("Seán O'Brien");
        assert!(is_whole("O’Brien, Sean") && is_whole("sean obrien"));
        assert!(!is_whole("O'Brien") && !is_whole(","));
    }
}
