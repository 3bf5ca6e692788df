//! One file of an export, decoded to text.

use watchword_base::text::Lines;
use zeroize::Zeroizing;

use super::{NamedFile, Source, TokenFileError, TokenFileOptions, unusable};
use crate::pskc::RoundBudget;

/// As much of a file's name as messages show.
const NAME_LETTERS_MAX: usize = 200;

/// A file as the readers get it.
pub(super) struct Input<'a> {
    pub(super) file: NamedFile<'a>,
    pub(super) options: &'a TokenFileOptions<'a>,
    /// All files of an export share it.
    pub(super) rounds: &'a RoundBudget,
    pub(super) source: Source,
    /// Every line ends with LF, also the last one.
    pub(super) text: Zeroizing<String>,
    /// Whether the last line had no end in the file.
    pub(super) is_open_ended: bool,
    pub(super) code_page: Option<&'static str>,
}

impl<'a> Input<'a> {
    pub(super) fn new(
        file: NamedFile<'a>,
        options: &'a TokenFileOptions<'a>,
        rounds: &'a RoundBudget,
    ) -> Result<Self, TokenFileError> {
        let mut lines = Lines::new(file.bytes, options.pages.clone());
        let text = Zeroizing::new(lines.rest().map_err(|error| unusable(error.to_string()))?);
        let (is_open_ended, code_page) = (lines.is_cut(), lines.code_page());
        Ok(Self {
            file,
            options,
            rounds,
            source: Source::of(&text),
            text,
            is_open_ended,
            code_page,
        })
    }

    /// The text, unless some of it could not be decoded. A damaged name might be another user's.
    pub(super) fn undamaged(&self) -> Result<&str, TokenFileError> {
        match self.text.lines().position(|line| line.contains('\u{fffd}')) {
            Some(index) => Err(unusable(format!(
                "line {} contains an invalid character; copy the original file again",
                index + 1
            ))),
            None => Ok(self.text.as_str()),
        }
    }

    /// The undamaged text of a format in which every line has an end.
    pub(super) fn whole(&self) -> Result<&str, TokenFileError> {
        if self.is_open_ended {
            return Err(unusable(
                "the file appears to be truncated (no final line break); copy it again, or add \
                 a line break if the last line is complete",
            ));
        }
        self.undamaged()
    }

    /// The parts of the file's path, the last one first.
    pub(super) fn path(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.file.name.rsplit(['/', '\\']).filter(|part| !matches!(*part, "" | "."))
    }

    pub(super) fn shown_name(&self) -> String {
        self.file.name.chars().take(NAME_LETTERS_MAX).collect()
    }
}

/// The lines of `text` that are not blank, trimmed, with their numbers.
pub(super) fn numbered(text: &str) -> impl Iterator<Item = (u64, &str)> {
    (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty())
}

/// The error for a file that is certain to be incomplete.
pub(super) fn cut_short() -> TokenFileError {
    unusable("the file is truncated; copy or export it again")
}
