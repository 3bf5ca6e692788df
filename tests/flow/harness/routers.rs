//! The HTTP routers of a node. As in `watchword serve`, they last as long as the node runs: building
//! one takes far longer than answering a request.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, Response};
use futures::future::BoxFuture;
use tokio_util::sync::CancellationToken;
use tower_service::Service;
use watchword_api::{SCIM_PATH, SSO_PATH};
use watchword_base::sender::Sender;
use watchword_front_pages::{NodeApi, PORTAL_PATH, console, portal};
use watchword_front_scim as scim;
use watchword_front_soap as soap;
use watchword_front_web::{for_programs, forwarding_api, in_process_api, with_programs};
use watchword_sim::environment::host::Handles;

use super::browser::Pages;
use super::scene::Scene;

/// The REST API.
pub(super) type Api =
    dyn Fn(Request<Body>, Sender) -> BoxFuture<'static, Response<Body>> + Send + Sync;

/// An HTTP front other than the REST API.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Front {
    Pages(Pages),
    /// Single sign-on and the portal, each below its path.
    Sso,
    Scim,
    Soap,
}

/// Builds each router when it is first used.
pub(crate) struct Routers {
    node: Handles,
    api: OnceCell<Arc<Api>>,
    fronts: RefCell<BTreeMap<Front, Router>>,
}

impl Scene {
    /// The routers of this scene's node, which must be running.
    pub(crate) fn routers(&self) -> Rc<Routers> {
        let mut all = self.world.routers.borrow_mut();
        let routers = all.entry(self.at).or_insert_with(|| {
            let node = self.host().running.borrow().clone().expect("the node runs");
            Rc::new(Routers { node, api: OnceCell::new(), fronts: RefCell::default() })
        });
        routers.clone()
    }
}

impl Routers {
    pub(super) fn api(&self) -> Arc<Api> {
        self.api.get_or_init(|| in_process_api(self.node.admin.clone())).clone()
    }

    /// Await it on the node's host, so that it uses the node's clock and network.
    pub(crate) async fn answer(
        self: Rc<Self>,
        front: Front,
        request: Request<Body>,
    ) -> Response<Body> {
        let mut router =
            self.fronts.borrow_mut().entry(front).or_insert_with(|| self.build(front)).clone();
        let Ok(response) = router.call(request).await;
        response
    }

    fn build(&self, front: Front) -> Router {
        let Handles { admin, logins, .. } = self.node.clone();
        let nodes = || NodeApi::in_process(self.api());
        match front {
            Front::Pages(Pages::Console) => console(nodes(), CancellationToken::new()),
            Front::Pages(Pages::Portal) => portal(nodes()),
            Front::Pages(Pages::PortalInDmz) => portal(NodeApi::new(self.api())),
            Front::Sso => Router::new()
                .nest_service(SSO_PATH, watchword_front_sso::router(logins.web.clone(), nodes()))
                .nest_service(PORTAL_PATH, portal(nodes())),
            Front::Scim => {
                let front = scim::router(self.api());
                with_programs(Router::new(), SCIM_PATH, front, admin, scim::refusal)
            }
            Front::Soap => {
                let front = soap::router(forwarding_api(admin.clone()));
                soap::beside(Router::new(), for_programs(front, admin, soap::refusal), || true)
            }
        }
    }
}
