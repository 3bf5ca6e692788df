//! A page of the console, and the permission that it needs.

use axum::handler::Handler;
use axum::routing::{MethodFilter, MethodRouter, on};
use axum::{Extension, Router};
use watchword_api::Permission;
use watchword_sign_in::Site;

/// A page of the console.
pub(crate) struct Route {
    pub(in crate::console) path: &'static str,
    pub(in crate::console) needs: Permission,
    handler: MethodRouter<Site>,
}

/// The permission that a route needs, as an extension of its requests.
#[derive(Clone, Copy)]
pub(in crate::console) struct RequiredPermission(pub(in crate::console) Permission);

/// The path of a route, with its placeholders, as an extension of its requests.
#[derive(Clone, Copy)]
pub(in crate::console) struct RoutePath(pub(in crate::console) &'static str);

/// Marks the requests for a page that shows what each node says about itself.
#[derive(Clone, Copy)]
pub(in crate::console) struct ShowsAlerts;

/// Marks the requests for a form that gives the user in its path a way to sign in.
#[derive(Clone, Copy)]
pub(in crate::console) struct GivesAccess;

impl Route {
    /// `needs` comes from the operation that the page is for, such as `BlockUser::NEEDS`. In `path`, a
    /// name stands behind a fixed word, so that nobody can be called like a page.
    pub(in crate::console) fn new(
        path: &'static str,
        needs: Permission,
        handler: MethodRouter<Site>,
    ) -> Self {
        Self { path, needs, handler }
    }

    /// For a page that shows alerts or the status of other nodes. These are then asked at the same
    /// time as the leader, which saves a round trip.
    pub(in crate::console) fn with_alerts(self) -> Self {
        Self { handler: self.handler.layer(Extension(ShowsAlerts)), ..self }
    }

    /// For a form at `/people/named/{name}/…` that the nodes may refuse until the caller is verified. The
    /// administrator is then led to the verification first, and back.
    pub(in crate::console) fn after_verification(self) -> Self {
        Self { handler: self.handler.layer(Extension(GivesAccess)), ..self }
    }

    pub(in crate::console) fn add_to(self, router: Router<Site>) -> Router<Site> {
        let extensions =
            (Extension(RequiredPermission(self.needs)), Extension(RoutePath(self.path)));
        router.route(self.path, self.handler.layer(extensions))
    }
}

/// A page that shows a form, and takes it.
pub(in crate::console) fn get_or_post<T: 'static>(
    handler: impl Handler<T, Site>,
) -> MethodRouter<Site> {
    on(MethodFilter::GET.or(MethodFilter::POST), handler)
}
