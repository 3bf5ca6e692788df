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
        "SMS with a passcode. {passcode} stands for the passcode, {application} for what the user logs in to.",
        "{passcode} is your passcode for {application}. Do not share it.",
        "{passcode} ist Ihr Passcode für {application}. Geben Sie ihn nicht weiter.",
        "{passcode} es su código para {application}. No lo comparta.",
        "{passcode} est votre code pour {application}. Ne le partagez pas.";
    text_reply_message, "text.reply_message", "{passcode}",
        "SMS to users who approve by replying to it. Placeholders as in text.message.",
        "Reply {passcode} to sign in to {application}. If this is not you, do not reply.",
        "Antworten Sie mit {passcode}, um sich bei {application} anzumelden. Wenn Sie das nicht sind, antworten Sie nicht.",
        "Responda {passcode} para acceder a {application}. Si no es usted, no responda.",
        "Répondez {passcode} pour vous connecter à {application}. Si ce n'est pas vous, ne répondez pas.";
    text_help_desk_message, "text.help_desk_message", "{passcode}",
        "SMS with which the help desk verifies a caller. {passcode} stands for the passcode.",
        "{passcode} is your code for the help desk. Read it out only if you have called them yourself.",
        "{passcode} ist Ihr Code für den Helpdesk. Nennen Sie ihn nur, wenn Sie selbst dort angerufen haben.",
        "{passcode} es su código para el soporte. Dígalo solo si ha llamado usted.",
        "{passcode} est votre code pour l'assistance. Ne le donnez que si vous l'avez appelée.";
    app_invitation_message, "app.invitation_message", "{url}",
        "The sentence with the link in an invitation or a reminder. An own text replaces the introduction, too. {url} stands for the link, {until} for the time at which it expires.",
        "To get started, open {url} by {until}.",
        "Öffnen Sie dazu {url} bis {until}.",
        "Para empezar, abra {url} antes del {until}.",
        "Pour commencer, ouvrez {url} avant le {until}.";
    notify_fraud_message, "notify.fraud_message", "{user}",
        "Mail to notify.mail about a fraud. {user} stands for the user, {application} for what was logged in to, {remote} for the address of the login.",
        "{user} reported that someone else tried to sign in to {application} from {remote}.",
        "{user} hat gemeldet, dass jemand anderes versucht hat, sich von {remote} aus bei {application} anzumelden.",
        "{user} ha informado de que otra persona intentó iniciar sesión en {application} desde {remote}.",
        "{user} a signalé qu'une autre personne a tenté de se connecter à {application} depuis {remote}.";
    notify_enrol_message, "notify.enrol_message", "{url}",
        "Mail to a user whom an LDAP application has refused for lack of a sign-in method. {application} stands for the application, {url} for the portal.",
        "You could not sign in to {application} because you have not set up two-step verification yet. Set it up at {url} and then sign in again.",
        "Sie konnten sich nicht bei {application} anmelden, weil Sie die Bestätigung in zwei Schritten noch nicht eingerichtet haben. Richten Sie sie unter {url} ein und melden Sie sich dann erneut an.",
        "No pudo iniciar sesión en {application} porque aún no ha configurado la verificación en dos pasos. Configúrela en {url} y vuelva a iniciar sesión.",
        "Vous n'avez pas pu vous connecter à {application}, car vous n'avez pas encore configuré la validation en deux étapes. Configurez-la sur {url} puis reconnectez-vous.";
    app_trial_message, "app.trial_message", "",
        "What the app asks when somebody adds it in the portal.",
        "Add this phone to your sign-in methods?",
        "Dieses Telefon zu Ihren Anmeldemethoden hinzufügen?",
        "¿Añadir este teléfono a sus métodos de inicio de sesión?",
        "Ajouter ce téléphone à vos méthodes de connexion ?";
    notify_change_message, "notify.change_message", "{change}",
        "SMS to a user whose account was changed. An own text is also the introduction of the mail. {change} stands for the change, {url} for a link by which that person can object.",
        "{change} Not you? Open {url}",
        "{change} Das waren nicht Sie? Öffnen Sie {url}",
        "{change} ¿No ha sido usted? Abra {url}",
        "{change} Ce n'était pas vous ? Ouvrez {url}";
    notify_added, "notify.added", "{name}",
        "The change in notify.change_message if a method was added, which {name} stands for.",
        "Added to your account: {name}.",
        "Zu Ihrem Konto hinzugefügt: {name}.",
        "Se ha añadido a su cuenta: {name}.",
        "Ajouté à votre compte : {name}.";
    notify_removed, "notify.removed", "{name}",
        "The same if a method was removed.",
        "Removed from your account: {name}.",
        "Aus Ihrem Konto entfernt: {name}.",
        "Se ha quitado de su cuenta: {name}.",
        "Supprimé de votre compte : {name}.";
    notify_pin, "notify.pin", "",
        "The same if the PIN was changed.",
        "Your PIN was changed.",
        "Ihre PIN wurde geändert.",
        "Se ha cambiado su PIN.",
        "Votre code PIN a été modifié.";
    notify_bypass, "notify.bypass", "",
        "The same if the next login needs no second factor.",
        "Your next sign-in needs only your password.",
        "Für Ihre nächste Anmeldung genügt Ihr Passwort.",
        "En su siguiente acceso basta con la contraseña.",
        "Votre mot de passe suffira pour votre prochaine connexion.";
    notify_pin_removed, "notify.pin_removed", "",
        "The same if the PIN was removed.",
        "Your PIN was removed.",
        "Ihre PIN wurde entfernt.",
        "Se ha quitado su PIN.",
        "Votre code PIN a été supprimé.";
    notify_password, "notify.password", "",
        "The same if the password was changed.",
        "Your password was changed.",
        "Ihr Passwort wurde geändert.",
        "Se ha cambiado su contraseña.",
        "Votre mot de passe a été modifié.";
    notify_address, "notify.address", "",
        "The same if the mail address was changed.",
        "Your email address was changed.",
        "Ihre E-Mail-Adresse wurde geändert.",
        "Se ha cambiado su correo.",
        "Votre adresse e-mail a été modifiée.";
    notify_renamed, "notify.renamed", "{name}",
        "The same if the user has a new name, which {name} stands for.",
        "Your username is now {name}.",
        "Ihr Benutzername ist jetzt {name}.",
        "Su nombre de usuario ahora es {name}.",
        "Votre nom d'utilisateur est désormais {name}.";
    portal_questions, "portal.questions", "",
        "Security questions that the portal proposes, separated by semicolons. People can write their own.",
        "What was your first concert?; What was your favourite toy called?; Where did you learn to swim?; Which dish did you hate as a child?",
        "Was war Ihr erstes Konzert?; Wie hieß Ihr liebstes Spielzeug?; Wo haben Sie schwimmen gelernt?; Welches Essen mochten Sie als Kind nicht?",
        "¿Cuál fue su primer concierto?; ¿Cómo se llamaba su juguete favorito?; ¿Dónde aprendió a nadar?; ¿Qué plato odiaba en su infancia?",
        "Quel a été votre premier concert ?; Comment s'appelait votre jouet préféré ?; Où avez-vous appris à nager ?; Quel plat détestiez-vous enfant ?";
    prompt_passcode, "prompt.passcode", "",
        "Prompt for a token's passcode. In all prompts, {application} stands for what the user logs in to.",
        "Enter your passcode:",
        "Geben Sie Ihren Passcode ein:",
        "Escriba su código:",
        "Saisissez votre code :";
    prompt_passcode_pin, "prompt.passcode_pin", "",
        "Prompt for a token's passcode from a user with a PIN.",
        "Enter your passcode followed by your PIN:",
        "Geben Sie Ihren Passcode ein, gefolgt von Ihrer PIN:",
        "Escriba su código seguido de su PIN:",
        "Saisissez votre code, suivi de votre code PIN :";
    prompt_next_passcode, "prompt.next_passcode", "",
        "Stands before the prompt for a passcode if the last one belongs to the other side of a cut between sites.",
        "Wait until your passcode changes.",
        "Warten Sie, bis sich Ihr Passcode ändert.",
        "Espere a que cambie su código.",
        "Attendez que votre code change.";
    prompt_no_passkey, "prompt.no_passkey", "",
        "Prompt for a user who has only a passkey, where none can be used. {portal} stands for the portal's address.",
        "Your passkey does not work here. Add another sign-in method in the portal ({portal}). If you have a recovery code, enter it:",
        "Ihr Passkey funktioniert hier nicht. Fügen Sie im Portal ({portal}) eine andere Anmeldemethode hinzu. Falls Sie einen Notfallcode haben, geben Sie ihn ein:",
        "Su llave de acceso no funciona aquí. Añada otro método de inicio de sesión en el portal ({portal}). Si tiene un código de recuperación, escríbalo:",
        "Votre clé d'accès ne fonctionne pas ici. Ajoutez une autre méthode de connexion dans le portail ({portal}). Si vous avez un code de secours, saisissez-le :";
    prompt_text, "prompt.text", "",
        "Prompt for an SMS passcode. {to} stands for the last digits of the phone number.",
        "Enter the passcode that was sent to {to}:",
        "Geben Sie den Passcode ein, der an {to} ging:",
        "Escriba el código enviado al {to}:",
        "Saisissez le code envoyé au {to} :";
    prompt_text_pin, "prompt.text_pin", "",
        "Prompt for an SMS passcode from a user with a PIN.",
        "Enter the passcode that was sent to {to}, followed by your PIN:",
        "Geben Sie den Passcode ein, der an {to} ging, gefolgt von Ihrer PIN:",
        "Escriba el código enviado al {to}, seguido de su PIN:",
        "Saisissez le code envoyé au {to}, suivi de votre code PIN :";
    prompt_app, "prompt.app", "{number}",
        "Prompt with the number that the app asks for, which {number} stands for.",
        "Approve in your app with {number}, then press Enter. Or type a passcode:",
        "Bestätigen Sie in Ihrer App mit {number} und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Apruebe en su app con {number} y pulse Intro. O escriba un código:",
        "Approuvez dans votre application avec {number}, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_approve, "prompt.approve", "",
        "Prompt of a privacyIDEA plug-in while the app asks without a number.",
        "Approve in your app, then press Enter. Or type a passcode:",
        "Bestätigen Sie in Ihrer App und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Apruebe en su app y pulse Intro. O escriba un código:",
        "Approuvez dans votre application, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_call, "prompt.call", "",
        "Prompt of a privacyIDEA plug-in while the user is called.",
        "Answer the call, then press Enter. Or type a passcode:",
        "Nehmen Sie den Anruf an und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Conteste la llamada y pulse Intro. O escriba un código:",
        "Répondez à l'appel, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_reply, "prompt.reply", "",
        "Prompt of a privacyIDEA plug-in for a user who approves by replying to an SMS.",
        "Reply to the SMS, then press Enter. Or type a passcode:",
        "Beantworten Sie die SMS und drücken Sie dann Enter. Oder geben Sie einen Passcode ein:",
        "Responda al SMS y pulse Intro. O escriba un código:",
        "Répondez au SMS, puis appuyez sur Entrée. Ou saisissez un code :";
    prompt_refused, "prompt.refused", "",
        "What a privacyIDEA plug-in shows after a refusal.",
        "The sign-in was refused. Try again, or ask your help desk.",
        "Die Anmeldung wurde abgelehnt. Versuchen Sie es erneut oder wenden Sie sich an Ihren Helpdesk.",
        "No se ha podido iniciar sesión. Vuelva a intentarlo o consulte al servicio de asistencia.",
        "La connexion a été refusée. Réessayez ou contactez votre support technique.";
    prompt_ended, "prompt.ended", "",
        "What a privacyIDEA plug-in shows if the user answers a question that is no longer open.",
        "This sign-in has ended. Start again.",
        "Diese Anmeldung ist beendet. Beginnen Sie von vorn.",
        "Este inicio de sesión ha caducado. Vuelva a empezar.",
        "Cette connexion a expiré. Recommencez.";
    prompt_pin, "prompt.pin", "",
        "Prompt for a new PIN, when the old one has expired.",
        "Your PIN has expired. Choose a new one:",
        "Ihre PIN ist abgelaufen. Wählen Sie eine neue:",
        "Su PIN ha caducado. Elija uno nuevo:",
        "Votre code PIN a expiré. Choisissez-en un nouveau :";
    prompt_pin_again, "prompt.pin_again", "",
        "Prompt for the new PIN a second time.",
        "Enter the new PIN once more:",
        "Geben Sie die neue PIN noch einmal ein:",
        "Vuelva a escribir el nuevo PIN:",
        "Confirmez le nouveau code PIN :";
    prompt_pin_differs, "prompt.pin_differs", "",
        "Prompt after the user has typed two different new PINs.",
        "The PINs do not match. Choose a new PIN:",
        "Die PINs stimmen nicht überein. Wählen Sie eine neue PIN:",
        "Los PIN no coinciden. Elija un PIN nuevo:",
        "Les codes PIN ne correspondent pas. Choisissez un nouveau code PIN :";
    prompt_pin_length, "prompt.pin_length", "{min}",
        "Prompt after a new PIN of the wrong length. {min} and {max} stand for the fewest and most digits.",
        "A PIN has {min} to {max} digits. Choose a new one:",
        "Eine PIN hat {min} bis {max} Ziffern. Wählen Sie eine neue:",
        "El PIN debe tener de {min} a {max} cifras. Elija uno nuevo:",
        "Le code PIN doit comporter de {min} à {max} chiffres. Choisissez-en un nouveau :";
    prompt_pin_weak, "prompt.pin_weak", "",
        "Prompt after a new PIN that is easy to guess.",
        "Avoid three equal or consecutive digits, and four digits of your phone number. Choose another PIN:",
        "Vermeiden Sie drei gleiche oder aufeinanderfolgende Ziffern und vier Ziffern Ihrer Telefonnummer. Wählen Sie eine andere PIN:",
        "Evite tres cifras iguales o consecutivas y cuatro cifras de su número de teléfono. Elija otro PIN:",
        "Évitez trois chiffres identiques ou consécutifs, et quatre chiffres de votre numéro de téléphone. Choisissez un autre code PIN :";
    prompt_pin_used, "prompt.pin_used", "",
        "Prompt after a new PIN that the user has had before.",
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
