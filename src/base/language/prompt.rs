//! Shows a node's prompt in the language of a page. The node writes it in the user's language, and the page
//! follows the browser.

use watchword_core::language::Language;
use watchword_core::settings::Words;

use super::Translation;

/// A built-in prompt at the start of a text.
struct Recognised<'a> {
    words: &'static Words,
    /// Each placeholder with its value.
    values: Vec<(&'static str, &'a str)>,
    rest: &'a str,
}

impl Translation {
    /// A prompt of one or more built-in sentences, in this language. An administrator's own text and a
    /// directory's stay as they are.
    pub fn say_prompt(&self, prompt: &str) -> String {
        let language = self.code.parse().unwrap_or(Language::ENGLISH);
        let mut sentences = Vec::new();
        let mut rest = prompt.trim();
        while !rest.is_empty() {
            let Some(found) = Recognised::longest(rest) else { return self.say(prompt.trim()) };
            let english = found.in_language(Language::ENGLISH);
            // The pages reword some prompts.
            let reworded = self.say(&english);
            sentences.push(if reworded == english {
                found.in_language(language)
            } else {
                reworded
            });
            rest = found.rest.trim_start();
        }
        sentences.join(" ")
    }
}

impl<'a> Recognised<'a> {
    fn longest(text: &'a str) -> Option<Self> {
        let candidates = Words::prompts().flat_map(|words| {
            Language::BUILT_IN.map(|language| Self::of(words, words.in_language(language), text))
        });
        // A placeholder could swallow the further words of a longer prompt.
        let swallowed = |it: &Self| it.values.iter().map(|(_, value)| value.len()).sum::<usize>();
        candidates.flatten().min_by_key(|it| (it.rest.len(), swallowed(it)))
    }

    fn of(words: &'static Words, template: &'static str, text: &'a str) -> Option<Self> {
        let mut parts = template.split(['{', '}']);
        let mut rest = text.strip_prefix(parts.next().filter(|start| !start.is_empty())?)?;
        let mut values = Vec::new();
        while let Some((name, behind)) = parts.next().zip(parts.next()) {
            let (value, after) =
                if behind.is_empty() { (rest, "") } else { rest.split_once(behind)? };
            values.push((name, value));
            rest = after;
        }
        Some(Self { words, values, rest })
    }

    fn in_language(&self, language: Language) -> String {
        let template = self.words.in_language(language).to_owned();
        self.values
            .iter()
            .fold(template, |text, (name, value)| text.replace(&format!("{{{name}}}"), value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompt_on_a_page_does_not_depend_on_the_users_language() {
        let filled = |template: &str| {
            let parts = template.split(['{', '}']).enumerate();
            parts.map(|(at, part)| if at % 2 == 0 { part } else { "…12" }).collect::<String>()
        };
        for page in Translation::all() {
            for words in Words::prompts() {
                let expected = page.say_prompt(&filled(words.english));
                for language in Language::BUILT_IN {
                    let prompt = filled(words.in_language(language));
                    assert_eq!(page.say_prompt(&prompt), expected, "{prompt}");
                }
            }
        }
        let english = Translation::or_english("en");
        let both = english
            .say_prompt("Warten Sie, bis sich Ihr Passcode ändert. Geben Sie Ihren Passcode ein: ");
        assert_eq!(
            both,
            format!("Wait until your passcode changes. {}", english.say("Enter your passcode:"))
        );
        assert_eq!(english.say_prompt("Ihr Acme-Code:"), "Ihr Acme-Code:");
    }
}
