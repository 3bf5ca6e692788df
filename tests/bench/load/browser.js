// Chromium at the console of the node that the first two arguments name, URL and CA_FILE: how long pages take until they are loaded.
const crypto = require('crypto');
const fs = require('fs');
const puppeteer = require('puppeteer-core');
const { CHROMIUM_ARGS } = require('../../it/portal/person.js');

const [url, ca] = process.argv.slice(2);

class Tab {
  constructor(page) { this.page = page; }

  /** Does something that leads to another page, which must say `wanted`. Returns how long the browser took to load that page. */
  async reach(act, wanted = '') {
    await Promise.all([this.page.waitForNavigation({ ignoreSameDocumentNavigation: true }), act()]);
    const { ms, status, text } = await this.page.evaluate(() => {
      const [{ loadEventStart, responseStatus }] = performance.getEntriesByType('navigation');
      return { ms: loadEventStart, status: responseStatus, text: document.body.innerText };
    });
    if (status !== 200 || !text.includes(wanted)) throw new Error(`no "${wanted}" at ${this.page.url()}: ${status} ${text}`);
    return { ms };
  }

  open(page) { return this.reach(() => this.page.goto(`${url}/admin/${page}`)); }

  /** Types a name on the overview, where the search has the keyboard. */
  async find(name) {
    await this.open('');
    await this.page.waitForFunction(() => document.activeElement.matches('input'));
    return this.reach(() => this.page.keyboard.type(`${name}\n`), 'Methods');
  }

  /** Opens the menu with the rare actions. That loads no page. */
  openMenu() { return this.page.locator('main summary::-p-text(More actions)').click(); }

  click(name, wanted) { return this.reach(() => this.page.locator(`main ::-p-aria(${name}):is(a, button)`).click(), wanted); }
}

/** Starts a browser that trusts the key of the node. One that only ignored the certificate would keep nothing in its cache. */
async function start() {
  const key = new crypto.X509Certificate(fs.readFileSync(ca)).publicKey.export({ type: 'spki', format: 'der' });
  const browser = await puppeteer.launch({
    executablePath: '/usr/bin/chromium',
    args: [
      ...CHROMIUM_ARGS,
      `--ignore-certificate-errors-spki-list=${crypto.createHash('sha256').update(key).digest('base64')}`,
    ],
  });
  const newPage = async () => (await browser.createBrowserContext()).newPage();
  return {
    /** A window of somebody who is signed in with this cookie. */
    async tab(cookie) {
      const page = await newPage();
      const [name, value] = cookie.split('=');
      await page.setViewport({ width: 1280, height: 800 });
      await page.setCookie({ name, value, url });
      return new Tab(page);
    },
    /** Sets the app up by the code of an invitation. */
    async activate(code) {
      const page = await newPage();
      await page.goto(`${url}/MultiFactorAuthMobile/#${code}`);
      await page.locator('::-p-aria(Activate)').click();
      await page.waitForSelector('::-p-text(This phone is set up)');
      await page.close();
    },
    close: () => browser.close(),
  };
}

module.exports = { start };
