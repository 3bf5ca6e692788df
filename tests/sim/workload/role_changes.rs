//! An administrator whose role comes and goes, and who asks several nodes for the same change.

use std::rc::Rc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use watchword_admin::{ActorContext, Admin, AdminError};
use watchword_api::{self as api, BlockSpec, GrantView, RoleFilter, UserSpec};
use watchword_core::access::actor::Actor;
use watchword_core::id::RequestId;

use crate::environment::distance::patience;
use crate::environment::host::Host;
use crate::workload::nas::RunFlags;

/// The administrator, and a user whom only this one changes.
const DEPUTY: &str = "deputy";
const CHARGE: &str = "charge";
const ROLE: &str = "helpdesk";
/// How long an answer may take.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Adds both users, and gives the administrator the role.
pub(crate) async fn appoint(admin: &Admin) -> Result<(), AdminError> {
    for name in [DEPUTY, CHARGE] {
        admin
            .call(api::AddUser {
                body: UserSpec { username: name.to_owned(), ..UserSpec::default() },
            })
            .await?;
    }
    admin.call(api::AddAdministrator { user: DEPUTY.to_owned(), body: grant() }).await.map(drop)
}

fn grant() -> GrantView {
    GrantView { role: ROLE.to_owned(), groups: Vec::new() }
}

/// Takes the role away, or gives it back, while two nodes get the same request of the
/// administrator. What comes of it stands in the history; see `record`.
pub(crate) async fn run(
    hosts: Rc<Vec<Rc<Host>>>,
    flags: Rc<RunFlags>,
    seed: u64,
) -> turmoil::Result {
    let mut random = fastrand::Rng::with_seed(seed);
    loop {
        sleep(Duration::from_millis(random.u64(50..400))).await;
        let running: Vec<_> =
            hosts.iter().filter(|host| host.running.borrow().is_some()).cloned().collect();
        if running.is_empty() || flags.is_over.get() {
            continue;
        }
        let [at, first, second] = std::array::from_fn(|_| random.usize(0..running.len()));
        let (has_role, request) = (random.bool(), RequestId(random.u128(..).to_be_bytes()));
        let changed = running[at].run(move |node| async move {
            match has_role {
                true => node
                    .admin
                    .call(api::AddAdministrator { user: DEPUTY.to_owned(), body: grant() })
                    .await
                    .map(drop),
                false => {
                    node.admin
                        .call(api::RemoveAdministrator {
                            user: DEPUTY.to_owned(),
                            query: RoleFilter::default(),
                        })
                        .await
                }
            }
        });
        let ask = |host: &Rc<Host>| {
            let host = host.clone();
            async move { host.run(move |node| block(node.admin, request)).await }
        };
        let all = futures::future::join3(changed, ask(&running[first]), ask(&running[second]));
        // Any of them may be refused, or never answered.
        drop(timeout(patience(TIMEOUT), all).await);
    }
}

async fn block(admin: Admin, request: RequestId) -> Result<(), AdminError> {
    let actor = Actor::Administrator { user: admin.acting_user(DEPUTY).await?, through: "".into() };
    let spec = BlockSpec { reason: "a test".to_owned(), seconds: Some(60), until_unblocked: false };
    admin
        .with_context(ActorContext::new(actor, "", Some(request)))
        .call(api::BlockUser { user: CHARGE.to_owned(), body: spec })
        .await
        .map(drop)
}
