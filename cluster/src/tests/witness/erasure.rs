//! An erasure reaches the store of each node, also that of a witness, and of a node that was away.

use watchword_core::command::ErasePerson;

use super::*;

const ERASED: u64 = 77;

impl Sites {
    /// The seals of these tests hide nothing, so this also looks into a witness.
    fn has_erased_user(&self, node: NodeId) -> bool {
        String::from_utf8_lossy(&self.process(node).disk.contents())
            .contains(&format!("user-{ERASED}"))
    }
}

#[tokio::test(start_paused = true)]
async fn erasure_reaches_each_store_across_restarts() {
    let mut sites = Sites::new().await;
    sites.add_users(0..100).await;
    let index = sites.node(NEAR).snapshot().await.expect("taken");
    sites.until(WITNESS, "it purges", |it| it.status().purged == Some(index)).await;
    sites.until(OTHER, "it has the users", |it| it.look(|state| state.user_count()) == 100).await;
    assert_eq!([NEAR, OTHER, WITNESS].map(|node| sites.has_erased_user(node)), [true; 3]);

    sites.lose(OTHER).await;
    let Command::AddUser(user) = add_user(ERASED) else { panic!("another command") };
    sites.propose(NEAR, ErasePerson { user: user.id }.into()).await;
    sites.lose(NEAR).await;
    sites.start_again(NEAR).await;
    sleep(Duration::from_secs(60)).await;
    assert_eq!([NEAR, WITNESS].map(|node| sites.has_erased_user(node)), [false; 2]);

    sites.start_again(OTHER).await;
    sleep(Duration::from_secs(60)).await;
    assert!(!sites.has_erased_user(OTHER));

    // Only the rewritten store of the witness has this entry.
    sites.until_leading(NEAR).await;
    sites.link.cut();
    sites.add_users(100..101).await;
    sites.lose(NEAR).await;
    sites.lose(WITNESS).await;
    sites.start_again(WITNESS).await;
    sites.link.heal();
    sites.other_goes_on_with(100).await;
}
