//! Finds tokens by their serial numbers or their user, in a time that does not grow with their number.
//! Also lists the tokens with short keys.

use std::sync::Arc;

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::search::by_full_name;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, FoundToken, Page, TokenQuery, page_size};
use watchword_base::compiled_here;
use watchword_core::id::DeviceId;
use watchword_core::state::State;
use watchword_core::user::device::Device;

use super::device::device_view;
use crate::Users;

/// Tokens that one page looks at. If few of them fit, the page is short, but has a `next`.
const EXAMINED_MAX: usize = 10_000;

type Tokens<'a> = Box<dyn Iterator<Item = (DeviceId, &'a Arc<Device>)> + 'a>;

#[compiled_here]
impl Handler<api::FindTokens> for Users {
    async fn handle(&self, caller: &Caller, op: api::FindTokens) -> Result<Page<FoundToken>> {
        let state = caller.state_for(api::FindTokens::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::FindTokens::NEEDS)?;
        let TokenQuery { search, in_stock, after, limit } = op.query;
        let search = search.as_deref().unwrap_or_default().trim();
        let is_found = search.is_empty() || candidates(&state, search, None).next().is_some();
        let owner = match is_found {
            true => None,
            false => by_full_name(caller, &state, api::FindTokens::NEEDS, Some(search)).await?,
        };
        let search = owner.as_deref().unwrap_or(search);
        let mut rest = candidates(&state, search, after.as_deref()).peekable();
        let (mut items, mut last) = (Vec::new(), None);
        for (id, device) in rest.by_ref().take(EXAMINED_MAX) {
            let user = device.user.and_then(|user| state.user(user));
            last = Some(&device.serial);
            if in_stock.is_none_or(|wanted| wanted == user.is_none())
                && user.is_none_or(|user| reach.covers(Some(user)))
            {
                let username = device.user.map(|user| state.own_name(user).to_string());
                items.push(FoundToken { token: device_view(&state, id, device), username });
            }
            if items.len() == page_size(limit) {
                break;
            }
        }
        let next = rest.peek().and(last).map(ToString::to_string);
        Ok(Page { items, next, total: None })
    }
}

/// These are few, and seldom asked for, so there is no index of them.
#[compiled_here]
impl Handler<api::ListShortKeys> for Users {
    async fn handle(&self, caller: &Caller, op: api::ListShortKeys) -> Result<Page<FoundToken>> {
        let state = caller.state_for(api::ListShortKeys::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListShortKeys::NEEDS)?;
        let is_covered = |device: &Device| {
            device
                .user
                .and_then(|user| state.user(user))
                .is_none_or(|user| reach.covers(Some(user)))
        };
        let short = state.devices().filter(|(_, it)| it.has_short_key() && is_covered(it));
        // By owner; the id tells the tokens of one owner apart.
        let mut all: Vec<_> = short
            .map(|(id, device)| {
                let username = device.user.map(|user| state.own_name(user).to_string());
                let place = format!("{} {id}", username.as_deref().unwrap_or_default());
                (place, id, device, username)
            })
            .collect();
        all.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        let (total, limit) = (Some(all.len()), page_size(op.query.limit));
        all.retain(|(place, ..)| op.query.after.as_ref().is_none_or(|after| place > after));
        let next = all.get(limit).and(all.get(limit - 1)).map(|(place, ..)| place.clone());
        let items = all.into_iter().take(limit).map(|(_, id, device, username)| FoundToken {
            token: device_view(&state, id, device),
            username,
        });
        Ok(Page { items: items.collect(), next, total })
    }
}

/// The tokens whose serial numbers begin with `search`, or else those of the user with that name. They
/// come in the order of their numbers, from behind `after` on.
fn candidates<'a>(state: &'a State, search: &str, after: Option<&'a str>) -> Tokens<'a> {
    for prefix in [search.to_owned(), search.to_uppercase()] {
        if beginning_with(state, prefix.clone(), None).next().is_some() {
            return beginning_with(state, prefix, after);
        }
    }
    let user = find_user(state, search).ok();
    let mut theirs: Vec<_> = user.into_iter().flat_map(|(_, it)| state.devices_of(it)).collect();
    theirs.retain(|(_, device)| *device.serial > *after.unwrap_or_default());
    theirs.sort_by(|(_, one), (_, other)| one.serial.cmp(&other.serial));
    Box::new(theirs.into_iter())
}

fn beginning_with<'a>(state: &'a State, prefix: String, after: Option<&str>) -> Tokens<'a> {
    let after = after.filter(|after| **after >= *prefix);
    let exact = state.device_by_serial(&prefix).filter(|_| after.is_none());
    let later = state.numbered_after(Some(after.unwrap_or(&prefix)));
    let all = exact.into_iter().chain(later);
    Box::new(all.take_while(move |(_, device)| device.serial.starts_with(&prefix)))
}
