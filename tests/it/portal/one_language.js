// Finds pages that mix languages. A word is foreign if our texts have it in another language, and never in the page's.
// So names, numbers and what people have typed are seldom in the way. If they are, they stand in `translate="no"`.
const fs = require('fs');
const path = require('path');

const read = (file) => fs.readFileSync(path.join(__dirname, '../../..', file), 'utf8');
const wordsOf = (text) => text.replace(/watchword|\{\w*}|\S*[@/]\S*/gi, ' ').toLowerCase().match(/\p{L}{3,}/gu) ?? [];

/** The two letters of each built-in language. */
const CODES = fs.readdirSync(path.join(__dirname, '../../../src/base/language')).filter((name) => name.endsWith('.toml')).map((name) => name.slice(0, 2));

/**
 * The texts in one table of a language file, each as a pair with its English text.
 * @param {string} code
 * @param {'pages' | 'prompts' | 'app' | 'emails'} name
 * @returns {[string, string][]}
 */
function languageTable(code, name) {
  const table = read(`src/base/language/${code}.toml`).split(/^\[/m).find((part) => part.startsWith(`${name}]`)) ?? '';
  return [...table.matchAll(/^(".*") = (".*")$/gm)].map(([, english, text]) => [JSON.parse(english), JSON.parse(text)]);
}

/** The texts of the pages and of the app in a language, each as a pair with its English text. */
function translations(code) {
  return ['pages', 'prompts', 'app'].flatMap((name) => languageTable(code, name));
}

/** The words of each language. English also has what the nodes say to programs. */
function vocabularies() {
  const refusals = [...read('core/src/command/refusal.rs').matchAll(/#\[error\(\s*"([^"]*)/g)];
  const all = { en: new Set(refusals.flatMap(([, text]) => wordsOf(text))) };
  for (const code of CODES) {
    all[code] ??= new Set();
    wordsOf(read(`src/base/language/${code}.toml`).match(/^name = "(.*)"$/m)[1]).forEach((word) => all[code].add(word));
    for (const [english, text] of translations(code)) {
      wordsOf(english).forEach((word) => all.en.add(word));
      wordsOf(text).forEach((word) => all[code].add(word));
    }
  }
  return all;
}
const WORDS = vocabularies();

/** The words of a text that do not belong to its language. */
function foreignWords(text, language) {
  const isForeign = (word) => !WORDS[language].has(word) && Object.values(WORDS).some((other) => other.has(word));
  return [...new Set(wordsOf(text).filter(isForeign))];
}

/** Runs in the page. All that it shows or speaks, also what is hidden now, each part with the language that it claims. */
function textsOfPage() {
  const isText = (node) => node.nodeType === Node.TEXT_NODE;
  const parts = [...document.querySelectorAll('*')].filter((part) => !part.closest('script, style, noscript, time, [translate=no]'));
  return parts.map((part) => ({
    language: part.closest('[lang]').lang.slice(0, 2),
    text: [
      ...[...part.childNodes].filter(isText).map((node) => node.textContent),
      ...['aria-label', 'alt', 'placeholder', 'title', 'data-copied'].map((name) => part.getAttribute(name) ?? ''),
    ].join(' ').trim(),
  })).filter(({ text }) => text);
}

/** Fails if a page of the portal that is not English has a word of another language. */
async function assertOneLanguage(page) {
  if (!page.url().includes('/MultiFactorAuth/')) return;
  const texts = (await page.evaluate(textsOfPage)).filter(({ language }) => language !== 'en');
  const found = texts.flatMap(({ language, text }) => foreignWords(text, language).map((word) => `"${word}" in "${text}"`));
  if (found.length) throw new Error(`${page.url()} mixes languages: ${found.join('; ')}`);
}

/** Runs in the page. Replaces each text for which there is a translation. Returns a function that takes that back. */
function translateInPlace(pairs) {
  const [words, before] = [new Map(pairs), new Map()];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const translate = (text) => text.replace(/[^\s‹·].*[^\s·]/s, (core) => words.get(core) ?? core);
  for (let node; (node = texts.nextNode());) {
    const whole = translate(node.data);
    const after = whole === node.data ? node.data.split(/(?<=[.?:·]\s)/).map(translate).join('') : whole;
    if (after !== node.data) before.set(node, node.data);
    node.data = after;
  }
  return () => before.forEach((text, node) => { node.data = text; });
}

/** Shows an English page of the portal, the app or a sign-in to an application with the longer words of each other language, and calls `act` with its code. */
async function inOtherLanguages(page, act) {
  if (!/\/MultiFactorAuth|\/sso\//.test(page.url()) || !await page.evaluate(() => document.documentElement.lang.startsWith('en'))) return;
  for (const code of CODES.filter((other) => other !== 'en')) {
    const undo = await page.evaluateHandle(translateInPlace, translations(code));
    await act(code);
    await undo.evaluate((it) => it());
  }
}

module.exports = { assertOneLanguage, foreignWords, inOtherLanguages, languageTable };
