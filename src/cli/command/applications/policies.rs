//! `policy …`: manages the policies that applications share.

use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{
    AccessChange, AddPolicy, Advice, AssignPolicy, ClientView, EditPolicy, ListPolicies,
    PolicyAssignment, PolicyRulesChange, PolicyView, RemovePolicy, SharedPolicyEdit,
    SharedPolicySpec, ShowPolicy, listed, quoted,
};

use crate::command::applications::clients::{
    RulesArgs, confirm_risks, exempt_users_row, offer_passkey, rule_rows, warn,
};
use crate::command::applications::impact;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{FormatArgs, Listing, print_line, print_note, properties, table};
use crate::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum PolicyCommand {
    /// Add a shared policy
    #[command(
        mut_args = offer_passkey,
        after_help = "Examples:\n  watchword policy add remote --second-factor app,totp\n  \
                      watchword policy add remote --from-application vpn"
    )]
    Add(Box<AddPolicyArgs>),
    /// List shared policies
    #[command(after_help = "Example:\n  watchword policy list")]
    List(ListArgs),
    /// Show a shared policy's rules, applications and exempt users
    #[command(after_help = "Example:\n  watchword policy show remote")]
    Show(OnePolicyArgs),
    /// Edit a shared policy; the change applies to all applications that use it
    #[command(
        mut_args = offer_passkey,
        after_help = "Examples:\n  watchword policy edit remote --second-factor app,totp --preview\n  \
                      watchword policy edit remote --deny-network 203.0.113.0/24\n  \
                      watchword policy edit remote --second-factor-of 'services: none' --expire group:services=2027-03-31"
    )]
    Edit(Box<EditPolicyArgs>),
    /// Assign a shared policy to applications
    #[command(after_help = "Example:\n  watchword policy assign remote vpn-east vpn-west")]
    Assign(AssignPolicyArgs),
    /// Remove a shared policy that no application uses
    #[command(after_help = "Example:\n  watchword policy remove remote")]
    Remove(RemovePolicyArgs),
}

#[derive(Args)]
pub struct OnePolicyArgs {
    /// Policy name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct AddPolicyArgs {
    #[command(flatten)]
    policy: OnePolicyArgs,
    /// Copy the rules of this application. The application does not change
    #[arg(long, value_name = "NAME")]
    from_application: Option<String>,
    #[command(flatten)]
    rules: SharedRulesArgs,
    #[command(flatten)]
    yes: YesArgs,
}

#[derive(Args)]
pub struct EditPolicyArgs {
    #[command(flatten)]
    policy: OnePolicyArgs,
    /// New policy name
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Show which users of the last 30 days the change would affect, and save nothing
    #[arg(long)]
    preview: bool,
    #[command(flatten)]
    rules: SharedRulesArgs,
    #[command(flatten)]
    yes: YesArgs,
}

#[derive(Args)]
pub struct AssignPolicyArgs {
    #[command(flatten)]
    policy: OnePolicyArgs,
    /// Applications that will use the policy
    #[arg(required = true, value_name = "APPLICATION")]
    applications: Vec<String>,
    /// Show which users of the last 30 days the change would affect, and save nothing
    #[arg(long)]
    preview: bool,
}

#[derive(Args)]
pub struct RemovePolicyArgs {
    /// Policy name
    name: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
struct SharedRulesArgs {
    #[command(flatten)]
    common: RulesArgs,
    /// How long a remembered browser can skip MFA; only the portal and web applications can use such a policy
    /// [default: 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    remember_browser: Option<Duration>,
}

impl SharedRulesArgs {
    fn change(self) -> PolicyRulesChange {
        let remember_browser_seconds = self.remember_browser.map(|time| time.as_secs());
        PolicyRulesChange { remember_browser_seconds, ..self.common.change() }
    }
}

pub fn run(command: PolicyCommand) -> Done {
    match command {
        PolicyCommand::Add(args) => add(*args),
        PolicyCommand::List(args) => {
            args.format.print(&args.node.call(ListPolicies {})?, |policies| listing(policies))
        }
        PolicyCommand::Show(OnePolicyArgs { name, node, format }) => {
            print(&node.call(ShowPolicy { name })?.record, format)
        }
        PolicyCommand::Edit(args) => edit(*args),
        PolicyCommand::Assign(args) => assign(args),
        PolicyCommand::Remove(RemovePolicyArgs { name, yes, node }) => {
            yes.confirm(|| Ok(format!("Remove policy {name} and the user exemptions under it?")))?;
            node.call(RemovePolicy { name: name.clone() })?;
            print_line(&format!("policy {name} removed"))
        }
    }
}

fn add(args: AddPolicyArgs) -> Done {
    let (OnePolicyArgs { name, node, format }, rules) = (args.policy, args.rules.change());
    confirm_risks(&rules.clone().into(), &args.yes)?;
    let body = SharedPolicySpec { name, from_application: args.from_application, rules };
    let policy = node.call(AddPolicy { body })?;
    print(&policy, format)?;
    let name = quoted(&policy.name);
    print_note(&format!("next, assign the policy: watchword policy assign {name} APPLICATION"));
    Ok(())
}

fn assign(AssignPolicyArgs { policy, applications, preview }: AssignPolicyArgs) -> Done {
    let OnePolicyArgs { name, node, format } = policy;
    let assignment = PolicyAssignment { applications };
    if preview {
        return impact::preview(&node, &AccessChange::Assignment { name, assignment }, format);
    }
    print(&node.call(AssignPolicy { name, body: assignment })?, format)
}

fn edit(args: EditPolicyArgs) -> Done {
    let OnePolicyArgs { name, node, format } = args.policy;
    let body = SharedPolicyEdit { name: args.rename, rules: args.rules.change() };
    if args.preview {
        return impact::preview(&node, &AccessChange::Policy { name, edit: body }, format);
    }
    confirm_risks(&body.rules.clone().into(), &args.yes)?;
    print(&node.call(EditPolicy { name, body })?.record, format)
}

fn print(policy: &PolicyView, format: FormatArgs) -> Done {
    format.print(policy, show)?;
    warn(&Advice::sentences(&policy.findings));
    Ok(())
}

fn show(policy: &PolicyView) -> Listing {
    let own = [
        ("policy", policy.name.clone()),
        ("id", policy.id.clone()),
        ("applications", policy.applications.join("\n")),
    ];
    let rules = rule_rows(&ClientView::from(policy.rules.clone()));
    properties(own.into_iter().chain(rules).chain(exempt_users_row(&policy.exempt_users)))
}

fn listing(policies: &[PolicyView]) -> Listing {
    let mut table = table(&["POLICY", "SECOND FACTOR", "APPLICATIONS"]);
    for policy in policies {
        let applications = listed(&policy.applications, "and");
        table.add_row([policy.name.clone(), policy.rules.second_factor.to_string(), applications]);
    }
    table
}
