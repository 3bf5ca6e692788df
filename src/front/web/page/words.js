// The words of the app, for its page and its worker: in the browser's language, or else in English.
// The node fills in what stands in double braces.

/**
 * The translations of the English texts, by language. The node makes a script in words/ from each language file, which fills in its own.
 * @type {Record<string, Record<string, string>>}
 */
const LANGUAGES = Object.fromEntries('{{languages}}'.split(' ').map((code) => [code, {}]));

/** The language that the app speaks in this browser: the first of the user's that it knows. */
function language() {
  const wanted = [...navigator.languages, navigator.language].map((tag) => tag.toLowerCase().split('-')[0]);
  return wanted.find((code) => code in LANGUAGES) ?? 'en';
}

/** A text in that language, with the values that belong into it. */
function say(text, values = {}) {
  return (LANGUAGES[language()][text] ?? text).replace(/\{(\w+)\}/g, (_, name) => values[name]);
}
