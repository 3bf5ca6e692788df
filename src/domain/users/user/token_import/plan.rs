//! Goes through a file on a copy of the state, and says what becomes of each entry.

use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::caller::entry_size::fitting;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{
    self as api, Country, DeviceKind, DeviceSpec, EntryOutcome, EntryReport, TokenImport, TokenRow,
};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::user::import::Fingerprint;
use watchword_core::{Command, Refusal, State};
use watchword_import::token_file::{Entry, Item, Omission, Owner, Source, TokenFile, TokenState};

use super::Changes;
use super::token::{file_token, makers_token};
use crate::user::import_row::{is_about_row, rehearse};

/// Hashing thousands of PINs takes minutes, so the first plan of an import does without.
#[derive(Default)]
pub(super) struct PinHashing<'a> {
    /// Whether PINs in the clear are hashed.
    pub(super) is_done: bool,
    /// The hashes that are known to be those of the empty PIN.
    pub(super) empty: BTreeSet<&'a str>,
}

/// What an import would do.
#[derive(Default)]
pub(super) struct Plan {
    pub(super) entries: Vec<EntryReport>,
    pub changes: Changes,
    /// How many of the changes only use up the time steps until now.
    pub(super) step_changes: usize,
    /// The realms in the file.
    pub(super) realms: Vec<String>,
    /// Whether changes have placeholders for the hashes of PINs.
    pub(super) lacks_hashes: bool,
    /// The users who get a method.
    pub(super) owners: BTreeSet<UserId>,
    /// The users who get a PIN.
    pub(super) pins: BTreeSet<UserId>,
}

pub(super) struct Planner<'a> {
    pub(super) caller: &'a Caller,
    pub(super) file: &'a TokenFile,
    pub(super) import: &'a TokenImport,
    pub(super) hashing: PinHashing<'a>,
    pub(super) country: Option<Country>,
    /// The state after the entries so far.
    pub(super) state: State,
    pub(super) plan: Plan,
    /// The devices in that state that have come from files.
    pub(super) imported: BTreeMap<Fingerprint, DeviceId>,
    /// The places of the entries that have added devices.
    pub(super) added: BTreeMap<DeviceId, &'a str>,
    /// The latest token of each owner. `None`: the owner does not have it here.
    pub(super) tokens: BTreeMap<&'a str, Option<Fingerprint>>,
    /// The realms in which each name occurs.
    realms: BTreeMap<String, BTreeSet<&'a str>>,
    /// The names in the file that lead to each user.
    names: BTreeMap<UserId, BTreeSet<String>>,
}

impl<'a> Planner<'a> {
    pub(super) fn new(
        caller: &'a Caller,
        state: &State,
        file: &'a TokenFile,
        import: &'a TokenImport,
        hashing: PinHashing<'a>,
    ) -> Result<Self> {
        let country = import.country.as_deref().map(str::parse::<Country>).transpose();
        let country = country.map_err(|error| AdminError::field("country", error.to_string()))?;
        let marks = state.devices().filter_map(|(id, it)| Some((it.imported.as_ref()?, id)));
        let mut realms = BTreeMap::<_, BTreeSet<_>>::new();
        for owner in file.users() {
            realms.entry(owner.name.to_lowercase()).or_default().extend(owner.realm.as_deref());
        }
        let all: BTreeSet<&str> = realms.values().flatten().copied().collect();
        if let Some(realm) = &import.realm
            && !all.iter().any(|one| one.eq_ignore_ascii_case(realm))
        {
            let known = if all.is_empty() { "none".to_owned() } else { api::listed(&all, "and") };
            let reason =
                format!("realm {realm:?} not found in the file; available realms: {known}");
            return Err(AdminError::field("realm", reason));
        }
        let mut names = BTreeMap::<_, BTreeSet<_>>::new();
        for owner in file.users().filter(|owner| other_realm(import, owner).is_none()) {
            if let Ok((user, _)) = find_user(state, &owner.name) {
                names.entry(user).or_default().insert(spelling(file, &owner.name));
            }
        }
        Ok(Self {
            names,
            caller,
            file,
            import,
            hashing,
            country,
            state: state.clone(),
            plan: Plan { realms: all.into_iter().map(str::to_owned).collect(), ..Plan::default() },
            imported: marks.map(|(mark, id)| (mark.fingerprint, id)).collect(),
            added: BTreeMap::new(),
            tokens: BTreeMap::new(),
            realms,
        })
    }

    pub(super) fn plan(mut self) -> Result<Plan> {
        let file = self.file;
        for entry in &file.entries {
            let mut report = EntryReport {
                place: entry.place.clone(),
                serial: Some(self.serial_of(entry).to_owned()).filter(|it| !it.is_empty()),
                owner: entry.owner.as_ref().map(|owner| owner.name.clone()),
                description: entry.item.as_ref().map(describe).unwrap_or_default(),
                outcome: EntryOutcome::LeftOut,
                remarks: Vec::new(),
                has_short_key: false,
                revive_as: None,
            };
            match self.plan_entry(entry, &mut report) {
                Ok(()) => {}
                // What is switched off does not come along anyway, so it stops nothing.
                Err(error) if is_about_row(&error) && is_off(entry) => {
                    report.remarks = vec![switched_off(entry), error.to_string()];
                }
                Err(error) if is_about_row(&error) => {
                    (report.outcome, report.remarks) = (EntryOutcome::Bad, vec![error.to_string()]);
                }
                Err(error) => return Err(error),
            }
            if report.outcome == EntryOutcome::Added {
                report.remarks.extend(entry.losses.iter().cloned());
            }
            self.plan.entries.push(report);
        }
        for user in file.disabled_users.iter().filter(|it| other_realm(self.import, it).is_none()) {
            self.plan_disabled_user(user)?;
        }
        Ok(self.plan)
    }

    fn plan_entry(&mut self, entry: &'a Entry, report: &mut EntryReport) -> Result<()> {
        if let Some(realm) = entry.owner.as_ref().and_then(|it| other_realm(self.import, it)) {
            report.remarks.push(format!("the user is in realm {realm}"));
            return Ok(());
        }
        match &entry.item {
            Ok(Item::Token(spec)) if self.file.source.is_from_maker() && !is_off(entry) => {
                self.plan_makers_token(entry, spec, report)
            }
            Ok(Item::Token(spec)) => self.plan_token(entry, spec, report),
            Ok(Item::Phone(number)) => self.plan_phone(entry, number, report),
            Ok(Item::ScratchCodes(codes)) => self.plan_codes(entry, codes, report),
            Err(Omission::Unsupported(why)) => {
                report.remarks.push(why.clone());
                Ok(())
            }
            Err(Omission::Invalid(why)) => Err(AdminError::invalid(why.clone())),
        }
    }

    fn plan_makers_token(
        &mut self,
        entry: &Entry,
        spec: &DeviceSpec,
        report: &mut EntryReport,
    ) -> Result<()> {
        let device = DeviceSpec { revive: self.is_named(report), ..spec.clone() };
        let row = TokenRow { username: report.owner.clone(), device };
        report.has_short_key = file_token(self.caller, spec.clone())?.mark.has_short_key;
        report.outcome =
            match makers_token(self.caller, &self.state, row, self.import.allow_short_keys) {
                Err(AdminError::Refused(Refusal::SerialTaken(_))) => EntryOutcome::Exists,
                Err(AdminError::Refused(Refusal::TokenKeyRevoked)) => {
                    note_barred(report);
                    EntryOutcome::LeftOut
                }
                command => {
                    let command = command?;
                    let owner = self.owner(entry)?;
                    self.change(command)?;
                    self.plan.owners.extend(owner);
                    EntryOutcome::Added
                }
            };
        Ok(())
    }

    /// Adds a change for the present entry, if the caller may make it and the state takes it.
    pub(super) fn change(&mut self, command: Command) -> Result<()> {
        self.caller.check(&self.state, &command)?;
        let command = fitting(&self.state, command)?;
        let command = rehearse(&mut self.state, command)?;
        self.plan.changes.push((self.plan.entries.len(), command));
        Ok(())
    }

    /// Whether the administrator has named the entry or its owner, to have it in spite of any revocation.
    pub(super) fn is_named(&self, report: &EntryReport) -> bool {
        [&report.serial, &report.owner]
            .into_iter()
            .flatten()
            .any(|it| self.import.revive.contains(it))
    }

    /// The user whom an entry names.
    pub(super) fn owner(&self, entry: &Entry) -> Result<Option<UserId>> {
        entry.owner.as_ref().map(|owner| self.user(&owner.name)).transpose()
    }

    /// The user who has `name` in the file.
    pub(super) fn user(&self, name: &str) -> Result<UserId> {
        if let Some(realms) = self.realms.get(&name.to_lowercase()).filter(|it| it.len() > 1)
            && self.import.realm.is_none()
        {
            let realms = api::listed(realms, "and");
            return Err(AdminError::invalid(format!(
                "user {name:?} exists in realms {realms}; select one realm"
            )));
        }
        let (id, user) =
            self.caller.find_visible(&self.state, api::ImportTokenFiles::NEEDS, name)?;
        // Names match loosely here: without their domains and accents. The source may mean two people.
        let spelt = spelling(self.file, name);
        if let Some(all) = self.names.get(&id).filter(|all| all.len() > 1)
            && user.name.as_str() != spelt
            && user.aliases().all(|alias| alias.to_string() != spelt)
        {
            return Err(AdminError::invalid(format!(
                "{} all match user {}; if they are the same user, add {spelt:?} as an alias",
                api::listed(all, "and"),
                user.name
            )));
        }
        Ok(id)
    }

    /// The serial number that an entry has here. A token with one goes back to the stock when its
    /// user gives it up, which makes no sense for an authenticator app.
    pub(super) fn serial_of(&self, entry: &'a Entry) -> &'a str {
        match &entry.item {
            _ if entry.owner.is_some() && self.file.source.has_only_apps() => "",
            Ok(Item::Token(spec)) => spec.serial.trim(),
            Ok(Item::Phone(_) | Item::ScratchCodes(_)) | Err(_) => &entry.serial,
        }
    }
}

/// The realm of an owner, if the import is for another one.
fn other_realm<'a>(import: &TokenImport, owner: &'a Owner) -> Option<&'a str> {
    let wanted = import.realm.as_deref()?;
    owner.realm.as_deref().filter(|realm| !realm.eq_ignore_ascii_case(wanted))
}

/// A name as its source tells it from others. Only Unix minds the case.
fn spelling(file: &TokenFile, name: &str) -> String {
    match file.source {
        Source::GoogleAuthenticator => name.to_owned(),
        _ => name.to_lowercase(),
    }
}

pub(super) fn is_off(entry: &Entry) -> bool {
    entry.state != TokenState::Active
}

pub(super) fn switched_off(entry: &Entry) -> String {
    format!("marked as {} in the file", entry.state)
}

/// Whether somebody has taken the entry away for good. A lockout passes, and a disabled user keeps the methods.
pub(super) fn is_withdrawn(entry: &Entry) -> bool {
    matches!(entry.state, TokenState::Disabled | TokenState::Revoked | TokenState::Expired)
}

pub(super) fn note_barred(report: &mut EntryReport) {
    report.revive_as = report.serial.clone().or_else(|| report.owner.clone());
    report.remarks.push(Refusal::ImportBarred.to_string());
}

fn describe(item: &Item) -> String {
    match item {
        Item::Token(spec) => {
            let DeviceSpec { digits, algorithm, period_seconds, drift_steps, counter, .. } = spec;
            let hash = format!("{algorithm:?}").to_uppercase().replace("SHA", "SHA-");
            match (spec.kind, drift_steps) {
                (DeviceKind::Hotp, _) => {
                    format!("HOTP, {hash}, {digits} digits, counter {counter}")
                }
                (DeviceKind::Totp, 0) => {
                    format!("TOTP, {hash}, {digits} digits, {period_seconds} s")
                }
                (DeviceKind::Totp, _) => {
                    format!(
                        "TOTP, {hash}, {digits} digits, {period_seconds} s, drift {drift_steps:+}"
                    )
                }
            }
        }
        Item::Phone(number) => format!("SMS to {number}"),
        Item::ScratchCodes(codes) if codes.len() == 1 => "1 scratch code".to_owned(),
        Item::ScratchCodes(codes) => format!("{} scratch codes", codes.len()),
    }
}
