//! What users and administrators do. To add an actor, write a file and list it here.
//!
//! An actor changes the node and the model alike, and then calls [`Company::note_change`]. It does nothing if
//! no user fits. Mishaps are far more frequent than in real life, so that a few users meet them all.

mod bypass;
mod campaign;
mod change_groups;
mod change_password;
mod change_phone;
mod change_policy;
mod cut_retention;
mod end_date;
mod exempt_user;
mod help_desk;
mod late_passcode;
mod late_shift;
mod lay_off;
mod leave;
mod lockout;
mod lost_phone;
mod mail_client;
mod mistype_passcode;
mod mistype_password;
mod namesakes;
mod outage;
mod pass;
mod restart;
mod restore;
mod revoke_key;
mod suspend;
mod turnover;
mod wrong_clock;
mod wrong_secret;

use anyhow::Result;
use futures::future::LocalBoxFuture;

use super::company::Company;

/// What an actor or a check does on one day.
pub(crate) type Step = for<'a> fn(&'a mut Company) -> LocalBoxFuture<'a, Result<()>>;

pub(crate) struct Actor {
    /// The mean time between two of its turns.
    pub(super) every_days: u32,
    pub(super) act: Step,
}

pub(super) const ALL: &[Actor] = &[
    every(50, |company| Box::pin(turnover::act(company))),
    every(14, |company| Box::pin(mistype_password::act(company))),
    every(20, |company| Box::pin(mistype_passcode::act(company))),
    every(35, |company| Box::pin(late_passcode::act(company))),
    every(30, |company| Box::pin(mail_client::act(company))),
    every(250, |company| Box::pin(lockout::act(company))),
    every(70, |company| Box::pin(change_phone::act(company))),
    every(90, |company| Box::pin(lost_phone::act(company))),
    every(55, |company| Box::pin(leave::act(company))),
    every(25, |company| Box::pin(change_groups::act(company))),
    every(18, |company| Box::pin(change_policy::act(company))),
    every(40, |company| Box::pin(exempt_user::act(company))),
    every(45, |company| Box::pin(pass::act(company))),
    every(50, |company| Box::pin(bypass::act(company))),
    every(100, |company| Box::pin(suspend::act(company))),
    every(100, |company| Box::pin(end_date::act(company))),
    every(3, |company| Box::pin(help_desk::act(company))),
    every(120, |company| Box::pin(namesakes::act(company))),
    every(300, |company| Box::pin(restart::act(company))),
    every(500, |company| Box::pin(restore::act(company))),
    every(200, |company| Box::pin(cut_retention::act(company))),
    every(300, |company| Box::pin(wrong_clock::act(company))),
    every(200, |company| Box::pin(lay_off::act(company))),
    every(200, |company| Box::pin(revoke_key::act(company))),
    every(15, |company| Box::pin(campaign::act(company))),
];

/// These begin after the first month, to keep a short run short.
pub(super) const SLOW: &[Actor] = &[
    every(40, |company| Box::pin(outage::act(company))),
    every(90, |company| Box::pin(change_password::act(company))),
    every(150, |company| Box::pin(wrong_secret::act(company))),
    // This takes until the evening.
    every(1, |company| Box::pin(late_shift::act(company))),
];

const fn every(every_days: u32, act: Step) -> Actor {
    Actor { every_days, act }
}
