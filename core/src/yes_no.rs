//! The one reader of a yes or no that a user has typed, or that a spreadsheet, script or directory has
//! written. Protocols that define their own words do not use it.

const YES: &str = "yes true 1 y on x ja wahr oui vrai sí sì si verdadero vero waar";
const NO: &str = "no false 0 n off nein falsch non faux falso nee onwaar";

/// Reads `text` in any case. `None`: it is neither.
pub fn parse(text: &str) -> Option<bool> {
    let word = text.trim().to_lowercase();
    let is_in = |words: &str| words.split(' ').any(|one| one == word);
    if is_in(YES) { Some(true) } else { is_in(NO).then_some(false) }
}
