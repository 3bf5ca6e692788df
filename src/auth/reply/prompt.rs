//! The questions of logins, with the texts from the settings.

use std::sync::Arc;

use smol_str::{SmolStr, format_smolstr};
use watchword_base::output::fill;
use watchword_core::id::DeviceId;
use watchword_core::language::Language;
use watchword_core::login::attempt::Asker;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_delivery::letter::typed_address;

use crate::out_of_band::application;

/// One message of the settings, such as [`Settings::prompt_passcode`].
pub(crate) type PromptText = fn(&Settings, Language) -> Arc<str>;

/// The text `template` in the language of `user`, with its placeholders filled in.
pub(crate) fn prompt(
    state: &State,
    asker: Asker,
    user: Option<&User>,
    template: PromptText,
    values: &[(&str, &str)],
) -> SmolStr {
    let settings = state.settings();
    let language = user.map_or_else(|| settings.user_language(), |user| settings.language_of(user));
    let application = application(state, asker);
    let mut values = values.to_vec();
    values.push(("{application}", &application));
    let text = fill(&template(settings, language), &values);
    // The user types the answer after the space.
    format_smolstr!("{} ", text.trim_end())
}

/// The question for a token's passcode.
pub(crate) fn passcode_prompt(state: &State, asker: Asker, user: Option<&User>) -> SmolStr {
    let template = match user.is_some_and(|user| user.pin.is_some() && asker.takes_pin()) {
        true => Settings::prompt_passcode_pin,
        false => Settings::prompt_passcode,
    };
    let question = prompt(state, asker, user, template, &[]);
    let id = user.and_then(|user| state.user_id(&user.name));
    if id.is_some_and(|id| state.is_budget_spent(id)) && !matches!(asker, Asker::Trial(_)) {
        let two = prompt(state, asker, user, Settings::prompt_two_passcodes, &[]);
        return format_smolstr!("{two}{question}");
    }
    question
}

/// Tells a user who has only a passkey where to get a method that works here. It is a question, because
/// few clients show the text of a refusal, and because the user may have a recovery code.
pub(crate) fn no_passkey_prompt(state: &State, asker: Asker, user: &User) -> SmolStr {
    let (url, name) = (state.settings().app_url(), state.settings().portal_name());
    let portal = if url.is_empty() { &*name } else { typed_address(&url) };
    prompt(state, asker, Some(user), Settings::prompt_no_passkey, &[("{portal}", portal)])
}

/// The question for the passcode that was texted to `phone`.
pub(crate) fn text_prompt(
    state: &State,
    asker: Asker,
    user: Option<&User>,
    phone: DeviceId,
) -> SmolStr {
    let template = match user.is_some_and(|user| user.pin.is_some() && asker.takes_pin()) {
        true => Settings::prompt_text_pin,
        false => Settings::prompt_text,
    };
    let hint = state.device_for(asker, phone).and_then(|phone| Some(phone.phone()?.hint()));
    prompt(state, asker, user, template, &[("{to}", &*hint.unwrap_or_default())])
}
