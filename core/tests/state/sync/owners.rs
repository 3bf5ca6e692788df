//! Who may change a source from which an owner comes.

use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::command::{EditDirectory, UnlinkUser};

use super::*;
use crate::access::revocation::grant;

const REFUSED: Applied = Applied::Refused(Refusal::NotPermitted(Permission::EditAdministrators));

/// Adds alice, who is a local user, and the administrator bob. Returns bob.
fn add_staff(replica: &mut Replica) -> Actor {
    for command in [
        new_user(1, "alice", vec![hotp_device(1)]),
        new_user(2, "bob", vec![hotp_device(2)]),
        grant(2, "administrator", &[]),
    ] {
        replica.change(&root(), command);
    }
    Actor::Administrator { user: user_id(2), through: "".into() }
}

#[test]
fn only_an_owner_changes_whom_the_source_of_an_owner_has() {
    let mut replica = with_sources();
    let bob = add_staff(&mut replica);
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::Linked]);
    replica.change(&root(), grant(1, "owner", &[]));
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    for change in [
        replica.edited(CORP, |source| source.rules = [].into()),
        replica.edited(CORP, |source| source.delete_after_days = Some(1)),
        EditDirectory(put_directory(1, "corp")).into(),
    ] {
        let mut replica = replica.clone();
        assert_eq!(replica.apply(replica.signed(&bob, change.clone())), REFUSED, "{change:?}");
        replica.clone().change(&alice, change.clone());
        replica.change(&root(), UnlinkUser { user: user_id(1) });
        replica.change(&bob, change);
    }
    replica.change(&bob, replica.edited(CORP, |source| source.is_paused = true));
    replica.change(&bob, replica.edited(LAB, |source| source.rules = [].into()));
}

#[test]
fn only_an_owner_gets_a_token_for_the_scim_source_of_an_owner() {
    let mut replica = Replica::default();
    let bob = add_staff(&mut replica);
    let source = SyncSource::new("cloud".into(), SourceKind::Scim { client: client_id(41) });
    replica.change(&root(), AddSource(PutSource { id: CORP, source }));
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::Linked]);
    let token = |n| new_key(n, 41, vec![Permission::Provision]);
    replica.change(&bob, token(1));
    replica.change(&root(), grant(1, "owner", &[]));
    assert_eq!(replica.apply(replica.signed(&bob, token(2))), REFUSED);
}
