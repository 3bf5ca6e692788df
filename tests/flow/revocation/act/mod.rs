//! What administrators, programs, sources and time do. To add an act, write a function and list it here.
//!
//! An act returns what it has named, or the node's refusal. It never says what else should happen.

pub(super) mod account;
mod end_date;
pub(super) mod file;
pub(super) mod job;
pub(super) mod node;
pub(super) mod phone;
pub(super) mod secret;
pub(super) mod source;

use std::fmt;

use anyhow::Result;
use futures::future::LocalBoxFuture;

use super::intent::Intent;
use super::world::World;

#[derive(Clone, Copy)]
pub(super) struct Act {
    pub(super) name: &'static str,
    pub(super) perform: for<'a> fn(&'a mut World) -> LocalBoxFuture<'a, Result<Intent>>,
}

/// The history has no record that an act could be about.
#[derive(Debug)]
pub(super) struct NothingToDo;

impl fmt::Display for NothingToDo {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("nothing to do")
    }
}

macro_rules! acts {
    ($($module:ident::$name:ident),* $(,)?) => {
        &[$(Act { name: stringify!($name), perform: |world| Box::pin($module::$name(world)) }),*]
    };
}

/// Each history begins with these.
pub(super) const FIRST: &[Act] = acts![account::add, account::add, source::hire];

/// What one administrator does to one account.
const ON_ACCOUNTS: &[Act] = acts![
    account::add,
    account::rename,
    account::disable,
    account::enable,
    account::block,
    account::unblock,
    account::join,
    account::leave,
    account::promote,
    account::demote,
    account::exempt,
    account::unexempt,
    account::delete,
    account::restore,
    end_date::set,
    phone::add,
    phone::revoke,
    secret::add_token,
    secret::revoke_token,
];

const OTHERS: &[Act] = acts![
    account::unlink,
    account::replace,
    phone::import_export,
    phone::import_table,
    secret::sign_in,
    secret::sign_in,
    secret::import_seeds,
    secret::assign_token,
    file::revoke_api_key,
    file::replace_secret,
    file::change_policy,
    file::apply,
    file::apply,
    source::hire,
    source::hire,
    source::lay_off,
    source::lay_off_everybody_by_mistake,
    source::rehire,
    source::confirm_links,
    source::rename,
    source::regroup,
    source::sync,
    job::import,
    job::update,
    job::update,
    job::update,
    job::bulk,
    job::bulk,
    job::undo,
    job::undo,
    job::intrude,
    job::intrude,
    job::revert,
];

const OF_TIME: &[Act] = acts![node::wait, node::maintain, node::lose];

pub(super) const WITHOUT_TIME: &[&[Act]] = &[ON_ACCOUNTS, OTHERS];
pub(super) const ALL: &[&[Act]] = &[ON_ACCOUNTS, OTHERS, OF_TIME];

/// A fault about one kind of record needs several acts in order, which a history of all acts seldom has.
pub(super) const ON_END_DATES: &[Act] = acts![
    end_date::set,
    job::bulk_end_date,
    job::update_end_date,
    job::undo,
    job::intrude,
    job::revert,
];
pub(super) const ON_PHONES: &[Act] = acts![
    phone::add,
    phone::add,
    phone::revoke,
    phone::import_export,
    phone::import_table,
    phone::import_table,
    account::add,
    account::rename,
    account::delete,
    account::replace,
    account::restore,
];
