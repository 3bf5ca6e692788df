//! The prompts in calls: an administrator's recording, or a built-in one.
//!
//! The built-in recordings were made of the words beside them, at 8,000 samples a second:
//! `espeak-ng -v en-us -s 150 --stdout WORDS | sox -t wav - -t ul -r 8000 -c 1 FILE`. The other voices are
//! `de`, `es` and `fr-fr`. The last two spell capitals out, so they got "pin" for "PIN".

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
    ($($prompt:ident, $file:literal, $english:literal, $german:literal, $spanish:literal, $french:literal;)*) => {
        /// The versions in the order of [`Language::BUILT_IN`].
        fn built_in(prompt: Prompt) -> [BuiltIn; 4] {
            match prompt {
                $(Prompt::$prompt => [
                    BuiltIn { sound: include_bytes!(concat!("en/", $file, ".ulaw")), words: $english },
                    BuiltIn { sound: include_bytes!(concat!("de/", $file, ".ulaw")), words: $german },
                    BuiltIn { sound: include_bytes!(concat!("es/", $file, ".ulaw")), words: $spanish },
                    BuiltIn { sound: include_bytes!(concat!("fr/", $file, ".ulaw")), words: $french },
                ],)*
            }
        }
    };
}

built_in! {
    Greeting, "greeting",
        "Someone is signing in to your account. If this is you, press the hash key. If not, press zero, then the hash key.",
        "Jemand meldet sich bei Ihrem Konto an. Wenn Sie das sind, drücken Sie die Rautetaste. Wenn nicht, drücken Sie Null und Raute.",
        "Alguien está iniciando sesión en su cuenta. Si es usted, pulse almohadilla. Si no, pulse cero y almohadilla.",
        "Quelqu'un se connecte à votre compte. Si c'est vous, appuyez sur dièse. Sinon, appuyez sur zéro, puis dièse.";
    GreetingPin, "greeting_pin",
        "To sign in, enter your PIN, then press hash. If this is not you, press zero, then hash. To change your PIN, press star before hash.",
        "Zum Anmelden geben Sie Ihre PIN und Raute ein. Wenn Sie das nicht sind, Null und Raute. Um die PIN zu ändern, drücken Sie Stern vor Raute.",
        "Para acceder, marque su PIN y almohadilla. Si no es usted, cero y almohadilla. Para cambiar el PIN, pulse asterisco antes de almohadilla.",
        "Pour vous connecter, tapez votre code PIN, puis dièse. Si ce n'est pas vous, zéro, puis dièse. Pour changer de code, tapez étoile avant dièse.";
    Again, "again",
        "That was not correct. Please try again.",
        "Das war falsch. Bitte versuchen Sie es noch einmal.",
        "No es correcto. Vuelva a intentarlo.",
        "Ce n'est pas correct. Veuillez réessayer.";
    Approved, "approved",
        "Thank you. Your sign-in is approved.",
        "Danke. Sie werden angemeldet.",
        "Gracias. Se ha aprobado el inicio de sesión.",
        "Merci. Votre connexion est approuvée.";
    Refused, "refused",
        "The sign-in was denied. Goodbye.",
        "Die Anmeldung wurde abgelehnt. Auf Wiederhören.",
        "Se ha denegado el inicio de sesión. Adiós.",
        "La connexion a été refusée. Au revoir.";
    ConfirmFraud, "confirm_fraud",
        "To report that someone else is signing in, press one, then the hash key. Your account will be blocked until your help desk has checked it.",
        "Um zu melden, dass sich jemand anderes anmeldet, drücken Sie Eins und Raute. Ihr Konto wird dann gesperrt, bis der Helpdesk es geprüft hat.",
        "Para denunciar que es otra persona, pulse uno y almohadilla. Su cuenta se bloqueará hasta que la revise el servicio de asistencia.",
        "Pour signaler qu'une autre personne se connecte, appuyez sur un, puis dièse. Votre compte sera bloqué jusqu'à sa vérification par votre assistance.";
    Fraud, "fraud",
        "Thank you for your report. The sign-in was denied.",
        "Danke für Ihre Meldung. Die Anmeldung wurde abgelehnt.",
        "Gracias por avisar. Se ha denegado el inicio de sesión.",
        "Merci de votre signalement. La connexion a été refusée.";
    NewPin, "new_pin",
        "Please choose a new PIN. Enter it, and press the hash key.",
        "Bitte wählen Sie eine neue PIN. Geben Sie sie ein und drücken Sie die Rautetaste.",
        "Elija un PIN nuevo. Márquelo y pulse almohadilla.",
        "Choisissez un nouveau code PIN. Tapez-le, puis appuyez sur dièse.";
    NewPinAgain, "new_pin_again",
        "Enter the new PIN again, then press the hash key.",
        "Geben Sie die neue PIN noch einmal ein und drücken Sie die Rautetaste.",
        "Vuelva a marcar el nuevo PIN y pulse almohadilla.",
        "Tapez de nouveau le code PIN, puis appuyez sur dièse.";
    UnfitPin, "unfit_pin",
        "You cannot use this PIN. Enter a different one, then press the hash key.",
        "Diese PIN können Sie nicht verwenden. Geben Sie eine andere ein und drücken Sie die Rautetaste.",
        "No puede usar este PIN. Marque otro y pulse almohadilla.",
        "Vous ne pouvez pas utiliser ce code PIN. Tapez-en un autre, puis appuyez sur dièse.";
}

impl Sound {
    /// Returns the recording of `prompt` in `language`. Without one, returns the built-in prompt:
    /// in English, if there is none in this language.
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
    let accent = language.pick(["en-US", "de-DE", "es-ES", "fr-FR"]);
    format!("<Say language=\"{accent}\">{}</Say>", built_in_prompt(language, prompt).words)
}

fn built_in_prompt(language: Language, prompt: Prompt) -> BuiltIn {
    language.pick(built_in(prompt))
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
