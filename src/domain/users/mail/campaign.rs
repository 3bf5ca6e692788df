//! The words of a campaign's emails and printed letters.

use watchword_admin_kit::mail::Reader;
use watchword_admin_kit::mail::invitation::{
    BY_HAND, BY_HAND_IN_APP, CHOOSE_PASSWORD, REMINDER, SET_UP, SUBJECT, SUBJECT_BY, WHY,
    invitation_url,
};
use watchword_admin_kit::mail::reminder::OpenCode;
use watchword_api::PORTAL_PAGE;
use watchword_core::campaign::{Campaign, Goal};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::language::Language;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::letter::{Button, Letter, Phrase, Sentence, typed_address};

use super::method_name::kind_name;

const SUBJECT_ADD: Phrase = Phrase("Add a sign-in method by {day}");
const SUBJECT_CHANGE: Phrase = Phrase("Change your sign-in method by {day}");
const SUBJECT_OVERDUE: Phrase = Phrase("Your account {user} needs a new sign-in method");
const WHY_CHANGE: Phrase = Phrase(
    "{organisation} is changing how you sign in to your account {user}. Setting up the new method takes about two minutes.",
);
const WANTED: Phrase = Phrase("Set up");
const ENDED: Phrase = Phrase("Stops working");
const DEADLINE: Phrase = Phrase("Deadline");
const EITHER: Phrase = Phrase("{one} or {other}");
const ADDED_BEFORE: Phrase = Phrase("{method}, if added before {day}");
const SIGN_IN: Phrase = Phrase("You can also type the address {address} and sign in as usual.");
const SCAN: Phrase =
    Phrase("Scan this code with your phone's camera, and sign in with your password.");
const BY_HAND_ON_PAPER: Phrase = Phrase(
    "You can also type the address {address}, sign in, and enter the code {code}. It works until {until}. If you lose this letter, tell your help desk.",
);

/// How a letter reaches its reader.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Channel {
    Email,
    Paper,
}

/// What a campaign writes to one user.
pub(crate) struct CampaignLetter<'a> {
    pub(crate) campaign: CampaignId,
    pub(crate) user: UserId,
    /// `None`: the user signs in with what they have.
    pub(crate) code: Option<&'a OpenCode>,
    pub(crate) channel: Channel,
}

impl CampaignLetter<'_> {
    /// `None`: the campaign, the user or the public URL is gone.
    pub(crate) fn write(&self, state: &State, now: Timestamp) -> Option<Letter> {
        let campaign = state.campaign(self.campaign)?;
        let reader = Reader::of(state, self.user)?;
        let settings = state.settings();
        let mut letter = Letter::greeting(settings, reader.language, &reader.full_name);
        let day = letter.day(campaign.deadline);
        let organisation = settings.portal_name();
        let values =
            [("{user}", &*reader.username), ("{organisation}", &*organisation), ("{day}", &*day)];
        let mut subject = letter.say(subject(campaign, now), &values);
        if self.channel == Channel::Email && state.outreach(self.campaign, self.user).emails > 0 {
            subject = letter.say(REMINDER, &[("{subject}", &subject.text())]);
        }
        letter.about(&subject);
        let why = if campaign.goal == Goal::Enrol { WHY } else { WHY_CHANGE };
        letter.paragraph(letter.say(why, &values));
        for line in campaign.text.lines().filter(|line| !line.trim().is_empty()) {
            letter.paragraph(Sentence::new(line, &[]));
        }
        letter.facts(facts(&letter, reader.language, campaign));
        self.add_link(state, &mut letter, reader.language)?;
        letter.close();
        Some(letter)
    }

    fn add_link(&self, state: &State, letter: &mut Letter, language: Language) -> Option<()> {
        let site = state.settings().app_url();
        let address = typed_address(&site);
        let is_guest = self.code.is_some() && state.has_guest_code(self.user);
        let (url, by_hand) = match self.code {
            Some(code) => {
                let url = invitation_url(state.settings(), &code.text, true)?;
                let (phrase, address) = match self.channel {
                    // A guest cannot sign in yet, so the code comes first.
                    _ if is_guest => (BY_HAND_IN_APP, typed_address(url.split('#').next()?)),
                    Channel::Paper => (BY_HAND_ON_PAPER, address),
                    Channel::Email => (BY_HAND, address),
                };
                let until = letter.moment(code.expires);
                let values =
                    [("{address}", address), ("{code}", &**code.text), ("{until}", &*until)];
                let by_hand = letter.say(phrase, &values);
                (url, by_hand)
            }
            None if site.is_empty() => return None,
            None => {
                let url = format!("{}{PORTAL_PAGE}add", site.trim_end_matches('/'));
                (url, letter.say(SIGN_IN, &[("{address}", address)]))
            }
        };
        if is_guest {
            letter.paragraph(letter.say(CHOOSE_PASSWORD, &[]));
        } else if self.channel == Channel::Paper {
            letter.paragraph(letter.say(SCAN, &[]));
        }
        let label = SET_UP.in_language(language);
        letter.button(Button { label, as_text: url.clone(), url, is_alarm: false });
        match self.channel {
            Channel::Email => letter.small_print(by_hand),
            Channel::Paper => letter.paragraph(by_hand),
        }
        Some(())
    }
}

fn subject(campaign: &Campaign, now: Timestamp) -> Phrase {
    match campaign.goal {
        Goal::Enrol if campaign.deadline <= now => SUBJECT,
        _ if campaign.deadline <= now => SUBJECT_OVERDUE,
        Goal::Enrol => SUBJECT_BY,
        Goal::Add(_) => SUBJECT_ADD,
        Goal::Replace(_) | Goal::Retire { .. } => SUBJECT_CHANGE,
    }
}

fn facts(letter: &Letter, language: Language, campaign: &Campaign) -> Vec<(String, String)> {
    let either = |one: String, other: String| {
        letter.say(EITHER, &[("{one}", &one), ("{other}", &other)]).text()
    };
    let wanted = campaign.goal.wanted().iter().filter(|_| campaign.goal != Goal::Enrol);
    let wanted = wanted.map(|&kind| kind_name(language, kind).to_owned()).reduce(either);
    let ended = match campaign.goal {
        Goal::Enrol | Goal::Add(_) => None,
        Goal::Replace(kind) => {
            let values = [
                ("{method}", kind_name(language, kind)),
                ("{day}", &letter.moment(campaign.starts)),
            ];
            Some(letter.say(ADDED_BEFORE, &values).text())
        }
        Goal::Retire { retired, .. } => Some(kind_name(language, retired).to_owned()),
    };
    let facts =
        [(WANTED, wanted), (ENDED, ended), (DEADLINE, Some(letter.moment(campaign.deadline)))];
    facts
        .into_iter()
        .filter_map(|(name, value)| Some((letter.say(name, &[]).text(), value?)))
        .collect()
}
