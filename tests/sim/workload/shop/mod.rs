//! A program that gives each request an idempotency key, and sends it again and again.
//!
//! During the faults it works through its requests, and often gives up on a node too early. When the
//! cluster has healed, the interludes of the seed happen, and after each it sends all requests again.

mod interlude;
mod request;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use anyhow::Context;
use fastrand::Rng;
use futures::future::join_all;
use tokio::time::{sleep, timeout};
use watchword_admin::AdminError;
use watchword_auth::AppAnswer;

use crate::cluster_setup::ClusterSetup;
use crate::environment::entropy;
use crate::environment::host::{Handles, Host};
use crate::fault::membership_changes::MembershipWork;
use crate::history::{ApiReply, SharedHistory};
use crate::workload::nas::RunFlags;
use interlude::Interlude;
use request::{Account, Request};

/// How long the program waits for a node, unless it gives up early.
const TIMEOUT: Duration = Duration::from_secs(15);
/// Its pause before it asks another node.
const PAUSE: Duration = Duration::from_millis(100);

/// The program, and what it shares with the run.
pub(crate) struct Shop {
    hosts: Rc<Vec<Rc<Host>>>,
    setup: Rc<ClusterSetup>,
    membership_work: Rc<MembershipWork>,
    history: SharedHistory,
    random: RefCell<Rng>,
    /// What happens to the healed cluster.
    pub(crate) interludes: Vec<Interlude>,
    account: RefCell<Option<Rc<Account>>>,
    /// The id of the payment, once a node has named it.
    payment: RefCell<Option<String>>,
    /// Set by the run when the cluster has healed and was checked.
    pub(crate) is_healed: Cell<bool>,
    /// How far the run must move all clocks before its next tick.
    pub(crate) leap: Cell<Duration>,
    /// Whether all interludes are over.
    pub(crate) is_done: Cell<bool>,
}

impl Shop {
    pub(crate) fn new(
        hosts: Rc<Vec<Rc<Host>>>,
        setup: Rc<ClusterSetup>,
        membership_work: Rc<MembershipWork>,
        history: SharedHistory,
        seed: u64,
    ) -> Self {
        let mut random = Rng::with_seed(seed ^ 0x7368_6f70);
        Self {
            hosts,
            setup,
            membership_work,
            history,
            interludes: Interlude::draw(&mut random),
            random: random.into(),
            account: RefCell::default(),
            payment: RefCell::default(),
            is_healed: Cell::default(),
            leap: Cell::default(),
            is_done: Cell::default(),
        }
    }

    /// Adds the program's application, its key and its customer.
    pub(crate) async fn set_up(&self, founder: &Host) -> anyhow::Result<()> {
        let account = founder.run(Account::open).await.context("the founder runs")??;
        self.account.replace(Some(account.into()));
        Ok(())
    }

    pub(crate) async fn run(self: Rc<Self>, flags: Rc<RunFlags>) -> turmoil::Result {
        let mut sent = 0;
        while !self.is_healed.get() {
            let pause = self.random.borrow_mut().u64(100..600);
            sleep(Duration::from_millis(pause)).await;
            if flags.is_over.get() {
                continue;
            }
            let repeats = sent > 0 && self.random.borrow_mut().u8(0..100) < 30;
            if repeats || sent == Request::ALL.len() {
                let earlier = self.random.borrow_mut().usize(0..sent);
                self.note(vec![self.send(Request::ALL[earlier]).await]);
            } else {
                self.send_first(Request::ALL[sent]).await;
                sent += 1;
            }
        }
        if !self.interludes.is_empty() {
            for request in &Request::ALL[sent..] {
                self.send_first(*request).await;
            }
        }
        for interlude in &self.interludes {
            self.play(*interlude).await.map_err(|error| format!("{interlude:?}: {error:#}"))?;
            self.repeat_all().await;
            self.check_archives()
                .await
                .map_err(|error| format!("after {interlude:?}: {error:#}"))?;
        }
        self.is_done.set(true);
        Ok(())
    }

    async fn send_first(&self, request: Request) {
        let reply = self.send(request).await;
        let open = reply.as_ref().and_then(|reply| reply.answer.as_ref().ok()?.open.clone());
        self.note(vec![reply]);
        if let Some(id) = open.filter(|_| request == Request::Payment) {
            self.payment.replace(Some(id));
            self.approve().await;
        }
    }

    /// Sends all requests at once. Then reads the payment, which they must not have changed.
    async fn repeat_all(&self) {
        let requests = Request::ALL.into_iter().filter(|one| *one != Request::ShowPayment);
        let mut replies = join_all(requests.map(|request| self.send(request))).await;
        replies.push(self.send(Request::ShowPayment).await);
        self.note(replies);
    }

    fn note(&self, replies: Vec<Option<ApiReply>>) {
        self.history.borrow_mut().replies.extend(replies.into_iter().flatten());
    }

    /// Sends a request to one node after the other, until one answers. `None`: there is no payment to
    /// show, because it was refused at once.
    async fn send(&self, request: Request) -> Option<ApiReply> {
        let (account, payment) = (self.account.borrow().clone()?, self.payment.borrow().clone());
        if request == Request::ShowPayment && payment.is_none() {
            return None;
        }
        let sent_ms = entropy::true_time_ms();
        let work = move |node| request.send(node, account.clone(), payment.clone());
        let answer = self.at_any_node(work).await.map_err(|error| error.to_string());
        Some(ApiReply {
            request: request.name(),
            is_keyed: request != Request::ShowPayment,
            is_erased: request.shows_guest() && self.history.borrow().is_guest_erased,
            sent_ms,
            received_ms: entropy::true_time_ms(),
            answer,
        })
    }

    /// Has the customer approve the payment. If the node is away, the payment lapses.
    async fn approve(&self) {
        let account = self.account.borrow().clone();
        let (Some(account), Some(host)) = (account, self.any_host()) else { return };
        for question in account.phone.clone().ask(&host).await {
            drop(account.phone.clone().answer(&host, question, AppAnswer::Approve.into()).await);
        }
    }

    /// Does something at one node after the other, until one has done it or refused it. A node on
    /// which the program gives up goes on with it.
    async fn at_any_node<T: 'static, F: Future<Output = Result<T, AdminError>> + 'static>(
        &self,
        work: impl Fn(Handles) -> F + Clone + 'static,
    ) -> Result<T, AdminError> {
        loop {
            let early = Duration::from_millis(self.random.borrow_mut().u64(1..200));
            let gives_up = !self.is_healed.get() && self.random.borrow_mut().u8(0..100) < 30;
            if let Some(host) = self.any_host() {
                let doing = timeout(if gives_up { early } else { TIMEOUT }, host.run(work.clone()));
                match doing.await {
                    Ok(Some(Err(error))) if is_transient(&error) => {}
                    Ok(Some(result)) => return result,
                    Ok(None) | Err(_) => {}
                }
            }
            sleep(PAUSE).await;
        }
    }

    fn running(&self) -> Vec<Rc<Host>> {
        self.hosts.iter().filter(|host| host.running.borrow().is_some()).cloned().collect()
    }

    fn any_host(&self) -> Option<Rc<Host>> {
        self.random.borrow_mut().choice(self.running())
    }
}

/// Whether another node may answer, or this one later.
fn is_transient(error: &AdminError) -> bool {
    matches!(
        error,
        AdminError::Propose(_)
            | AdminError::Read(_)
            | AdminError::Authenticate(_)
            | AdminError::History(_)
            | AdminError::Removed
    )
}
