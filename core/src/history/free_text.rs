//! Text in an audit record that may name anybody: a ticket, and what an export has searched for.
//!
//! Such a record stays when a person whom it mentions is erased, and only that person's names must go. So the
//! archive holds the text word by word, each word with a salt, and the digests cover the record with a hash in
//! place of each word. A node can thus replace a word by its hash, as it replaces a whole record by its
//! [tombstone](super::tombstone), and every other word stays proved.

use std::sync::Arc;

use super::record::{Event, Record, Salt};
use super::{Digest, ticket, typed_name};
use crate::command::NoteExport;
use crate::format::Format;
use crate::id::UserId;
use crate::persistent_map::OrdMap;

/// What readers see in place of an erased word.
const ERASED: &str = "[erased]";
/// The place of an event's `about`. Its fields follow.
const ABOUT: u32 = 0;

/// A part of a free text in the archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TextPiece {
    /// Blanks and punctuation.
    Gap(Arc<str>),
    Word(Arc<str>, Salt),
    /// The hash of a word and its salt.
    Erased(Digest),
}

/// The free texts of one event in order, each piece with the place of its text.
pub(crate) type TextPieces = Vec<(u32, TextPiece)>;

/// An encoded event that has free text.
pub(super) struct StoredEvent {
    format: Format,
    /// Without its free texts.
    record: Record,
    salt: Option<Salt>,
    pieces: TextPieces,
}

/// A word, and the blanks and punctuation around it.
struct Part<'a> {
    before: &'a str,
    word: &'a str,
    after: &'a str,
}

impl StoredEvent {
    /// `None`: `bytes` are another record, or have no free text.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        if !Record::is_event(bytes) {
            return None;
        }
        let format = Format::of_bytes(bytes).ok()?;
        let (record, salt, pieces) = Record::decode_parts(bytes).ok()?;
        (!pieces.is_empty()).then_some(Self { format, record, salt, pieces })
    }

    /// `event` as the archive holds it. The salts of its words follow from `seed`, which nobody must be able to
    /// compute from the result. `None`: it has no free text.
    pub(super) fn of(
        event: &Event,
        format: Format,
        salt: Option<Salt>,
        seed: Digest,
    ) -> Option<Self> {
        let texts = event.free_texts();
        if texts.is_empty() {
            return None;
        }
        let mut rest = event.clone();
        let mut pieces = TextPieces::new();
        for (place, text) in texts {
            rest.set_text(place, "");
            for Part { before, word, after } in parts(text) {
                let number = pieces.len() as u64;
                let salt = seed.then_numbered(number, &[]).0.first_chunk().copied()?;
                let all = [
                    TextPiece::Gap(before.into()),
                    TextPiece::Word(word.into(), salt),
                    TextPiece::Gap(after.into()),
                ];
                let filled = all.into_iter().filter(|piece| !piece.text().is_empty());
                pieces.extend(filled.map(|piece| (place, piece)));
            }
        }
        Some(Self { format, record: Record::Event(Box::new(rest)), salt, pieces })
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        self.record.encode_parts(self.format, self.salt, None, &self.pieces)
    }

    /// The bytes that the digests cover.
    pub(super) fn covered(mut self) -> Vec<u8> {
        self.erase_words(|_| true);
        self.encode()
    }

    /// The bytes without the names for which `is_erased` holds. `None`: it has no such name.
    pub(super) fn without(mut self, is_erased: impl Fn(UserId) -> bool) -> Option<Vec<u8>> {
        let has_changed = self.erase_words(|word| is_name(word, &is_erased));
        has_changed.then(|| self.encode())
    }

    pub(super) fn has_erased_words(&self) -> bool {
        self.pieces.iter().any(|(_, piece)| matches!(piece, TextPiece::Erased(_)))
    }

    /// Returns whether there was such a word.
    fn erase_words(&mut self, is_meant: impl Fn(&str) -> bool) -> bool {
        let mut has_changed = false;
        for (_, piece) in &mut self.pieces {
            if let TextPiece::Word(word, salt) = piece
                && is_meant(word)
            {
                *piece = TextPiece::Erased(Digest::default().then(salt).then(word.as_bytes()));
                has_changed = true;
            }
        }
        has_changed
    }
}

impl TextPiece {
    fn text(&self) -> &str {
        match self {
            Self::Gap(text) | Self::Word(text, _) => text,
            Self::Erased(_) => ERASED,
        }
    }
}

impl Event {
    /// The [IDs](typed_name) of all words in its free texts. An erasure finds the record by them.
    pub fn mentioned_names(&self) -> Vec<UserId> {
        let texts = self.free_texts().into_iter();
        texts.flat_map(|(_, text)| words(text)).filter_map(typed_name::id_of).collect()
    }

    /// Puts back the texts that the archive holds as `pieces`.
    pub(crate) fn join_texts(&mut self, pieces: &[(u32, TextPiece)]) {
        for of_one_text in pieces.chunk_by(|(one, _), (other, _)| one == other) {
            let text: String = of_one_text.iter().map(|(_, piece)| piece.text()).collect();
            if let Some((place, _)) = of_one_text.first() {
                self.set_text(*place, &text);
            }
        }
    }

    /// Hides the names that were `erased` after this record, which has this `number`. Its file may still have them.
    pub(super) fn hide_erased_names(&mut self, number: u64, erased: &OrdMap<UserId, u64>) {
        let is_erased = |name| erased.get(&name).is_some_and(|until| number < *until);
        let texts = self.free_texts().into_iter();
        let shown: Vec<_> =
            texts.map(|(place, text)| (place, without_names(text, is_erased))).collect();
        for (place, text) in shown {
            self.set_text(place, &text);
        }
    }

    /// Each with its place. None is empty.
    fn free_texts(&self) -> Vec<(u32, &str)> {
        let mut texts = Vec::new();
        // Such an export is about whatever was typed into the search.
        if self.is_export() && self.user.is_none_or(UserId::is_typed_name) {
            texts.push((ABOUT, self.about.as_str()));
        }
        for (place, change) in (ABOUT + 1..).zip(&self.changes) {
            let is_filter = self.is_export() && change.field == NoteExport::FILTER_FIELD;
            if is_filter || change.field == ticket::FIELD {
                texts.extend(change.after.as_deref().map(|text| (place, text)));
            }
        }
        texts.retain(|(_, text)| !text.is_empty());
        texts
    }

    fn set_text(&mut self, place: u32, text: &str) {
        if place == ABOUT {
            self.about = text.into();
        } else if let Some((_, change)) =
            (ABOUT + 1..).zip(&mut self.changes).find(|(other, _)| *other == place)
        {
            change.after = Some(text.into());
        }
    }
}

/// `text` without the names for which `is_erased` holds. An email address counts as its name.
pub(super) fn without_names(text: &str, is_erased: impl Fn(UserId) -> bool) -> String {
    let shown = |Part { before, word, after }| {
        [before, if is_name(word, &is_erased) { ERASED } else { word }, after]
    };
    parts(text).flat_map(shown).collect()
}

/// The words of `text`, as an erasure compares them.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    parts(text).map(|part| part.word)
}

fn is_name(word: &str, is_erased: impl Fn(UserId) -> bool) -> bool {
    typed_name::id_of(word).is_some_and(|name| is_erased(name) || is_erased(name.as_word()))
}

fn parts(text: &str) -> impl Iterator<Item = Part<'_>> {
    const QUOTES: [char; 3] = ['\'', '‘', '’'];
    text.split_inclusive(is_separator).map(|part| {
        let rest = part.trim_start_matches(QUOTES);
        let word =
            rest.trim_end_matches(|it| is_separator(it) || it == '.' || QUOTES.contains(&it));
        let word = word.strip_suffix("'s").or(word.strip_suffix("’s")).unwrap_or(word);
        Part {
            before: part.strip_suffix(rest).unwrap_or_default(),
            word,
            after: rest.strip_prefix(word).unwrap_or_default(),
        }
    })
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || "\",;:()[]<>/=!?“”".contains(letter)
}
