//! The prompts in calls: an administrator's recording, or a built-in one.
//!
//! The built-in recordings were made of the words beside them, at 8,000 samples a second:
//! `espeak-ng -v en-us -s 150 --stdout WORDS | sox -t wav - -t ul -r 8000 -c 1 FILE`.

use bytes::Bytes;
use data_encoding::BASE64;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use watchword_core::language::Language;
use watchword_core::recording::{Prompt, PromptKey};
use watchword_core::state::State;

/// Speech in G.711 µ-law, 8,000 bytes a second. Empty by default.
#[derive(Clone, Default)]
pub struct Sound(Bytes);

/// A built-in prompt in one language.
struct BuiltIn {
    sound: &'static [u8],
    words: &'static str,
}

macro_rules! built_in {
    ($($prompt:ident, $file:literal, $english:literal, $german:literal;)*) => {
        /// The English and the German version.
        fn built_in(prompt: Prompt) -> [BuiltIn; 2] {
            match prompt {
                $(Prompt::$prompt => [
                    BuiltIn { sound: include_bytes!(concat!("en/", $file, ".ulaw")), words: $english },
                    BuiltIn { sound: include_bytes!(concat!("de/", $file, ".ulaw")), words: $german },
                ],)*
            }
        }
    };
}

built_in! {
    Greeting, "greeting",
        "Somebody is logging in as you. If it is you, press the hash key. If not, press zero and the hash key.",
        "Jemand meldet sich als Sie an. Sind Sie es, drücken Sie die Rautetaste. Wenn nicht, drücken Sie die Null und die Rautetaste.";
    GreetingPin, "greeting_pin",
        "Somebody is logging in as you. If it is you, enter your PIN and the hash key. If not, zero and hash. To change your PIN, \
         press star before hash.",
        "Jemand meldet sich als Sie an. Sind Sie es, geben Sie Ihre PIN und Raute ein. Wenn nicht, Null und Raute. Um die PIN zu \
         ändern, drücken Sie vor Raute den Stern.";
    Again, "again",
        "That was wrong. Please try again.",
        "Das war falsch. Bitte versuchen Sie es noch einmal.";
    Approved, "approved",
        "Thank you. You are being let in.",
        "Danke. Sie werden angemeldet.";
    Refused, "refused",
        "Nobody was let in. Good-bye.",
        "Niemand wurde angemeldet. Auf Wiederhören.";
    ConfirmFraud, "confirm_fraud",
        "If somebody else is logging in as you, press one and the hash key. Then nobody can log in as you until your \
         administrator has looked at it.",
        "Meldet sich jemand anderes als Sie an, drücken Sie die Eins und die Rautetaste. Dann kann sich niemand mehr als Sie \
         anmelden, bis Ihr Administrator es sich angesehen hat.";
    Fraud, "fraud",
        "This was reported. Nobody was let in.",
        "Dies wurde gemeldet. Niemand wurde angemeldet.";
    NewPin, "new_pin",
        "Please choose a new PIN. Enter it, and press the hash key.",
        "Bitte wählen Sie eine neue PIN. Geben Sie sie ein und drücken Sie die Rautetaste.";
    NewPinAgain, "new_pin_again",
        "Enter the new PIN once more, and press the hash key.",
        "Geben Sie die neue PIN noch einmal ein und drücken Sie die Rautetaste.";
    UnfitPin, "unfit_pin",
        "This PIN cannot be taken. Enter another one, and press the hash key.",
        "Diese PIN geht nicht. Geben Sie eine andere ein und drücken Sie die Rautetaste.";
}

impl Sound {
    /// Returns the recording of `prompt` in `language`. Without one, returns the built-in prompt:
    /// in German, or else in English.
    pub fn of(state: &State, (language, prompt): PromptKey) -> Self {
        Self(match state.recording((language, prompt)) {
            Some(recording) => Bytes::from_owner(recording.clone()),
            None => Bytes::from_static(built_in_prompt(language, prompt).sound),
        })
    }

    /// The bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}

/// Returns the TwiML for the same prompt as [`Sound::of`]. The provider downloads recordings from
/// addresses below `url`.
pub fn twiml(state: &State, (language, prompt): PromptKey, url: &str) -> String {
    if state.recording((language, prompt)).is_some() {
        return format!("<Play>{url}/{language}/{}</Play>", prompt.name());
    }
    let accent = if language == Language::GERMAN { "de-DE" } else { "en-US" };
    format!("<Say language=\"{accent}\">{}</Say>", built_in_prompt(language, prompt).words)
}

fn built_in_prompt(language: Language, prompt: Prompt) -> BuiltIn {
    let [english, german] = built_in(prompt);
    if language == Language::GERMAN { german } else { english }
}

impl Serialize for Sound {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&BASE64.encode_display(&self.0))
    }
}

impl<'de> Deserialize<'de> for Sound {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = BASE64.decode(text.as_bytes()).map_err(serde::de::Error::custom)?;
        Ok(Self(bytes.into()))
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::limits::RECORDING_BYTES_MAX;

    use super::*;

    #[test]
    fn everything_can_be_said_in_each_language() {
        for prompt in Prompt::ALL {
            for BuiltIn { sound, words } in built_in(prompt) {
                let length = sound.len();
                assert!((8_000..RECORDING_BYTES_MAX).contains(&length), "{words}: {length}");
            }
        }
    }
}
