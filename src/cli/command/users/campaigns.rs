//! `campaign …`: moves groups of users to a goal by a deadline.

use std::sync::LazyLock;

use clap::{Args, Subcommand};
use watchword_api::{
    AddCampaign, CampaignDraft, CampaignGoal, CampaignSpec, CampaignView, EditCampaign,
    LetterRequest, ListCampaigns, MethodType, NoFields, PreviewCampaign, PrintLetters,
    RemindCampaign, RemoveCampaign, SendingForecast, ShowCampaign,
};

use crate::command::users::user::filter::METHODS;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    FormatArgs, Listing, counted, output_reaches_terminal, print_binary, print_line, print_note,
    properties, table,
};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, ListArgs, NodeArgs};

static GOALS: LazyLock<[&str; CampaignGoal::ALL.len()]> =
    LazyLock::new(|| CampaignGoal::ALL.map(CampaignGoal::as_str));

#[derive(Subcommand)]
pub enum CampaignCommand {
    /// Add a campaign
    #[command(after_help = "Examples:\n  \
        watchword campaign add Sales --group sales --goal enrol --deadline 2027-03-01\n  \
        watchword campaign add 'Retire SMS' --all-users --goal retire --old-method text --method passkey \
        --deadline 2027-06-01 --dry-run")]
    Add(SaveArgs),
    /// List campaigns and their progress
    #[command(after_help = "Example:\n  watchword campaign list")]
    List(ListArgs),
    /// Show a campaign's progress, and who would lose access
    Show(ShowArgs),
    /// Edit a campaign
    Edit(EditArgs),
    /// Email an extra reminder to the remaining users
    #[command(after_help = "Example:\n  watchword campaign remind Sales")]
    Remind(NameArgs),
    /// Print letters with a QR code for users whom no email reaches, as HTML
    Letters(LetterArgs),
    /// Remove a campaign
    Remove(RemoveArgs),
}

#[derive(Args)]
pub struct NameArgs {
    /// Campaign name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
pub struct SaveArgs {
    #[command(flatten)]
    campaign: NameArgs,
    /// Group whose members take part; can be repeated. Replaces the current groups
    #[arg(long = "group", value_name = "GROUP")]
    groups: Option<Vec<String>>,
    /// Include all users
    #[arg(long, conflicts_with = "groups")]
    all_users: bool,
    /// What users must do: enrol any method, or add, replace or retire a certain one
    #[arg(long, value_parser = words::<CampaignGoal>(GOALS.as_slice()))]
    goal: Option<CampaignGoal>,
    /// Method that meets the goal add or retire; can be repeated, and one of them is enough
    #[arg(long = "method", value_name = "METHOD", value_parser = words::<MethodType>(METHODS.as_slice()))]
    methods: Option<Vec<MethodType>>,
    /// Method to replace or retire
    #[arg(long, value_name = "METHOD", value_parser = words::<MethodType>(METHODS.as_slice()))]
    old_method: Option<MethodType>,
    /// Start date, as YYYY-MM-DD [default: now]
    #[arg(long, value_name = "DATE")]
    starts: Option<String>,
    /// First day on which the rule applies, as YYYY-MM-DD in the time zone of the user.time_zone setting
    #[arg(long, value_name = "DATE")]
    deadline: Option<String>,
    /// Your own text for emails, letters and the prompt at sign-in
    #[arg(long, value_name = "TEXT")]
    message: Option<String>,
    /// Days between reminders, or 0 for none [default: the reminder.days setting]
    #[arg(long, value_name = "DAYS")]
    reminder_days: Option<u32>,
    /// Application that accepts only a password from users who have never enrolled, until the deadline; can be
    /// repeated
    #[arg(long = "grace", value_name = "APPLICATION")]
    grace_applications: Option<Vec<String>>,
    /// Preview the result without making changes
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword campaign edit Sales --deadline 2027-03-15")]
pub struct EditArgs {
    #[command(flatten)]
    fields: SaveArgs,
    /// New name
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// End the grace period at all applications
    #[arg(long, conflicts_with = "grace_applications")]
    no_grace: bool,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword campaign show Sales\n\n\
    To list the remaining users, run: watchword user list --campaign Sales --progress remaining")]
pub struct ShowArgs {
    #[command(flatten)]
    campaign: NameArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword campaign letters Warehouse > letters.html\n  \
    watchword campaign letters Warehouse --user jo > jo.html\n\n\
    Open the file in a browser to print it, then delete it: it contains activation codes.")]
pub struct LetterArgs {
    #[command(flatten)]
    campaign: NameArgs,
    /// Issue a letter for this user, and revoke the code of a previous one; can be repeated
    #[arg(long = "user", value_name = "USER")]
    users: Vec<String>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword campaign remove Sales\n\n\
    Its codes are revoked, and methods that it has retired are accepted again.")]
pub struct RemoveArgs {
    #[command(flatten)]
    campaign: NameArgs,
    #[command(flatten)]
    yes: YesArgs,
}

pub fn run(command: CampaignCommand) -> Done {
    match command {
        CampaignCommand::Add(args) => add(&args),
        CampaignCommand::List(ListArgs { node, format }) => {
            format.print(&node.call(ListCampaigns {})?, |all| list(all))
        }
        CampaignCommand::Show(ShowArgs { campaign: NameArgs { name, node }, format }) => {
            print(&node.call(ShowCampaign { name })?, format)
        }
        CampaignCommand::Edit(args) => edit(args),
        CampaignCommand::Remind(args) => remind(args),
        CampaignCommand::Letters(args) => letters(args),
        CampaignCommand::Remove(RemoveArgs { campaign: NameArgs { name, node }, yes }) => {
            yes.confirm(|| Ok(format!("Remove the campaign {name}, and lift its rule?")))?;
            node.call(RemoveCampaign { name: name.clone() })?;
            print_line(&format!("{name} removed"))
        }
    }
}

impl SaveArgs {
    fn spec(&self) -> CampaignSpec {
        CampaignSpec {
            name: None,
            groups: self.groups.clone(),
            all_users: self.all_users,
            goal: self.goal,
            methods: self.methods.clone(),
            old_method: self.old_method,
            starts: self.starts.clone(),
            deadline: self.deadline.clone(),
            message: self.message.clone(),
            reminder_days: self.reminder_days,
            grace_applications: self.grace_applications.clone(),
        }
    }

    fn preview(&self, draft: CampaignDraft) -> Done {
        print(&self.campaign.node.call(PreviewCampaign { body: draft })?, self.format)?;
        print_note("dry run: no changes were made");
        Ok(())
    }
}

fn add(args: &SaveArgs) -> Done {
    let spec = CampaignSpec { name: Some(args.campaign.name.clone()), ..args.spec() };
    if args.dry_run {
        return args.preview(CampaignDraft { campaign: None, change: spec });
    }
    print(&args.campaign.node.call(AddCampaign { body: spec })?, args.format)
}

fn edit(EditArgs { fields, rename, no_grace }: EditArgs) -> Done {
    let name = fields.campaign.name.clone();
    let mut spec = CampaignSpec { name: rename, ..fields.spec() };
    if no_grace {
        spec.grace_applications = Some(Vec::new());
    }
    if fields.dry_run {
        return fields.preview(CampaignDraft { campaign: Some(name), change: spec });
    }
    print(&fields.campaign.node.call(EditCampaign { name, body: spec })?, fields.format)
}

fn remind(NameArgs { name, node }: NameArgs) -> Done {
    let campaign = node.call(ShowCampaign { name: name.clone() })?;
    node.call(RemindCampaign { name: name.clone(), body: NoFields {} })?;
    let users = counted(campaign.emailed, "user");
    print_line(&format!("a reminder is being sent to {users} of {name}"))?;
    campaign.sending.iter().for_each(|sending| print_note(&sending.summary()));
    Ok(())
}

fn letters(LetterArgs { campaign: NameArgs { name, node }, users }: LetterArgs) -> Done {
    // Before any code is issued, or an earlier one revoked.
    if output_reaches_terminal() {
        return Err(Failure::new("redirect the output to a file, such as: > letters.html"));
    }
    let letters = node.call(PrintLetters { name, body: LetterRequest { users } })?;
    print_binary(letters.html.as_bytes())?;
    print_note(&counted(letters.count, "letter"));
    if !letters.revoked.is_empty() {
        let users = letters.revoked.join(", ");
        print_note(&format!(
            "the earlier letters and invitations of these users no longer work: {users}"
        ));
    }
    if letters.more > 0 {
        print_note(&format!(
            "run this command again for the other {}",
            counted(letters.more, "user")
        ));
    }
    Ok(())
}

fn list(campaigns: &[CampaignView]) -> Listing {
    let mut table =
        table(&["NAME", "GOAL", "STATE", "DEADLINE", "DONE", "REMAINING", "LOSING ACCESS"]);
    table.add_rows(campaigns.iter().map(|campaign| {
        [
            campaign.name.clone(),
            campaign.task.summary(),
            campaign.state.to_string(),
            campaign.deadline_date.clone(),
            campaign.done.to_string(),
            campaign.remaining.to_string(),
            campaign.losing_access.to_string(),
        ]
    }));
    table
}

fn print(campaign: &CampaignView, format: FormatArgs) -> Done {
    format.print(campaign, details)?;
    campaign.warnings.iter().for_each(|warning| print_note(&format!("warning: {warning}")));
    Ok(())
}

fn details(campaign: &CampaignView) -> Listing {
    let task = &campaign.task;
    let groups = campaign.by_group.iter().map(|group| {
        format!("{}: {} of {} done", group.label, group.done, group.done + group.remaining)
    });
    let mut groups: Vec<_> = groups.collect();
    if campaign.has_other_groups {
        groups.push("groups outside your role".to_owned());
    } else if groups.is_empty() {
        groups.push("all users".to_owned());
    }
    let losses =
        campaign.losses.iter().map(|loss| format!("\n{}: {}", loss.application, loss.users));
    let reminders = match campaign.reminder_days {
        0 => "none".to_owned(),
        days => format!("every {}", counted(days, "day")),
    };
    properties([
        ("campaign", campaign.name.clone()),
        ("state", campaign.state.to_string()),
        ("goal", task.summary()),
        ("groups", groups.join("\n")),
        ("starts", task.starts.clone()),
        ("deadline", task.deadline.clone()),
        ("from the deadline", campaign.consequence()),
        ("grace period at", campaign.grace_applications.join(", ")),
        ("reminders", reminders),
        ("message", task.message.clone()),
        ("done", campaign.done.to_string()),
        ("remaining", campaign.remaining.to_string()),
        ("get emails", campaign.emailed.to_string()),
        ("email rejected", campaign.email_rejected.to_string()),
        ("without email", campaign.without_email.to_string()),
        ("need a letter", campaign.needing_letter.to_string()),
        ("have a letter", campaign.with_letter.to_string()),
        ("cannot meet the goal", campaign.unable.to_string()),
        ("losing access", format!("{}{}", campaign.losing_access, String::from_iter(losses))),
        ("emails sent", campaign.emails_sent.to_string()),
        (
            "each round of emails",
            campaign.sending.as_ref().map(SendingForecast::summary).unwrap_or_default(),
        ),
    ])
}
