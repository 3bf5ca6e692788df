// The words of the app, for its page and its worker: in the user's language, the browser's, or else in English.
// The node fills in what stands in double braces.

/**
 * The translations of the English texts, by language. The node makes a script in words/ from each language file, which fills in its own.
 * @type {Record<string, Record<string, string>>}
 */
const LANGUAGES = Object.fromEntries('{{languages}}'.split(' ').map((code) => [code, {}]));

/** What the user has chosen in the portal. */
let chosenLanguage = '';

/** Reads that from the newest account that has one, or else from the link that has opened the app. */
async function recallLanguage() {
  // Without a store, the app says so in the browser's language.
  const records = await inStore((all) => [...all.values()]).catch(() => []);
  const newest = records.filter((record) => record?.language).sort((a, b) => a.added - b.added).at(-1);
  chosenLanguage = newest?.language ?? new URLSearchParams(location.search).get('language') ?? '';
}

/** The language that the app speaks in this browser: the first of the user's that it knows. */
function language() {
  const wanted = [chosenLanguage, ...navigator.languages, navigator.language].map((tag) => tag.toLowerCase().split('-')[0]);
  return wanted.find((code) => Object.hasOwn(LANGUAGES, code)) ?? 'en';
}

/** A text in that language, with the values that belong into it. */
function say(text, values = {}) {
  return (LANGUAGES[language()][text] ?? text).replace(/\{(\w+)\}/g, (_, name) => values[name]);
}
