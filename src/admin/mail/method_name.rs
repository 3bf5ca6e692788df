//! What a mail calls a method.

use watchword_core::factor::Factor;
use watchword_core::language::Language;
use watchword_delivery::letter::Phrase;

/// The labels that the nodes give a method that nobody has named. They are English.
const UNNAMED: [&str; 3] = ["authenticator", "security-key", "recovery codes"];

const APP: Phrase = ["Phone", "Smartphone", "Teléfono", "Téléphone"];
const PASSKEY: Phrase = ["Passkey", "Passkey", "Llave de acceso", "Clé d'accès"];
const TEXT: Phrase = ["Text message", "SMS", "Mensaje de texto", "SMS"];
const CALL: Phrase = ["Phone call", "Anruf", "Llamada", "Appel"];
const AUTHENTICATOR: Phrase = [
    "Authenticator app",
    "Authenticator-App",
    "Aplicación de autenticación",
    "Application d'authentification",
];
/// A token or an authenticator app with a name: a notice does not know which it was.
const CODE_SOURCE: Phrase =
    ["Verification codes", "Bestätigungscodes", "Códigos de verificación", "Codes de vérification"];
const RECOVERY: Phrase =
    ["Recovery codes", "Notfallcodes", "Códigos de recuperación", "Codes de secours"];
const QUESTIONS: Phrase =
    ["Security questions", "Sicherheitsfragen", "Preguntas de seguridad", "Questions de sécurité"];

/// Its kind and its own name, such as "Phone (Android)". `factor` is `None` if nobody knows it any more.
pub(crate) fn method_name(language: Language, factor: Option<Factor>, label: &str) -> String {
    let named = Factor::ALL.into_iter().find(|factor| factor.name() == label);
    let is_unnamed = named.is_some() || UNNAMED.contains(&label);
    let by_label = named.or((label == "recovery codes").then_some(Factor::Recovery));
    let kind = language.pick(match factor.or(by_label) {
        None => return label.to_owned(),
        Some(Factor::App) => APP,
        Some(Factor::Passkey) => PASSKEY,
        Some(Factor::Text) => TEXT,
        Some(Factor::Call) => CALL,
        Some(Factor::Totp) if is_unnamed => AUTHENTICATOR,
        Some(Factor::Totp | Factor::Hotp) => CODE_SOURCE,
        Some(Factor::Recovery) => RECOVERY,
        Some(Factor::Questions) => QUESTIONS,
    });
    if is_unnamed || label == kind { kind.to_owned() } else { format!("{kind} ({label})") }
}

/// A name for an SMS. One letter that the GSM alphabet lacks would halve the room of the whole text.
pub(super) fn for_sms(name: &str) -> String {
    name.replace('…', "...").replace('ó', "o").replace('í', "i")
}
