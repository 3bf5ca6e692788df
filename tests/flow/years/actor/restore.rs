//! The node is lost, and restored from its backup folder. No change and no record is lost, but all grants end.

use anyhow::{Context, Result, ensure};
use watchword_admin::ActorContext;
use watchword_api::{self as api, ResyncSpec, ReviewDecision, ReviewerSpec, UnblockReason};
use watchword_core::access::actor::Actor;

use super::{
    Step, change_groups, change_policy, lay_off, lost_phone, outage, revoke_key, suspend, turnover,
};
use crate::harness::{GapLength, minutes};
use crate::years::check::{logouts, logs};
use crate::years::company::{Company, OWNER};
use crate::years::front::{Credential, Input};
use crate::years::model::{App, Place, Reason, User, Verdict, Visit};
use crate::years::token::TokenKind;

/// What may happen after the base, so that only the journal has it.
const CHANGES: &[Step] = &[
    |company| Box::pin(change_groups::act(company)),
    |company| Box::pin(change_policy::act(company)),
    |company| Box::pin(lay_off::act(company)),
    |company| Box::pin(lost_phone::act(company)),
    |company| Box::pin(revoke_key::act(company)),
    |company| Box::pin(suspend::act(company)),
    |company| Box::pin(turnover::act(company)),
];
const CHANGES_AFTER_BASE: usize = 4;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // Backups are on only for this: three years of bases would take longer than everything else.
    let folder = company.at.schedule_backups().await;
    company.story.add(None, "a base is written");
    for _ in 0..CHANGES_AFTER_BASE {
        let change = company.choose(CHANGES);
        change(company).await?;
    }
    logouts::check(company).await?;
    // A real node writes an entry each minute.
    company.at.lengthen_log(1).await;

    // A short run has only one restore.
    let is_long = company.restored.is_none() || company.random.bool();
    let gap = if is_long { GapLength::Long } else { GapLength::Short };
    company.at.restore_from(&folder, gap).await;
    company.at.perform(api::StopBackups {}).await?;
    close_gap_in_model(company);
    company.note_start(&format!("the node is restored: {gap:?} gap"));

    company.wait(minutes(10)).await;
    // Not always: after its hour, nothing shows that users get in within ten minutes.
    if company.model.plan.is_some() && company.random.bool() {
        outage::follow_restore(company).await?;
    }
    for user in company.users(|person| !person.is_deleted && person.token.is_some()) {
        sign_in_again(company, user, gap).await?;
    }
    if is_long {
        finish_review(company).await?;
    }
    // The provider has lost nobody, so the confirmation that the alert asks for is enough.
    let confirmation = api::RunSource { name: "entra".to_owned(), body: Default::default() };
    company.at.perform(confirmation).await?;
    // A late passcode could still be from the time in which they are denied.
    company.wait(minutes(5)).await;
    logs::check_now(company).await
}

/// What the manual says of any gap.
fn close_gap_in_model(company: &mut Company) {
    company.restored = Some(company.day);
    for person in &mut company.model.people {
        person.bypass = None;
        person.pass = None;
        person.verified = None;
        if let Some(token) = &mut person.token {
            token.catch_up_with_restore();
        }
    }
    // A restore sends no logouts.
    company.grants.retain(|it| !matches!(it.credential, Credential::ApplicationSession { .. }));
    company.revoke(|_| true);
    company.changed = company.users(|_| true).into_iter().collect();
}

/// A user who is at work, and may use the token, gets in without help.
async fn sign_in_again(company: &mut Company, user: User, gap: GapLength) -> Result<()> {
    let needs_two = gap == GapLength::Long && company.token(user).kind == TokenKind::Hotp;
    // Only the VPN counts the first of two passcodes as a sign-in of its own.
    let apps: &[App] = if needs_two { &[App::Vpn] } else { &[App::Vpn, App::Shop, App::Wiki] };
    let mut visits =
        apps.iter().flat_map(|&app| Place::ALL.map(|place| Visit { user, app, place }));
    let takes_passcode = |visit: &Visit| {
        matches!(company.model.verdict(*visit), Verdict::Allowed(Reason::Passcode(_)))
    };
    let is_present = company.model.people[user].is_present();
    let visit = if is_present { visits.find(takes_passcode) } else { None };
    let Some(visit) = visit else {
        return if needs_two { resync(company, user).await } else { Ok(()) };
    };
    if needs_two {
        let password = company.model.people[user].password.clone();
        let first = Input::new(password, Some(company.token(user).read(0)), true);
        company.expect_denied(visit, &first).await?;
    }
    company.sign_in(visit).await
}

/// The model knows no token that still needs two passcodes, so the help desk enters them.
async fn resync(company: &mut Company, user: User) -> Result<()> {
    let device = company.at.view(&company.name(user)).await.devices.into_iter().next();
    let token = company.token(user);
    let body = ResyncSpec { first: token.read(0), second: token.read(0) };
    token.unaccepted = 0;
    company.at.perform(api::ResyncToken { id: device.context("a token")?.id, body }).await?;
    company.note(user, "the token is resynchronised");
    Ok(())
}

/// Root names the owner, who keeps everything.
async fn finish_review(company: &Company) -> Result<()> {
    let at = &company.at;
    // The owner never signs in, and so becomes inactive.
    at.perform(api::UnblockUser { user: OWNER.to_owned(), query: UnblockReason::default() })
        .await?;
    let body = ReviewerSpec { username: OWNER.to_owned() };
    at.perform(api::NameRestoreReviewer { body }).await?;
    let user = at.look(|state| state.find_user(OWNER))?.context("the owner exists")?;
    let context = ActorContext::new(Actor::Administrator { user, through: "".into() }, "", None);
    let body = ReviewDecision { keep_all: true, ..ReviewDecision::default() };
    let finishing = at.admin(async move |admin| {
        admin.with_context(context).call(api::FinishRestoreReview { body }).await
    });
    let finished = finishing.await?;
    ensure!(finished.revoked.is_empty(), "the review has revoked {:?}", finished.revoked);
    company.story.add(None, "the owner finishes the review");
    Ok(())
}
