//! The built-in messages are whole in each language, and fit the ways by which they go out.

use watchword_core::language::Language;
use watchword_core::settings::{Kind, Setting, Words, table};

/// The letters of the GSM alphabet (3GPP TS 23.038 section 6.2.1) besides those of ASCII.
const GSM: &str = "£¥èéùìòÇØøÅåÆæßÉ¤¡ÄÖÑÜ§¿äöñüà";

fn messages() -> impl Iterator<Item = (&'static str, &'static Words)> {
    table().filter_map(|row| match &row.kind {
        Kind::Message(words) => Some((row.key, words)),
        _ => None,
    })
}

fn placeholders(text: &str) -> Vec<&str> {
    let mut names: Vec<_> = text.split('{').skip(1).filter_map(|it| it.split('}').next()).collect();
    names.sort_unstable();
    names
}

fn is_gsm(text: &str) -> bool {
    text.chars().all(|letter| letter.is_ascii() || GSM.contains(letter))
}

#[test]
fn every_message_is_there_in_each_language() {
    for (key, words) in messages() {
        for language in Language::BUILT_IN {
            let text = words.in_language(language);
            assert_eq!(text == words.english, language == Language::ENGLISH, "{key}.{language}");
            assert_eq!(placeholders(text), placeholders(words.english), "{key}.{language}");
            // An administrator can start from it.
            Setting::parse(&format!("{key}.{language}"), text).expect(key);
        }
    }
}

#[test]
fn a_prompt_fits_into_one_attribute_and_into_latin_1() {
    for (key, words) in messages().filter(|(key, _)| key.starts_with("prompt.")) {
        for text in Language::BUILT_IN.map(|language| words.in_language(language)) {
            // Many clients show only the first Reply-Message, and their fonts know little else.
            assert!(text.len() < 200 && text.chars().all(|it| it <= 'ÿ'), "{key}: {text}");
        }
    }
}

#[test]
fn a_passcode_takes_one_sms_and_a_notice_needs_no_unicode() {
    let is_mail = |key: &str| ["notify.fraud_message", "notify.enrol_message"].contains(&key);
    for (key, words) in messages() {
        for text in Language::BUILT_IN.map(|language| words.in_language(language)) {
            if key.starts_with("text.") {
                let text = text.replace("{passcode}", "123456");
                let text = text.replace("{application}", &"x".repeat(24));
                assert!(text.chars().count() <= if is_gsm(&text) { 160 } else { 70 }, "{text}");
            }
            assert!(!key.starts_with("notify.") || is_mail(key) || is_gsm(text), "{key}: {text}");
        }
    }
}
