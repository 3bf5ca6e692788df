//! The words of invitations and reminders, and where their links lead.

use watchword_api::PORTAL_PAGE;
use watchword_auth::APP_PAGE;
use watchword_core::id::UserId;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::User;
use watchword_core::user::device::PhoneOrigin;
use watchword_core::user::reminder::Grace;
use watchword_delivery::Message;
use watchword_delivery::letter::{Button, Letter, Phrase, Sentence, typed_address};

use super::Reader;

/// Applications that an invitation names.
const APPLICATIONS_MAX: usize = 3;
pub const SUBJECT: Phrase = Phrase("Set up two-step verification for {organisation}");
pub const SUBJECT_BY: Phrase = Phrase("Set up two-step verification by {day}");
const SUBJECT_FURTHER: Phrase = Phrase("Add a sign-in method to your account {user}");
const SUBJECT_PHONE: Phrase = Phrase("Set up your new phone for your account {user}");
pub const REMINDER: Phrase = Phrase("Reminder: {subject}");
pub const WHY: Phrase = Phrase(
    "{organisation} protects your account {user} with a second step when you sign in, such as a tap on your phone. Setting it up takes about two minutes.",
);
const WHY_BY: Phrase = Phrase(
    "From {day}, signing in to {application} as {user} takes a second step, such as a tap on your phone. Setting it up takes about two minutes.",
);
const WHY_FURTHER: Phrase = Phrase(
    "Your help desk has invited you to add a sign-in method to your account {user}. This takes about two minutes.",
);
const WHY_PHONE: Phrase = Phrase(
    "Your help desk has invited you to set up a new phone for your account {user}. After that, your old phone can no longer approve sign-ins.",
);
pub const CHOOSE_PASSWORD: Phrase = Phrase("You will choose your password first.");
const ON_THE_PHONE: Phrase = Phrase("Open this email on the phone that you want to use.");
pub const SET_UP: Phrase = Phrase("Set it up");
pub const BY_HAND: Phrase = Phrase(
    "The link opens {address}. You can also type that address, sign in, and enter the code {code}. The link and the code work until {until}.",
);
pub const BY_HAND_IN_APP: Phrase = Phrase(
    "The link opens {address}. You can also type that address on your phone, and enter the code {code}. It works once, until {until}.",
);

/// Why somebody is invited.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    FirstMethod,
    Reminder,
    FurtherMethod,
    NewPhone,
}

impl Occasion {
    /// Whether the link for `user` opens the portal, and not the app.
    pub fn leads_to_portal(self, state: &State, user: Option<&User>) -> bool {
        let Some(user) = user else {
            return self != Self::NewPhone || state.settings().invitation_needs_password() != 0;
        };
        state.invites_only_to_portal(user)
            || (self != Self::NewPhone && state.portal_obstacle(user).is_none())
    }
}

/// What an invitation says.
pub struct InvitationLetter<'a> {
    pub occasion: Occasion,
    pub code: &'a str,
    pub expires: Timestamp,
    pub grace: Option<Grace>,
    /// If not, its link leads to the app.
    pub leads_to_portal: bool,
    pub chooses_password: bool,
}

/// The mail with the code of a valid invitation. `None`: the user or the invitation is gone.
pub fn invitation_mail(
    state: &State,
    id: UserId,
    code: &str,
    is_reminder: bool,
    now: Timestamp,
) -> Option<Message> {
    let (user, invitation) = (state.user(id)?, state.activations().of_user(id, now)?);
    let has_own = state
        .devices_of(user)
        .any(|(_, it)| it.is_everyday() && it.origin != Some(PhoneOrigin::Source));
    let occasion = match invitation.replaces {
        Some(_) => Occasion::NewPhone,
        None if is_reminder => Occasion::Reminder,
        None if has_own => Occasion::FurtherMethod,
        None => Occasion::FirstMethod,
    };
    let invitation = InvitationLetter {
        occasion,
        code,
        expires: invitation.expires,
        grace: state.grace_of(user, now),
        leads_to_portal: occasion.leads_to_portal(state, Some(user.as_ref())),
        chooses_password: invitation.chooses_password,
    };
    let letter = invitation.write(state.settings(), &Reader::of(state, id)?);
    Some(letter.to(user.profile.mail.clone()))
}

/// The link with the code of an invitation. `None`: the settings do not say where the nodes are.
pub fn invitation_url(settings: &Settings, code: &str, to_portal: bool) -> Option<String> {
    let url = settings.app_url();
    let site = url.trim_end_matches('/');
    // A browser never sends the part after the number sign to a server, so no proxy logs it.
    (!site.is_empty()).then(|| match to_portal {
        true => format!("{site}{PORTAL_PAGE}invitation#{code}"),
        false => format!("{site}{APP_PAGE}#{code}"),
    })
}

impl InvitationLetter<'_> {
    pub fn write(&self, settings: &Settings, reader: &Reader) -> Letter {
        let language = reader.language;
        let url = invitation_url(settings, self.code, self.leads_to_portal).unwrap_or_default();
        let until = Letter::new(settings, language).moment(self.expires);
        let link = [("{url}", &*url), ("{until}", &*until)];
        let own = settings.own_message("app.invitation_message", language);
        let own = || own.as_ref().map(|text| Sentence::new(text, &link));
        if let Some(letter) = Letter::of_own_text(settings, language, own()) {
            return letter;
        }

        let mut letter = Letter::greeting(settings, language, &reader.full_name);
        let (subject, why) = self.beginning(&letter, settings, reader);
        letter.about(&subject);
        letter.paragraph(own().unwrap_or(why));
        if self.chooses_password {
            letter.paragraph(letter.say(CHOOSE_PASSWORD, &[]));
        }
        if !self.leads_to_portal && own().is_none() {
            letter.paragraph(letter.say(ON_THE_PHONE, &[]));
        }
        let as_text = match own() {
            Some(_) => String::new(),
            None => Sentence::new(&settings.app_invitation_message(language), &link).text(),
        };
        let label = SET_UP.in_language(language);
        letter.button(Button { label, url: url.clone(), as_text, is_alarm: false });
        let site = settings.app_url();
        let (by_hand, address) = match self.leads_to_portal && !self.chooses_password {
            true => (BY_HAND, typed_address(&site)),
            false => (BY_HAND_IN_APP, typed_address(url.split('#').next().unwrap_or_default())),
        };
        let values = [("{address}", address), ("{code}", self.code), ("{until}", &*until)];
        letter.small_print(letter.say(by_hand, &values));
        letter.close();
        letter
    }

    /// The subject, and why the reader should act.
    fn beginning(
        &self,
        letter: &Letter,
        settings: &Settings,
        reader: &Reader,
    ) -> (Sentence, Sentence) {
        let (subject, why) = match (self.occasion, &self.grace) {
            (Occasion::NewPhone, _) => (SUBJECT_PHONE, WHY_PHONE),
            (Occasion::FurtherMethod, _) => (SUBJECT_FURTHER, WHY_FURTHER),
            (Occasion::FirstMethod | Occasion::Reminder, Some(_)) => (SUBJECT_BY, WHY_BY),
            (Occasion::FirstMethod | Occasion::Reminder, None) => (SUBJECT, WHY),
        };
        let day = self.grace.as_ref().map(|grace| letter.day(grace.until)).unwrap_or_default();
        let applications = self.grace.iter().flat_map(|grace| &grace.applications);
        let applications: Vec<_> = applications.take(APPLICATIONS_MAX).map(|it| &**it).collect();
        let (applications, organisation) = (applications.join(", "), settings.portal_name());
        let values = [
            ("{user}", &*reader.username),
            ("{organisation}", &*organisation),
            ("{day}", &*day),
            ("{application}", &*applications),
        ];
        let mut subject = letter.say(subject, &values);
        if self.occasion == Occasion::Reminder {
            subject = letter.say(REMINDER, &[("{subject}", &subject.text())]);
        }
        (subject, letter.say(why, &values))
    }
}

/// How long an invitation lasts for which nobody has chosen a time, in milliseconds.
pub fn usual_ms(state: &State) -> u64 {
    (state.settings().invitation_days() * DAY_MS).min(*state.invitation_ms().end())
}
