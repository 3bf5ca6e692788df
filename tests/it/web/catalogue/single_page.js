// oidc-client-ts and MSAL.js in Chromium, with the settings of the catalogue's recipe, and an API that uses jose.
/* global library */
const assert = require('assert/strict');
const crypto = require('crypto');
const { once } = require('events');
const fs = require('fs');
const http = require('http');
const path = require('path');
const tls = require('tls');
const { pathToFileURL } = require('url');
const puppeteer = require('puppeteer-core');
const { CHROMIUM_ARGS } = require('../../portal/person.js');
const { ISSUER, JO, PEERS, addFromCatalogue, company, getTokens, main } = require('./common.js');

const MODULES = path.join(PEERS, 'single-page/node_modules');
const API = 'https://api.example.org';

let browser;
/** The application's address, and its only page. */
const site = { url: '', html: '' };
/** The code that makes each library's client. */
const recipe = {};

/** The digest by which Chromium trusts the node's key. */
async function nodeKey() {
  const socket = tls.connect({ host: '127.0.0.1', servername: 'localhost', port: new URL(ISSUER).port });
  await once(socket, 'secureConnect');
  const key = socket.getPeerX509Certificate().publicKey.export({ type: 'spki', format: 'der' });
  socket.destroy();
  return crypto.hash('sha256', key, 'base64');
}

/** Serves a page with the library in `file` and then `script`, and opens it in a browser without cookies. */
async function openWith(file, script) {
  site.html = `<!doctype html><meta charset="utf-8"><script>${fs.readFileSync(path.join(MODULES, file))}\n</script><script>${script}</script>`;
  return openTab(await browser.createBrowserContext());
}

async function openTab(context) {
  const tab = await context.newPage();
  await tab.goto(site.url);
  return tab;
}

/** Lets `begin` lead the tab to our pages, and signs `person` in until it is back. */
async function signIn(tab, person, begin) {
  async function submit(field, text) {
    await (await tab.waitForSelector(`input[name=${field}]`)).type(text);
    await Promise.all([tab.waitForNavigation(), tab.keyboard.press('Enter')]);
  }
  await Promise.all([tab.waitForNavigation(), tab.evaluate(begin)]);
  await (await tab.waitForSelector('input[name=username]')).type(person.name);
  await submit('password', person.password);
  await submit('answer', person.nextCode());
  await tab.waitForFunction(() => window.library);
}

/** Holds the tabs' next requests back until each has sent one. Returns a function that lists their refresh tokens. */
async function holdRefreshes(tabs) {
  const held = [];
  for (const tab of tabs) {
    await tab.setRequestInterception(true);
    tab.on('request', (request) => {
      if (request.method() !== 'POST' || held.length === tabs.length) return request.continue();
      held.push(request);
      return held.length === tabs.length && Promise.all(held.map((one) => one.continue()));
    });
  }
  return () => held.map((request) => new URLSearchParams(request.postData()).get('refresh_token'));
}

function report(peer, { name, groups }) {
  assert.deepEqual({ name, groups }, { name: JO.name, groups: JO.groups });
  console.log(`${peer}: name ${name}, groups ${groups.join(', ')}`);
}

main({
  async 'the application is added'() {
    const server = http.createServer((_, response) => response.setHeader('content-type', 'text/html').end(site.html));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    site.url = `http://127.0.0.1:${server.address().port}/`;
    [recipe.oidcClient, recipe.msal] = addFromCatalogue('single-page', '--host', site.url);
    // Puppeteer ends the browser with this script.
    browser = await puppeteer.launch({ executablePath: '/usr/bin/chromium', args: [...CHROMIUM_ARGS, `--ignore-certificate-errors-spki-list=${await nodeKey()}`] });
  },

  async 'MSAL gets the name and the groups, also after a refresh'(person) {
    const script = `const { PublicClientApplication } = msal; window.library = ${recipe.msal}; window.ready = library.initialize();`;
    const tab = await openWith('@azure/msal-browser/lib/msal-browser.min.js', script);
    await signIn(tab, person, () => { window.ready.then(() => library.loginRedirect({ scopes: [] })); });
    report('MSAL', await tab.evaluate(async () => {
      await window.ready;
      const { account } = await library.handleRedirectPromise();
      return (await library.acquireTokenSilent({ account, scopes: ['openid'], forceRefresh: true })).idTokenClaims;
    }));
  },

  async 'two tabs of oidc-client-ts refresh at once, and both stay signed in'(person) {
    const first = await openWith('oidc-client-ts/dist/browser/oidc-client-ts.min.js', `const { UserManager } = oidc; window.library = ${recipe.oidcClient};`);
    await signIn(first, person, () => { library.signinRedirect(); });
    await first.evaluate(() => library.signinRedirectCallback());
    // A tab that the page opens starts with a copy of its session storage, and so with the same refresh token.
    const [second] = await Promise.all([new Promise((resolve) => { first.once('popup', resolve); }), first.evaluate(() => { window.open('/'); })]);
    await second.waitForFunction(() => window.library, { polling: 100 });

    const tabs = [first, second];
    const sent = await holdRefreshes(tabs);
    const refresh = () => Promise.all(tabs.map((tab) => tab.evaluate(async () => ({ ...await library.signinSilent() }))));
    const users = await refresh();
    const [one, other] = sent();
    assert(one && one === other, 'both tabs have sent the same refresh token');
    assert.equal(users[0].refresh_token, users[1].refresh_token);
    for (const [number, user] of (await refresh()).entries()) {
      const answer = await fetch(`${ISSUER}/oidc/userinfo`, { headers: { authorization: `Bearer ${user.access_token}` } });
      assert.equal(answer.status, 200);
      report(`oidc-client-ts, tab ${number + 1}`, user.profile);
    }
  },

  async 'jose accepts an access token for its own audience only'(person) {
    const jose = await import(pathToFileURL(require.resolve('jose', { paths: [MODULES] })));
    company.run('application', 'edit', 'single-page', '--audience', API);
    const { tokens } = await getTokens('single-page', person, site.url, 'openid');
    const keys = jose.createRemoteJWKSet(new URL(`${ISSUER}/oidc/keys`));
    const verify = (token, audience) => jose.jwtVerify(token, keys, { issuer: ISSUER, audience, typ: 'at+jwt' });
    report(`jose, for ${API}`, (await verify(tokens.access_token, API)).payload);
    await assert.rejects(verify(tokens.id_token, 'single-page'), { claim: 'typ' });
    const refusal = await verify(tokens.access_token, 'https://other.example.org').catch((error) => error);
    assert.equal(refusal.claim, 'aud');
    console.log(`jose, for https://other.example.org: ${refusal.message}`);
  },
});
