//! Turns the texts of a person's entry, and the rule that matches, into a report for the state.
//!
//! Only a person without a usable name is passed over. Any other field that cannot be read is left
//! out, and a remark says so.

use std::sync::Arc;

use watchword_base::output::plain;
use watchword_base::weighted_list::by_preference;
use watchword_core::group::GroupOrigin;
use watchword_core::language::Language;
use watchword_core::limits::{DN_BYTES_MAX, SOURCE_PHONES_MAX, TEXT_BYTES_MAX, USER_NAMES_MAX};
use watchword_core::settings::Settings;
use watchword_core::sync::{Presence, SourcePerson, SyncRule, SyncSource};
use watchword_core::user::attribute::Attributes;
use watchword_core::user::device::{Contact, Phone};
use watchword_core::user::name_index::FullName;
use watchword_core::user::{Method, Profile};
use watchword_directory::DirectoryPerson;

use super::phone::read_phone;

/// How much of an unreadable value a remark quotes, in bytes.
const QUOTED_BYTES_MAX: usize = 64;

/// The report about `entry`. Somebody whom a rule excludes is gone, and the report names that rule.
pub(crate) fn describe(
    source: &SyncSource,
    settings: &Settings,
    entry: &DirectoryPerson,
) -> SourcePerson {
    let rule = entry.rule.and_then(|place| source.rules.get(place)).filter(|rule| !rule.excludes);
    let mut remarks = Vec::new();
    let names = match source.chosen_username(entry.id) {
        Some(chosen) => vec![chosen.clone()],
        None => names(&entry.names, &mut remarks),
    };
    let presence = match rule {
        None => Presence::Gone,
        Some(_) if entry.is_disabled => Presence::Disabled,
        Some(_) if names.is_empty() => Presence::Unreadable,
        Some(_) => Presence::Active,
    };
    let profile = Profile {
        full_name: clip(plain(&entry.full_name).trim(), TEXT_BYTES_MAX).into(),
        mail: mail(&entry.mail, &mut remarks),
        groups: rule.map(|rule| rule.groups.clone()).unwrap_or_default(),
        language: language(&entry.language).or(rule.and_then(|rule| rule.language)),
        valid_until: entry.valid_until,
        attributes: attributes(entry, &mut remarks).into(),
    };
    let phones = rule.filter(|_| presence == Presence::Active).and_then(|rule| {
        let country = match &*source.country {
            "" => settings.country_of_groups(&rule.groups),
            country => country.to_owned(),
        };
        phones(entry, rule, &country, &mut remarks)
    });
    SourcePerson {
        dn: clip(&entry.dn, DN_BYTES_MAX).into(),
        rule: entry.rule.and_then(|place| u8::try_from(place).ok()),
        names,
        profile,
        member_of: entry.member_of.clone(),
        phones,
        method: rule.and_then(|rule| rule.method),
        invites: rule.is_some_and(|rule| rule.invites),
        remark: clip(&remarks.join("; "), DN_BYTES_MAX).into(),
        ..SourcePerson::new(entry.id, presence)
    }
}

/// A group of a directory, with texts that the state accepts. One odd name must not fail a run.
pub(super) fn describe_group(found: GroupOrigin) -> GroupOrigin {
    let name: Arc<str> = match clip(&plain(&found.name), TEXT_BYTES_MAX) {
        name if name.trim().is_empty() => found.object.to_string().into(),
        name => name.into(),
    };
    let dn: Arc<str> = clip(&plain(&found.dn), DN_BYTES_MAX).into();
    GroupOrigin { name, dn, ..found }
}

/// The names that can be used. There are none if the first cannot, because others would see another.
fn names(written: &[String], remarks: &mut Vec<String>) -> Vec<FullName> {
    if written.is_empty() {
        remarks.push("the entry has no username".to_owned());
    }
    let mut names = Vec::new();
    for text in written.iter().take(USER_NAMES_MAX) {
        match FullName::canonical(text) {
            Ok(name) if names.contains(&name) => {}
            Ok(name) => names.push(name),
            Err(error) => {
                remarks.push(format!("invalid username {}: {error}", quoted(text)));
                if names.is_empty() {
                    break;
                }
            }
        }
    }
    names
}

/// The address becomes a name of the user, so a word such as `none` must not pass for one.
fn mail(written: &str, remarks: &mut Vec<String>) -> Arc<str> {
    let address = plain(written);
    let address = address.trim();
    let has_shape = address.split_once('@').is_some_and(|(mailbox, domain)| {
        !mailbox.is_empty() && !domain.is_empty() && !domain.contains('@')
    });
    if has_shape && address.len() <= TEXT_BYTES_MAX && !address.contains(char::is_whitespace) {
        return address.into();
    }
    if !address.is_empty() {
        remarks.push(format!("{} is not a valid email address", quoted(address)));
    }
    Arc::default()
}

/// The attributes that can be stored whole.
fn attributes(entry: &DirectoryPerson, remarks: &mut Vec<String>) -> Attributes {
    let (usable, errors) = Attributes::with_usable(entry.attributes.iter().cloned());
    remarks.extend_from_slice(&entry.remarks);
    remarks.extend(errors.iter().map(ToString::to_string));
    usable
}

/// The preferred language of a list such as `de-CH, en;q=0.8` (RFC 2798 section 2.7).
fn language(written: &str) -> Option<Language> {
    let first = by_preference(written).first()?.split(|c: char| !c.is_alphabetic()).next()?;
    first.to_ascii_lowercase().parse().ok()
}

/// The phones that can be read. `None` if there are only others: a typing error must not take a
/// person's only phone away.
fn phones(
    entry: &DirectoryPerson,
    rule: &SyncRule,
    country: &str,
    remarks: &mut Vec<String>,
) -> Option<Vec<Phone>> {
    let contact = if rule.method == Some(Method::Call) { Contact::Call } else { Contact::Text };
    let (mut phones, mut has_unreadable) = (Vec::<Phone>::new(), false);
    let written = entry.phones.iter().filter(|(_, text)| !text.trim().is_empty());
    for (attribute, text) in written.take(SOURCE_PHONES_MAX) {
        match read_phone(text, country, contact) {
            Ok(phone) if phones.iter().any(|other| other.number == phone.number) => {}
            Ok(phone) => phones.push(phone),
            Err(error) => {
                has_unreadable = true;
                remarks.push(format!("{} in {attribute} {error}", quoted(text)));
            }
        }
    }
    (!phones.is_empty() || !has_unreadable).then_some(phones)
}

fn quoted(text: &str) -> String {
    format!("{:?}", clip(text, QUOTED_BYTES_MAX))
}

/// As many whole characters of `text` as fit into `bytes`.
fn clip(text: &str, bytes: usize) -> &str {
    (0..=bytes.min(text.len())).rev().find_map(|end| text.get(..end)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use watchword_core::id::{ClientId, ObjectId, SourceId};
    use watchword_core::sync::SourceKind;

    use super::*;

    fn described(change: impl FnOnce(&mut DirectoryPerson)) -> SourcePerson {
        let rule = SyncRule { language: Some(Language::GERMAN), ..SyncRule::default() };
        let source = SyncSource::new("corp".into(), SourceKind::Scim { client: ClientId([1; 16]) });
        let rules = [rule, SyncRule { excludes: true, ..SyncRule::default() }].into();
        let source = SyncSource { rules, country: "DE".into(), ..source };
        let mut entry = DirectoryPerson {
            id: ObjectId([1; 16]),
            dn: "cn=Ann,dc=corp".to_owned(),
            names: ["Ann", "CORP\\Ann", "ann@corp.example"].map(str::to_owned).into(),
            full_name: "Ann Smith".to_owned(),
            mail: "a.smith@example.org".to_owned(),
            language: String::new(),
            attributes: Vec::new(),
            remarks: Vec::new(),
            phones: Vec::new(),
            is_disabled: false,
            valid_until: None,
            password_changed: Default::default(),
            rule: Some(0),
            member_of: Vec::new(),
        };
        change(&mut entry);
        describe(&source, &Settings::default(), &entry)
    }

    #[test]
    fn somebody_whom_the_first_rule_excludes_is_gone() {
        let person = described(|it| it.rule = Some(1));
        assert_eq!((person.presence, person.rule), (Presence::Gone, Some(1)));
    }

    #[test]
    fn any_name_of_a_group_becomes_one_that_the_state_accepts() {
        let object = ObjectId([2; 16]);
        let name_of = |name: &str| {
            let (source, name, dn) = (SourceId([1; 16]), name.into(), Arc::default());
            describe_group(GroupOrigin { source, object, name, dn, is_missing: false }).name
        };
        assert_eq!(&*name_of("VPN\nUsers"), "VPN Users");
        assert_eq!(name_of(&"x".repeat(1_000)).len(), TEXT_BYTES_MAX);
        assert_eq!(*name_of("\0"), object.to_string());
    }

    #[test]
    fn a_long_name_in_any_script_is_cut_between_two_letters() {
        let person = described(|it| it.full_name = format!(" \u{202e}{}\n", "王".repeat(100)));
        assert_eq!(*person.profile.full_name, "王".repeat(85));
        assert_eq!((person.presence, &*person.remark), (Presence::Active, ""));
    }

    #[test]
    fn only_a_bad_first_name_makes_an_entry_unreadable_and_it_hides_no_leaver() {
        let further = described(|it| it.names[2] = "a\0@corp.example".to_owned());
        assert_eq!((further.presence, further.names.len()), (Presence::Active, 2));
        assert!(further.remark.starts_with("invalid username"), "{}", further.remark);
        assert_eq!(described(|it| it.names[0] = "a\0".to_owned()).presence, Presence::Unreadable);
        assert_eq!(&*described(|it| it.names.clear()).remark, "the entry has no username");
        let disabled = described(|it| (it.names, it.is_disabled) = (Vec::new(), true));
        assert_eq!(disabled.presence, Presence::Disabled);
    }

    #[test]
    fn what_is_no_mail_address_is_left_out() {
        for written in ["none", "@example.org", "a@example.org; b@example.org"] {
            let person = described(|it| it.mail = written.to_owned());
            assert_eq!((person.presence, &*person.profile.mail), (Presence::Active, ""));
            assert_eq!(*person.remark, format!("{written:?} is not a valid email address"));
        }
    }

    #[test]
    fn the_language_of_the_entry_comes_before_that_of_the_rule() {
        for (written, expected) in
            [("EN-us, fr;q=0.8", "en"), ("fr_CH", "fr"), ("", "de"), ("eng", "de")]
        {
            let person = described(|it| it.language = written.to_owned());
            assert_eq!(person.profile.language, expected.parse().ok(), "{written:?}");
        }
    }

    #[test]
    fn an_unreadable_number_takes_no_phone_away_and_an_empty_attribute_does() {
        let phones = |texts: &[&str]| {
            let texts = texts.iter().map(|&text| ("mobile".to_owned(), text.to_owned()));
            let person = described(|it| it.phones = texts.collect());
            (person.phones.map(|phones| phones.len()), person.remark.to_string())
        };
        let remark = "\"n/a\" in mobile is not a valid phone number".to_owned();
        assert_eq!(phones(&["n/a"]), (None, remark.clone()));
        assert_eq!(phones(&["n/a", "0171 2345678", "+491712345678"]), (Some(1), remark));
        assert_eq!(phones(&[" "]), (Some(0), String::new()));
    }
}
