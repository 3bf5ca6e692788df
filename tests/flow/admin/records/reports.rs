//! A report covers the period that its form shows, and says when it was made.

use super::{ann_as, mistake};
use crate::harness::flow;

#[test]
fn dates_count_only_while_the_period_is_a_custom_range() {
    flow(async |at| {
        let mut tab = ann_as(&at, "auditor").await;
        let dates = "first=2024-03-02&last=2024-03-09";
        for page in ["/reports/usage", "/reports/evidence"] {
            for (query, wanted) in [
                (format!("period=custom&{dates}"), "2024-03-02 to 2024-03-09"),
                (dates.to_owned(), "2024-03-02 to 2024-03-09"),
                (format!("period=2024-05&{dates}"), "2024-05-01 to 2024-05-31"),
                ("period=2024-Q1&first=nonsense".to_owned(), "2024-01-01 to 2024-03-31"),
                ("period=custom&last=2024-03-09".to_owned(), "2024-03-09 to 2024-03-09"),
            ] {
                tab.open(&format!("{page}?{query}")).await;
                assert!(tab.page.text().contains(wanted), "{page}?{query}: {}", tab.page.text());
            }
            tab.open(&format!("{page}?period=custom")).await;
            assert_eq!(mistake(&tab, "first").as_deref(), Some("Select a date."));
        }
    });
}

#[test]
fn every_report_says_when_it_was_generated() {
    flow(async |at| {
        let mut tab = ann_as(&at, "owner").await;
        tab.open("/reports").await;
        let links = tab.page.all("a").into_iter().map(|link| link.get("href"));
        let reports: Vec<_> = links.filter(|to| to.contains("/reports/")).collect();
        assert!(reports.len() >= 6, "{reports:?}");
        for report in reports {
            tab.open(&report).await;
            assert!(tab.page.0.contains("Generated <time"), "{report}: {}", tab.page.text());
        }
    });
}
