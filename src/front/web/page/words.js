// The words of the app, for its page and its worker: in the browser's language, or else in English.

/** The translations of the English texts, by language. Each file in words/ adds its own. */
const LANGUAGES = {};

/** What the nodes say to programs, in the words of the page. */
const FOR_PEOPLE = {
  'the activation code is wrong, was used already, or has expired':
    'This code is wrong, was used already, or has expired. Ask for a new one.',
  'too many codes were tried; wait a moment': 'Too many codes were tried. Wait a moment, and try again.',
  'this phone asks too often; wait a minute': 'This phone asks too often. Wait a minute, and try again.',
  'the login was answered already, or is over': 'This sign-in was answered already, or is over.',
  'this is not the number that the login shows; log in anew':
    'This is not the number that the sign-in shows. Sign in anew.',
  'this is not your PIN': 'This is not your PIN.',
  'the app is unknown, or was revoked':
    'This phone was removed. To use it again, ask your administrator for a new code.',
  "the phone's clock differs too much; set it by the network":
    'The clock of this phone is wrong. Have it set by the network.',
  "the nodes may not use this browser's push service; tell your administrator":
    'This browser cannot be notified here. Tell your administrator.',
};

/** The language that the app speaks in this browser. */
function language() {
  const [wanted] = navigator.language.toLowerCase().split('-');
  return wanted in LANGUAGES ? wanted : 'en';
}

/** A text in the browser's language, with the values that belong into it. */
function say(text, values = {}) {
  const said = LANGUAGES[language()]?.[text] ?? text;
  return said.replace(/\{(\w+)\}/g, (_, name) => values[name]);
}

/** What a node has said. */
function told(message) {
  return say(FOR_PEOPLE[message] ?? message);
}
