//! Plans one token, phone or set of scratch codes from another server.
//!
//! Each is one of three: it is here already, and can only be used up further or revoked; it is switched off or
//! barred, and stays out; or it is added.

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{DeviceKind, DeviceSpec, EntryOutcome, EntryReport, PhoneSpec, parse_phone};
use watchword_auth::{check_hash, hash_password};
use watchword_base::clock;
use watchword_core::Refusal;
use watchword_core::command::{AdvanceDevice, BarImport, ImportDevice, NewDevice, RevokeDevice};
use watchword_core::factor::Passcode;
use watchword_core::factor::recovery::{RecoveryDigest, scratch_digest};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::sealed::Sealed;
use watchword_core::user::device::{Contact, Device, Kind, Oath};
use watchword_core::user::import::{Fingerprint, ImportMark, UsedUp};
use watchword_import::token_file::{Entry, Pin, Source, TokenState};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use super::plan::{Planner, is_off, is_withdrawn, note_barred, switched_off};
use super::token::{FileToken, check_same, file_token, if_same_devices};
use crate::user::device::token_with_key;

impl<'a> Planner<'a> {
    pub(super) fn plan_token(
        &mut self,
        entry: &'a Entry,
        spec: &DeviceSpec,
        report: &mut EntryReport,
    ) -> Result<()> {
        let name = entry.owner.as_ref().map_or("", |owner| &owner.name);
        self.tokens.insert(name, None);
        let serial = self.serial_of(entry).to_owned();
        let token = file_token(self.caller, DeviceSpec { serial, ..spec.clone() })?;
        let (mark, used) = (token.mark, token.oath.used_up());
        report.has_short_key = mark.has_short_key;
        let algorithm = token.oath.algorithm();
        let holder = self.caller.fingerprinter.token_with(&self.state, &token.key, algorithm)?;
        let is_revoked =
            self.caller.fingerprinter.is_revoked(&self.state, &token.key, algorithm)?;
        let id = match self.find_token(entry, &token, holder)? {
            Some((id, there)) => {
                // Other parameters must not keep a lost token working.
                if !(is_withdrawn(entry) && holder == Some(id)) {
                    check_same(self.caller, &self.state, &token, id, &there)?;
                }
                let awaits_owner = there.imported.as_ref().is_some_and(|mark| mark.awaits_owner);
                match awaits_owner && (entry.owner.is_some() || is_off(entry)) {
                    true => {
                        if !is_off(entry) {
                            self.check_counter(spec)?;
                        }
                        self.replace_in_stock(entry, token, (id, &*there), report)?
                    }
                    false => self.advance_token(entry, &token, id, report)?,
                }
            }
            None if self.keeps_out(entry, mark.fingerprint, used, report)? => return Ok(()),
            None if is_revoked && !self.is_named(report) => {
                note_barred(report);
                return Ok(());
            }
            None => {
                let id = token.device.id;
                let user = self.owner(entry)?;
                token.check_length(self.import.allow_short_keys)?;
                self.check_counter(spec)?;
                self.add(entry, user, (token.device, mark), report)?;
                id
            }
        };
        if self.is_owners(entry, id) {
            self.tokens.insert(name, Some(mark.fingerprint));
        }
        Ok(())
    }

    fn advance_token(
        &mut self,
        entry: &Entry,
        token: &FileToken,
        device: DeviceId,
        report: &mut EntryReport,
    ) -> Result<DeviceId> {
        let totp = if let Oath::Totp(totp) = &token.oath { Some(totp) } else { None };
        let (mark, used, drift) = (token.mark, token.oath.used_up(), totp.map(|totp| totp.drift));
        let advance = AdvanceDevice { device, mark, used, drift, codes: Arc::default() };
        self.advance(entry, advance.clone(), report)?;
        // Without a last step, the file cannot tell what the old server has accepted since.
        if totp.is_some_and(|totp| totp.last_step.is_none())
            && !is_off(entry)
            && !self.added.contains_key(&device)
            && let Some(Oath::Totp(here)) = self.state.device(device).and_then(|it| it.oath())
        {
            let mut now = here.clone();
            now.use_up_until(clock::now());
            if now != *here {
                let used = Oath::Totp(now).used_up();
                self.change(AdvanceDevice { used, drift: None, ..advance }.into())?;
                self.plan.step_changes += 1;
            }
        }
        Ok(device)
    }

    /// An earlier file without owners and states has put the token into stock, and this one knows
    /// better. The state remembers the used passcodes of the one that is removed.
    fn replace_in_stock(
        &mut self,
        entry: &'a Entry,
        token: FileToken,
        (old, there): (DeviceId, &Device),
        report: &mut EntryReport,
    ) -> Result<DeviceId> {
        let (id, fingerprint) = (token.device.id, token.mark.fingerprint);
        let before = (self.state.clone(), self.plan.changes.len());
        self.change(RevokeDevice { device: old }.into())?;
        let replaced = match is_off(entry) {
            true => self.keeps_out(entry, fingerprint, token.oath.used_up(), report).map(drop),
            false => self.owner(entry).and_then(|user| {
                let device = NewDevice { serial: there.serial.clone(), ..token.device };
                self.add(entry, user, (device, token.mark), report)
            }),
        };
        if replaced.is_err() {
            self.state = before.0;
            self.plan.changes.truncate(before.1);
        }
        replaced?;
        report.remarks.push("removed from the unassigned tokens".to_owned());
        Ok(id)
    }

    pub(super) fn plan_phone(
        &mut self,
        entry: &'a Entry,
        number: &str,
        report: &mut EntryReport,
    ) -> Result<()> {
        let Some(user) = self.owner_needed(entry, report)? else { return Ok(()) };
        let (number, contact) = (number.to_owned(), Contact::Text);
        let spec = PhoneSpec { number, contact, extension: String::new(), label: String::new() };
        let kind = Kind::Phone(parse_phone(&spec, self.country)?);
        let fingerprint = Fingerprint::of_phone(user, &entry.serial);
        let mark = ImportMark::in_use(fingerprint);
        let same = self.state.user(user).and_then(|user| {
            self.state.devices_of(user).find(|(_, it)| it.kind == kind).map(|(id, _)| id)
        });
        if let Some(device) = same {
            let (used, drift, codes) = Default::default();
            return self.advance(entry, AdvanceDevice { device, mark, used, drift, codes }, report);
        }
        if self.imported.contains_key(&fingerprint) {
            report.remarks.push(
                "previously imported with a different phone number; the existing number is \
                 unchanged"
                    .to_owned(),
            );
        } else if self.state.is_barred_phone(user, &kind) && !self.is_named(report) {
            note_barred(report);
        } else if !self.keeps_out(entry, fingerprint, UsedUp::default(), report)? {
            let (id, serial, label) = (DeviceId(self.caller.draw()?), "".into(), "".into());
            self.add(entry, Some(user), (NewDevice { id, serial, label, kind }, mark), report)?;
        }
        Ok(())
    }

    pub(super) fn plan_codes(
        &mut self,
        entry: &'a Entry,
        codes: &[Zeroizing<String>],
        report: &mut EntryReport,
    ) -> Result<()> {
        let Some(user) = self.owner_needed(entry, report)? else { return Ok(()) };
        let token = entry.owner.as_ref().and_then(|owner| self.tokens.get(owner.name.as_str()));
        // With nothing but these, the user would count as enrolled, and soon be locked out.
        let Some(&Some(token)) = token else {
            report.remarks.push("the user's token is not imported".to_owned());
            return Ok(());
        };
        let fingerprint = Fingerprint::of_codes(token);
        let mark = ImportMark::in_use(fingerprint);
        let codes: Option<Vec<_>> = codes.iter().map(|code| Passcode::parse(code)).collect();
        let codes =
            codes.ok_or_else(|| AdminError::invalid("scratch codes must be 6 to 8 digits"))?;
        let digests = |key: &[u8]| -> Arc<[RecoveryDigest]> {
            codes.iter().map(|code| scratch_digest(key, code)).collect()
        };
        if let Some(&device) = self.imported.get(&fingerprint) {
            let key = self.state.device(device).and_then(|sheet| sheet.key());
            let key = key.ok_or(AdminError::UnexpectedResult)?;
            let codes = digests(&self.caller.keys.open(Owner::DeviceKey(device), key)?);
            let advance =
                AdvanceDevice { device, mark, used: UsedUp::default(), drift: None, codes };
            return self.advance(entry, advance, report);
        }
        let fingerprints = [fingerprint, Fingerprint::of_further_codes(user)];
        if fingerprints.into_iter().any(|it| self.state.barred_import(it).is_some()) {
            report.remarks.push(
                "this user's scratch codes were in an earlier file and may already have been used"
                    .to_owned(),
            );
        } else if is_off(entry) || codes.is_empty() {
            let why = if is_off(entry) {
                switched_off(entry)
            } else {
                "no unused scratch codes".to_owned()
            };
            report.remarks.push(why);
            // An older file still has them.
            let (serial, used) = Default::default();
            self.change(BarImport { user: Some(user), serial, fingerprint, used }.into())?;
        } else {
            let (id, key) =
                (DeviceId(self.caller.draw()?), Zeroizing::new(self.caller.draw::<32>()?));
            let sealed = self.caller.keys.seal(Owner::DeviceKey(id), key.as_slice())?;
            let kind = Kind::ScratchCodes { key: sealed, codes: digests(key.as_slice()) };
            let device = NewDevice { id, serial: "".into(), label: "scratch codes".into(), kind };
            self.add(entry, Some(user), (device, mark), report)?;
            let has_pin = self.state.user(user).is_some_and(|user| user.pin.is_some());
            report.remarks.extend(
                has_pin.then(|| "Watchword does not require a PIN with scratch codes".to_owned()),
            );
        }
        Ok(())
    }

    /// Refuses a counter-based token whose counter the file lacks: it would begin at zero again.
    fn check_counter(&self, spec: &DeviceSpec) -> Result<()> {
        if spec.kind == DeviceKind::Hotp && self.file.source == Source::PrivacyIdeaCsv {
            let reason = "the file has no counter, so previously used passcodes could be replayed";
            return Err(AdminError::invalid(reason));
        }
        Ok(())
    }

    /// The device that has the token's key or its serial number. `holder` is any that has the key.
    fn find_token(
        &self,
        entry: &Entry,
        token: &FileToken,
        holder: Option<DeviceId>,
    ) -> Result<Option<(DeviceId, Arc<Device>)>> {
        let by_serial = || self.state.device_by_serial(&token.device.serial).map(|(id, _)| id);
        let mut found = self.imported.get(&token.mark.fingerprint).copied().or_else(by_serial);
        // An unknown owner is reported when the token is added.
        let owner = self.owner(entry).ok().flatten().and_then(|user| self.state.user(user));
        if let (None, Some(owner)) = (found, owner) {
            let key = (token.key.as_slice(), token.oath.algorithm());
            found = token_with_key(self.caller, &self.state, owner, key)?;
        }
        Ok(found.or(holder).and_then(|id| Some((id, self.state.device(id)?.clone()))))
    }

    /// The owner of something that cannot lie in stock.
    fn owner_needed(&self, entry: &Entry, report: &mut EntryReport) -> Result<Option<UserId>> {
        let user = self.owner(entry)?;
        report.remarks.extend(user.is_none().then(|| "not assigned to a user".to_owned()));
        Ok(user)
    }

    /// Whether the device is where the entry says: with its owner, or in stock.
    fn is_owners(&self, entry: &Entry, id: DeviceId) -> bool {
        self.owner(entry).is_ok_and(|user| self.state.device(id).is_some_and(|it| it.user == user))
    }

    /// Uses up what the file has used up of a device that is here. Its owner stays. It is revoked
    /// if the file has withdrawn it.
    fn advance(
        &mut self,
        entry: &Entry,
        advance: AdvanceDevice,
        report: &mut EntryReport,
    ) -> Result<()> {
        let (id, is_owners) = (advance.device, self.is_owners(entry, advance.device));
        if let Some(place) = self.added.get(&id).filter(|_| !is_owners) {
            return Err(AdminError::invalid(format!(
                "duplicate of the secret key in {place}; importing it would allow passcode reuse"
            )));
        }
        let before = self.state.device(id).cloned().ok_or(Refusal::DeviceUnknown)?;
        let fingerprint = advance.mark.fingerprint;
        // Several entries may have the number of a phone, or the user may have enrolled it here.
        let is_entrys = before.phone().is_none()
            || before.imported.as_ref().is_some_and(|mark| mark.fingerprint == fingerprint);
        let revokes = is_withdrawn(entry) && is_entrys && !self.is_named(report);
        if revokes {
            let serial = before.serial.clone();
            let used = advance.used.and(before.oath().map(Oath::used_up).unwrap_or_default());
            self.change(BarImport { user: before.user, serial, fingerprint, used }.into())?;
            self.change(RevokeDevice { device: id }.into())?;
            self.imported.remove(&fingerprint);
            report.outcome = EntryOutcome::Updated;
            report.remarks.extend([switched_off(entry), "the import revokes it".to_owned()]);
            return Ok(());
        }
        if is_off(entry) && !is_entrys {
            report.remarks.push(switched_off(entry));
            return Ok(());
        }
        self.change(advance.into())?;
        let after = self.state.device(id).ok_or(Refusal::DeviceUnknown)?;
        if *after == before {
            self.plan.changes.pop();
        }
        let is_same = after.kind == before.kind;
        report.outcome = if is_same { EntryOutcome::Exists } else { EntryOutcome::Updated };
        let holder = before.user.and_then(|user| self.state.user(user));
        let has_no_pin = holder.is_some_and(|user| user.pin.is_none());
        let remarks = [
            (is_off(entry) && entry.state != TokenState::OwnerDisabled)
                .then(|| format!("{}, but remains enabled in Watchword", switched_off(entry))),
            (!is_owners).then(|| match holder {
                Some(user) => format!("remains assigned to {} in Watchword", user.name),
                None => "remains unassigned in Watchword".to_owned(),
            }),
            (entry.pin.is_some() && has_no_pin && !self.import.without_pins)
                .then(|| "PIN not imported: PINs are imported only with new methods".to_owned()),
        ];
        report.remarks.extend(remarks.into_iter().flatten());
        Ok(())
    }

    /// Whether the entry stays out, because it is switched off or barred. The state then remembers it.
    fn keeps_out(
        &mut self,
        entry: &'a Entry,
        fingerprint: Fingerprint,
        used: UsedUp,
        report: &mut EntryReport,
    ) -> Result<bool> {
        let barred = self.state.barred_import(fingerprint);
        if is_off(entry) {
            report.remarks.push(switched_off(entry));
        } else if barred.is_some() && !self.is_named(report) {
            note_barred(report);
        } else {
            return Ok(false);
        }
        if barred.is_none_or(|barred| barred.and(used) != barred) {
            // The tokens of people who have left are often the ones that are switched off.
            let (user, serial) = (self.owner(entry).ok().flatten(), self.serial_of(entry).into());
            self.change(BarImport { user, serial, fingerprint, used }.into())?;
        }
        Ok(true)
    }

    fn add(
        &mut self,
        entry: &'a Entry,
        user: Option<UserId>,
        (device, mark): (NewDevice, ImportMark),
        report: &mut EntryReport,
    ) -> Result<()> {
        let (id, pin) = (device.id, self.pin_of(entry, user, report)?);
        let has_pin = pin.is_some();
        let revives = self.state.barred_import(mark.fingerprint).is_some()
            || user.is_some_and(|user| self.state.is_barred_phone(user, &device.kind))
            || device.kind.fingerprint().is_some_and(|key| self.state.is_token_key_revoked(key));
        let import = ImportDevice { user, device, mark, pin, revives };
        self.change(if_same_devices(&self.state, user, import.into()))?;
        self.imported.insert(mark.fingerprint, id);
        self.added.insert(id, &entry.place);
        self.plan.owners.extend(user);
        if has_pin {
            self.plan.pins.extend(user);
            report.description.push_str(", with PIN");
        }
        report.outcome = EntryOutcome::Added;
        report.remarks.extend(user.is_none().then(|| "imported as unassigned".to_owned()));
        Ok(())
    }

    /// The sealed hash of the entry's PIN, if it comes along.
    fn pin_of(
        &mut self,
        entry: &Entry,
        user: Option<UserId>,
        report: &mut EntryReport,
    ) -> Result<Option<Sealed>> {
        let Some(pin) = entry.pin.as_ref().filter(|_| !self.import.without_pins) else {
            return Ok(None);
        };
        if matches!(pin, Pin::Argon2(hash) if self.hashing.empty.contains(hash.as_str())) {
            return Ok(None);
        }
        let mut behind = |why: &str| -> Result<Option<Sealed>> {
            report.remarks.push(format!("PIN not imported: {why}"));
            Ok(None)
        };
        let Some(user) = user else { return behind("the token is not assigned to a user") };
        if self.plan.pins.contains(&user) {
            return behind("only the user's first PIN in the file is used");
        }
        if self.state.user(user).is_some_and(|user| user.pin.is_some()) {
            return behind("the user already has a PIN");
        }
        let hash = match pin {
            Pin::Unusable(why) => {
                return Err(AdminError::invalid(format!("{why}; import without PINs")));
            }
            Pin::Argon2(hash) => match check_hash(hash) {
                // Without it the token would be weaker than it was, so the administrator decides.
                Err(error) => {
                    let why = format!("invalid PIN hash ({error}); import without PINs");
                    return Err(AdminError::invalid(why));
                }
                Ok(()) => hash.clone(),
            },
            Pin::Clear(pin) if self.hashing.is_done => hash_password(pin.as_bytes())?,
            Pin::Clear(_) => {
                self.plan.lacks_hashes = true;
                Zeroizing::default()
            }
        };
        Ok(Some(self.caller.keys.seal(Owner::UserPin(user), hash.as_bytes())?))
    }
}
