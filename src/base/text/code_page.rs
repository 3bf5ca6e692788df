//! Code pages: guesses the encoding of a text that is not Unicode.

use std::borrow::Cow;

use encoding_rs::{
    BIG5, EUC_KR, Encoding, GBK, IBM866, ISO_8859_2, KOI8_U, MACINTOSH, SHIFT_JIS, UTF_8, UTF_16BE,
    UTF_16LE, WINDOWS_874, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1253, WINDOWS_1254,
    WINDOWS_1255, WINDOWS_1256, WINDOWS_1257, WINDOWS_1258, X_MAC_CYRILLIC,
};

/// The upper half of IBM850, which Windows' command line and "CSV (MS-DOS)" use for western
/// languages. The library has the encodings of browsers, and browsers never supported this one.
const IBM850: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤\
                      ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{ad}±‗¾¶§÷¸°¨·¹³²■\u{a0}";

/// How much a meaningless byte counts against a code page: more than a letter in an odd place.
const MEANINGLESS: usize = 4;

/// The possible code pages of a text, the most likely one first.
#[derive(Clone, Debug)]
pub struct CodePages {
    pages: Vec<Page>,
    /// The user has named the only code page.
    is_explicit: bool,
}

#[derive(Clone, Copy, Debug)]
enum Page {
    Web(&'static Encoding),
    Ibm850,
}

impl Default for CodePages {
    fn default() -> Self {
        Self::of_locale("")
    }
}

impl CodePages {
    /// The usual code pages for a locale such as `de_DE.UTF-8`.
    pub fn of_locale(locale: &str) -> Self {
        let language = locale.split(['_', '-', '.', '@']).next().unwrap_or_default();
        let pages: &[&'static Encoding] = match language {
            "be" | "bg" | "mk" | "ru" | "sr" | "uk" => {
                &[WINDOWS_1251, IBM866, KOI8_U, X_MAC_CYRILLIC]
            }
            "bs" | "cs" | "hr" | "hu" | "pl" | "ro" | "sk" | "sl" | "sq" => {
                &[WINDOWS_1250, ISO_8859_2]
            }
            "el" => &[WINDOWS_1253],
            "az" | "tr" => &[WINDOWS_1254],
            "he" => &[WINDOWS_1255],
            "ar" | "fa" | "ur" => &[WINDOWS_1256],
            "et" | "lt" | "lv" => &[WINDOWS_1257],
            "vi" => &[WINDOWS_1258],
            "th" => &[WINDOWS_874],
            "ja" => &[SHIFT_JIS],
            "ko" => &[EUC_KR],
            "zh" if locale.contains("TW") || locale.contains("HK") => &[BIG5],
            "zh" => &[GBK],
            _ => {
                let pages = vec![Page::Web(WINDOWS_1252), Page::Web(MACINTOSH), Page::Ibm850];
                return Self { pages, is_explicit: false };
            }
        };
        Self { pages: pages.iter().copied().map(Page::Web).collect(), is_explicit: false }
    }

    /// The code page with the name `label`; `None` if there is none.
    pub fn named(label: &str) -> Option<Self> {
        let page = match label.trim().to_ascii_lowercase().as_str() {
            "ibm850" | "cp850" | "850" => Page::Ibm850,
            label => Page::Web(Encoding::for_label(label.as_bytes())?),
        };
        Some(Self { pages: vec![page], is_explicit: true })
    }

    /// Prefers the code page that the document declares. The declaration may be wrong: some editors
    /// save a file in another encoding and do not change it.
    pub(super) fn prefer(&mut self, declared: Self) {
        let is_page = |page: &Page| match page {
            Page::Web(encoding) => ![UTF_8, UTF_16LE, UTF_16BE].contains(encoding),
            Page::Ibm850 => true,
        };
        if !self.is_explicit && declared.pages.iter().all(is_page) {
            self.pages = declared.pages;
        }
    }

    /// Whether `bytes` are UTF-8, perhaps with some damaged letters.
    pub(super) fn is_utf_8(&self, bytes: &[u8]) -> bool {
        if self.is_explicit {
            return false;
        }
        let (mut whole, mut damaged) = (0_usize, 0_usize);
        for chunk in bytes.utf8_chunks() {
            whole += chunk.valid().chars().filter(|letter| !letter.is_ascii()).count();
            damaged += usize::from(!chunk.invalid().is_empty());
        }
        whole > damaged || damaged == 0
    }

    /// Decodes `bytes` with the most likely code page. Returns the text and the name of the page.
    pub(super) fn decode<'a>(&self, bytes: &'a [u8]) -> (Cow<'a, str>, &'static str) {
        let read = self.pages.iter().map(|page| (page.decode(bytes), page.name()));
        // If several are equal, this takes the first one, which is generally more likely.
        let likeliest = read.min_by_key(|(text, _)| oddities(text));
        likeliest.unwrap_or_else(|| (String::from_utf8_lossy(bytes), UTF_8.name()))
    }
}

impl Page {
    fn decode(self, bytes: &[u8]) -> Cow<'_, str> {
        match self {
            Self::Web(encoding) => encoding.decode_without_bom_handling(bytes).0,
            Self::Ibm850 => {
                let letters: Vec<char> =
                    (0..128_u8).map(char::from).chain(IBM850.chars()).collect();
                let letter = |byte: &u8| letters.get(usize::from(*byte)).copied();
                bytes.iter().filter_map(letter).collect()
            }
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Web(encoding) => encoding.name(),
            Self::Ibm850 => "IBM850",
        }
    }
}

/// Counts what no user writes, such as signs and capitals in the middle of words. With a wrong code
/// page, `Müller` becomes `MŸller` or `M¸ller`.
fn oddities(text: &str) -> usize {
    let behind = text.chars().skip(1).chain([' ']);
    let before = std::iter::once(' ').chain(text.chars());
    let letters = before.zip(text.chars()).zip(behind).filter(|((_, it), _)| !it.is_ascii());
    letters.map(|((before, it), behind)| oddity(before, it, behind)).sum()
}

fn oddity(before: char, it: char, behind: char) -> usize {
    let is_odd = match it {
        '\u{80}'..='\u{9f}' | '\u{fffd}' => return MEANINGLESS,
        '’' => before.is_lowercase() && behind.is_lowercase(),
        '“' | '‘' | '„' | '‚' | '«' | '‹' | '¿' | '¡' => before.is_alphabetic(),
        // Unicode counts these separate accents as letters.
        '\u{2b0}'..='\u{2ff}' => true,
        _ if it.is_uppercase() => {
            before.is_lowercase() || before.is_alphabetic() && behind.is_lowercase()
        }
        _ => !it.is_alphabetic() && behind.is_alphabetic(),
    };
    usize::from(is_odd)
}
