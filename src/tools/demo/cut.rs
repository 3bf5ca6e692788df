//! The second experiment of `demo --sites`: one site is cut off, and goes on alone.

use std::net::SocketAddr;
use std::path::Path;

use watchword_api::{
    AllowAlone, AloneSpec, DeviceKind, DryRun, EditUser, LeaseState, ShowLeases, UserEdit,
};
use watchword_cli::Failure;
use watchword_cli::client::connection::Connection;
use watchword_node::Naming;

use super::sites::{MAIN_SITE, OTHER_SITE, wait_until};
use super::{DemoNode, LOGIN_TOOL, add_user, quoted};

/// The people who work at the branch.
const GROUP: &str = "dublin";

/// Whether this node is behind the link that can be cut.
pub(super) fn is_at_branch(node: &Naming) -> bool {
    node.site.as_deref() == Some(OTHER_SITE)
}

/// The ids of the processes behind that link.
pub(super) fn branch_processes(nodes: &[DemoNode]) -> Vec<u32> {
    nodes.iter().filter(|node| is_at_branch(&node.naming)).map(|node| node.process.id()).collect()
}

/// Lets the branch go on alone for a new user, and says how to try it. The link is switched at the
/// address `switch`.
pub(super) fn explain(
    first: &Connection,
    nodes: &[DemoNode],
    (program, secret): (&Path, &str),
    switch: SocketAddr,
) -> Result<String, Failure> {
    // The first experiment uses the branch's other node.
    let deputy = nodes.iter().rfind(|node| is_at_branch(&node.naming));
    let (main, deputy) =
        nodes.first().zip(deputy).ok_or_else(|| Failure::new("a site has no nodes"))?;
    let heidi = add_user(first, "heidi", Some(DeviceKind::Totp))?;
    let groups = vec![GROUP.to_owned()];
    let body = UserEdit { groups: Some(groups.clone()), ..UserEdit::default() };
    first.call(EditUser { user: heidi.name.to_owned(), body })?;
    let body =
        AloneSpec { hours: 8, deputy: deputy.naming.name.clone(), clients: Vec::new(), groups };
    first.call(AllowAlone { site: OTHER_SITE.to_owned(), query: DryRun::default(), body })?;
    let at_deputy = deputy.connect()?;
    wait_until("the demo's deputy node did not acquire its lease", || {
        Ok(at_deputy.call(ShowLeases {})?.leases.iter().any(|it| it.state == LeaseState::Ready))
    })?;
    let (password, key) = (heidi.password, heidi.key.unwrap_or_default());
    let login = |node: &DemoNode| {
        node.radius_address().map(|radius| {
            format!(
                "echo \"User-Name = heidi, User-Password = '{password},$code'\" \
                 | {LOGIN_TOOL} {radius} auth {secret}"
            )
        })
    };
    let (at_branch, at_main) = (login(deputy)?, login(main)?);
    let console = main.local_url()?;
    let [program, branch_file, main_file] =
        [program, deputy.file.as_path(), main.file.as_path()].map(quoted);
    Ok(format!(
        "OFFLINE MODE\n\n\
         {OTHER_SITE} may also run in offline mode for the user heidi. Disconnect the site. It enters offline\n\
         mode after ten seconds:\n\n\
         \x20 curl -d down http://{switch}/link\n\
         \x20 {program} status --config {branch_file}\n\n\
         Send the same passcode to {OTHER_SITE} and to {MAIN_SITE}. One site allows the sign-in, and the other prompts\n\
         for the next passcode. The site that accepts passcodes alternates every 30 seconds:\n\n\
         \x20 code=$(oathtool --totp -b {key})\n\
         \x20 {at_branch}\n\
         \x20 {at_main}\n\n\
         If you disable heidi at {console}/admin now, {OTHER_SITE} still allows that user to sign in.\n\
         Reconnect the site. The cluster reconciles the offline sign-ins and reports any conflicts:\n\n\
         \x20 curl -d up http://{switch}/link\n\
         \x20 {program} site report --config {main_file}\n\n"
    ))
}
