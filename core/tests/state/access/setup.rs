//! The link that makes the first owner.

use watchword_core::command::{AddFirstOwner, AddOwnerLink};
use watchword_core::setup::OWNER_LINK_MS;
use watchword_core::{Applied, Command, Refusal, State};

use crate::access::revocation::{grant, root};
use crate::change::refuses;
use crate::common::*;

fn link(n: u8) -> Command {
    AddOwnerLink { digest: [n; 32] }.into()
}

fn first_owner(link: u8, user: u8, name: &str) -> Command {
    let Command::AddUser(user) = new_user(user, name, vec![totp_device(user)]) else {
        panic!("it adds a user");
    };
    AddFirstOwner { digest: [link; 32], user }.into()
}

#[test]
fn only_the_latest_link_makes_an_owner_and_only_once() {
    let mut replica = Replica::default();
    refuses(&mut replica, first_owner(1, 1, "alice"), Refusal::OwnerLinkUnknown);
    replica.change(&root(), link(1));
    replica.change(&root(), link(2));
    refuses(&mut replica, first_owner(1, 1, "alice"), Refusal::OwnerLinkUnknown);
    replica.state = State::decode(&replica.state.encode().expect("bytes")).expect("a state");
    replica.change(&root(), first_owner(2, 1, "alice"));
    assert_eq!(replica.state.owners_who_can_sign_in(&replica.state), [user_id(1)]);
    refuses(&mut replica, first_owner(2, 2, "bob"), Refusal::OwnerExists);
    refuses(&mut replica, link(3), Refusal::OwnerExists);
}

#[test]
fn a_link_outlasts_a_refused_name_but_neither_its_day_nor_an_owner_made_by_command() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), link(1));
    refuses(&mut replica, first_owner(1, 7, "alice"), Refusal::UserExists("alice".into()));
    assert!(replica.state.setup().link.is_some());
    replica.now += OWNER_LINK_MS;
    assert_eq!(
        replica.apply(first_owner(1, 7, "bob")),
        Applied::Refused(Refusal::OwnerLinkUnknown)
    );
    replica.change(&root(), link(2));
    replica.change(&root(), grant(1, "owner", &[]));
    refuses(&mut replica, first_owner(2, 7, "bob"), Refusal::OwnerExists);
}
