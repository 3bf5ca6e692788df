//! Imported tokens, when clocks are wrong.

use watchword_core::Applied;
use watchword_core::command::{CorrectTime, ImportDevice};
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::user::device::{Kind, Oath};
use watchword_core::user::import::{Fingerprint, ImportMark};

use crate::common::*;

const DAY: u64 = 86_400_000;
const USED: Verdict = Verdict::Refused(Reason::PasscodeUsed);

/// Gives Alice the TOTP token 3 of another server.
fn import(replica: &mut Replica, drift: i32) {
    let mut device = totp_device(3);
    if let Kind::Oath { oath: Oath::Totp(token), .. } = &mut device.kind {
        token.drift = drift;
    }
    let mark = ImportMark::in_use(Fingerprint([3; 32]));
    let user = Some(user_id(1));
    let import = ImportDevice { user, device, mark, pin: None, revives: false };
    assert_eq!(replica.apply(import.into()), Applied::Done);
}

fn show(replica: &mut Replica, step: u64) -> Verdict {
    replica.verdict(conclude(replica.index(), passcode(3, step)))
}

#[test]
fn the_present_passcode_is_used_up_although_the_last_one_was_typed_late() {
    let mut replica = Replica::with_alice();
    let step = replica.step();
    import(&mut replica, -1);
    assert_eq!(show(&mut replica, step), USED);
    replica.now += 30_000;
    assert_eq!(show(&mut replica, step + 1), Verdict::Accepted(Acceptance::Passcode(device_id(3))));
}

#[test]
fn a_token_that_was_imported_while_the_time_was_ahead_works_after_the_correction() {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(found()), Applied::Done);
    replica.now += 40 * DAY;
    import(&mut replica, 0);
    replica.now = START;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let step = replica.step();
    assert_eq!(show(&mut replica, step), USED, "the old server may have accepted it");
    replica.now += 600_000;
    let step = replica.step();
    assert_eq!(show(&mut replica, step), Verdict::Accepted(Acceptance::Passcode(device_id(3))));
}
