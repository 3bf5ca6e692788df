//! `setup`: the checklist of a new cluster.

use watchword_api::ShowSetup;

use crate::terminal::output::table;
use crate::{Done, ListArgs};

pub fn list(args: &ListArgs) -> Done {
    let list = args.node.call(ShowSetup {})?;
    args.format.print(&list.all_steps(), |steps| {
        let mut table = table(&["STEP", "STATUS", "DETAILS"]);
        for step in steps {
            table.add_row([step.kind.as_str(), step.state.as_str(), step.detail.as_str()]);
        }
        table
    })
}
