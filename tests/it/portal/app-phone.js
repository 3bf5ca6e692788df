// Phones for the journeys of the app, a gateway at which their people sign in, and a push service.
const { spawn } = require('child_process');
const crypto = require('crypto');
const http = require('http');
const { until } = require('./person.js');

const PASSWORD = 'correct-horse-42';
const AGENTS = {
  android: 'Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/126.0.0.0 Mobile Safari/537.36',
  iphone: 'Mozilla/5.0 (iPhone; CPU iPhone OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.5 Mobile/15E148 Safari/604.1',
};
/** The app loads its scripts once, and keeps them. */
const APP_BYTES_MAX = 80_000;

/** Runs in the page. The answers for the path in `localStorage.lost` get lost on their way back. Chromium subscribes only at
 * Google, so the subscription is one of the service at `origin`. */
function equip(kind, service) {
  const send = fetch;
  globalThis.fetch = async (url, options) => {
    const answered = await send(url, options);
    if (url === localStorage.lost) throw new TypeError('Failed to fetch');
    return answered;
  };
  if (kind === 'iphone') Object.defineProperties(navigator, { standalone: { value: false }, maxTouchPoints: { value: 5 } });
  if (!service || !globalThis.PushManager) return;
  const held = () => (localStorage.endpoint ? {
    endpoint: localStorage.endpoint,
    toJSON() { return { endpoint: this.endpoint, keys: service.keys }; },
    unsubscribe: async () => delete localStorage.endpoint,
  } : null);
  PushManager.prototype.getSubscription = async () => held();
  PushManager.prototype.subscribe = async () => {
    localStorage.endpoint ??= `${service.origin}/${crypto.randomUUID()}`;
    return held();
  };
}

/** Somebody with a new phone. */
async function newPhone({ person }, { kind = 'android', language = 'en-GB', service } = {}) {
  const phone = await person();
  phone.devtools = await phone.page.createCDPSession();
  await phone.devtools.send('Emulation.setUserAgentOverride', { userAgent: AGENTS[kind], acceptLanguage: language });
  await phone.page.setViewport({ width: 360, height: 800 });
  await phone.page.evaluateOnNewDocument(equip, kind, service && { origin: service.origin, keys: service.keys });
  phone.show = (name) => phone.look(`app-${name}`, APP_BYTES_MAX);
  return phone;
}

function addUser(company, name) {
  company.run('user', 'import', company.write('new.csv', `username,password\n${name},${PASSWORD}\n`));
}

/** The link of an invitation. */
function invite(company, name) {
  const { code } = JSON.parse(company.run('method', 'invite', name, '--format', 'json'));
  return `${company.url}/MultiFactorAuthMobile/#${code}`;
}

const devices = (company, name) => JSON.parse(company.run('user', 'show', name, '--format', 'json')).devices;

async function activate(phone, link) {
  await phone.open(link);
  await phone.see('Activation code');
  await phone.press('Activate');
  await phone.see('This phone is set up');
}

/** Signs in at the gateway. Resolves with whether the user is let in. */
function atGateway({ said }, name, behind = '') {
  const [[, server], [, secret]] = [said.match(/answers RADIUS on ([\d.:]+)/), said.match(/ auth (\w+)/)];
  const client = spawn('radclient', ['-r', '1', '-t', '60', server, 'auth', secret], { stdio: ['pipe', 'ignore', 'ignore'] });
  client.stdin.end(`User-Name = ${name}, User-Password = "${PASSWORD}${behind}", Calling-Station-Id = "192.0.2.7", Message-Authenticator = 0x00`);
  return new Promise((resolve) => { client.on('exit', (status) => resolve(status === 0)); });
}

/** Signs in there, and approves it on the phone. */
async function approveAtGateway(company, phone, name) {
  const login = atGateway(company, name);
  await phone.see('Sign in to demo?');
  await phone.press('Approve');
  await phone.see('Approved.');
  if (!await login) throw new Error(`${name} is not let in`);
}

/** Decrypts a push (RFC 8291). */
function decrypt(body, pair, auth) {
  const [salt, sender, sealed] = [body.subarray(0, 16), body.subarray(21, 86), body.subarray(86)];
  const derive = (secret, salted, info, bytes) => Buffer.from(crypto.hkdfSync('sha256', secret, salted, info, bytes));
  const secret = derive(pair.computeSecret(sender), auth, Buffer.concat([Buffer.from('WebPush: info\0'), pair.getPublicKey(), sender]), 32);
  const [key, nonce] = [['aes128gcm', 16], ['nonce', 12]].map(([what, bytes]) => derive(secret, salt, `Content-Encoding: ${what}\0`, bytes));
  const plain = crypto.createDecipheriv('aes-128-gcm', key, nonce).update(sealed.subarray(0, -16));
  return plain.subarray(0, plain.lastIndexOf(2)).toString();
}

/** A push service for one phone. It refuses the subscriptions in `ended`, and delivers nothing while it `swallows`. */
async function pushService() {
  const [pair, auth] = [crypto.createECDH('prime256v1'), crypto.randomBytes(16)];
  const service = { keys: { p256dh: pair.generateKeys('base64url'), auth: auth.toString('base64url') }, ended: [], pushed: [], refused: 0 };
  let deliver;
  const server = http.createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    if (service.ended.includes(service.origin + request.url)) {
      service.refused += 1;
      return response.writeHead(410).end();
    }
    service.pushed.push(service.origin + request.url);
    if (!service.swallows) await deliver(decrypt(body, pair, auth));
    return response.writeHead(201).end();
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve); });
  service.origin = `http://127.0.0.1:${server.address().port}`;
  service.serve = async ({ devtools }, origin) => {
    let registrationId;
    devtools.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => { registrationId = registrations.at(-1)?.registrationId ?? registrationId; });
    await devtools.send('ServiceWorker.enable');
    await until(async () => 'no worker', async () => registrationId);
    deliver = (data) => devtools.send('ServiceWorker.deliverPushMessage', { origin, registrationId, data });
  };
  return service;
}

module.exports = { PASSWORD, activate, addUser, approveAtGateway, atGateway, devices, invite, newPhone, pushService };
