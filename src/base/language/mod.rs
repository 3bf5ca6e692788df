//! The built-in languages: one file for each, with the texts of the pages, the app and the emails.
//!
//! All three are written in English, and each English text is the key of its translations. A text
//! that a file lacks stays English, and a test lists it. Prompts, SMS and calls are not here:
//! administrators can change them, so they are part of `core`'s settings and recordings.

mod pattern;
mod prompt;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

use serde::Deserialize;

use self::pattern::Pattern;

/// The two letters and the content of each file in this folder.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/languages.rs"));

static ALL: LazyLock<Vec<Translation>> =
    LazyLock::new(|| FILES.iter().map(|&(code, file)| Translation::new(code, file)).collect());

/// A built-in language.
pub struct Translation {
    /// Its two letters.
    pub code: &'static str,
    file: &'static str,
    /// Parsed on first use, because most processes need few languages or none.
    texts: OnceLock<Texts>,
}

/// Translations by their English texts.
type Table = BTreeMap<String, String>;

/// What a language file holds.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct LanguageFile {
    name: String,
    pages: Table,
    /// The default texts of some settings, as the pages show them. Even English rewords them.
    prompts: Table,
    app: Table,
    emails: Table,
}

/// The same, ready for look-ups.
struct Texts {
    name: String,
    /// With the prompts, by the [shapes](Pattern::shape) of the English texts.
    pages: Table,
    app: Table,
    emails: Table,
}

impl Translation {
    const fn new(code: &'static str, file: &'static str) -> Self {
        Self { code, file, texts: OnceLock::new() }
    }

    /// All languages, in the order of their two letters.
    pub fn all() -> &'static [Self] {
        &ALL
    }

    /// The language with these two letters, if there is one.
    pub fn of(code: &str) -> Option<&'static Self> {
        Self::all().iter().find(|translation| translation.code == code)
    }

    /// The language, or English.
    pub fn or_english(code: &str) -> &'static Self {
        static ENGLISH: Translation = Translation::new("en", "");
        Self::of(code).or_else(|| Self::of("en")).unwrap_or(&ENGLISH)
    }

    /// Its own name.
    pub fn name(&self) -> String {
        self.texts().name.clone()
    }

    /// The content of its file, from which a cache can derive a version.
    pub fn file(&self) -> &'static str {
        self.file
    }

    /// A text of the pages. Its placeholders may be filled in already, with numbers or in quotes.
    pub fn say(&self, english: &str) -> String {
        let asked = Pattern::of(english);
        match self.texts().pages.get(&asked.shape) {
            Some(text) => Pattern::of(text).with_parts(&asked.parts),
            None => english.to_owned(),
        }
    }

    /// A text of the emails, with its placeholders.
    pub fn email_text<'a>(&'a self, english: &'a str) -> &'a str {
        self.texts().emails.get(english).map_or(english, String::as_str)
    }

    /// All texts of the app, by their English texts. The app looks them up itself, also offline.
    pub fn app_texts(&self) -> &BTreeMap<String, String> {
        &self.texts().app
    }

    fn texts(&self) -> &Texts {
        self.texts.get_or_init(|| {
            // A test reads all files, so each is valid.
            let file: LanguageFile = toml::from_str(self.file).unwrap_or_default();
            let pages = file.pages.into_iter().chain(file.prompts);
            let pages = pages.map(|(english, text)| (Pattern::of(&english).shape, text)).collect();
            Texts { name: file.name, pages, app: file.app, emails: file.emails }
        })
    }
}

/// Marks an English text that a page says later, in its own language. So the test finds it.
pub const fn english(text: &str) -> &str {
    text
}
