//! What the nodes have said about a form: which field it is about, and how a page words it.

use crate::console::component::field::Field;
use crate::console::component::sentence;

/// The nodes advise those who type commands. These are the same pieces of advice for a page.
const PAGE_WORDS: &[(&str, &str)] = &[
    (
        "trust it with --fingerprint, or name its authority with --ca-file",
        "enter its fingerprint, or the certificate of its authority",
    ),
    ("with --fingerprint or --ca-file", "with its fingerprint or the certificate of its authority"),
    ("the port, --security and --timeout", "the port, the encryption and the time to wait"),
    ("the port, and --security", "the port and the encryption"),
    ("--ehlo-name sets another name", "you can enter another name for the greeting"),
    ("add the provider again with --oauth-tenant", "choose Microsoft 365 as the mail server"),
    ("a routing key: watchword provider add webhook --routing-key-file", "an integration key"),
    ("add one: watchword provider add", "add one under “Mail server” or “Texts and calls”"),
    (
        "name a directory with --first-factor, or add the account: watchword user add NAME --password",
        "let a directory check the passwords, or add the account under “People”",
    ),
    ("say with --first-factor which one", "choose which one"),
    ("run: watchword directory trust", "choose “Check the servers” on the page of"),
    ("and lockout.password_failures is", "and “Lock after wrong passwords” is"),
    ("and lockout.minutes is", "and “A lock lasts” is"),
    ("and lockout.reset_minutes is", "and “Forget wrong tries after” is"),
    ("run watchword settings set lockout.password_failures", "set it to"),
    ("run watchword settings set lockout.minutes", "set it to"),
    ("run watchword settings set lockout.reset_minutes", "set it to"),
    ("change the setting app.url", "change the public address under “Settings”"),
    (" (watchword certificate acme)", " under “Certificate”"),
    (" (watchword signing-key list)", " under “Signing keys”"),
    ("the address in the setting app.url", "the public address"),
    ("run: watchword settings set app.url https://HOST", "enter it under “Settings”"),
    ("in the settings first, as app.url", "under “Settings” first"),
    ("set app.url, or", "enter the public address under “Settings”, or"),
    (
        "the setting app.url has no HTTPS address; set it,",
        "the public address is not HTTPS; change it under “Settings”,",
    ),
    ("set portal.name,", "enter the name of your organisation under “Settings”,"),
    ("set portal.help,", "fill in “Whom people ask for help” under “Settings”,"),
    ("set portal.logo to a PNG picture", "upload a PNG logo under “Settings”"),
    (
        "set user.time_zone, or times are those of the node",
        "choose a time zone under “Settings”, or mails use the node's",
    ),
    (" s, but users have", " s, but people have"),
    (" (call.seconds):", ";"),
    (" (app.seconds):", ";"),
    ("make one: watchword key add", "choose “Make a key” on the page of"),
    (" To see them, run: watchword site report", ""),
    ("run: watchword site reclaim", "reclaim its lease under “Going on alone”."),
    ("run: watchword site forbid-alone", "turn “Going on alone” off for"),
    ("needs `watchword device resync` here", "needs “Resync” here"),
    ("with `watchword device import`", "under “Tokens”"),
];

/// Why a form was refused.
pub(crate) struct FormRefusal {
    pub(crate) text: String,
    /// The field that is wrong, by its name in the request or in the form.
    pub(crate) field: Option<String>,
}

impl FormRefusal {
    /// Puts it beside the field that it names. If the form shows none, it stands only above the form.
    pub(super) fn mark(&self, fields: &mut [Field]) {
        // A group's setting is `key:group`, and its form has the plain key.
        let Some(name) = self.field.as_deref().and_then(|it| it.split(':').next()) else { return };
        if fields.iter().any(|field| !field.mistake.is_empty()) {
            return;
        }
        let find = |is_meant: &dyn Fn(&Field) -> bool| {
            fields.iter().position(|field| is_meant(field) && field.is_shown_among(fields))
        };
        let place = find(&|field| field.name == name || field.name.replace('-', "_") == name)
            .or_else(|| find(&|field| field.request_fields.contains(&name)));
        if let Some(field) = place.and_then(|place| fields.get_mut(place)) {
            field.mistake = sentence(&self.text);
        }
    }
}

/// What the nodes say, without the flags of the command line, and with quotation marks for backticks.
pub(super) fn in_page_words(text: &str) -> String {
    let mut text =
        PAGE_WORDS.iter().fold(text.to_owned(), |text, (flags, words)| text.replace(flags, words));
    while let Some((before, rest)) = text.split_once(" (--")
        && let Some((_, behind)) = rest.split_once(')')
    {
        text = format!("{before}{behind}");
    }
    while let Some((before, rest)) = text.split_once('`')
        && let Some((quoted, behind)) = rest.split_once('`')
    {
        text = format!("{before}“{quoted}”{behind}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_of_backticks_become_quotation_marks() {
        let said = in_page_words("export with `--format pi`, or import `users`; not o`brien");
        assert_eq!(said, "export with “--format pi”, or import “users”; not o`brien");
    }
}
