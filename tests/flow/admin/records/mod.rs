//! What the console shows of sign-ins and changes, and how it finds them.

mod audit;
mod audit_text;
mod context;
mod exports;
mod gateways;
mod reports;
mod sign_ins;
mod ticket;

use crate::harness::{Html, Scene, Tab};

/// Signs Ann in to the console, with this role.
async fn ann_as(at: &Scene, role: &str) -> Tab {
    at.console("ann", role, &[]).await
}

/// Opens a list, and returns what its second column says, from the top.
async fn listed(tab: &mut Tab, address: &str) -> Vec<String> {
    tab.open(address).await;
    assert_eq!(tab.status, 200, "{}", tab.page.text());
    let rows = tab.page.all("tr");
    rows.iter().filter_map(|row| row.all("td").get(1).map(Html::text)).collect()
}

/// What the page says beside a field of its filter.
fn mistake(tab: &Tab, field: &str) -> Option<String> {
    let id = format!("get-{field}-mistake");
    tab.page.all("p").iter().find(|it| it.get("id") == id).map(Html::text)
}

/// The time of the first row.
fn latest_time(tab: &Tab) -> String {
    tab.page.all("time")[0].get("datetime")
}
