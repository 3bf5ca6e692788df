//! Letters: mails to people, with the organisation's name and logo, as text and as HTML.
//!
//! A letter is a list of blocks, from which both versions are written. So they cannot disagree. Its
//! texts are [`Phrase`]s, which the language files translate.

mod date;
mod html;
mod logo;
mod phrase;
pub mod print;

use std::sync::Arc;

pub use date::is_time_zone;
use logo::Logo;
pub use logo::is_shown as shows_logo;
pub use phrase::{Phrase, has_phrases};
use watchword_base::output::{fill, plain};
use watchword_core::language::Language;
use watchword_core::settings::Settings;
use watchword_core::time::Timestamp;

use crate::{Message, RichMail};

const HELLO: Phrase = Phrase("Hello {name},");
const HELLO_NOBODY: Phrase = Phrase("Hello,");
const QUESTIONS: Phrase = Phrase("Questions? Contact: {help}");
const NEVER_ASKED: Phrase = Phrase("We will never ask you to tell us your password or a code.");
const LABELLED: Phrase = Phrase("{name}: {value}");

/// A mail that is being written.
pub struct Letter {
    settings: Settings,
    language: Language,
    subject: String,
    blocks: Vec<Block>,
}

/// A text whose placeholders are not filled in yet: in HTML, some values are bold or links.
pub struct Sentence {
    template: String,
    values: Vec<(&'static str, String)>,
}

enum Block {
    Paragraph(Sentence),
    SmallPrint(Sentence),
    /// Names with their values.
    Facts(Vec<(String, String)>),
    Button(Button),
}

/// The one thing that a letter asks for.
pub struct Button {
    /// What it says.
    pub label: &'static str,
    /// Where it leads.
    pub url: String,
    /// What stands in its place in the text. Empty: nothing, because a paragraph has the link.
    pub as_text: String,
    /// Whether it is for emergencies.
    pub is_alarm: bool,
}

impl Sentence {
    /// `template` with these values for its placeholders.
    pub fn new(template: &str, values: &[(&'static str, &str)]) -> Self {
        let values = values.iter().map(|(name, value)| (*name, plain(value).into_owned()));
        Self { template: template.to_owned(), values: values.collect() }
    }

    /// As plain text.
    pub fn text(&self) -> String {
        let values: Vec<_> = self.values.iter().map(|(name, value)| (*name, &**value)).collect();
        fill(&self.template, &values)
    }
}

impl Letter {
    /// An empty letter. Its subject is the organisation's name.
    pub fn new(settings: &Settings, language: Language) -> Self {
        let subject = settings.portal_name().to_string();
        Self { settings: settings.clone(), language, subject, blocks: Vec::new() }
    }

    /// A letter that is only the administrator's `own` text, if no built-in text could stand beside
    /// that in this language.
    pub fn of_own_text(
        settings: &Settings,
        language: Language,
        own: Option<Sentence>,
    ) -> Option<Self> {
        let own = own.filter(|_| !has_phrases(language))?;
        let mut letter = Self::new(settings, language);
        letter.paragraph(own);
        Some(letter)
    }

    /// A letter that begins with a greeting. `full_name` may be empty.
    pub fn greeting(settings: &Settings, language: Language, full_name: &str) -> Self {
        let known = has_phrases(language);
        let mut letter = Self::new(settings, if known { language } else { Language::ENGLISH });
        let hello = if full_name.is_empty() { HELLO_NOBODY } else { HELLO };
        letter.paragraph(letter.say(hello, &[("{name}", full_name)]));
        letter
    }

    /// A phrase in the language of the letter.
    pub fn say(&self, phrase: Phrase, values: &[(&'static str, &str)]) -> Sentence {
        Sentence::new(phrase.in_language(self.language), values)
    }

    /// A day, such as "1 February 2027", in the organisation's time zone.
    pub fn day(&self, time: Timestamp) -> String {
        date::day(time, &self.settings.user_time_zone(), self.language)
    }

    /// A moment, such as "1 February 2027, 17:00 (Berlin)".
    pub fn moment(&self, time: Timestamp) -> String {
        date::moment(time, &self.settings.user_time_zone(), self.language)
    }

    /// Sets the subject.
    pub fn about(&mut self, subject: &Sentence) {
        self.subject = subject.text();
    }

    /// Adds a paragraph.
    pub fn paragraph(&mut self, sentence: Sentence) {
        self.blocks.push(Block::Paragraph(sentence));
    }

    /// Adds a paragraph that few readers need.
    pub fn small_print(&mut self, sentence: Sentence) {
        self.blocks.push(Block::SmallPrint(sentence));
    }

    /// Adds a table of names and values.
    pub fn facts(&mut self, facts: Vec<(String, String)>) {
        self.blocks.push(Block::Facts(facts));
    }

    /// Adds a button.
    pub fn button(&mut self, button: Button) {
        self.blocks.push(Block::Button(button));
    }

    /// Ends the letter with whom to ask, and with what we never ask.
    pub fn close(&mut self) {
        let help = self.settings.portal_help();
        if !help.is_empty() {
            self.small_print(self.say(QUESTIONS, &[("{help}", &help)]));
        }
        self.small_print(self.say(NEVER_ASKED, &[]));
    }

    /// The subject.
    pub fn subject(&self) -> &str {
        &self.subject
    }

    /// The version in plain text.
    pub fn text(&self) -> String {
        let fact = |(name, value): &(String, String)| {
            self.say(LABELLED, &[("{name}", name), ("{value}", value)]).text()
        };
        let blocks = self.blocks.iter().map(|block| match block {
            Block::Paragraph(sentence) | Block::SmallPrint(sentence) => sentence.text(),
            Block::Facts(facts) => facts.iter().map(fact).collect::<Vec<_>>().join("\n"),
            Block::Button(button) => button.as_text.clone(),
        });
        let signature = self.settings.portal_name().to_string();
        let blocks = blocks.filter(|text| !text.is_empty()).chain([signature]);
        blocks.collect::<Vec<_>>().join("\n\n")
    }

    /// The version in HTML as a page for browsers, with the logo inside.
    pub fn page(&self) -> String {
        let logo = Logo::of(&self.settings);
        html::write(self, logo.as_ref().map(|logo| (logo, logo.data_uri())))
    }

    /// The mail to this address.
    pub fn to(&self, to: Arc<str>) -> Message {
        let logo = Logo::of(&self.settings);
        let attached = logo.as_ref().map(|logo| (logo, format!("cid:{}", RichMail::LOGO_ID)));
        let rich = RichMail {
            html: html::write(self, attached),
            logo: logo.as_ref().map(Logo::base64),
            sender_name: plain(&self.settings.portal_name()).into_owned(),
        };
        let (subject, app_url) = (self.subject.clone(), self.settings.app_url());
        Message::Mail { to, subject, text: self.text(), app_url, rich: Some(rich) }
    }
}

/// An address as people type it: without `https://` and the last slash.
pub fn typed_address(url: &str) -> &str {
    url.trim_start_matches("https://").trim_end_matches('/')
}
