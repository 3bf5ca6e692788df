// A new colleague of Active Directory gets from the invitation to the VPN: on a phone, in German, with a password that must be
// changed. Each tap is counted. `newcomer.rs` starts the domain, and names it in the environment. travel.js says how to run it.
const assert = require('assert/strict');
const { spawn } = require('child_process');
const { newPhone, pushService } = require('./app-phone.js');
const { Company } = require('./company.js');
const { inbox, part, startMailServer } = require('./inbox.js');
const { foreignWords } = require('./one_language.js');
const { until } = require('./person.js');
const { travel } = require('./travel.js');

const { CA_FILE, READER_PASSWORD, NEWCOMER, GIVEN_PASSWORD } = process.env;
const CHOSEN = 'Grüner-Tee-um-5';
const taps = [];
const foreign = [];

/** Notes the words on the screen that are not German. Only the choice of another language names that in its own words. */
async function noteForeignWords({ page }) {
  const { language, text } = await page.evaluate(() => ({
    language: document.documentElement.lang,
    text: `${document.title}\n${document.body.innerText}`.replace(document.querySelector('.languages')?.innerText ?? '', ''),
  }));
  assert.match(language, /^de/);
  foreign.push(...foreignWords(text, 'de').map((word) => `"${word}" in ${text}`));
}

/** Waits for a screen with that text or one of those, and checks its words, its width, and what axe finds. */
async function see(screen, wanted, picture) {
  await screen.page.bringToFront();
  await screen.see(...[wanted].flat());
  await noteForeignWords(screen);
  await screen.look(`newcomer-${picture}`, 80_000);
}

/** The visible button, link or field whose name begins so. */
async function control({ page }, name) {
  const find = (wanted) => [...document.querySelectorAll('a, button, input')].find((it) => {
    const names = it.labels?.length ? [...it.labels] : [it];
    return it.getClientRects().length && names.some((one) => one.textContent.trim().startsWith(wanted));
  });
  return until(async () => `nothing is called "${name}"`, async () => (await page.evaluateHandle(find, name)).asElement());
}

async function tap(screen, name) {
  await (await control(screen, name)).tap();
  taps.push(name);
}

/** Types into a field. That takes a tap, unless the page has put the cursor there. */
async function fill(screen, name, text) {
  if (!await (await control(screen, name)).evaluate((it) => it === document.activeElement)) await tap(screen, name);
  await screen.page.keyboard.type(text);
}

/** Taps a link that leads to another app or tab. */
async function follow(screen, name, other) {
  const link = await (await control(screen, name)).evaluate((it) => it.href);
  taps.push(name);
  await other.open(link);
}

/** A tap outside the pages: in the list of tabs, on a notification, or in a question of the browser. */
const tapOutside = (what) => taps.push(`(${what})`);

function logInToVpn({ said }, password) {
  const [[, server], [, secret]] = [said.match(/node 1 +RADIUS (\S+)/), said.match(/ auth (\w+)/)];
  const client = spawn('radclient', ['-r', '1', '-t', '60', server, 'auth', secret], { stdio: ['pipe', 'pipe', 'ignore'] });
  client.stdin.end(`User-Name = ${NEWCOMER}, User-Password = "${password}", Message-Authenticator = 0x00`);
  return client.stdout.toArray().then((output) => output.join('').match(/Received (\S+)/)?.[1]);
}

travel({
  async 'the company connects its domain, and the invitation goes out'(scene) {
    const { company } = scene;
    await startMailServer(company);
    scene.service = await pushService();
    company.run('provider', 'add', 'webpush', 'browsers', '--contact', 'mailto:mfa@example.org', '--service', scene.service.origin);
    company.run('settings', 'set', 'portal.name', 'Muster GmbH');
    const account = ['--account', 'reader', '--account-password-file', company.write('reader', READER_PASSWORD)];
    company.run('directory', 'connect', 'lab.test', '--name', 'corp', '--server', 'ldaps://127.0.0.1', '--ca-file', CA_FILE, ...account, '--sign-in', 'yes');
    company.run('application', 'edit', 'demo', '--first-factor', 'corp', '--application', 'VPN');
    company.run('application', 'edit', 'demo-ldap', '--application', 'Wiki');
    company.run('sync', 'add', 'corp');
    company.run('sync', 'rule', 'add', 'corp', '--group', 'VPN', '--language', 'de', '--invite');
    company.run('sync', 'run', 'corp');
    scene.mail = await until(async () => 'no invitation', async () => inbox[0]);
    assert.equal(await logInToVpn(company, GIVEN_PASSWORD), 'Access-Reject');
    assert.match(company.run('sign-ins', '--user', NEWCOMER), /Password change required/);
  },

  async 'the new colleague gets from the mail to the VPN'(scene) {
    const { company, service } = scene;
    const [mail, portal, app] = await Promise.all([1, 2, 3].map(() => newPhone(scene, { language: 'de-DE', service })));
    const logo = `data:image/png;base64,${part(scene.mail, 'image/png').toString('base64')}`;
    await mail.page.setContent(String(part(scene.mail, 'text/html')).replace('cid:logo@watchword', logo));
    await see(mail, 'Jetzt einrichten', 'mail');
    foreign.push(...foreignWords(String(part(scene.mail, 'text/plain')), 'de'));
    await follow(mail, 'Jetzt einrichten', portal);

    await see(portal, 'Willkommen', 'sign-in');
    await fill(portal, 'Passwort', GIVEN_PASSWORD);
    await tap(portal, 'Weiter');
    await see(portal, 'Wählen Sie ein neues Passwort', 'new-password');
    await fill(portal, 'Neues Passwort', CHOSEN);
    await fill(portal, 'Neues Passwort bestätigen', CHOSEN);
    await tap(portal, 'Passwort ändern');
    await see(portal, 'Ihr Passwort wurde geändert', 'methods');
    await tap(portal, 'Weiter');
    await see(portal, 'Smartphone verbinden', 'connect');
    await follow(portal, 'Dieses Smartphone einrichten', app);

    await see(app, 'Aktivieren', 'activate');
    await service.serve(app, company.url);
    await tap(app, 'Aktivieren');
    // The first question may come at once.
    await see(app, ['Fast fertig', 'Ablehnen'], 'almost');
    tapOutside('to the portal');
    await see(portal, 'Bestätigen Sie auf Ihrem Smartphone', 'trial');
    const [number] = await portal.read('#number');
    tapOutside('to the app');
    await see(app, 'Ablehnen', 'approve-trial');
    if (number) await fill(app, 'Zahl aus der Anmeldung', number);
    await tap(app, 'Bestätigen');
    await see(app, 'Dieses Smartphone ist eingerichtet', 'set-up');

    const browser = await app.page.browser().target().createCDPSession();
    const browserContextId = app.page.browserContext().id;
    await browser.send('Browser.setPermission', { permission: { name: 'notifications' }, setting: 'granted', browserContextId });
    await tap(app, 'Aktivieren und testen');
    tapOutside('allow notifications');
    await see(app, 'Die Testbenachrichtigung ist angekommen', 'notifications');
    const forSetUp = taps.length;

    const pushes = service.pushed.length;
    const login = logInToVpn(company, CHOSEN);
    await until(async () => 'the phone is not woken', async () => service.pushed.length > pushes);
    tapOutside('the notification');
    await see(app, 'Bei VPN anmelden?', 'vpn');
    await tap(app, 'Bestätigen');
    await see(app, 'Bestätigt.', 'approved');
    assert.equal(await login, 'Access-Accept');
    console.log(`radclient: Access-Accept after ${taps.length} taps, ${forSetUp} of them to set up: ${taps.join(', ')}`);
    await see(portal, 'Ihre neue Anmeldemethode ist eingerichtet', 'done');
    assert.deepEqual(foreign, []);
    console.log('words that are not German: 0');
  },
}, { start: (program, kind) => Company.startWithDefaultEnrolment(program, kind, ['--nodes', '1']) });
