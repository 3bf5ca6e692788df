//! The built-in texts of emails, in the language of their reader.

use watchword_base::language::Translation;
use watchword_core::language::Language;

/// A text in English, which is its key in the table `emails` of each language file.
#[derive(Clone, Copy)]
pub struct Phrase(pub &'static str);

impl Phrase {
    /// Its translation. A language without a file gets English.
    pub fn in_language(self, language: Language) -> &'static str {
        Translation::or_english(&language.to_string()).email_text(self.0)
    }
}

/// Whether the phrases exist in this language.
pub fn has_phrases(language: Language) -> bool {
    Translation::of(&language.to_string()).is_some()
}
