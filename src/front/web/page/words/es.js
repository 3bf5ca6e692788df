// The words of the app in Spanish.

LANGUAGES.es = {
  'This app needs JavaScript: it signs your answers on this phone.':
    'Esta aplicación necesita JavaScript: firma sus respuestas en este teléfono.',
  'Set up this phone': 'Configurar este teléfono',
  'It is set up already. Go on only if you were given a new code for it.':
    'Ya está configurado. Continúe solo si ha recibido un código nuevo.',
  'First add this page to your home screen: tap Share, then “Add to Home Screen”. Open it from there, and enter the code there.':
    'Primero añada esta página a su pantalla de inicio: toque «Compartir» y luego «Añadir a pantalla de inicio». Ábrala desde allí y escriba en ella el código.',
  'Your code': 'Su código',
  'Name of this phone': 'Nombre de este teléfono',
  Phone: 'Teléfono',
  Activate: 'Activar',
  'Leave it as it is': 'Dejarlo como está',
  'Enter the code that you were given.': 'Escriba el código que ha recibido.',
  'One moment…': 'Un momento…',
  'This phone is set up. Keep the page on your home screen.':
    'Este teléfono está configurado. Conserve la página en su pantalla de inicio.',
  'No sign-in waits for you.': 'No hay ningún inicio de sesión pendiente.',
  'Tell me when a sign-in waits': 'Avisarme de los inicios de sesión pendientes',
  'You will be told when a sign-in waits.': 'Le avisaremos cuando haya un inicio de sesión pendiente.',
  'Notifications are not allowed for this page. Allow them in the settings of your phone.':
    'Las notificaciones no están permitidas para esta página. Permítalas en los ajustes de su teléfono.',
  'Show a passcode': 'Mostrar un código',
  'When this phone has no connection, type this where you sign in: in the field for a code, or behind your password and a comma.':
    'Si este teléfono no tiene conexión, escriba esto donde inicia sesión: en el campo del código, o detrás de su contraseña y una coma.',
  'It changes in {seconds} s.': 'Cambia en {seconds} s.',
  'Remove my account from this phone': 'Quitar mi cuenta de este teléfono',
  'The account is gone from this phone. Tell your administrator, who can remove it for good.':
    'La cuenta ya no está en este teléfono. Avise a su administrador, que puede quitarla definitivamente.',
  '{username} at {issuer}': '{username} en {issuer}',
  '{since}, from {place}': '{since}, desde {place}',
  '{application} asks you to confirm': '{application} le pide que confirme',
  'an unknown place': 'un lugar desconocido',
  'Number from the sign-in': 'Número que aparece al iniciar sesión',
  'Enter the two digits that the sign-in shows.': 'Escriba las dos cifras que aparecen al iniciar sesión.',
  'Your PIN': 'Su PIN',
  'Enter your PIN.': 'Escriba su PIN.',
  Approve: 'Aprobar',
  'Approved: {application}.': 'Aprobado: {application}.',
  'Approved: {application}. Now press Enter where you sign in.':
    'Aprobado: {application}. Ahora pulse Intro donde inicia sesión.',
  Decline: 'Rechazar',
  'Declined: {application}.': 'Rechazado: {application}.',
  'It is not me': 'No soy yo',
  'Is somebody else trying to sign in as you?': '¿Otra persona intenta iniciar sesión con su nombre?',
  'If you report it, nobody can sign in as you for {time}, not even you.':
    'Si lo denuncia, nadie podrá iniciar sesión con su nombre durante {time}, ni siquiera usted.',
  'a day': 'un día',
  '{days} days': '{days} días',
  'Yes, report it': 'Sí, denunciarlo',
  'No, go back': 'No, volver',
  'Reported. Nobody was let in. Change your password now: somebody else knows it.':
    'Denunciado. No se ha dejado entrar a nadie. Cambie ahora su contraseña: otra persona la conoce.',
  'That did not work. Check your connection, and try again.':
    'No ha funcionado. Compruebe su conexión e inténtelo de nuevo.',
  'No connection. This page tries again by itself.': 'Sin conexión. Esta página lo reintenta automáticamente.',
  'Open the app once': 'Abra la aplicación una vez',
  'Else you are not told of sign-ins any more.': 'Si no, dejará de recibir avisos de inicio de sesión.',
  'A sign-in waits for you': 'Tiene un inicio de sesión pendiente',
  'Open to approve or decline it.': 'Abra la aplicación para aprobarlo o rechazarlo.',
  // What the nodes refuse: see FOR_PEOPLE in words.js.
  'This code is wrong, was used already, or has expired. Ask for a new one.':
    'Este código es incorrecto, ya se ha usado o ha caducado. Pida uno nuevo.',
  'Too many codes were tried. Wait a moment, and try again.':
    'Se han probado demasiados códigos. Espere un momento e inténtelo de nuevo.',
  'This phone asks too often. Wait a minute, and try again.':
    'Este teléfono envía demasiadas solicitudes. Espere un minuto e inténtelo de nuevo.',
  'This sign-in was answered already, or is over.': 'Este inicio de sesión ya tiene respuesta o ha caducado.',
  'This is not the number that the sign-in shows. Sign in anew.':
    'Este no es el número que aparece al iniciar sesión. Inicie sesión de nuevo.',
  'This is not your PIN.': 'Este no es su PIN.',
  'This phone was removed. To use it again, ask your administrator for a new code.':
    'Este teléfono se ha quitado. Para volver a usarlo, pida un código nuevo a su administrador.',
  'The clock of this phone is wrong. Have it set by the network.':
    'La hora de este teléfono es incorrecta. Active el ajuste automático de la hora.',
  'This browser cannot be notified here. Tell your administrator.':
    'Este navegador no puede recibir notificaciones aquí. Avise a su administrador.',
};
