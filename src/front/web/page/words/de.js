// The words of the app in German.

LANGUAGES.de = {
  'This app needs JavaScript: it signs your answers on this phone.':
    'Diese App braucht JavaScript: Sie unterschreibt Ihre Antworten auf diesem Telefon.',
  'Set up this phone': 'Dieses Telefon einrichten',
  'It is set up already. Go on only if you were given a new code for it.':
    'Es ist schon eingerichtet. Fahren Sie nur fort, wenn Sie einen neuen Code dafür bekommen haben.',
  'First add this page to your home screen: tap Share, then “Add to Home Screen”. Open it from there, and enter the code there.':
    'Legen Sie diese Seite zuerst auf den Home-Bildschirm: Tippen Sie auf „Teilen“, dann auf „Zum Home-Bildschirm“. Öffnen Sie sie von dort, und geben Sie dort den Code ein.',
  'Your code': 'Ihr Code',
  'Name of this phone': 'Name dieses Telefons',
  Phone: 'Telefon',
  Activate: 'Aktivieren',
  'Leave it as it is': 'Alles lassen, wie es ist',
  'Enter the code that you were given.': 'Geben Sie den Code ein, den Sie bekommen haben.',
  'One moment…': 'Einen Moment…',
  'This phone is set up. Keep the page on your home screen.':
    'Dieses Telefon ist eingerichtet. Behalten Sie die Seite auf dem Home-Bildschirm.',
  'No sign-in waits for you.': 'Keine Anmeldung wartet auf Sie.',
  'Tell me when a sign-in waits': 'Melden, wenn eine Anmeldung wartet',
  'You will be told when a sign-in waits.': 'Wenn eine Anmeldung wartet, wird es Ihnen gemeldet.',
  'Notifications are not allowed for this page. Allow them in the settings of your phone.':
    'Mitteilungen sind für diese Seite nicht erlaubt. Erlauben Sie sie in den Einstellungen Ihres Telefons.',
  'Show a passcode': 'Einen Passcode zeigen',
  'When this phone has no connection, type this where you sign in: in the field for a code, or behind your password and a comma.':
    'Wenn dieses Telefon keine Verbindung hat, geben Sie das bei der Anmeldung ein: in das Feld für einen Code, oder hinter Ihrem Passwort und einem Komma.',
  'It changes in {seconds} s.': 'Er wechselt in {seconds} s.',
  'Remove my account from this phone': 'Mein Konto von diesem Telefon entfernen',
  'The account is gone from this phone. Tell your administrator, who can remove it for good.':
    'Das Konto ist von diesem Telefon entfernt. Sagen Sie es Ihrer Administration, die es ganz löschen kann.',
  '{username} at {issuer}': '{username} bei {issuer}',
  '{since}, from {place}': '{since}, von {place}',
  '{application} asks you to confirm': '{application} bittet um Ihre Bestätigung',
  'an unknown place': 'einem unbekannten Ort',
  'Number from the sign-in': 'Zahl aus der Anmeldung',
  'Enter the two digits that the sign-in shows.': 'Geben Sie die zwei Ziffern ein, die bei der Anmeldung stehen.',
  'Your PIN': 'Ihre PIN',
  'Enter your PIN.': 'Geben Sie Ihre PIN ein.',
  Approve: 'Bestätigen',
  'Approved: {application}.': 'Bestätigt: {application}.',
  'Approved: {application}. Now press Enter where you sign in.':
    'Bestätigt: {application}. Drücken Sie jetzt Enter, wo Sie sich anmelden.',
  Decline: 'Ablehnen',
  'Declined: {application}.': 'Abgelehnt: {application}.',
  'It is not me': 'Das bin ich nicht',
  'Is somebody else trying to sign in as you?': 'Will sich jemand anderes als Sie anmelden?',
  'If you report it, nobody can sign in as you for {time}, not even you.':
    'Wenn Sie es melden, kann sich {time} lang niemand mehr als Sie anmelden, auch Sie selbst nicht.',
  'a day': 'einen Tag',
  '{days} days': '{days} Tage',
  'Yes, report it': 'Ja, melden',
  'No, go back': 'Nein, zurück',
  'Reported. Nobody was let in. Change your password now: somebody else knows it.':
    'Gemeldet. Niemand wurde angemeldet. Ändern Sie jetzt Ihr Passwort: Jemand anderes kennt es.',
  'That did not work. Check your connection, and try again.':
    'Das ging nicht. Prüfen Sie Ihre Verbindung, und versuchen Sie es noch einmal.',
  'No connection. This page tries again by itself.': 'Keine Verbindung. Diese Seite versucht es von selbst wieder.',
  'Open the app once': 'Öffnen Sie die App einmal',
  'Else you are not told of sign-ins any more.': 'Sonst werden Ihnen keine Anmeldungen mehr gemeldet.',
  'A sign-in waits for you': 'Eine Anmeldung wartet auf Sie',
  'Open to approve or decline it.': 'Öffnen Sie die App, um sie zu bestätigen oder abzulehnen.',
  // What the nodes refuse: see FOR_PEOPLE in words.js.
  'This code is wrong, was used already, or has expired. Ask for a new one.':
    'Dieser Code ist falsch, schon benutzt oder abgelaufen. Lassen Sie sich einen neuen geben.',
  'Too many codes were tried. Wait a moment, and try again.':
    'Es wurden zu viele Codes probiert. Warten Sie einen Moment, und versuchen Sie es noch einmal.',
  'This phone asks too often. Wait a minute, and try again.':
    'Dieses Telefon fragt zu oft. Warten Sie eine Minute, und versuchen Sie es noch einmal.',
  'This sign-in was answered already, or is over.': 'Diese Anmeldung ist schon beantwortet oder vorbei.',
  'This is not the number that the sign-in shows. Sign in anew.':
    'Das ist nicht die Zahl, die bei der Anmeldung steht. Melden Sie sich neu an.',
  'This is not your PIN.': 'Das ist nicht Ihre PIN.',
  'This phone was removed. To use it again, ask your administrator for a new code.':
    'Dieses Telefon wurde entfernt. Um es wieder zu benutzen, lassen Sie sich von Ihrer Administration einen neuen Code geben.',
  'The clock of this phone is wrong. Have it set by the network.':
    'Die Uhr dieses Telefons geht falsch. Lassen Sie sie vom Netz stellen.',
  'This browser cannot be notified here. Tell your administrator.':
    'Dieser Browser kann hier nicht benachrichtigt werden. Sagen Sie es Ihrer Administration.',
};
