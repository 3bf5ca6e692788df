// What this phone keeps, and what it says to the nodes.
//
// Its key is made here and cannot be taken out, not even by this page. Whatever it says is signed with that; see the texts
// in src/auth/out_of_band/app.rs.

const API = 'v1/';
const KEY = { name: 'ECDSA', namedCurve: 'P-256' };
const SIGNATURE = { name: 'ECDSA', hash: 'SHA-256' };
/** How long a passcode counts, in seconds. */
const PERIOD = 30;
/** How long a node may take to answer, in seconds. */
const TIMEOUT = 10;

/** Something was refused: the message is for people, `code` for programs. Every other error means that nobody has answered. */
export class Refused extends Error {
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

/** The account on this phone, if there is one. */
export function account() {
  return inStore('readonly', (store) => store.get('account'));
}

/** What counts of an activation code. Some people enter the whole link, which ends with the code. */
export function codeIn(text) {
  return text.split('#').pop().replace(/[^a-z0-9]/gi, '').toUpperCase();
}

/** Makes a key and enrols it by an activation code. Whoever hears no answer and tries again has the same key. */
export async function activate(code, label) {
  const typed = codeIn(code);
  const begun = await inStore('readonly', (store) => store.get('begun'));
  const pair = begun?.typed === typed ? begun.pair : await crypto.subtle.generateKey(KEY, false, ['sign', 'verify']);
  await inStore('readwrite', (store) => store.put({ typed, pair }, 'begun'));
  const key = base64(await crypto.subtle.exportKey('raw', pair.publicKey));
  const { device, username, issuer } = await ask('activate', { code: typed, label, public_key: key });
  const made = { device, username, issuer, key: pair.privateKey, code: typed };
  await inStore('readwrite', (store) => store.put(made, 'account'));
  await inStore('readwrite', (store) => store.delete('begun'));
  // Else the browser may throw the key away when it runs out of space. Some ask their user, and nobody waits for that.
  navigator.storage?.persist?.().catch(() => {});
  return made;
}

/** Removes the account from this phone. An administrator has to revoke it. */
export async function forget() {
  await inStore('readwrite', (store) => store.delete('account'));
  await inStore('readwrite', (store) => store.delete('wakes'));
  // Nobody is there any more who could answer. The account is gone, whatever comes of this.
  await subscription().then((made) => made?.unsubscribe()).catch(() => {});
}

/** Asks whose the account is by now: administrators rename users. */
export async function refresh(account) {
  const { device, key } = account;
  const time = Date.now();
  const signature = await sign(key, ['ask', device, time]);
  const { username, issuer } = await ask('account', { device, time, signature });
  if (username !== account.username || issuer !== account.issuer) {
    await inStore('readwrite', (store) => store.put({ ...account, username, issuer }, 'account'));
  }
}

/** Makes the key of this phone's passcodes, and hands it over: see src/auth/factor/app_token.rs. Who hears no answer tries again with the same key. */
export async function preparePasscodes(account) {
  const { device, key } = account;
  const begun = await inStore('readonly', (store) => store.get('drawn'));
  const drawn = begun?.device === device ? begun.drawn : crypto.getRandomValues(new Uint8Array(20));
  await inStore('readwrite', (store) => store.put({ device, drawn }, 'drawn'));
  const time = Date.now();
  const text = base64(drawn);
  const signature = await sign(key, ['passcodes', device, time, text]);
  await ask('passcodes', { device, time, key: text, signature });
  const passcodes = await crypto.subtle.importKey('raw', drawn, { name: 'HMAC', hash: 'SHA-1' }, false, ['sign']);
  await inStore('readwrite', (store) => store.put({ ...account, passcodes }, 'account'));
  await inStore('readwrite', (store) => store.delete('drawn'));
}

/** The passcode that counts now (RFC 6238), and for how many seconds. That needs no connection. */
export async function passcode({ passcodes }) {
  const now = Date.now() / 1000;
  const counter = new DataView(new ArrayBuffer(8));
  counter.setUint32(4, Math.floor(now / PERIOD));
  const mac = new DataView(await crypto.subtle.sign('HMAC', passcodes, counter.buffer));
  const number = mac.getUint32(mac.getUint8(19) % 16) % 2 ** 31;
  return { digits: String(number % 1e6).padStart(6, '0'), seconds: Math.ceil(PERIOD - (now % PERIOD)) };
}

/** The logins that wait; if there is none, waits for one for so many seconds, or until `signal`. */
export async function logins({ device, key }, seconds, signal) {
  const time = Date.now();
  const signature = await sign(key, ['ask', device, time]);
  return ask('logins', { device, time, signature, wait_seconds: seconds }, TIMEOUT + seconds, signal);
}

/** Answers a login: `approve`, `decline` or `fraud`. */
export async function answer({ device, key }, { login, expires, text }, word, number, pin) {
  const shown = text ? [text] : [];
  const signature = await sign(key, ['answer', device, login, expires, word, number ?? '-', ...shown]);
  await ask('answer', { device, login, answer: word, number, pin, signature });
}

/** Whether the nodes can wake this phone. */
export async function canWake() {
  return 'PushManager' in window && 'Notification' in window && Boolean((await ask('push')).key);
}

/** Whether the user has wanted that, and allows it still. */
export async function isToBeWoken() {
  const isWanted = (await inStore('readonly', (store) => store.get('wakes'))) || Boolean(await subscription());
  return isWanted && Notification.permission === 'granted';
}

/** Has the nodes wake this phone when a login waits; its user is asked whether that may be. */
export async function wake({ device, key }) {
  if ((await Notification.requestPermission()) !== 'granted') {
    throw new Refused('denied', say('Notifications are not allowed for this page. Allow them in the settings of your phone.'));
  }
  const { pushManager } = await navigator.serviceWorker.ready;
  const { key: applicationServerKey } = await ask('push');
  const options = { userVisibleOnly: true, applicationServerKey };
  // One that was made for another key is of no use.
  const made = await pushManager.subscribe(options).catch(async () => {
    await (await pushManager.getSubscription())?.unsubscribe();
    return pushManager.subscribe(options);
  });
  const { endpoint, keys: { p256dh, auth } } = made.toJSON();
  const time = Date.now();
  const signature = await sign(key, ['wake', device, time, endpoint, p256dh, auth]);
  await ask('push', { device, time, signature, subscription: { endpoint, keys: { p256dh, auth } } });
  await inStore('readwrite', (store) => store.put(true, 'wakes'));
}

/** How the browser has this phone woken, if it does. */
async function subscription() {
  const worker = await navigator.serviceWorker?.getRegistration();
  return worker?.pushManager?.getSubscription();
}

async function sign(key, words) {
  const text = new TextEncoder().encode(['watchword app 1', ...words].join('\n'));
  return base64(await crypto.subtle.sign(SIGNATURE, key, text));
}

async function ask(path, body, seconds = TIMEOUT, signal = undefined) {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  // AbortSignal.timeout and any would do the same, but not on the oldest phones that there are.
  const given = new AbortController();
  const giveUp = () => given.abort();
  const timer = setTimeout(giveUp, seconds * 1000);
  signal?.addEventListener('abort', giveUp);
  try {
    const answered = await fetch(API + path, { ...(body && post), signal: given.signal });
    return read(answered, await answered.text());
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', giveUp);
  }
}

function read(answered, text) {
  if (answered.ok) {
    return text && JSON.parse(text);
  }
  if (answered.status >= 500) {
    throw new Error(text);
  }
  const isJson = answered.headers.get('content-type')?.startsWith('application/json');
  const { error, message } = isJson ? JSON.parse(text) : { error: 'unknown', message: text || answered.statusText };
  throw new Refused(error, told(message));
}

function base64(buffer) {
  return btoa(String.fromCharCode(...new Uint8Array(buffer)));
}

async function inStore(mode, act) {
  const opening = indexedDB.open('watchword', 1);
  opening.onupgradeneeded = () => opening.result.createObjectStore('phone');
  const database = await done(opening);
  try {
    return await done(act(database.transaction('phone', mode).objectStore('phone')));
  } finally {
    database.close();
  }
}

function done(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
