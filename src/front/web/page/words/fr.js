// The words of the app in French. The spaces before : ? » and after « are no-break spaces.

LANGUAGES.fr = {
  'This app needs JavaScript: it signs your answers on this phone.':
    'Cette application a besoin de JavaScript : elle signe vos réponses sur ce téléphone.',
  'Set up this phone': 'Configurer ce téléphone',
  'It is set up already. Go on only if you were given a new code for it.':
    'Il est déjà configuré. Ne continuez que si vous avez reçu un nouveau code.',
  'First add this page to your home screen: tap Share, then “Add to Home Screen”. Open it from there, and enter the code there.':
    'Ajoutez d’abord cette page à votre écran d’accueil : touchez « Partager », puis « Sur l’écran d’accueil ». Ouvrez-la depuis cet écran, et saisissez-y le code.',
  'Your code': 'Votre code',
  'Name of this phone': 'Nom de ce téléphone',
  Phone: 'Téléphone',
  Activate: 'Activer',
  'Leave it as it is': 'Ne rien changer',
  'Enter the code that you were given.': 'Saisissez le code que vous avez reçu.',
  'One moment…': 'Un instant…',
  'This phone is set up. Keep the page on your home screen.':
    'Ce téléphone est configuré. Gardez la page sur votre écran d’accueil.',
  'No sign-in waits for you.': 'Aucune demande de connexion en attente.',
  'Tell me when a sign-in waits': 'Me prévenir des demandes de connexion',
  'You will be told when a sign-in waits.': 'Vous recevrez une notification à chaque demande de connexion.',
  'Notifications are not allowed for this page. Allow them in the settings of your phone.':
    'Les notifications ne sont pas autorisées pour cette page. Autorisez-les dans les réglages de votre téléphone.',
  'Show a passcode': 'Afficher un code',
  'When this phone has no connection, type this where you sign in: in the field for a code, or behind your password and a comma.':
    'Quand ce téléphone n’a pas de réseau, tapez ceci là où vous vous connectez : dans le champ du code, ou après votre mot de passe et une virgule.',
  'It changes in {seconds} s.': 'Il change dans {seconds} s.',
  'Remove my account from this phone': 'Supprimer mon compte de ce téléphone',
  'The account is gone from this phone. Tell your administrator, who can remove it for good.':
    'Le compte n’est plus sur ce téléphone. Prévenez votre administrateur, qui peut le supprimer définitivement.',
  '{username} at {issuer}': '{username} chez {issuer}',
  '{since}, from {place}': '{since}, depuis {place}',
  '{application} asks you to confirm': '{application} vous demande de confirmer',
  'an unknown place': 'un lieu inconnu',
  'Number from the sign-in': 'Nombre affiché à la connexion',
  'Enter the two digits that the sign-in shows.': 'Saisissez les deux chiffres affichés à la connexion.',
  'Your PIN': 'Votre code PIN',
  'Enter your PIN.': 'Saisissez votre code PIN.',
  Approve: 'Approuver',
  'Approved: {application}.': 'Approuvé : {application}.',
  'Approved: {application}. Now press Enter where you sign in.':
    'Approuvé : {application}. Appuyez maintenant sur Entrée là où vous vous connectez.',
  Decline: 'Refuser',
  'Declined: {application}.': 'Refusé : {application}.',
  'It is not me': 'Ce n’est pas moi',
  'Is somebody else trying to sign in as you?': 'Quelqu’un d’autre essaie-t-il de se connecter sous votre nom ?',
  'If you report it, nobody can sign in as you for {time}, not even you.':
    'Si vous le signalez, personne ne pourra se connecter sous votre nom pendant {time}, pas même vous.',
  'a day': 'un jour',
  '{days} days': '{days} jours',
  'Yes, report it': 'Oui, le signaler',
  'No, go back': 'Non, revenir en arrière',
  'Reported. Nobody was let in. Change your password now: somebody else knows it.':
    'Signalé. Personne n’a pu entrer. Changez maintenant votre mot de passe : quelqu’un d’autre le connaît.',
  'That did not work. Check your connection, and try again.':
    'Cela n’a pas fonctionné. Vérifiez votre accès au réseau, et réessayez.',
  'No connection. This page tries again by itself.': 'Pas de réseau. Cette page réessaie automatiquement.',
  'Open the app once': 'Ouvrez l’application une fois',
  'Else you are not told of sign-ins any more.': 'Sinon, vous ne recevrez plus les notifications de connexion.',
  'A sign-in waits for you': 'Une demande de connexion vous attend',
  'Open to approve or decline it.': 'Ouvrez l’application pour approuver ou refuser.',
  // What the nodes refuse: see FOR_PEOPLE in words.js.
  'This code is wrong, was used already, or has expired. Ask for a new one.':
    'Ce code est incorrect, a déjà servi ou a expiré. Demandez-en un nouveau.',
  'Too many codes were tried. Wait a moment, and try again.':
    'Trop de codes ont été essayés. Attendez un instant, et réessayez.',
  'This phone asks too often. Wait a minute, and try again.':
    'Ce téléphone envoie trop de demandes. Attendez une minute, et réessayez.',
  'This sign-in was answered already, or is over.': 'Cette demande de connexion a déjà reçu une réponse, ou a expiré.',
  'This is not the number that the sign-in shows. Sign in anew.':
    'Ce n’est pas le nombre affiché à la connexion. Reconnectez-vous.',
  'This is not your PIN.': 'Ce n’est pas votre code PIN.',
  'This phone was removed. To use it again, ask your administrator for a new code.':
    'Ce téléphone a été supprimé. Pour le réutiliser, demandez un nouveau code à votre administrateur.',
  'The clock of this phone is wrong. Have it set by the network.':
    'Ce téléphone n’est pas à l’heure. Activez le réglage automatique de l’heure.',
  'This browser cannot be notified here. Tell your administrator.':
    'Ce navigateur ne peut pas recevoir de notifications ici. Prévenez votre administrateur.',
};
