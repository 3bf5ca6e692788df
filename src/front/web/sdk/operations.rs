//! The table of operations: paths, handlers, and what people read about them.

use std::collections::BTreeMap;

use axum::Router;
use axum::handler::Handler;
use watchword_admin::Admin;
use watchword_core::access::permission::Permission;

use super::super::route::{Methods, Reads, Routes};
use super::describe::{Described, Sketch};

/// An operation, for the document.
#[derive(Clone)]
pub(super) struct Operation {
    pub(super) path: &'static str,
    pub(super) method: &'static str,
    /// The name of its handler, by which generated clients call it.
    pub(super) name: &'static str,
    pub(super) summary: &'static str,
    pub(super) tag: &'static str,
    /// Whether it needs no key.
    pub(super) is_open: bool,
    /// What the caller must be allowed, for some users at least.
    pub(super) needs: Option<Permission>,
    pub(super) sketch: fn(&mut Sketch<'_>),
}

/// Operations, while the table is being written.
#[derive(Default)]
pub(super) struct Table {
    routes: BTreeMap<&'static str, Methods<Admin>>,
    operations: Vec<Operation>,
    tag: &'static str,
    is_open: bool,
}

macro_rules! methods {
    ($($method:ident)*) => {
        $(
            pub(super) fn $method<H, T, D>(
                self,
                path: &'static str,
                needs: impl Into<Option<Permission>>,
                summary: &'static str,
                handler: H,
            ) -> Self
            where
                H: Handler<T, Admin> + Described<D>,
                T: Reads + 'static,
            {
                let (needs, operation) = (needs.into(), (path, stringify!($method), summary));
                self.add::<H, D>(operation, needs, |methods| methods.needing(needs).$method(handler))
            }
        )*
    };
}

impl Table {
    /// Operations that need no key.
    pub(super) fn open() -> Self {
        Self { is_open: true, ..Self::default() }
    }

    /// What the following operations are about.
    pub(super) fn about(self, tag: &'static str) -> Self {
        Self { tag, ..self }
    }

    methods!(get post put patch delete);

    fn add<H: Described<D>, D>(
        mut self,
        (path, method, summary): (&'static str, &'static str, &'static str),
        needs: Option<Permission>,
        add: impl FnOnce(Methods<Admin>) -> Methods<Admin>,
    ) -> Self {
        let methods = self.routes.remove(path).unwrap_or_default();
        self.routes.insert(path, add(methods));
        // The last part of a handler's path is its name.
        let name = std::any::type_name::<H>().rsplit("::").next().unwrap_or_default();
        let (tag, is_open, sketch) = (self.tag, self.is_open, H::sketch as fn(&mut Sketch<'_>));
        let operation = Operation { path, method, name, summary, tag, is_open, needs, sketch };
        self.operations.push(operation);
        self
    }

    pub(super) fn operations(&self) -> &[Operation] {
        &self.operations
    }

    pub(super) fn into_router(self) -> Router<Admin> {
        let routes = self.routes.into_iter();
        routes.fold(Routes::new(), |all, (path, methods)| all.route(path, methods)).into_router()
    }
}
