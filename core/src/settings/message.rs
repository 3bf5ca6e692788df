//! Messages to users: one text for each language.
//!
//! Scripts and plug-ins match the English prompts, so these keep their words. The placeholders of an
//! English text decide what `apply` accepts, so they never change. An SMS with a link has only letters
//! of the GSM alphabet, which lacks á, í, ó, ú, â, ê and ç: one of them would halve its room.

use std::sync::Arc;

use super::{Kind, Setting, Settings, Value};
use crate::language::Language;

/// The built-in words of one message.
#[derive(Debug, PartialEq, Eq)]
pub struct Words {
    /// For English, and all languages that have no words here.
    pub english: &'static str,
    /// For German.
    pub german: &'static str,
    /// For Spanish.
    pub spanish: &'static str,
    /// For French.
    pub french: &'static str,
    /// Text that an administrator's own message must contain, because the message would be useless
    /// without it.
    pub needs: &'static str,
}

impl Words {
    /// Returns the messages in `language`.
    pub fn in_language(&self, language: Language) -> &'static str {
        language.pick([self.english, self.german, self.spanish, self.french])
    }

    /// The built-in words of all prompts.
    pub fn prompts() -> impl Iterator<Item = &'static Self> {
        MESSAGES.iter().filter_map(|row| match &row.kind {
            Kind::Message(words) if row.key.starts_with("prompt.") => Some(words),
            _ => None,
        })
    }
}

macro_rules! messages {
    ($($accessor:ident, $key:literal, $needs:literal, $doc:literal, $english:literal, $german:literal, $spanish:literal, $french:literal;)*) => {
        /// Every message.
        pub(super) const MESSAGES: &[Setting] = &[$(Setting {
            key: $key,
            kind: Kind::Message(Words { english: $english, german: $german, spanish: $spanish, french: $french, needs: $needs }),
            doc: $doc,
        }),*];

        impl Settings {
            $(
                #[doc = $doc]
                pub fn $accessor(&self, language: Language) -> Arc<str> {
                    let words = Words { english: $english, german: $german, spanish: $spanish, french: $french, needs: $needs };
                    self.message($key, &words, language)
                }
            )*
        }
    };
}

messages! {
    text_message, "text.message", "{passcode}",
        "SMS passcode message. {passcode} is the passcode, and {application} is the application \
         name.",
        "{passcode} is your passcode for {application}. Do not share it.",
        "{passcode} ist Ihr Passcode für {application}. Geben Sie ihn nicht weiter.",
        "{passcode} es su código para {application}. No lo comparta.",
        "{passcode} est votre code pour {application}. Ne le partagez pas.";
    text_reply_message, "text.reply_message", "{passcode}",
        "Two-way SMS message, which users reply to in order to approve a sign-in. Uses the same \
         placeholders as text.message.",
        "Reply {passcode} to sign in to {application}. If this is not you, do not reply.",
        "Antworten Sie mit {passcode}, um sich bei {application} anzumelden. Wenn Sie das nicht sind, antworten Sie nicht.",
        "Responda {passcode} para acceder a {application}. Si no es usted, no responda.",
        "Répondez {passcode} pour vous connecter à {application}. Si ce n'est pas vous, ne répondez pas.";
    text_help_desk_message, "text.help_desk_message", "{passcode}",
        "SMS that the help desk sends to verify a caller. {passcode} is the passcode.",
        "{passcode} is your code for the help desk. Read it out only if you have called them yourself.",
        "{passcode} ist Ihr Code für den Helpdesk. Nennen Sie ihn nur, wenn Sie selbst dort angerufen haben.",
        "{passcode} es su código para el soporte. Dígalo solo si ha llamado usted.",
        "{passcode} est votre code pour l'assistance. Ne le donnez que si vous l'avez appelée.";
    app_invitation_message, "app.invitation_message", "{url}",
        "Sentence that contains the link in invitations and reminders. Custom text also \
         replaces the introduction. {url} is the link, and {until} is its expiry time.",
        "To get started, open {url} by {until}.",
        "Öffnen Sie dazu {url} bis {until}.",
        "Para empezar, abra {url} antes del {until}.",
        "Pour commencer, ouvrez {url} avant le {until}.";
    notify_fraud_message, "notify.fraud_message", "{user}",
        "Fraud report email sent to the addresses in notify.mail. {user} is the user, \
         {application} is the application name, and {remote} is the IP address of the sign-in.",
        "{user} reported that someone else tried to sign in to {application} from {remote}.",
        "{user} hat gemeldet, dass jemand anderes versucht hat, sich von {remote} aus bei {application} anzumelden.",
        "{user} ha informado de que otra persona intentó iniciar sesión en {application} desde {remote}.",
        "{user} a signalé qu'une autre personne a tenté de se connecter à {application} depuis {remote}.";
    notify_enrol_message, "notify.enrol_message", "{url}",
        "Email sent to an unenrolled user who is denied access to an LDAP application. \
         {application} is the application name, and {url} is the portal URL.",
        "You could not sign in to {application} because you have not set up two-step verification yet. Set it up at {url} and then sign in again.",
        "Sie konnten sich nicht bei {application} anmelden, weil Sie die Bestätigung in zwei Schritten noch nicht eingerichtet haben. Richten Sie sie unter {url} ein und melden Sie sich dann erneut an.",
        "No pudo iniciar sesión en {application} porque aún no ha configurado la verificación en dos pasos. Configúrela en {url} y vuelva a iniciar sesión.",
        "Vous n'avez pas pu vous connecter à {application}, car vous n'avez pas encore configuré la validation en deux étapes. Configurez-la sur {url} puis reconnectez-vous.";
    app_trial_message, "app.trial_message", "",
        "Confirmation shown in the Watchword app when a user enrols it in the portal.",
        "Add this phone to your sign-in methods?",
        "Dieses Telefon zu Ihren Anmeldemethoden hinzufügen?",
        "¿Añadir este teléfono a sus métodos de inicio de sesión?",
        "Ajouter ce téléphone à vos méthodes de connexion ?";
    notify_change_message, "notify.change_message", "{change}",
        "SMS that notifies a user of an account change. Custom text is also used as the \
         introduction of the email. {change} describes the change, and {url} is a link for \
         reporting an unauthorised change.",
        "{change} Not you? Open {url}",
        "{change} Das waren nicht Sie? Öffnen Sie {url}",
        "{change} ¿No ha sido usted? Abra {url}",
        "{change} Ce n'était pas vous ? Ouvrez {url}";
    notify_added, "notify.added", "{name}",
        "Text inserted in notify.change_message when a method is added. {name} is the method \
         name.",
        "Added to your account: {name}.",
        "Zu Ihrem Konto hinzugefügt: {name}.",
        "Se ha añadido a su cuenta: {name}.",
        "Ajouté à votre compte : {name}.";
    notify_removed, "notify.removed", "{name}",
        "Text inserted in notify.change_message when a method is removed. {name} is the method name.",
        "Removed from your account: {name}.",
        "Aus Ihrem Konto entfernt: {name}.",
        "Se ha quitado de su cuenta: {name}.",
        "Supprimé de votre compte : {name}.";
    notify_pin, "notify.pin", "",
        "Text inserted in notify.change_message when the PIN is changed.",
        "Your PIN was changed.",
        "Ihre PIN wurde geändert.",
        "Se ha cambiado su PIN.",
        "Votre code PIN a été modifié.";
    notify_bypass, "notify.bypass", "",
        "Text inserted in notify.change_message when a one-time bypass is granted.",
        "Your next sign-in needs only your password.",
        "Für Ihre nächste Anmeldung genügt Ihr Passwort.",
        "En su siguiente acceso basta con la contraseña.",
        "Votre mot de passe suffira pour votre prochaine connexion.";
    notify_pin_removed, "notify.pin_removed", "",
        "Text inserted in notify.change_message when the PIN is removed.",
        "Your PIN was removed.",
        "Ihre PIN wurde entfernt.",
        "Se ha quitado su PIN.",
        "Votre code PIN a été supprimé.";
    notify_password, "notify.password", "",
        "Text inserted in notify.change_message when the password is changed.",
        "Your password was changed.",
        "Ihr Passwort wurde geändert.",
        "Se ha cambiado su contraseña.",
        "Votre mot de passe a été modifié.";
    notify_address, "notify.address", "",
        "Text inserted in notify.change_message when the email address is changed.",
        "Your email address was changed.",
        "Ihre E-Mail-Adresse wurde geändert.",
        "Se ha cambiado su correo.",
        "Votre adresse e-mail a été modifiée.";
    notify_renamed, "notify.renamed", "{name}",
        "Text inserted in notify.change_message when the user is renamed. {name} is the new \
         username.",
        "Your username is now {name}.",
        "Ihr Benutzername ist jetzt {name}.",
        "Su nombre de usuario ahora es {name}.",
        "Votre nom d'utilisateur est désormais {name}.";
    notify_access_pass, "notify.access_pass", "",
        "Text inserted in notify.change_message when a temporary access pass is issued.",
        "Your help desk issued a temporary access pass for your account.",
        "Ihr Helpdesk hat einen befristeten Zugangscode für Ihr Konto ausgestellt.",
        "Su soporte ha emitido un pase de acceso temporal para su cuenta.",
        "Votre assistance a émis un code d'accès temporaire pour votre compte.";
    notify_waiting, "notify.waiting", "{until}",
        "Text inserted in notify.change_message when a new method has a waiting time. {until} is \
         the end of the waiting time.",
        "Where a passkey is required, it works from {until}.",
        "Wo ein Passkey nötig ist, gilt das erst ab {until}.",
        "Donde se exige una llave de acceso, vale a partir del {until}.",
        "Là où une clé d'accès est exigée, cet ajout compte à partir du {until}.";
    notify_guessing, "notify.guessing", "",
        "Text inserted in notify.change_message when someone is guessing the user's passcodes.",
        "Someone used your password with several wrong passcodes. Change it, unless that was you.",
        "Jemand hat Ihr Passwort mit mehreren falschen Passcodes benutzt. Ändern Sie es, falls Sie das nicht waren.",
        "Alguien ha usado su contraseña con varias claves incorrectas. Si no fue usted, cambie la contraseña.",
        "Quelqu'un a utilisé votre mot de passe avec plusieurs codes incorrects. Changez-le, sauf si c'était vous.";
    notify_guess_budget, "notify.guess_budget", "",
        "Text inserted in notify.change_message when the user's guess budget is used up.",
        "Too many wrong passcodes. Change your password and tell your help desk. Until then, use push, a passkey, a recovery code or two passcodes in a row.",
        "Zu viele falsche Passcodes. Ändern Sie Ihr Passwort und informieren Sie den Helpdesk. Bis dahin gelten Push, Passkey, Notfallcode oder zwei Passcodes nacheinander.",
        "Demasiadas claves incorrectas. Cambie su contraseña y avise al soporte. Hasta entonces, use la app, una llave de acceso, una clave de respaldo o dos claves seguidas.",
        "Trop de codes incorrects. Changez votre mot de passe et prévenez l'assistance. D'ici là, utilisez l'application, une clé d'accès, un code de secours ou deux codes à la suite.";
    portal_questions, "portal.questions", "",
        "Security questions suggested in the portal, separated by semicolons. Users can also \
         write their own.",
        "What was your first concert?; What was your favourite toy called?; Where did you learn to swim?; Which dish did you hate as a child?",
        "Was war Ihr erstes Konzert?; Wie hieß Ihr liebstes Spielzeug?; Wo haben Sie schwimmen gelernt?; Welches Essen mochten Sie als Kind nicht?",
        "¿Cuál fue su primer concierto?; ¿Cómo se llamaba su juguete favorito?; ¿Dónde aprendió a nadar?; ¿Qué plato odiaba en su infancia?",
        "Quel a été votre premier concert ?; Comment s'appelait votre jouet préféré ?; Où avez-vous appris à nager ?; Quel plat détestiez-vous enfant ?";
    prompt_passcode, "prompt.passcode", "",
        "Prompt for a token passcode. In all prompts, {application} is the application name.",
        "Enter your passcode:",
        "Geben Sie Ihren Passcode ein:",
        "Escriba su código:",
        "Saisissez votre code :";
    prompt_passcode_pin, "prompt.passcode_pin", "",
        "Prompt for a token passcode and PIN.",
        "Enter your passcode followed by your PIN:",
        "Geben Sie Ihren Passcode ein, gefolgt von Ihrer PIN:",
        "Escriba su código seguido de su PIN:",
        "Saisissez votre code, suivi de votre code PIN :";
    prompt_next_passcode, "prompt.next_passcode", "",
        "Message shown before the passcode prompt when sites are disconnected and the entered \
         passcode is reserved for another site.",
        "Wait until your passcode changes.",
        "Warten Sie, bis sich Ihr Passcode ändert.",
        "Espere a que cambie su código.",
        "Attendez que votre code change.";
    prompt_two_passcodes, "prompt.two_passcodes", "",
        "Message shown before the passcode prompt when the user's guess budget is used up.",
        "Too many incorrect passcodes. Type two in a row: the current one, then the next.",
        "Zu viele falsche Passcodes. Geben Sie zwei nacheinander ein: den aktuellen, dann den nächsten.",
        "Demasiados códigos incorrectos. Escriba dos seguidos: el actual y luego el siguiente.",
        "Trop de codes incorrects. Saisissez-en deux à la suite : le code actuel, puis le suivant.";
    prompt_no_passkey, "prompt.no_passkey", "",
        "Prompt shown when a user has only a passkey and the application does not support \
         passkeys. {portal} is the portal URL.",
        "Your passkey does not work here. Add another sign-in method in the portal ({portal}). If you have a recovery code, enter it:",
        "Ihr Passkey funktioniert hier nicht. Fügen Sie im Portal ({portal}) eine andere Anmeldemethode hinzu. Falls Sie einen Notfallcode haben, geben Sie ihn ein:",
        "Su llave de acceso no funciona aquí. Añada otro método de inicio de sesión en el portal ({portal}). Si tiene un código de recuperación, escríbalo:",
        "Votre clé d'accès ne fonctionne pas ici. Ajoutez une autre méthode de connexion dans le portail ({portal}). Si vous avez un code de secours, saisissez-le :";
    prompt_text, "prompt.text", "",
        "Prompt for an SMS passcode. {to} shows the last digits of the phone number.",
        "Enter the passcode that was sent to {to}:",
        "Geben Sie den Passcode ein, der an {to} ging:",
        "Escriba el código enviado al {to}:",
        "Saisissez le code envoyé au {to} :";
    prompt_text_pin, "prompt.text_pin", "",
        "Prompt for an SMS passcode and PIN.",
        "Enter the passcode that was sent to {to}, followed by your PIN:",
        "Geben Sie den Passcode ein, der an {to} ging, gefolgt von Ihrer PIN:",
        "Escriba el código enviado al {to}, seguido de su PIN:",
        "Saisissez le code envoyé au {to}, suivi de votre code PIN :";
    prompt_app, "prompt.app", "{number}",
        "Number matching prompt. {number} is the number to enter in the app.",
        "Approve in your app with {number}, then press Enter. Or type a passcode:",
        "Bestätigen Sie in Ihrer App mit {number} und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Apruebe en su app con {number} y pulse Intro. O escriba un código:",
        "Approuvez dans votre application avec {number}, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_approve, "prompt.approve", "",
        "Prompt shown by privacyIDEA plug-ins for a push notification without number matching.",
        "Approve in your app, then press Enter. Or type a passcode:",
        "Bestätigen Sie in Ihrer App und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Apruebe en su app y pulse Intro. O escriba un código:",
        "Approuvez dans votre application, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_call, "prompt.call", "",
        "Prompt shown by privacyIDEA plug-ins during a voice call.",
        "Answer the call, then press Enter. Or type a passcode:",
        "Nehmen Sie den Anruf an und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Conteste la llamada y pulse Intro. O escriba un código:",
        "Répondez à l'appel, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_reply, "prompt.reply", "",
        "Prompt shown by privacyIDEA plug-ins while waiting for an SMS reply.",
        "Reply to the SMS, then press Enter. Or type a passcode:",
        "Beantworten Sie die SMS und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Responda al SMS y pulse Intro. O escriba un código:",
        "Répondez au SMS, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_refused, "prompt.refused", "",
        "Message shown by privacyIDEA plug-ins when a sign-in is denied.",
        "The sign-in was refused. Try again, or ask your help desk.",
        "Die Anmeldung wurde abgelehnt. Versuchen Sie es erneut oder wenden Sie sich an Ihren Helpdesk.",
        "No se ha podido iniciar sesión. Vuelva a intentarlo o consulte al servicio de asistencia.",
        "La connexion a été refusée. Réessayez ou contactez votre support technique.";
    prompt_ended, "prompt.ended", "",
        "Message shown by privacyIDEA plug-ins when the user responds to an expired prompt.",
        "This sign-in has ended. Start again.",
        "Diese Anmeldung ist beendet. Beginnen Sie von vorn.",
        "Este inicio de sesión ha caducado. Vuelva a empezar.",
        "Cette connexion a expiré. Recommencez.";
    prompt_pin, "prompt.pin", "",
        "Prompt for a new PIN when the current PIN expires.",
        "Your PIN has expired. Choose a new one:",
        "Ihre PIN ist abgelaufen. Wählen Sie eine neue:",
        "Su PIN ha caducado. Elija uno nuevo:",
        "Votre code PIN a expiré. Choisissez-en un nouveau :";
    prompt_pin_again, "prompt.pin_again", "",
        "Prompt to confirm the new PIN.",
        "Enter the new PIN once more:",
        "Geben Sie die neue PIN noch einmal ein:",
        "Vuelva a escribir el nuevo PIN:",
        "Confirmez le nouveau code PIN :";
    prompt_pin_differs, "prompt.pin_differs", "",
        "Prompt shown when the new PIN and its confirmation do not match.",
        "The PINs do not match. Choose a new PIN:",
        "Die PINs stimmen nicht überein. Wählen Sie eine neue PIN:",
        "Los PIN no coinciden. Elija un PIN nuevo:",
        "Les codes PIN ne correspondent pas. Choisissez un nouveau code PIN :";
    prompt_pin_length, "prompt.pin_length", "{min}",
        "Prompt shown when the new PIN is too short or too long. {min} and {max} are the \
         minimum and maximum number of digits.",
        "A PIN has {min} to {max} digits. Choose a new one:",
        "Eine PIN hat {min} bis {max} Ziffern. Wählen Sie eine neue:",
        "El PIN debe tener de {min} a {max} cifras. Elija uno nuevo:",
        "Le code PIN doit comporter de {min} à {max} chiffres. Choisissez-en un nouveau :";
    prompt_pin_weak, "prompt.pin_weak", "",
        "Prompt shown when the new PIN is too easy to guess.",
        "Avoid three equal or consecutive digits, and four digits of your phone number. Choose another PIN:",
        "Vermeiden Sie drei gleiche oder aufeinanderfolgende Ziffern und vier Ziffern Ihrer Telefonnummer. Wählen Sie eine andere PIN:",
        "Evite tres cifras iguales o consecutivas y cuatro cifras de su número de teléfono. Elija otro PIN:",
        "Évitez trois chiffres identiques ou consécutifs, et quatre chiffres de votre numéro de téléphone. Choisissez un autre code PIN :";
    prompt_pin_used, "prompt.pin_used", "",
        "Prompt shown when the new PIN was used before.",
        "You have had this PIN before. Choose another:",
        "Diese PIN hatten Sie schon. Wählen Sie eine andere:",
        "Ya ha usado este PIN. Elija otro:",
        "Vous avez déjà utilisé ce code PIN. Choisissez-en un autre :";
}

impl Settings {
    /// The administrator's text for the message `key`: that for this language, or else that for all.
    pub fn own_message(&self, key: &str, language: Language) -> Option<Arc<str>> {
        match self.explicit(&format!("{key}.{language}")).or_else(|| self.explicit(key))? {
            Value::Text(text) => Some(text.clone()),
            Value::Integer(_) => None,
        }
    }

    fn message(&self, key: &str, words: &Words, language: Language) -> Arc<str> {
        self.own_message(key, language).unwrap_or_else(|| words.in_language(language).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Timestamp;

    #[test]
    fn a_message_is_told_in_the_language_that_was_set_for_it() {
        let mut settings = Settings::default();
        let (french, italian) = (Language::FRENCH, "it".parse().expect("a language"));
        assert_eq!(&*settings.prompt_pin_again(italian), "Enter the new PIN once more:");
        assert!(settings.prompt_pin_again(Language::GERMAN).starts_with("Geben"));
        let mut set = |key: &str, text: &str| {
            let change = [(key.into(), Some(Value::Text(text.into())))];
            settings.change(1, Timestamp(1), "test".into(), &change);
        };
        set("prompt.pin_again.fr", "Encore une fois :");
        set("prompt.pin_again", "Again:");
        assert_eq!(&*settings.prompt_pin_again(french), "Encore une fois :");
        assert_eq!(&*settings.prompt_pin_again(Language::GERMAN), "Again:");
    }
}
