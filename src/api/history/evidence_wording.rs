//! The evidence report as sections of rows, which the console, the command line, the email and the file share.

use watchword_base::output::csv::Cell;

use crate::{EvidenceReport, RestoreGap, TenureView};

/// One part of the report.
pub struct EvidenceSection {
    /// Its heading.
    pub title: &'static str,
    /// What a reader must know, such as from when it is complete.
    pub note: Option<String>,
    /// What stands there if it has no rows.
    pub otherwise: &'static str,
    /// The headings of a row's name, detail, author, start, end and count. Empty: it has no such column.
    pub columns: [&'static str; 6],
    /// Its rows.
    pub rows: Vec<EvidenceRow>,
}

/// One row. A spreadsheet has one table, so all sections share these fields.
#[derive(Clone, Debug, Default)]
pub struct EvidenceRow {
    /// What or whom it is about.
    pub name: String,
    /// What else there is to say.
    pub detail: String,
    /// Who has caused it.
    pub by: String,
    /// Its start. Empty: none is known.
    pub since: String,
    /// Its end. Empty: it has none.
    pub until: String,
    /// Its figure.
    pub count: Option<u64>,
}

impl EvidenceSection {
    /// The headings of the columns that it has.
    pub fn headings(&self) -> Vec<&'static str> {
        self.columns.into_iter().filter(|heading| !heading.is_empty()).collect()
    }

    /// The cells of `row` in those columns.
    pub fn cells(&self, row: &EvidenceRow) -> Vec<Cell> {
        let cells = self.columns.into_iter().zip(row.cells());
        cells.filter(|(heading, _)| !heading.is_empty()).map(|(_, cell)| cell).collect()
    }

    /// The same as text.
    pub fn texts(&self, row: &EvidenceRow) -> Vec<String> {
        let text = |cell| match cell {
            Cell::Text(text) | Cell::Time(text) => text,
            Cell::Number(number) | Cell::Percent(number) => number.to_string(),
            Cell::Bool(is_so) => is_so.to_string(),
        };
        self.cells(row).into_iter().map(text).collect()
    }
}

impl EvidenceRow {
    fn figure(name: &str, count: u64) -> Self {
        Self { name: name.to_owned(), count: Some(count), ..Self::default() }
    }

    fn fact(name: &str, detail: String) -> Self {
        Self { name: name.to_owned(), detail, ..Self::default() }
    }

    fn cells(&self) -> [Cell; 6] {
        let Self { name, detail, by, since, until, count } = self.clone();
        let count = count.map_or(Cell::Text(String::new()), Cell::Number);
        [
            Cell::Text(name),
            Cell::Text(detail),
            Cell::Text(by),
            Cell::Time(since),
            Cell::Time(until),
            count,
        ]
    }
}

impl From<&TenureView> for EvidenceRow {
    fn from(tenure: &TenureView) -> Self {
        let TenureView { name, detail, by, since, until } = tenure.clone();
        let since = since.unwrap_or_default();
        let until = until.unwrap_or_default();
        Self { name, detail, by, since, until, count: None }
    }
}

impl EvidenceReport {
    /// The headings of [`Self::csv_rows`].
    pub const CSV_HEADINGS: [&str; 7] =
        ["section", "name", "detail", "by", "since", "until", "count"];

    /// Its title.
    pub fn title(&self) -> String {
        format!("Evidence report: {}", self.usage.period.name)
    }

    /// Whose report it is, for which days, and when it was made.
    pub fn subtitle(&self) -> String {
        let period = &self.usage.period;
        format!(
            "{}, {} to {} ({}). Generated {}.",
            self.organisation, period.first_day, period.last_day, period.time_zone, self.generated
        )
    }

    /// Its sections, in order.
    pub fn sections(&self) -> Vec<EvidenceSection> {
        let note = |since: &Option<String>| {
            self.with_gaps(since.as_ref().map(|time| format!("There is no data before {time}.")))
        };
        let list = |title, columns, all: &[TenureView], note: Option<String>| EvidenceSection {
            title,
            otherwise: if note.is_some() { "None recorded." } else { "None." },
            note,
            columns,
            rows: all.iter().map(EvidenceRow::from).collect(),
        };
        let register = note(&self.tenures_complete_since);
        let log = note(&self.audit_complete_since);
        let granted = ["User", "Reason", "Granted by", "Granted", "Valid at most until", ""];
        let sections = [
            self.sign_ins(),
            self.coverage(),
            list(
                "Administrators",
                ["User", "Role", "Assigned by", "From", "Until", ""],
                &self.administrators,
                register.clone(),
            ),
            list(
                "MFA exemptions",
                ["User or application", "Exemption", "Set by", "From", "Until", ""],
                &self.exemptions,
                register,
            ),
            list("One-time bypasses", granted, &self.bypasses, log.clone()),
            list("Temporary access passes", granted, &self.access_passes, log.clone()),
            list(
                "Directory emergencies",
                ["Directory", "Result", "Started by", "From", "Until", ""],
                &self.emergencies,
                log,
            ),
            self.drills(),
            self.logs(),
        ];
        self.restores().into_iter().chain(sections).collect()
    }

    /// The whole report, with its notes.
    pub fn csv_rows(&self) -> Vec<[Cell; 7]> {
        let row = |section: &str, row: &EvidenceRow| {
            let [name, detail, by, since, until, count] = row.cells();
            [Cell::Text(section.to_owned()), name, detail, by, since, until, count]
        };
        let mut rows = vec![row("Report", &EvidenceRow::fact(&self.title(), self.subtitle()))];
        for section in self.sections() {
            let note = section.note.map(|note| EvidenceRow::fact("Note", note));
            let none = section
                .rows
                .is_empty()
                .then(|| EvidenceRow::fact("Note", section.otherwise.to_owned()));
            rows.extend(
                note.iter().chain(&none).chain(&section.rows).map(|it| row(section.title, it)),
            );
        }
        rows
    }

    /// `note`, and what may be missing because of a restore.
    fn with_gaps(&self, note: Option<String>) -> Option<String> {
        let notes: Vec<_> =
            note.into_iter().chain(self.gaps.iter().map(RestoreGap::warning)).collect();
        if notes.is_empty() { None } else { Some(notes.join(" ")) }
    }

    /// `None`: there was no restore.
    fn restores(&self) -> Option<EvidenceSection> {
        if self.gaps.is_empty() {
            return None;
        }
        let row = |gap: &RestoreGap| EvidenceRow {
            name: gap.cause_name().to_owned(),
            detail: [std::slice::from_ref(&gap.source), &gap.doubts].concat().join("; "),
            since: gap.from.clone(),
            until: gap.until.clone(),
            ..EvidenceRow::default()
        };
        Some(EvidenceSection {
            title: "Gaps in the data",
            note: Some(
                "Sign-ins and changes of these times may be missing from this report.".into(),
            ),
            otherwise: "",
            columns: ["Cause", "Source", "", "From", "Until", ""],
            rows: self.gaps.iter().map(row).collect(),
        })
    }

    fn sign_ins(&self) -> EvidenceSection {
        let figures = self.usage.sign_ins.iter().flat_map(|all| {
            let with_mfa = all.allowed - all.without_mfa;
            let figures = [
                ("Allowed with MFA", with_mfa),
                ("Allowed without MFA", all.without_mfa),
                ("Denied", all.denied),
            ];
            figures.into_iter().chain(all.users.map(|users| ("Distinct users", users)))
        });
        let waivers = self.usage.reason_codes.iter().filter(|(code, _)| code.is_without_mfa());
        let waivers = waivers.map(|(code, count)| {
            EvidenceRow::figure(&format!("Without MFA: {}", code.label()), *count)
        });
        EvidenceSection {
            title: "Sign-ins",
            note: self.usage.sign_ins.and(self.usage.missing_note()),
            otherwise: "There is no data for this period.",
            columns: ["Result", "", "", "", "", "Count"],
            rows: figures
                .map(|(name, count)| EvidenceRow::figure(name, count))
                .chain(waivers)
                .collect(),
        }
    }

    fn coverage(&self) -> EvidenceSection {
        let rows = self.usage.coverage.iter().flat_map(|coverage| {
            coverage.rows().map(|(name, count)| {
                let percent = (count * 100).checked_div(coverage.users()).unwrap_or(0);
                EvidenceRow { detail: format!("{percent} %"), ..EvidenceRow::figure(name, count) }
            })
        });
        EvidenceSection {
            title: "MFA coverage at the end of the period",
            note: self.with_gaps(None),
            otherwise: "There is no data for this period.",
            columns: ["Strongest method", "Share", "", "", "", "Enabled users"],
            rows: rows.collect(),
        }
    }

    fn drills(&self) -> EvidenceSection {
        let rows = self.drills.iter().map(|drill| EvidenceRow {
            name: drill.silenced.clone(),
            detail: drill.summary(),
            since: drill.started.clone(),
            until: drill.ended.clone().unwrap_or_default(),
            ..EvidenceRow::default()
        });
        EvidenceSection {
            title: "Failover drills",
            note: self.with_gaps(None),
            otherwise: "None recorded.",
            columns: ["Silenced", "Result", "", "From", "Until", ""],
            rows: rows.collect(),
        }
    }

    fn logs(&self) -> EvidenceSection {
        let found = &self.verification;
        let result = if !found.flaws.is_empty() {
            format!("Failed: {}", found.flaws.join("; "))
        } else if found.unproved > 0 {
            format!(
                "No tampering detected, but {} of {} records cannot be verified",
                found.unproved, found.records
            )
        } else {
            format!("All {} records are intact", found.records)
        };
        let nodes: Vec<_> = found.signed_by.iter().map(u64::to_string).collect();
        let signed = if nodes.is_empty() {
            "None yet".to_owned()
        } else {
            format!("The first {} records are signed by nodes {}", found.signed, nodes.join(", "))
        };
        EvidenceSection {
            title: "Log verification",
            note: self.with_gaps(
                (found.missing > 0)
                    .then(|| format!("This node is still fetching {} records.", found.missing)),
            ),
            otherwise: "",
            columns: ["Check", "Result", "", "", "", ""],
            rows: vec![
                EvidenceRow::fact("Integrity", result),
                EvidenceRow::fact("Signatures", signed),
                EvidenceRow::fact(
                    "Audit log retention",
                    format!("{} days", self.audit_retention_days),
                ),
                EvidenceRow::fact(
                    "Sign-in log retention",
                    format!("{} days", self.sign_in_retention_days),
                ),
            ],
        }
    }
}
