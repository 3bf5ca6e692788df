//! `site`: lets sites go on alone when they are cut off, and shows what they have decided.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde::Serialize;
use watchword_api::{
    ALONE_PRICE, AllowAlone, AloneSpec, AloneView, AttemptQuery, AttemptView, DryRun, ForbidAlone,
    LeaseState, LeaseView, LeasesView, ListAttempts, PAGE_MAX, RECLAIM_RISK, ReclaimLeases,
    ResumeLease, ShowLeases,
};
use watchword_core::node::is_same_site;

use crate::client::connection::Connection;
use crate::command::monitoring::audit::{all_records, ms_ago};
use crate::terminal::confirm::{ask, can_ask, is_yes};
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_lines, print_note, table,
};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum SiteCommand {
    /// Enable offline mode for a site, or replace its offline mode settings
    #[command(name = "enable-offline")]
    AllowAlone(AllowArgs),
    /// Disable offline mode for a site
    #[command(name = "disable-offline")]
    ForbidAlone(ForbidArgs),
    /// List sites with offline mode enabled and their status
    #[command(after_help = "Example:\n  watchword site list")]
    List(ListArgs),
    /// Reclaim leases from deputy nodes that are permanently shut down
    Reclaim(ReclaimArgs),
    /// Let this deputy node resume offline mode after a restart, if it asks for a confirmation
    Resume(ResumeArgs),
    /// Summarise offline sign-ins and list conflicts
    Report(ReportArgs),
}

#[derive(Args)]
#[command(after_help = format!(
    "Examples:\n  \
     watchword site enable-offline Lisbon --hours 8 --group lisbon\n  \
     watchword site enable-offline Lisbon --hours 24 --deputy lis-1 --application vpn --group \
     lisbon\n\n\
     Trade-offs: {}",
    ALONE_PRICE.join(" ")
))]
pub struct AllowArgs {
    /// Site name, as shown by `watchword members`
    site: String,
    /// Maximum time in offline mode, in hours (1 to 168)
    #[arg(long, value_name = "N")]
    hours: u32,
    /// ID or name of the node that handles offline sign-ins [default: the current deputy node, or
    /// the most suitable node]
    #[arg(long, value_name = "NODE")]
    deputy: Option<String>,
    /// Limit offline mode to this application; may be repeated [default: all RADIUS, LDAP and API
    /// applications]
    #[arg(long = "application", value_name = "NAME")]
    clients: Vec<String>,
    /// Limit offline mode to members of this group; may be repeated [default: all users]
    #[arg(long = "group", value_name = "NAME")]
    groups: Vec<String>,
    /// Preview the result and any warnings without making changes
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword site disable-offline Lisbon")]
pub struct ForbidArgs {
    /// Site name
    site: String,
    #[command(flatten)]
    node: NodeArgs,
}

const RESUME_RISK: &str = "If this node's data was restored from a copy or a VM snapshot, or its \
                           clock is wrong, a passcode may be accepted twice.";

#[derive(Args)]
#[command(after_help = format!("Example:\n  watchword site resume\n\n{RESUME_RISK}"))]
pub struct ResumeArgs {
    /// Confirm that the node's data is current and its clock is correct; required in non-interactive use
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = format!("Example:\n  watchword site reclaim\n\n{RECLAIM_RISK}"))]
pub struct ReclaimArgs {
    /// Confirm that the deputy nodes are permanently shut down; required in non-interactive use
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword site report\n  \
                  watchword site report Lisbon --since 7d\n\n\
                  To list all offline sign-ins, run: watchword sign-ins --offline")]
pub struct ReportArgs {
    /// Filter by site
    site: Option<String>,
    /// Reporting period
    #[arg(long, value_name = "TIME", default_value = "30d", value_parser = humantime::parse_duration)]
    since: Duration,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: SiteCommand) -> Done {
    match command {
        SiteCommand::AllowAlone(args) => allow(args),
        SiteCommand::ForbidAlone(ForbidArgs { site, node }) => {
            node.call(ForbidAlone { site: site.clone() })?;
            print_line(&format!(
                "offline mode disabled for {site}; its deputy node will release the lease"
            ))
        }
        SiteCommand::List(args) => list(&args),
        SiteCommand::Reclaim(args) => reclaim(&args),
        SiteCommand::Resume(args) => resume(&args),
        SiteCommand::Report(args) => report(&args),
    }
}

fn allow(args: AllowArgs) -> Done {
    let AllowArgs { site, hours, deputy, clients, groups, dry_run, node, format } = args;
    let body = AloneSpec { hours, deputy, clients, groups };
    let allowed = node.call(AllowAlone { site, query: DryRun { dry_run }, body })?;
    if format.format == Format::Json {
        return print_json(&allowed);
    }
    let AloneView { site, deputy_name, terms, users, warnings, .. } = allowed;
    let (may, is) = if dry_run { ("would be allowed to", "would be") } else { ("can now", "is") };
    print_line(&format!(
        "{site} {may} run in offline mode {} ({}); its deputy node {is} {deputy_name}",
        terms.summary(),
        counted(users, "user")
    ))?;
    print_lines(&format!("\nTrade-offs:\n  * {}", ALONE_PRICE.join("\n  * ")))?;
    warnings.iter().try_for_each(|warning| print_line(&format!("WARNING: {warning}")))
}

fn list(args: &ListArgs) -> Done {
    let view = args.node.call(ShowLeases {})?;
    if args.format.format == Format::Json {
        return print_json(&view);
    }
    if view.leases.is_empty() {
        print_line(
            "offline mode is not enabled for any site; to enable it, run: watchword site \
             enable-offline SITE --hours N",
        )?;
    } else {
        args.format.print(&view, listing)?;
    }
    // The table says all about a lease that is ready.
    let unusual = view.leases.iter().filter(|lease| lease.state != LeaseState::Ready);
    let notes = view
        .leases
        .iter()
        .flat_map(LeaseView::notes)
        .chain(view.lost_note().map(|it| it.to_string()));
    unusual.map(LeaseView::summary).chain(notes).try_for_each(|line| print_line(&line))
}

fn listing(view: &LeasesView) -> Listing {
    let mut table =
        table(&["SITE", "DEPUTY", "STATUS", "SINCE", "UNTIL", "HOURS", "APPLICATIONS", "GROUPS"])
            .sparing(&["SINCE", "UNTIL"]);
    let or = |names: &[String], all: &str| match names {
        [] => all.to_owned(),
        names => names.join(", "),
    };
    for lease in &view.leases {
        let terms = lease.terms.as_ref();
        table.add_row([
            lease.site.clone(),
            lease.deputy_name.clone(),
            lease.state.label().to_owned(),
            lease.since.clone().unwrap_or_default(),
            lease.until.clone().unwrap_or_default(),
            terms.map(|terms| terms.hours.to_string()).unwrap_or_default(),
            terms.map(|terms| or(&terms.clients, "all")).unwrap_or_default(),
            terms.map(|terms| or(&terms.groups, "all users")).unwrap_or_default(),
        ]);
    }
    table
}

/// Unlike most commands, those that can break the promise do not go ahead unasked in a script.
fn accept_risk(risk: &str, question: &str) -> Done {
    if !can_ask() {
        return Err(Failure::new(format!("no changes were made. {risk} To confirm, add --yes")));
    }
    print_note(risk);
    if is_yes(&ask(&format!("{question} [y/N] "))?) {
        Ok(())
    } else {
        Err(Failure::new("no changes were made"))
    }
}

fn resume(args: &ResumeArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if !args.yes {
        accept_risk(RESUME_RISK, "Is this node's data current, and its clock correct?")?;
    }
    node.call(ResumeLease {})?;
    print_line("confirmed; the node resumes offline mode within a few seconds")
}

fn reclaim(args: &ReclaimArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if !args.yes {
        if !node.call(ShowLeases {})?.can_reclaim() {
            return Err(Failure::new("no leases to reclaim"));
        }
        accept_risk(RECLAIM_RISK, "Are these nodes permanently shut down?")?;
    }
    node.call(ReclaimLeases {})?;
    print_line(
        "leases reclaimed; restrictions on TOTP passcodes will be lifted in a few minutes; for \
         the exact time, run: watchword site list",
    )
}

/// What sites have decided alone.
#[derive(Default, Serialize)]
pub struct Report {
    sites: BTreeMap<String, SiteCounts>,
    /// The accepted logins that the cluster would have refused.
    objections: Vec<AttemptView>,
}

#[derive(Default, Serialize)]
struct SiteCounts {
    accepted: u64,
    refused: u64,
    objections: u64,
    first: String,
    last: String,
}

impl Report {
    /// Takes the logins in their order.
    fn add(&mut self, login: AttemptView) {
        let Some(alone) = &login.alone else { return };
        let new = || SiteCounts { first: login.time.clone(), ..SiteCounts::default() };
        let counts = self.sites.entry(alone.site.clone()).or_insert_with(new);
        counts.last.clone_from(&login.time);
        counts.accepted += u64::from(login.accepted);
        counts.refused += u64::from(!login.accepted && !login.continued);
        if alone.objection.is_some() {
            counts.objections += 1;
            self.objections.push(login);
        }
    }
}

fn report(args: &ReportArgs) -> Done {
    let (node, since) = (Connection::open(&args.node)?, Some(ms_ago(args.since)));
    let logins = all_records(|from| {
        let (from, limit) = (Some(from), Some(PAGE_MAX));
        let query = AttemptQuery { alone: true, since, from, limit, ..AttemptQuery::default() };
        node.call(ListAttempts { query })
    })?;
    let is_wanted = |login: &AttemptView| {
        let sites = args.site.as_ref().zip(login.alone.as_ref());
        sites.is_none_or(|(wanted, alone)| is_same_site(wanted, &alone.site))
    };
    let mut report = Report::default();
    logins.items.into_iter().filter(is_wanted).for_each(|login| report.add(login));
    if logins.missing > 0 {
        print_note(
            "watchword: part of the sign-in log is missing on this node, so the report may be \
             incomplete",
        );
    }
    if args.format.format == Format::Json {
        return print_json(&report);
    }
    if report.sites.is_empty() {
        let site = args.site.as_ref().map(|site| format!(" at {site}")).unwrap_or_default();
        return print_line(&format!(
            "no offline sign-ins found{site} in this period; offline sign-ins are reconciled \
             when the deputy node reconnects"
        ));
    }
    args.format.print(&report, counts)?;
    if report.objections.is_empty() {
        return print_lines("\nNo conflicts found.");
    }
    print_lines(
        "\nConflicts (sign-ins the cluster would have denied, based on its state at reconciliation):",
    )?;
    args.format.print(&report, objections)
}

fn counts(report: &Report) -> Listing {
    let mut table = table(&["SITE", "ALLOWED", "DENIED", "CONFLICTS", "FIRST", "LAST"]);
    table.add_rows(report.sites.iter().map(|(site, counts)| {
        let SiteCounts { accepted, refused, objections, first, last } = counts;
        let [accepted, refused, objections] = [accepted, refused, objections].map(u64::to_string);
        [site.clone(), accepted, refused, objections, first.clone(), last.clone()]
    }));
    table
}

fn objections(report: &Report) -> Listing {
    let mut table = table(&["NUMBER", "TIME", "SITE", "USER", "APPLICATION", "SOURCE", "CONFLICT"])
        .sparing(&["NUMBER", "SOURCE"]);
    for login in &report.objections {
        let Some(alone) = &login.alone else { continue };
        table.add_row([
            login.number.to_string(),
            login.time.clone(),
            alone.site.clone(),
            login.username.clone(),
            login.client.clone(),
            login.remote.clone(),
            alone.objection.clone().unwrap_or_default(),
        ]);
    }
    table
}
