//! A bulk action does to a user what the single action does, whatever was done to that user before.

use serde_json::{Value, json};
use watchword_api::{self as api, BulkAction, BulkOptions, JobView, NoteSpec, UserState};
use watchword_base::date::Date;

use super::{Desk, rows};
use crate::harness::{Outcome as _, Scene, flow, text};

/// The simulation begins on 15 January 2027.
const ENDS: [&str; 3] = ["2027-02-01", "2027-03-01", "never"];
const REASONS: [&str; 2] = ["HR-1", "HR-2"];
/// Actions that concern the same part of a user. They are mixed with each other, and so are all their options.
const FAMILIES: [&[BulkAction]; 5] = {
    use BulkAction::*;
    [
        &[Block, Block, Block, Unblock, Disable, Enable],
        &[Exempt, Exempt, Unexempt],
        &[Hold, Hold, Release, Note],
        &[Bypass, Bypass, EndBypass, RevokePass, SignOut, ForgetBrowsers, Disconnect],
        &[Join, Leave, SetEndDate],
    ]
};

#[derive(Clone, Copy, Debug)]
struct Case {
    action: BulkAction,
    reason: &'static str,
    until: &'static str,
}

impl Case {
    fn of(action: BulkAction, reason: &'static str, until: &'static str) -> Self {
        Self { action, reason, until }
    }

    async fn prepare(self, desk: &Desk, user: &str) -> JobView {
        use BulkAction::*;
        let Self { action, reason, until } = self;
        let has_end = matches!(action, Exempt | SetEndDate) || action == Block && until != "never";
        let options = BulkOptions {
            reason: matches!(action, Block | Bypass | Hold | Exempt | Note)
                .then(|| reason.to_owned()),
            until: has_end.then(|| until.to_owned()),
            application: matches!(action, Exempt | Unexempt).then(|| "vpn".to_owned()),
            ..BulkOptions::default()
        };
        let users = vec![user.to_owned()];
        let body = api::BulkSpec { action, group: text("staff"), users, filter: None, options };
        desk.at.perform_as(&desk.secret, api::PrepareBulkAction { body }).await.done()
    }

    async fn in_bulk(self, desk: &Desk, user: &str) -> JobView {
        desk.run(&self.prepare(desk, user).await, false).await
    }

    /// It may be refused if there is nothing to end.
    async fn singly(self, Desk { at, secret }: &Desk, user: &str) {
        let (user, reason) = (user.to_owned(), self.reason.to_owned());
        let until = self.until.to_owned();
        let members = |add, remove| api::EditGroupMembers {
            name: "staff".to_owned(),
            body: api::GroupMembersEdit { add, remove },
        };
        let edit = |body| api::EditUser { user: user.clone(), body };
        match self.action {
            BulkAction::Block => {
                let now = at.look(|state| state.time());
                let end = Date::parse(&until).ok().map(|day| day.utc_midnight());
                // At noon of its last day, a block ends on the same date as with that day.
                let seconds = end.map(|end| end.ms_since(now) / 1000 + 43_200);
                let body = api::BlockSpec { reason, seconds, until_unblocked: false };
                at.perform_as(secret, api::BlockUser { user, body }).await.done();
            }
            BulkAction::Unblock => {
                let query = api::UnblockReason { reason: String::new() };
                at.perform_as(secret, api::UnblockUser { user, query }).await.done();
            }
            BulkAction::Disable | BulkAction::Enable => {
                let enabled = Some(self.action == BulkAction::Enable);
                at.perform_as(secret, edit(api::UserEdit { enabled, ..Default::default() }))
                    .await
                    .done();
            }
            BulkAction::SetEndDate => {
                let body = api::UserEdit { valid_until: Some(until), ..Default::default() };
                at.perform_as(secret, edit(body)).await.done();
            }
            BulkAction::Exempt => {
                let body = api::UserExemptionSpec {
                    application: text("vpn"),
                    policy: None,
                    until,
                    reason,
                };
                at.perform_as(secret, api::ExemptUser { user, body }).await.done();
            }
            BulkAction::Unexempt => {
                let query = api::ExemptionTarget { application: text("vpn"), policy: None };
                _ = at.perform_as(secret, api::UnexemptUser { user, query }).await;
            }
            BulkAction::Hold => {
                at.perform_as(secret, api::HoldUser { user, body: NoteSpec { text: reason } })
                    .await
                    .done();
            }
            BulkAction::Note => {
                at.perform_as(secret, api::AddNote { user, body: NoteSpec { text: reason } })
                    .await
                    .done();
            }
            BulkAction::Bypass => {
                let body = api::BypassSpec { reason, seconds: None };
                at.perform_as(secret, api::BypassUser { user, body }).await.done();
            }
            BulkAction::Release => _ = at.perform_as(secret, api::ReleaseUser { user }).await,
            BulkAction::EndBypass => _ = at.perform_as(secret, api::WithdrawBypass { user }).await,
            BulkAction::RevokePass => {
                _ = at.perform_as(secret, api::RevokeAccessPass { user }).await
            }
            BulkAction::SignOut => at.perform_as(secret, api::EndSessions { user }).await.done(),
            BulkAction::Join => at.perform_as(secret, members(vec![user], vec![])).await.done(),
            BulkAction::Leave => at.perform_as(secret, members(vec![], vec![user])).await.done(),
            // These users have no browsers and no connections, so nothing may change.
            _ => {}
        }
    }
}

/// What an action can change, without the moments at which it was done.
async fn facts(at: &Scene, user: &str) -> Value {
    let view = at.view(user).await;
    let block = at.look(|state| state.named(user)?.1.block.clone());
    // The ends of these tests lie weeks apart.
    let week = block.and_then(|block| block.until).map(|end| (end.0 + 1_000_000) / 604_800_000);
    let exemptions: Vec<_> = view.exemptions.iter().map(|it| (&it.until, &it.reason)).collect();
    let notes: Vec<_> = view.notes.iter().map(|note| &note.text).collect();
    json!({
        "state": view.state, "block_end": week, "exemptions": exemptions, "notes": notes,
        "hold": view.hold.as_ref().map(|hold| &hold.text), "bypass": view.bypass_detail,
        "pass": view.access_pass.is_some(), "groups": view.groups, "end_date": view.valid_until,
    })
}

async fn office(at: &Scene, users: &[&str]) -> Desk {
    at.client("vpn").await;
    at.groups(&["staff"]).await;
    for user in users {
        at.user(user).await;
    }
    Desk::owner(at).await
}

#[test]
fn bulk_action_equals_the_single_one_after_any_earlier_actions() {
    flow(async |at| {
        let desk = office(&at, &["bulk", "single"]).await;
        let mut random = fastrand::Rng::with_seed(7);
        for family in FAMILIES {
            for _ in 0..24 {
                let action = family[random.usize(..family.len())];
                let case = Case::of(action, REASONS[random.usize(..2)], ENDS[random.usize(..3)]);
                case.in_bulk(&desk, "bulk").await;
                case.singly(&desk, "single").await;
                assert_eq!(facts(&at, "bulk").await, facts(&at, "single").await, "{case:?}");
            }
            for action in [BulkAction::Unblock, BulkAction::Enable] {
                for user in ["bulk", "single"] {
                    Case::of(action, "", "").singly(&desk, user).await;
                }
            }
        }
    });
}

#[test]
fn undo_brings_back_what_an_action_has_replaced() {
    flow(async |at| {
        let desk = office(&at, &["jo"]).await;
        for action in [BulkAction::Exempt, BulkAction::Hold, BulkAction::Block] {
            Case::of(action, "HR-1", ENDS[0]).singly(&desk, "jo").await;
            let before = facts(&at, "jo").await;
            let job = Case::of(action, "HR-2", "never").in_bulk(&desk, "jo").await;
            assert_ne!(facts(&at, "jo").await, before, "{action}");
            desk.undo(&job).await;
            assert_eq!(facts(&at, "jo").await, before, "{action}");
        }
    });
}

#[test]
fn undo_keeps_what_somebody_has_taken_away_a_second_time() {
    flow(async |at| {
        let desk = office(&at, &[]).await;
        for (action, state) in
            [(BulkAction::Disable, UserState::Disabled), (BulkAction::Block, UserState::Blocked)]
        {
            for is_bulk in [false, true] {
                let user = format!("{action}-{is_bulk}");
                at.user(&user).await;
                let job = Case::of(action, "HR-1", "never").in_bulk(&desk, &user).await;
                let again = Case::of(action, "HR-1", ENDS[0]);
                if is_bulk {
                    again.in_bulk(&desk, &user).await;
                } else {
                    again.singly(&desk, &user).await;
                }
                desk.undo(&job).await;
                assert_eq!(at.view(&user).await.state, state, "{user}");
            }
        }
    });
}

#[test]
fn prepared_unblock_keeps_a_block_that_came_after_its_preview() {
    flow(async |at| {
        let desk = office(&at, &["jo"]).await;
        Case::of(BulkAction::Block, "HR-1", ENDS[0]).singly(&desk, "jo").await;
        let job = Case::of(BulkAction::Unblock, "", "").prepare(&desk, "jo").await;
        Case::of(BulkAction::Block, "HR-2", "never").singly(&desk, "jo").await;
        let refused = "jo refused: block changed or confirmed since the job was created";
        assert_eq!(rows(&desk.run(&job, false).await), [refused]);
    });
}
