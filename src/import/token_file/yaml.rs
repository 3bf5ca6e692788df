//! Reads the records of a YAML list one by one, in bounded memory.
//!
//! No export uses aliases, so they are refused rather than expanded.

use std::cell::Cell;

use saphyr_parser::{Event, Parser, ScalarStyle, ScanError, Span};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::value::shown;
use super::{TokenFileError, unusable};

/// The most letters that the parser gets for one record. It may hold all of them as tokens before it
/// yields an event, so only a limit on its input bounds its memory.
const RECORD_LETTERS_MAX: usize = 65_536;
const DEPTH_MAX: usize = 8;

/// An item of a list.
pub(super) struct Record<'a> {
    /// The key above the list; empty if the document itself is the list.
    pub(super) list: &'a str,
    pub(super) line: usize,
    pub(super) value: Value,
}

impl Record<'_> {
    /// A record that lacks a required field may end a file that was cut short.
    pub(super) fn parse<T: DeserializeOwned>(self) -> Result<T, TokenFileError> {
        let line = self.line;
        serde_json::from_value(self.value).map_err(|error| {
            let error = shown(&error.to_string());
            unusable(format!("the record on line {line} is truncated or malformed: {error}"))
        })
    }
}

type Visit<'a> = dyn FnMut(Record<'_>) -> Result<(), TokenFileError> + 'a;

/// Calls `visit` with each record of `text`, which is a list or a mapping of lists.
pub(super) fn for_each(
    text: &str,
    mut visit: impl FnMut(Record<'_>) -> Result<(), TokenFileError>,
) -> Result<(), TokenFileError> {
    // The parser takes NUL for the end of the text.
    if text.contains('\0') {
        return Err(unusable("the file is corrupt: it contains NUL bytes"));
    }
    let letters = Cell::new(0);
    let input = text.chars().take_while(|_| {
        letters.set(letters.get() + 1);
        letters.get() <= RECORD_LETTERS_MAX
    });
    let mut reader = Reader { events: Parser::new_from_iter(input), letters: &letters, line: 1 };
    loop {
        match reader.next()? {
            Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd => {}
            Event::StreamEnd => return Ok(()),
            Event::SequenceStart(..) => reader.list("", &mut visit)?,
            Event::MappingStart(..) => reader.lists(&mut visit)?,
            _ => return Err(reader.fault("expected a list")),
        }
    }
}

struct Reader<'a, I> {
    events: I,
    /// The letters that the parser has taken since the last record.
    letters: &'a Cell<usize>,
    /// The line of the latest event.
    line: usize,
}

impl<'e, I: Iterator<Item = Result<(Event<'e>, Span), ScanError>>> Reader<'_, I> {
    fn lists(&mut self, visit: &mut Visit<'_>) -> Result<(), TokenFileError> {
        while let Some(name) = self.key()? {
            match self.next()? {
                Event::SequenceStart(..) => self.list(&name, visit)?,
                _ => return Err(self.fault("expected a list")),
            }
        }
        Ok(())
    }

    fn list(&mut self, list: &str, visit: &mut Visit<'_>) -> Result<(), TokenFileError> {
        loop {
            let event = self.next()?;
            if matches!(event, Event::SequenceEnd) {
                return Ok(());
            }
            let line = self.line;
            visit(Record { list, line, value: self.value(event, 0)? })?;
            self.letters.set(0);
        }
    }

    /// The value that begins with `event`.
    fn value(&mut self, event: Event<'e>, depth: usize) -> Result<Value, TokenFileError> {
        match event {
            _ if depth > DEPTH_MAX => Err(self.fault("nesting is too deep")),
            Event::Scalar(text, ScalarStyle::Plain, ..) => Ok(plain(&text)),
            Event::Scalar(text, ..) => Ok(Value::String(text.into_owned())),
            Event::SequenceStart(..) => {
                let mut items = Vec::new();
                loop {
                    match self.next()? {
                        Event::SequenceEnd => return Ok(Value::Array(items)),
                        event => items.push(self.value(event, depth + 1)?),
                    }
                }
            }
            Event::MappingStart(..) => {
                let mut fields = Map::new();
                while let Some(name) = self.key()? {
                    let event = self.next()?;
                    if fields.insert(name, self.value(event, depth + 1)?).is_some() {
                        return Err(self.fault("duplicate field"));
                    }
                }
                Ok(Value::Object(fields))
            }
            _ => Err(self.fault("expected a value")),
        }
    }

    /// The next key of a mapping; `None` at its end.
    fn key(&mut self) -> Result<Option<String>, TokenFileError> {
        match self.next()? {
            Event::MappingEnd => Ok(None),
            Event::Scalar(name, ..) => Ok(Some(name.into_owned())),
            _ => Err(self.fault("expected a field name")),
        }
    }

    fn next(&mut self) -> Result<Event<'e>, TokenFileError> {
        let next = self.events.next();
        if self.letters.get() > RECORD_LETTERS_MAX {
            return Err(self.fault("a record is too long"));
        }
        match next {
            Some(Ok((event, span))) => {
                self.line = span.start.line();
                match event {
                    Event::Alias(_) => Err(self.fault("aliases are not supported")),
                    event => Ok(event),
                }
            }
            Some(Err(error)) => {
                self.line = error.marker().line();
                Err(self.fault(error.info()))
            }
            None => Err(self.fault("unexpected end of file")),
        }
    }

    fn fault(&self, reason: &str) -> TokenFileError {
        unusable(format!("invalid YAML on line {}: {reason}", self.line))
    }
}

/// A scalar without quotes. The programs quote every text that looks like one of these values.
fn plain(text: &str) -> Value {
    match (text, text.parse::<i64>()) {
        ("" | "~" | "null", _) => Value::Null,
        ("true" | "True" | "TRUE", _) => Value::Bool(true),
        ("false" | "False" | "FALSE", _) => Value::Bool(false),
        // A serial number such as 0089 has no quotes.
        (_, Ok(number)) if number.to_string() == text => Value::from(number),
        _ => Value::from(text),
    }
}
