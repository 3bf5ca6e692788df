// Somebody who uses a page with the keyboard alone, and knows its parts by what a screen reader says.
const fs = require('fs');
const net = require('net');
const path = require('path');
const puppeteer = require('puppeteer-core');
const { assertOneLanguage, inOtherLanguages } = require('./one_language.js');

/** How long one step may take. A journey has no limit: it fails when a step does. */
const TIMEOUT_MS = 50_000;
const PAGE_BYTES_MAX = 60_000;
const SCHEMES = ['light', 'dark'];
const WIDTHS = [360, 1280];
const CHROMIUM_ARGS = [...process.getuid() ? [] : ['--no-sandbox'], '--disable-background-networking', '--disable-component-update'];
/** What other sites of a company set for its whole domain. */
const FOREIGN_COOKIES = [
  ['city', 'København'], ['consent', '{"ads":false, "stats":true}'], ['watchword', 'swordfish'],
  ...[1, 2, 3, 4, 5].map((number) => [`sso${number}`, 'x'.repeat(4_000)]),
].map(([name, value]) => ({ name, value, domain: 'localhost', path: '/' }));

/** Tells the test that the journey goes on. */
const progress = (step) => console.log(`  ${step}`);

const pause = () => new Promise((resolve) => { setTimeout(resolve, 50); });

/** Does something until it gives a result. A page that is being replaced gives none. */
async function until(what, act, timeout = TIMEOUT_MS) {
  const end = Date.now() + timeout;
  for (let last; ;) {
    const result = await act().catch((error) => { last = error; });
    if (result) return result;
    if (Date.now() > end) throw new Error(`${await what()}${last ? ` (${last.message})` : ''}`);
    await pause();
  }
}

/** Where the keyboard is: the name that is spoken there, the kind of element, and the way from there to `wanted`,
 * which may lead through a closed menu. */
function focus(wanted) {
  const text = (part) => part.textContent.replace(/\s+/g, ' ').trim();
  const nameOf = (part) => part.getAttribute('aria-label') ?? ([...part.labels ?? []].map(text).join(' ') || text(part));
  const it = document.activeElement;
  const all = [...document.querySelectorAll('a, button, input, select, summary, textarea')];
  // A hidden part of a form may have a control of the same name.
  const named = all.filter((part) => nameOf(part).startsWith(wanted));
  const target = named.find((part) => part.checkVisibility()) ?? named[0];
  const isFolded = (part) => part.matches('.more:not([open]) > div *');
  const menu = named.length && named.every(isFolded) ? nameOf(target.closest('.more').firstElementChild) : undefined;
  if (!it || it === document.body) return { name: null, menu };
  const isBehind = Boolean(target && it.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_PRECEDING);
  const isBeside = it.type === 'radio' && target?.name === it.name;
  return { name: nameOf(it), kind: it.type || it.localName, checked: it.checked, isBehind, isBeside, menu };
}

/** Firefox takes this only by its older protocol: a list in JSON behind its length. It greets first. */
function addKeyToFirefox(port) {
  const options = { protocol: 'ctap2', transport: 'usb', hasUserVerification: true, isUserConsenting: true, isUserVerified: true };
  const command = JSON.stringify([0, 1, 'WebAuthn:AddVirtualAuthenticator', options]);
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1');
    socket.on('error', reject);
    socket.on('data', (said) => {
      if (String(said).includes('applicationType')) socket.write(`${command.length}:${command}`);
      else if (String(said).includes('"error"')) reject(new Error(String(said)));
      else resolve();
    });
  });
}

/** A virtual authenticator takes the first passkey that the name field offers, at once. This waits until the person does. */
function waitForPick() {
  const get = navigator.credentials?.get.bind(navigator.credentials);
  if (!get) return;
  navigator.credentials.get = (options) => (options.mediation !== 'conditional' ? get(options) : new Promise((resolve, reject) => {
    globalThis.pickPasskey = () => { get(options).then(resolve, reject); };
    options.signal.addEventListener('abort', () => { delete globalThis.pickPasskey; reject(options.signal.reason); });
  }));
}

class Person {
  constructor(page, { look = () => {}, marionette, hasScript }) {
    Object.assign(this, { page, look, marionette, hasScript });
  }

  open(url) {
    progress(`open ${url}`);
    return this.page.goto(url, { timeout: TIMEOUT_MS });
  }

  /** Waits for the next page. Puppeteer's own wait would end when the old page replaces its entry in the history. */
  arrival() {
    let isLoaded = false;
    this.page.once('load', () => { isLoaded = true; });
    return until(async () => `no page follows ${this.page.url()}`, async () => isLoaded);
  }

  /** The same person in another tab. */
  async tab() {
    const page = await this.page.browserContext().newPage();
    if (!this.hasScript) await page.setJavaScriptEnabled(false);
    return new Person(page, this);
  }

  text() { return this.page.evaluate(() => (document.readyState === 'complete' ? document.body.innerText : '')).catch(String); }

  /** The texts of these parts of the page. */
  read(selector) {
    return this.page.evaluate((wanted) => [...document.querySelectorAll(wanted)].map((part) => part.textContent), selector);
  }

  /** Waits until the page says one of these, and leaves the keyboard where it is. Returns what it says. */
  see(...wanted) { return this.sees(TIMEOUT_MS, ...wanted); }

  /** The same, for so long at most. */
  sees(timeout, ...wanted) {
    progress(`see ${wanted.join(' or ')}`);
    let before;
    return until(
      async () => `no "${wanted.join('" or "')}" at ${this.page.url()}:\n${await this.text()}`,
      async () => {
        const text = (await this.text()).toLowerCase();
        const said = wanted.find((one) => text.includes(one.toLowerCase()));
        const now = said && JSON.stringify(await this.page.evaluate(focus, said));
        const isStill = now && now === before;
        before = now;
        return isStill && said;
      },
      timeout,
    );
  }

  async back() {
    await this.page.keyboard.down('Shift');
    await this.page.keyboard.press('Tab');
    await this.page.keyboard.up('Shift');
  }

  /** Moves to the part with this name. */
  async reach(name) {
    progress(`reach ${name}`);
    const seen = [];
    // Firefox hears the keyboard only in the window that is in front.
    await this.page.bringToFront();
    const { menu } = await until(async () => 'no page', () => this.page.evaluate(focus, name));
    if (menu) await this.press(menu);
    for (let step = 0; step < 160; step += 1) {
      const at = await until(async () => 'no page', () => this.page.evaluate(focus, name));
      if (at.name?.startsWith(name)) return at;
      seen.push(at.name);
      // Beyond the ends of the page is the browser itself, where Firefox keeps the keyboard.
      if (at.isBeside) await this.page.keyboard.press(at.isBehind ? 'ArrowUp' : 'ArrowDown');
      else if (at.isBehind) await this.back();
      else await this.page.keyboard.press('Tab');
    }
    throw new Error(`the keyboard does not reach "${name}" at ${this.page.url()}, only ${JSON.stringify([...new Set(seen)])}`);
  }

  /** Puts a security key into the computer, which is touched whenever a page asks for it. Chromium takes other `traits`, too. */
  async passkeys(traits = {}) {
    if (this.marionette) return addKeyToFirefox(this.marionette);
    this.waitsForPick ??= await this.page.evaluateOnNewDocument(waitForPick);
    const devtools = await this.page.createCDPSession();
    await devtools.send('WebAuthn.enable');
    const options = { protocol: 'ctap2', transport: 'usb', hasUserVerification: true, isUserVerified: true, ...traits };
    return { devtools, ...await devtools.send('WebAuthn.addVirtualAuthenticator', { options }) };
  }

  /** Takes the passkey that the browser offers in the name field. */
  async pickPasskey() {
    progress('pick a passkey');
    await until(async () => `no passkey is offered at ${this.page.url()}`, () => this.page.evaluate(() => Boolean(globalThis.pickPasskey)));
    await this.page.evaluate(() => globalThis.pickPasskey());
  }

  /** Presses a key. For a moment after its window has come to the front, Firefox hears none. */
  async strike(key) {
    if (!this.marionette) return this.page.keyboard.press(key);
    const listen = () => {
      globalThis.isHeard = false;
      addEventListener('keydown', () => { globalThis.isHeard = true; }, { once: true, capture: true });
    };
    return until(async () => `nothing hears ${key}`, async () => {
      await this.page.evaluate(listen);
      await this.page.keyboard.press(key);
      // The key may have led to another page.
      return this.page.evaluate(() => globalThis.isHeard !== false).catch(() => true);
    });
  }

  async press(name) {
    const { kind, checked } = await this.reach(name);
    if (kind === 'radio' || kind === 'checkbox') return checked || this.strike(' ');
    return this.strike('Enter');
  }

  /** Chooses from a list, by typing the beginning of the choice. */
  async choose(name, choice) {
    await this.reach(name);
    return this.page.keyboard.type(choice);
  }

  async type(name, text) {
    await this.reach(name);
    await this.strike('End');
    await this.page.keyboard.down('Control');
    await this.page.keyboard.press('a');
    await this.page.keyboard.up('Control');
    return this.page.keyboard.type(text);
  }
}

/** The bytes that a browser with an empty cache loads for the page. */
function weight() {
  const loaded = ['navigation', 'resource'].flatMap((type) => performance.getEntriesByType(type));
  return loaded.reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0);
}

/** Looks for words of another language. Weighs each page once, checks it with axe, and takes pictures of it if there is a folder for them. */
function looker(page, folder, weights, hasLogo) {
  const axe = fs.readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');
  return async (name, bytesMax = PAGE_BYTES_MAX) => {
    await assertOneLanguage(page);
    if (weights.has(name)) return;
    progress(`check ${name}`);
    const before = page.viewport();
    weights.set(name, await page.evaluate(weight));
    if (weights.get(name) > bytesMax) throw new Error(`"${name}" has ${weights.get(name)} bytes`);
    if (hasLogo && !await page.evaluate(() => document.querySelector('.brand img').naturalWidth)) throw new Error('the logo is not shown');
    const file = (look) => path.join(folder, `${String(weights.size).padStart(2, '0')}-${name.replace(/\W+/g, '-')}-${look}.png`);
    await page.evaluate(axe);
    for (const scheme of SCHEMES) {
      await page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: scheme }]);
      const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ['violations'] }));
      const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html, failureSummary }) => `${html} ${failureSummary}`).join(' | ')}`);
      if (found.length) throw new Error(`axe finds at "${name}", ${scheme}: ${found.join('\n')}`);
      for (const width of folder ? WIDTHS : []) {
        await page.setViewport({ width, height: 800 });
        await page.screenshot({ path: file(`${width}-${scheme}`), fullPage: true });
      }
    }
    // A page must fit into the narrowest screen, in each language.
    await page.setViewport({ width: 320, height: 800 });
    const assertFits = async (language) => {
      const wide = await page.evaluate(() => document.documentElement.scrollWidth);
      if (wide <= 320) return;
      const culprit = await page.evaluate(() => [...document.querySelectorAll('body *')].findLast((one) => one.getBoundingClientRect().right > 320)?.outerHTML);
      throw new Error(`"${name}" is ${wide} pixels wide on a screen of 320, in ${language}: ${culprit}`);
    };
    await assertFits('its own language');
    await inOtherLanguages(page, async (code) => {
      if (folder) await page.screenshot({ path: file(`320-${code}`), fullPage: true });
      await assertFits(code);
    });
    await page.setViewport(before);
  };
}

function freePort() {
  return new Promise((resolve) => {
    const server = net.createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address();
      server.close(() => resolve(port));
    });
  });
}

/** Starts a browser: `firefox`, `chromium`, or `plain`, which is Chromium without script. With `trustedKey`, Chromium
 * trusts the certificates that have this key, and has the cookies of other sites. */
async function start(kind, folder, trustedKey) {
  const isFirefox = kind === 'firefox';
  const marionette = await freePort();
  const browser = await puppeteer.launch({
    timeout: TIMEOUT_MS,
    browser: isFirefox ? 'firefox' : 'chrome',
    executablePath: isFirefox ? '/usr/bin/firefox-esr' : '/usr/bin/chromium',
    args: isFirefox ? ['--marionette'] : [...CHROMIUM_ARGS, ...trustedKey ? [`--ignore-certificate-errors-spki-list=${trustedKey}`] : []],
    extraPrefsFirefox: {
      'marionette.port': marionette,
      // What it proposes for a field would take the next key.
      'browser.formfill.enable': false,
      'signon.rememberSignons': false,
      'security.webauth.webauthn_enable_softtoken': true,
      'security.webauth.webauthn_enable_usbtoken': false,
    },
    env: { ...process.env, LANG: 'en_GB.UTF-8' },
  });
  const weights = new Map();
  /** Somebody in a separate browser, without the cookies of others. */
  const person = async ({ script = true, looks = false, hasLogo = true } = {}) => {
    const page = await (await browser.createBrowserContext()).newPage();
    if (trustedKey) await page.browserContext().setCookie(...FOREIGN_COOKIES);
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.setViewport({ width: 1280, height: 800 });
    if (!script) await page.setJavaScriptEnabled(false);
    // A script also fails if another has not arrived.
    const lost = [];
    page.on('requestfailed', (request) => lost.push(`${request.url()}: ${request.failure()?.errorText}`));
    page.on('response', (response) => { if (response.status() >= 400) lost.push(`${response.url()}: ${response.status()}`); });
    page.on('pageerror', (error) => { throw new Error([`a script fails at ${page.url()}: ${error.message}`, ...lost.slice(-5)].join('\n')); });
    return new Person(page, { look: looks ? looker(page, folder, weights, hasLogo) : undefined, marionette: isFirefox && marionette, hasScript: script });
  };
  return { person, weights, close: () => browser.close() };
}

module.exports = { CHROMIUM_ARGS, freePort, progress, start, until };
