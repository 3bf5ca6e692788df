//! How much a restore would lose, where the copies of the backups are, and the mirrors among them.

use watchword_api::{
    AddMirror, BackupCopyKind, BackupCopyView, MirrorSpec, RecoveryPointView, RemoveKey,
    ShowBackups,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Facts, Field, Form, SecretBox, Table, Text, Tone, View, capital,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

pub(super) fn recovery_point(point: &RecoveryPointView) -> Card {
    let best = point.best().map_or_else(|| "unknown".to_owned(), BackupCopyView::loss);
    let elsewhere = match point.best_on_another_host() {
        Some(copy) => Cell::text(capital(&copy.loss())).note(capital(&copy.place())),
        None => Cell::pill(Tone::Warn, "everything").note(
            "No copy is on another host. Add a mirror or a node, or set backup_dir to a network share.",
        ),
    };
    let verified = match &point.verified {
        Some(time) => Cell::time(time),
        None => Cell::text("None yet").note("Each node runs one after each scheduled backup."),
    };
    Card::new("Recovery point").with(Facts::of_cells([
        ("Data loss if a copy survives".to_owned(), Cell::text(capital(&best))),
        ("Data loss without this host".to_owned(), elsewhere),
        ("Last test restore".to_owned(), verified),
    ]))
}

pub(super) fn card(cx: &ConsoleRequest, copies: &[BackupCopyView]) -> Card {
    let rows = copies.iter().map(|copy| row(copy, cx.may::<RemoveKey>()));
    Card::new("Copies")
        .offering([Action::link("Add mirror", "backups/mirrors/add")])
        .with(Table::new(&["Location", "Host", "Data loss", "Actions"], rows))
        .with(Text::quiet(
            "A mirror keeps a copy that the cluster cannot change or delete, so it survives \
             ransomware.",
        ))
}

fn row(copy: &BackupCopyView, may_revoke: bool) -> Vec<Cell> {
    let revoke = Action::link("Revoke", address("backups/mirrors/revoke", [("id", &*copy.id)]))
        .about(copy.place())
        .dangerous()
        .when(may_revoke && copy.kind == BackupCopyKind::Mirror);
    vec![
        Cell::text(capital(&copy.place())).note(copy.path.clone().unwrap_or_default()),
        Cell::text(if copy.is_on_another_host { "Another host" } else { "This host" }),
        Cell::text(capital(&copy.loss())),
        Cell::actions(revoke),
    ]
}

pub(super) async fn add_mirror(cx: ConsoleRequest) -> PageResult {
    let name = Field::text("name", "Name").hint("For example, the name of its host.").required();
    let view = View::new("Add mirror")
        .lead("A mirror copies the encrypted backups to another host within seconds. Its API key allows nothing else.")
        .with(Card::of(Form::new(&cx, "Create API key", [name]).back("backups")));
    cx.ask(view, async {
        let name = cx.form().get("name").to_owned();
        let mirror = cx.call(AddMirror { body: MirrorSpec { name: name.clone() } }).await?;
        let key = Card::new("1. Save the API key")
            .with(Text::new(
                "On the mirror's host, save it as mirror.key, readable only by its owner. It will \
                 not be shown again.",
            ))
            .with(SecretBox { text: mirror.key });
        let command = Card::new("2. Start the mirror")
            .with(Text::new("Run this command there as a service."))
            .with(SecretBox { text: mirror.command });
        let back = Actions::new([Action::link("Back to backups", "backups")]);
        cx.show(View::new(format!("Mirror {name}")).with(key).with(command).with(back))
    })
    .await
}

pub(super) async fn revoke_mirror(cx: ConsoleRequest) -> PageResult {
    let copies = cx.call(ShowBackups {}).await?.recovery_point.copies;
    let id = cx.query.get("id");
    let mirror = copies.iter().find(|copy| copy.kind == BackupCopyKind::Mirror && copy.id == id);
    let mirror = mirror.ok_or_else(|| PageError::NotFound("Mirror not found.".to_owned()))?;
    let question = format!("Revoke the API key of mirror “{}”?", mirror.name);
    let effect = "The mirror receives no more backups. It keeps the copies that it has.";
    cx.ask(cx.warning(question, effect, "Revoke API key", "backups"), async {
        cx.call(RemoveKey { id: mirror.id.clone() }).await?;
        cx.done("backups", "API key revoked.")
    })
    .await
}
