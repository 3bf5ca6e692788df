//! Reads text files of users, as Windows, macOS, spreadsheets and older programs save them.
//!
//! All such files go through one reader. It finds out the encoding and accepts all line ends. If a
//! file is not Unicode, the reader guesses the code page and says which one it took. [`sent`] reads
//! the short texts in requests of gateways.

mod code_page;

use std::borrow::Cow;
use std::cmp::Ordering;
use std::io::{self, Read};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

use code_page::{Decoder, Page};

pub use code_page::CodePages;

/// How many bytes are read at once.
const CHUNK_BYTES: usize = 65_536;
/// How much of a file decides on its encoding, from the first letter that is not ASCII.
const SAMPLE_BYTES: u64 = 4 * 1024 * 1024;
/// The length of the longest byte order mark.
const MARK_BYTES: usize = 3;

/// The lines of a text file, without their ends.
///
/// ASCII is the same in every encoding except UTF-16, so ASCII lines are returned at once. When the
/// first other letter comes, the reader looks some megabytes ahead and decides on the encoding. It
/// never holds more than that and one line.
pub struct Lines<R> {
    input: R,
    pages: CodePages,
    /// The decoded text. The part before `at` was already returned.
    text: String,
    at: usize,
    has_begun: bool,
    has_ended: bool,
    /// `None` while the encoding is open.
    decoder: Option<Decoder>,
    is_cut: bool,
    code_page: Option<&'static str>,
    line_bytes_max: usize,
    /// How many lines were returned.
    count: u64,
}

impl<R: Read> Lines<R> {
    /// Reads `input`. If it is not Unicode, its encoding is one of `pages`.
    pub fn new(input: R, pages: CodePages) -> Self {
        Self {
            input,
            pages,
            text: String::new(),
            at: 0,
            has_begun: false,
            has_ended: false,
            decoder: None,
            is_cut: false,
            code_page: None,
            line_bytes_max: usize::MAX,
            count: 0,
        }
    }

    /// Makes a line of more than `bytes` an error, which comes before the line is read to its end.
    #[must_use]
    pub fn with_line_limit(self, bytes: usize) -> Self {
        Self { line_bytes_max: bytes, ..self }
    }

    /// The code page that the reader has guessed, if the text is not Unicode. Valid after the last
    /// line.
    pub fn code_page(&self) -> Option<&'static str> {
        self.code_page
    }

    /// Whether the last line has no end, as in a file that was cut off. Valid after the last line.
    pub fn is_cut(&self) -> bool {
        self.is_cut
    }

    /// Returns the next line. CR, LF and CR LF end a line.
    ///
    /// # Errors
    /// When the input cannot be read, or the line exceeds the limit.
    pub fn next_line(&mut self) -> io::Result<Option<String>> {
        let mut searched = 0;
        loop {
            let rest = self.text.get(self.at..).unwrap_or_default();
            let end = rest.get(searched..).and_then(|rest| rest.find(['\r', '\n']));
            let end = end.map(|end| end + searched);
            if end.unwrap_or(rest.len()) > self.line_bytes_max {
                let (number, limit) = (self.count + 1, self.line_bytes_max);
                let reason = format!("line {number} exceeds the limit of {limit} bytes");
                return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
            }
            if let Some((line, behind)) = end.and_then(|end| rest.split_at_checked(end)) {
                // The LF of a CR LF may not have been read yet.
                if behind != "\r" || self.has_ended {
                    let ending = if behind.starts_with("\r\n") { 2 } else { 1 };
                    let line = line.to_owned();
                    self.at += line.len() + ending;
                    self.count += 1;
                    return Ok(Some(line));
                }
            }
            if self.has_ended {
                let line = rest.to_owned();
                self.is_cut |= !line.is_empty();
                self.at = self.text.len();
                return Ok(Some(line).filter(|line| !line.is_empty()));
            }
            searched = end.unwrap_or(rest.len());
            self.fill()?;
        }
    }

    /// Returns all remaining lines, each ended by LF.
    ///
    /// # Errors
    /// When the input cannot be read.
    pub fn rest(&mut self) -> io::Result<String> {
        let mut text = String::new();
        while let Some(line) = self.next_line()? {
            text += &line;
            text.push('\n');
        }
        Ok(text)
    }

    /// Reads and decodes more of the input.
    fn fill(&mut self) -> io::Result<()> {
        self.text.drain(..self.at);
        self.at = 0;
        let mut bytes = Vec::new();
        let mut chunk = vec![0; CHUNK_BYTES];
        // The first line is needed to find out the encoding.
        let mut has_first_line = self.has_begun;
        let bytes_min = if self.has_begun { 1 } else { MARK_BYTES };
        while !self.has_ended && (!has_first_line || bytes.len() < bytes_min) {
            let length = self.input.read(&mut chunk)?;
            self.has_ended = length == 0;
            // Only the new bytes are searched: a whole file may be one line.
            let new = chunk.get(..length).unwrap_or_default();
            bytes.extend_from_slice(new);
            has_first_line |= first_line(new).len() < length || bytes.len() > self.line_bytes_max;
        }
        if !self.has_begun {
            self.decoder = self.begin(&mut bytes).map(|encoding| Page::Web(encoding).decoder());
        }
        if self.decoder.is_none() && !bytes.is_ascii() {
            self.decoder = Some(self.guess(&mut bytes)?.decoder());
        }
        match &mut self.decoder {
            Some(decoder) => decoder.decode(&bytes, self.has_ended, &mut self.text),
            None => self.text.extend(bytes.into_iter().map(char::from)),
        }
        Ok(())
    }

    /// Examines the beginning of the file, and removes the byte order mark. Returns the encoding if
    /// that settles it.
    fn begin(&mut self, bytes: &mut Vec<u8>) -> Option<&'static Encoding> {
        self.has_begun = true;
        if let Some((encoding, length)) = Encoding::for_bom(bytes) {
            bytes.drain(..length);
            return Some(encoding);
        }
        let line = first_line(bytes);
        if let Some(pages) = declared(line) {
            self.pages.prefer(pages);
        }
        utf_16_without_mark(line)
    }

    /// Extends `bytes` to a sample of the file, and guesses its encoding.
    fn guess(&mut self, bytes: &mut Vec<u8>) -> io::Result<Page> {
        // The guess for a letter depends on the letters next to it.
        bytes.splice(..0, std::mem::take(&mut self.text).into_bytes());
        if !self.has_ended {
            let length = self.input.by_ref().take(SAMPLE_BYTES).read_to_end(bytes)?;
            self.has_ended = (length as u64) < SAMPLE_BYTES;
        }
        // Half a letter at the end of the sample would count as damage.
        let end = bytes.iter().rposition(u8::is_ascii).filter(|_| !self.has_ended);
        let sample = end.and_then(|end| bytes.get(..=end)).unwrap_or(bytes.as_slice());
        if self.pages.is_utf_8(sample) {
            return Ok(Page::Web(UTF_8));
        }
        let page = self.pages.likeliest(sample);
        self.code_page = Some(page.name());
        Ok(page)
    }
}

/// Decodes `bytes` if the encoding is certain: UTF-8, or UTF-16 with a byte order mark. Use this
/// for secrets, where a guess could be wrong.
pub fn certain(bytes: &[u8]) -> Option<String> {
    match Encoding::for_bom(bytes) {
        Some((encoding, length)) => encoding
            .decode_without_bom_handling_and_without_replacement(bytes.get(length..)?)
            .map(String::from),
        // Half of the bytes of UTF-16 are NUL, if it is English.
        None => {
            let text = std::str::from_utf8(bytes).ok();
            text.filter(|text| !text.contains('\0')).map(str::to_owned)
        }
    }
}

/// Decodes `bytes` in the encoding that their sender has declared, such as `ISO-8859-1`. `None` if
/// there is no such encoding, or the bytes are not in it.
pub fn labelled(bytes: &[u8], label: &str) -> Option<String> {
    let encoding = Encoding::for_label(label.as_bytes())?;
    encoding.decode_without_bom_handling_and_without_replacement(bytes).map(String::from)
}

/// Decodes a text in a gateway's request: UTF-8, or else Latin-1 in the variant of Windows.
pub fn sent(bytes: &[u8]) -> Cow<'_, str> {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => WINDOWS_1252.decode_without_bom_handling(bytes).0,
    }
}

/// Returns `text` with LF as the only line end, and without byte order mark.
pub fn with_plain_ends(text: &str) -> String {
    text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

fn first_line(bytes: &[u8]) -> &[u8] {
    bytes.split(|byte| matches!(byte, b'\r' | b'\n')).next().unwrap_or_default()
}

/// Text contains no NUL, so a NUL is half of a UTF-16 letter.
fn utf_16_without_mark(bytes: &[u8]) -> Option<&'static Encoding> {
    let (pairs, _) = bytes.as_chunks::<2>();
    let upper = pairs.iter().filter(|[upper, _]| *upper == 0).count();
    let lower = pairs.iter().filter(|[_, lower]| *lower == 0).count();
    match upper.cmp(&lower) {
        Ordering::Greater => Some(UTF_16BE),
        Ordering::Less => Some(UTF_16LE),
        Ordering::Equal => None,
    }
}

/// The encoding that an XML document declares.
fn declared(bytes: &[u8]) -> Option<CodePages> {
    let text = bytes.strip_prefix(b"<?xml")?.split(|byte| *byte == b'>').next()?;
    let (_, value) = std::str::from_utf8(text).ok()?.split_once("encoding")?;
    CodePages::named(value.split(['"', '\'']).nth(1)?)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Returns one byte at a time.
    struct Slow<'a>(&'a [u8]);

    impl Read for Slow<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let length = buffer.len().min(1);
            self.0.read(&mut buffer[..length])
        }
    }

    fn read(bytes: &[u8], locale: &str) -> (Vec<String>, Option<&'static str>) {
        let pages = CodePages::of_locale(locale);
        let mut lines = Lines::new(bytes, pages.clone());
        let all: Vec<_> = std::iter::from_fn(|| lines.next_line().expect("reads")).collect();
        let mut slow = Lines::new(Slow(bytes), pages);
        let slowly: Vec<_> = std::iter::from_fn(|| slow.next_line().expect("reads")).collect();
        assert_eq!(all, slowly);
        (all, lines.code_page())
    }

    fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn unicode_is_read_however_it_is_written() {
        let text = "name\r\nMüller\r\n李\r\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            utf_16(text, u16::to_le_bytes),
            utf_16(text, u16::to_be_bytes),
            utf_16(&marked, u16::to_le_bytes),
            utf_16(&marked, u16::to_be_bytes),
        ] {
            let expected = ["name", "Müller", "李"].map(str::to_owned).to_vec();
            assert_eq!(read(&bytes, "de_DE"), (expected, None), "{bytes:?}");
        }
    }

    #[test]
    fn lines_end_where_an_editor_ends_them() {
        let (lines, _) = read(b"one\rtwo\nthree\r\n\r\n\n\rlast", "");
        assert_eq!(lines, ["one", "two", "three", "", "", "", "last"]);
        assert_eq!(read(b"one\r", "").0, ["one"]);
        assert_eq!(read(b"", "").0, Vec::<String>::new());
        for (text, is_cut) in [("a\r\nb", true), ("a\r\nb\r\n", false), ("a\r", false), ("", false)]
        {
            let mut lines = Lines::new(text.as_bytes(), CodePages::default());
            lines.rest().expect("reads");
            assert_eq!(lines.is_cut(), is_cut, "{text:?}");
        }
        assert_eq!(with_plain_ends("\u{feff}a\r\nb\rc\n"), "a\nb\nc\n");
    }

    #[test]
    fn other_text_is_read_by_the_code_page_of_the_language() {
        for (bytes, locale, text, page) in [
            (&b"J\xf6rg M\xfcller"[..], "de_DE.UTF-8", "Jörg Müller", "windows-1252"),
            (b"J\x9arg M\x9fller, Jos\x8e", "de_DE", "Jörg Müller, José", "macintosh"),
            (b"J\x94rg M\x81ller, Ren\x82", "C", "Jörg Müller, René", "IBM850"),
            (b"\x93Bob\x94 O\x92Brien \x96 5 \x80", "", "“Bob” O’Brien – 5 €", "windows-1252"),
            (b"Wa\xb3\xeasa", "pl_PL", "Wałęsa", "windows-1250"),
            (b"\xc8\xe2\xe0\xed", "ru_RU", "Иван", "windows-1251"),
            (b"\x88\xa2\xa0\xad", "ru_RU", "Иван", "IBM866"),
            (b"\x8e\x52\x93\x63", "ja_JP", "山田", "Shift_JIS"),
        ] {
            assert_eq!(read(bytes, locale), (vec![text.to_owned()], Some(page)));
        }
    }

    #[test]
    fn a_damaged_letter_does_not_make_all_others_wrong() {
        let (lines, page) = read("Müller\nJörg\nRenée\n".as_bytes(), "");
        assert_eq!((lines.len(), page), (3, None));
        let bytes = ["Müller\nJörg\n".as_bytes(), b"M\xfcller\n"].concat();
        let (lines, page) = read(&bytes, "de");
        assert_eq!(
            (lines, page),
            (vec!["Müller".into(), "Jörg".into(), "M\u{fffd}ller".into()], None)
        );
    }

    #[test]
    fn what_a_document_or_a_person_says_goes_before_the_language() {
        let bytes = b"<?xml version=\"1.0\" encoding='windows-1250'?><a>Wa\xb3\xeasa</a>";
        let (lines, page) = read(bytes, "de");
        assert!(lines[0].ends_with("<a>Wałęsa</a>"), "{lines:?}");
        assert_eq!(page, Some("windows-1250"));
        let told = CodePages::named("windows-1251").expect("known");
        assert_eq!(Lines::new(&b"\xc8\xe2\xe0\xed"[..], told).rest().expect("reads"), "Иван\n");
    }

    #[test]
    fn a_file_of_one_line_is_read_in_one_pass() {
        // A reader that searches the whole line again after each read does not finish this.
        let line = "x".repeat(1_000_000);
        let mut lines = Lines::new(Slow(line.as_bytes()), CodePages::default());
        assert_eq!(lines.next_line().expect("reads"), Some(line));
    }

    #[test]
    #[ignore = "slow"]
    fn a_large_file_is_not_held_whole_in_any_encoding() {
        let line = "Müller ".repeat(99);
        let text = format!("{line}\n");
        for unit in [
            text.as_bytes().to_vec(),
            utf_16(&text, u16::to_le_bytes),
            WINDOWS_1252.encode(&text).0.into_owned(),
        ] {
            let count = 5_000_000 / unit.len();
            let bytes = unit.repeat(count);
            let pages = CodePages::of_locale("tr");
            let mut lines = Lines::new(bytes.as_slice(), pages);
            for number in 0..count {
                assert_eq!(lines.next_line().expect("reads").as_ref(), Some(&line));
                assert!(number > 0 || !lines.input.is_empty(), "read to the end at once");
            }
            assert_eq!(lines.next_line().expect("reads"), None);
        }
    }

    #[test]
    fn an_endless_line_is_refused() {
        for (start, number) in [("", 1), ("0123456789\r\n", 2)] {
            let input = start.as_bytes().chain(io::repeat(b'x'));
            let mut lines = Lines::new(input, CodePages::default()).with_line_limit(10);
            let error = lines.rest().expect_err("too long").to_string();
            assert_eq!(error, format!("line {number} exceeds the limit of 10 bytes"));
        }
    }

    #[test]
    fn secrets_are_not_guessed() {
        assert_eq!(certain(b"\xef\xbb\xbfs\xc3\xa9same").as_deref(), Some("sésame"));
        let marked = utf_16("\u{feff}sésame", u16::to_le_bytes);
        assert_eq!(certain(&marked).as_deref(), Some("sésame"));
        assert_eq!(certain(b"s\xe9same"), None);
        assert_eq!(certain(&utf_16("sesame", u16::to_le_bytes)), None, "no mark tells what it is");
    }

    #[test]
    fn what_gateways_send_is_unicode_or_latin_1() {
        for (bytes, text) in [
            ("müller".as_bytes(), "müller"),
            (b"m\xfcller", "müller"),
            (b"5 \x80", "5 €"),
            (b"", ""),
        ] {
            assert_eq!(sent(bytes), text);
        }
    }

    proptest! {
        #[test]
        fn any_bytes_are_read(bytes in any::<Vec<u8>>(), locale in "[a-z]{2}") {
            read(&bytes, &locale);
            sent(&bytes);
        }
    }
}
