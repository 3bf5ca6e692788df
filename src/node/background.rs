//! Starts a node's background work once its data is no longer outdated.

use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_admin::Admin;

pub(super) struct BackgroundWork {
    /// Fires when the node may serve from its data.
    pub(super) upgraded: CancellationToken,
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl BackgroundWork {
    /// Upgrades the data, if that is needed.
    pub(super) fn start(admin: &Admin, stop: &CancellationToken, tasks: &TaskTracker) -> Self {
        let upgraded = CancellationToken::new();
        let upgrade = stop.clone().run_until_cancelled_owned(admin.data_upgrader().run());
        let done = upgraded.clone();
        tasks.spawn(async move {
            if upgrade.await.is_some() {
                done.cancel();
            }
        });
        Self { upgraded, stop: stop.clone(), tasks: tasks.clone() }
    }

    /// If the node stops before the upgrade, `task` never runs.
    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let upgraded = self.upgraded.clone().cancelled_owned();
        let upgraded = self.stop.clone().run_until_cancelled_owned(upgraded);
        self.tasks.spawn(async move {
            if upgraded.await.is_some() {
                task.await;
            }
        });
    }
}
