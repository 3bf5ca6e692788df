//! After `restore --until`: an intruder has removed everybody, and an owner gets them back.

use watchword_api::{self as api, ReinstateSpec, ReviewerSpec, RevocationKind, RevocationQuery};
use watchword_core::State;
use watchword_core::command::DeleteUser;

use super::owner::appoint;
use super::restore_review::{console, finish, user_with_token};
use crate::harness::{Accepted, Outcome as _, Rejected, Scene, assert_says, flow, minutes, press};

/// Has a new owner delete the users with these names, and restores the time before that.
async fn intrusion(at: &Scene, names: &[&str]) {
    let earlier = at.look(State::clone);
    user_with_token(at, "mallory").await;
    appoint(at, "mallory", "owner").await;
    for name in names {
        let user = at.look(|state| state.named(name).expect("a user").0);
        at.propose(DeleteUser { user }).await;
    }
    let backup = at.backup().await.rewound(earlier).expect("it goes back");
    at.wait(minutes(2)).await;
    at.restore(backup).await;
    assert_eq!(
        at.look(|state| (state.named("mallory").is_some(), state.is_under_review())),
        (false, true)
    );
}

async fn listed(at: &Scene, query: RevocationQuery) -> (Vec<u64>, Option<String>) {
    let page = at.perform(api::ListKeptRevocations { query }).await.done();
    (page.items.iter().map(|it| it.id).collect(), page.next)
}

#[test]
fn root_names_a_deleted_owner_who_brings_the_others_back_in_the_console() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let mara = user_with_token(&at, "mara").await;
        let jo = user_with_token(&at, "jo").await;
        user_with_token(&at, "tom").await;
        appoint(&at, "mara", "owner").await;
        intrusion(&at, &["jo", "mara", "tom"]).await;
        assert_eq!(at.look(State::user_count), 0);

        let name = |name: &str| api::NameRestoreReviewer {
            body: ReviewerSpec { username: name.to_owned() },
        };
        at.perform_on_host(name("jo")).await.refused();
        at.perform_on_host(name("mara")).await.done();
        assert_eq!(at.look(State::user_count), 1);
        let mut tab = console(&at, "mara", &mara).await;
        tab.open("/backups/review").await;
        assert_says(&tab, "The restore kept 2 revocations");

        tab.open("/backups/review/revocations?find=jo").await;
        assert_says(&tab, "User deleted");
        press(&mut tab, "Undo revocations", &[("scope", "all")]).await;
        assert_says(&tab, "1 revocation undone");
        assert_eq!(vpn.login("jo", &jo.both(20)).await, Rejected);
        assert_eq!(vpn.login("jo", &jo.both(21)).await, Accepted);

        tab.open("/backups/review").await;
        press(&mut tab, "Finish review", &[]).await;
        assert_says(&tab, "1 later revocation");
        press(&mut tab, "Finish review", &[]).await;
        assert_eq!(at.look(|state| (state.user_count(), state.withheld().count())), (2, 0));
    });
}

#[test]
fn revocations_are_paged_and_undone_by_id_or_all_at_once() {
    flow(async |at| {
        for name in ["ann", "bob", "cy"] {
            user_with_token(&at, name).await;
        }
        intrusion(&at, &["ann", "bob", "cy"]).await;
        let page = |after| RevocationQuery { after, limit: Some(2), ..Default::default() };
        let (first, next) = listed(&at, page(None)).await;
        let (rest, end) = listed(&at, page(next)).await;
        assert_eq!((first.len(), rest.len(), end), (2, 1, None));

        let undo = |body| at.perform(api::UndoKeptRevocations { body });
        assert!(undo(ReinstateSpec::default()).await.refused().contains("either list"));
        let mistyped = ReinstateSpec { ids: vec![first[0], 99], ..Default::default() };
        assert!(undo(mistyped).await.refused().contains("99 is not"));
        assert_eq!(undo(ReinstateSpec { ids: rest, ..Default::default() }).await.done().undone, 1);
        let of_kind = |kind| ReinstateSpec { all: true, kind: Some(kind), ..Default::default() };
        assert_eq!(undo(of_kind(RevocationKind::Method)).await.done().undone, 0);

        let taken = at.perform(api::ListKeptRevocations { query: page(None) }).await.done();
        at.user(&taken.items[0].name).await;
        let result = undo(of_kind(RevocationKind::DeletedUser)).await.done();
        assert_eq!((result.undone, result.failed.len()), (1, 1));
        at.perform(finish(None, true)).await.done();
    });
}
