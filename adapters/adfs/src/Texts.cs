// All that the pages say, in the portal's languages and words: English, German, Spanish and French.

using System.Collections.Generic;

namespace Watchword.Adfs
{
    sealed class Text
    {
        const int German = 0x07, Spanish = 0x0a, French = 0x0c;

        readonly string english, german, spanish, french;

        public Text(string english, string german, string spanish, string french)
        {
            this.english = english;
            this.german = german;
            this.spanish = spanish;
            this.french = french;
        }

        // The lowest ten bits of a locale's id are its language, whatever its country.
        public static int Language(int lcid)
        {
            return lcid & 0x3ff;
        }

        public string In(int lcid)
        {
            int language = Language(lcid);
            return language == German ? german : language == Spanish ? spanish : language == French ? french : english;
        }
    }

    static class Texts
    {
        public static readonly Text Language = new Text("en", "de", "es", "fr");
        public static readonly Text Title = new Text(
            "Confirm that it is you",
            "Bestätigen Sie, dass Sie es sind",
            "Confirme que es usted",
            "Confirmez que c’est bien vous");
        public static readonly Text Ways = new Text(
            "How do you want to confirm?",
            "Wie möchten Sie bestätigen?",
            "¿Cómo quiere confirmar?",
            "Comment voulez-vous confirmer ?");
        public static readonly Text AnotherWay = new Text(
            "Use another way",
            "Einen anderen Weg nehmen",
            "Usar otra forma",
            "Utiliser un autre moyen");
        public static readonly Text Continue = new Text("Continue", "Weiter", "Continuar", "Continuer");
        public static readonly Text Done = new Text("I have done it", "Erledigt", "Ya está hecho", "C’est fait");
        public static readonly Text BeginAgain = new Text(
            "Begin again",
            "Von vorn beginnen",
            "Empezar de nuevo",
            "Recommencer");
        public static readonly Text TryAgain = new Text(
            "Try again",
            "Noch einmal versuchen",
            "Intentarlo de nuevo",
            "Réessayer");
        public static readonly Text Help = new Text(
            "If this does not work, ask:",
            "Wenn es nicht geht, fragen Sie:",
            "Si no funciona, pregunte a:",
            "Si cela ne fonctionne pas, demandez à :");
        public static readonly Text App = new Text(
            "Confirm on your phone",
            "Bestätigen Sie auf dem Telefon",
            "Confirme en su teléfono",
            "Confirmez sur votre téléphone");
        public static readonly Text AppHint = new Text(
            "Open the app on your phone and approve.",
            "Öffnen Sie die App auf dem Telefon, und stimmen Sie zu.",
            "Abra la aplicación en su teléfono y apruebe.",
            "Ouvrez l’application sur votre téléphone et approuvez.");
        public static readonly Text NumberHint = new Text(
            "Open the app on your phone and enter this number:",
            "Öffnen Sie die App auf dem Telefon, und geben Sie diese Zahl ein:",
            "Abra la aplicación en su teléfono y escriba este número:",
            "Ouvrez l’application sur votre téléphone et saisissez ce nombre :");
        public static readonly Text Call = new Text(
            "We are calling you",
            "Wir rufen Sie an",
            "Le estamos llamando",
            "Nous vous appelons");
        public static readonly Text CallHint = new Text(
            "Answer the phone, and press the key that you hear.",
            "Nehmen Sie den Anruf an, und drücken Sie die Taste, die Sie hören.",
            "Conteste la llamada y pulse la tecla que oiga.",
            "Décrochez, et appuyez sur la touche que vous entendez.");
        public static readonly Text Reply = new Text(
            "Answer our text",
            "Antworten Sie auf unsere SMS",
            "Responda a nuestro SMS",
            "Répondez à notre SMS");
        public static readonly Text ReplyHint = new Text(
            "Send the code back that we have texted to you.",
            "Schicken Sie den Code zurück, den Sie per SMS bekommen haben.",
            "Devuelva el código que ha recibido por SMS.",
            "Renvoyez le code que vous avez reçu par SMS.");
        public static readonly Text Passcode = new Text(
            "Enter your code",
            "Geben Sie Ihren Code ein",
            "Escriba su código",
            "Saisissez votre code");
        public static readonly Text PasscodeHint = new Text(
            "Your token or an app on your phone shows it.",
            "Ihr Schlüsselanhänger oder eine App auf Ihrem Telefon zeigt ihn.",
            "Lo muestra su llavero o una aplicación de su teléfono.",
            "Votre porte-clés ou une application de votre téléphone l’affiche.");
        public static readonly Text PinBehind = new Text(
            "Type your PIN right after the code.",
            "Geben Sie Ihre PIN direkt hinter dem Code ein.",
            "Escriba su PIN justo después del código.",
            "Saisissez votre code PIN juste après le code.");
        public static readonly Text RecoveryCode = new Text(
            "Enter a recovery code",
            "Geben Sie einen Notfallcode ein",
            "Escriba un código de recuperación",
            "Saisissez un code de secours");
        public static readonly Text RecoveryHint = new Text(
            "It is on the sheet that you have kept. Each code works once.",
            "Er steht auf dem Blatt, das Sie aufgehoben haben. Jeder Code gilt einmal.",
            "Está en la hoja que ha guardado. Cada código funciona una vez.",
            "Il est sur la feuille que vous avez gardée. Chaque code fonctionne une fois.");
        public static readonly Text TextCode = new Text(
            "Enter the code from the text",
            "Geben Sie den Code aus der SMS ein",
            "Escriba el código del SMS",
            "Saisissez le code du SMS");
        public static readonly Text Sent = new Text(
            "We have sent it to your phone.",
            "Wir haben ihn an Ihr Telefon geschickt.",
            "Lo hemos enviado a su teléfono.",
            "Nous l’avons envoyé à votre téléphone.");
        public static readonly Text SentTo = new Text(
            "We have sent it to {0}.",
            "Wir haben ihn an {0} geschickt.",
            "Lo hemos enviado al {0}.",
            "Nous l’avons envoyé au {0}.");
        public static readonly Text SendAgain = new Text(
            "Send a new code",
            "Neuen Code senden",
            "Enviar un código nuevo",
            "Envoyer un nouveau code");
        public static readonly Text NewPin = new Text(
            "Choose a new PIN",
            "Wählen Sie eine neue PIN",
            "Elija un PIN nuevo",
            "Choisissez un nouveau code PIN");
        public static readonly Text Question = new Text(
            "Answer your question",
            "Beantworten Sie Ihre Frage",
            "Responda a su pregunta",
            "Répondez à votre question");
        public static readonly Text Enrol = new Text(
            "Set up a sign-in method",
            "Richten Sie eine Anmeldemethode ein",
            "Configure un método de inicio de sesión",
            "Configurez une méthode de connexion");
        public static readonly Text EnrolHint = new Text(
            "You have no method yet that works here. Set one up, then come back to this sign-in.",
            "Sie haben noch keine Methode, die hier funktioniert. Richten Sie eine ein, und kehren Sie dann zu dieser Anmeldung zurück.",
            "Todavía no tiene ningún método que funcione aquí. Configure uno y vuelva después a este inicio de sesión.",
            "Vous n’avez pas encore de méthode qui fonctionne ici. Configurez-en une, puis revenez à cette connexion.");
        public static readonly Text EnrolAtHelpDesk = new Text(
            "You have no method yet that works here. Ask your help desk for one.",
            "Sie haben noch keine Methode, die hier funktioniert. Bitten Sie Ihren Helpdesk um eine.",
            "Todavía no tiene ningún método que funcione aquí. Pida uno a su servicio de ayuda.",
            "Vous n’avez pas encore de méthode qui fonctionne ici. Demandez-en une à l’assistance.");
        public static readonly Text SetUp = new Text(
            "Set it up now",
            "Jetzt einrichten",
            "Configurarlo ahora",
            "La configurer maintenant");
        public static readonly Text Refused = new Text(
            "You cannot sign in",
            "Sie können sich nicht anmelden",
            "No puede iniciar sesión",
            "Vous ne pouvez pas vous connecter");
        public static readonly Text AskHelpDesk = new Text(
            "Your help desk can see why.",
            "Ihr Helpdesk kann sehen, warum.",
            "Su servicio de ayuda puede ver el motivo.",
            "L’assistance peut en voir la raison.");
        public static readonly Text Ended = new Text(
            "This sign-in has ended",
            "Diese Anmeldung ist beendet",
            "Este inicio de sesión ha terminado",
            "Cette connexion est terminée");
        public static readonly Text EndedHint = new Text(
            "The page was used already, or it took too long. Open your application again.",
            "Die Seite wurde schon benutzt, oder es hat zu lange gedauert. Öffnen Sie Ihre Anwendung noch einmal.",
            "La página ya se ha usado, o ha pasado demasiado tiempo. Vuelva a abrir su aplicación.",
            "La page a déjà été utilisée, ou le délai est dépassé. Rouvrez votre application.");
        public static readonly Text Unavailable = new Text(
            "We cannot check your sign-in at the moment. Try again in a minute.",
            "Wir können Ihre Anmeldung gerade nicht prüfen. Versuchen Sie es in einer Minute noch einmal.",
            "Ahora mismo no podemos comprobar su inicio de sesión. Inténtelo de nuevo en un minuto.",
            "Nous ne pouvons pas vérifier votre connexion pour le moment. Réessayez dans une minute.");
        public static readonly Text Empty = new Text(
            "Fill in the field first.",
            "Füllen Sie zuerst das Feld aus.",
            "Rellene primero el campo.",
            "Remplissez d’abord le champ.");

        static readonly Dictionary<string, Text> Advice = new Dictionary<string, Text>
        {
            { "wrong", new Text(
                "That was not right, or it was used already. Try again.",
                "Das war nicht richtig oder wurde schon benutzt. Versuchen Sie es noch einmal.",
                "No es correcto, o ya se ha usado. Inténtelo de nuevo.",
                "Ce n’est pas correct, ou cela a déjà servi. Réessayez.") },
            { "next_code", new Text(
                "That code cannot be used right now. Wait for the next one, and enter that.",
                "Dieser Code kann gerade nicht verwendet werden. Warten Sie auf den nächsten und geben Sie ihn ein.",
                "Ese código no se puede usar en este momento. Espere al siguiente e introdúzcalo.",
                "Ce code ne peut pas être utilisé pour le moment. Attendez le suivant et saisissez-le.") },
            { "expired", new Text(
                "That took too long. Try again.",
                "Das hat zu lange gedauert. Versuchen Sie es noch einmal.",
                "Ha pasado demasiado tiempo. Inténtelo de nuevo.",
                "Le délai est dépassé. Réessayez.") },
            { "declined", new Text(
                "The sign-in was declined on your phone.",
                "Die Anmeldung wurde auf Ihrem Telefon abgelehnt.",
                "El inicio de sesión se ha rechazado en su teléfono.",
                "La connexion a été refusée sur votre téléphone.") },
            { "unreached", new Text(
                "We could not reach your phone. Try again later, or choose something else.",
                "Wir haben Ihr Telefon nicht erreicht. Versuchen Sie es später noch einmal, oder wählen Sie etwas anderes.",
                "No hemos podido contactar con su teléfono. Inténtelo más tarde o elija otra cosa.",
                "Nous n’avons pas pu joindre votre téléphone. Réessayez plus tard, ou choisissez autre chose.") },
            { "wait", new Text(
                "There were too many tries. Wait a few minutes, or ask your help desk.",
                "Es gab zu viele Versuche. Warten Sie einige Minuten, oder fragen Sie Ihren Helpdesk.",
                "Ha habido demasiados intentos. Espere unos minutos o pregunte a su servicio de ayuda.",
                "Il y a eu trop de tentatives. Attendez quelques minutes, ou contactez l’assistance.") },
        };

        static readonly Dictionary<string, Text> WayNames = new Dictionary<string, Text>
        {
            { "app", new Text("On my phone", "Auf meinem Telefon", "En mi teléfono", "Sur mon téléphone") },
            { "passcode", new Text("With a code", "Mit einem Code", "Con un código", "Avec un code") },
            { "text", new Text("By a text", "Durch eine SMS", "Con un SMS", "Par un SMS") },
            { "call", new Text("By a call", "Durch einen Anruf", "Con una llamada", "Par un appel") },
            { "codes", new Text(
                "With a recovery code",
                "Mit einem Notfallcode",
                "Con un código de recuperación",
                "Avec un code de secours") },
            { "questions", new Text("By my questions", "Mit meinen Fragen", "Con mis preguntas", "Par mes questions") },
        };

        // Null if another try would not help.
        public static Text ForAdvice(string advice)
        {
            Text text;
            return Advice.TryGetValue(advice ?? "", out text) ? text : null;
        }

        public static Text ForWay(string way)
        {
            return WayNames[way];
        }
    }
}
