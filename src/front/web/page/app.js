// The page: follows each key at the nodes while somebody looks, and has the other modules show what it learns.

import { showAccounts, showPasscodes } from './accounts.js';
import * as keys from './keys.js';
import { showLogins } from './login.js';
import * as nodes from './nodes.js';
import * as push from './push.js';
import { offerSetup, showSetup } from './setup.js';
import { dropOldNotice, element, ignoreDoubleTaps, pause, tell, translate, write } from './view.js';

/** How long a node is asked to wait for a login, in seconds. Some proxies give up after 20. */
const WAIT = 15;
/** For how many keys it may wait at once. Browsers have six connections for a site. */
const WAITING_MAX = 3;
/** Pauses between two questions that do not wait, and after one without an answer, in milliseconds. */
const [SHORT_PAUSE, LONG_PAUSE] = [1000, 5000];

let held = [];
/** What the nodes have said last of each device: its `logins`, that it `isUnknown`, or the `trouble` in asking. */
const news = new Map();
let looking = new AbortController();
const tabs = new BroadcastChannel('watchword');

const newsOf = ({ device }) => news.get(device) ?? {};
const known = () => held.filter((key) => !newsOf(key).isUnknown);

/** The keys that have taken the place of an unknown one. An unfinished setup is news, unless a later one has followed. */
function successors(old) {
  return known().filter((key) => key.username === old.username && (!old.isOnTrial || key.added > old.added));
}

function show() {
  const logins = known().flatMap((key) => (newsOf(key).logins ?? []).map((login) => ({ ...login, key })));
  const count = showLogins(logins, show);
  const trouble = known().map((key) => newsOf(key).trouble).find(Boolean);
  const isOnTrial = known().some((key) => key.isOnTrial);
  showAccounts(known(), held.filter((key) => newsOf(key).isUnknown && !successors(key).length), changed);
  showSetup(held, known());
  write(element('trouble'), trouble);
  element('trial').hidden = !isOnTrial || count > 0;
  element('nothing').hidden = isOnTrial || count > 0 || Boolean(trouble) || !known().some((key) => newsOf(key).logins);
  element('set').hidden = !known().length;
}

async function reload() {
  held = await keys.all();
  show();
}

/** The user has changed something. */
async function changed() {
  tabs.postMessage('look');
  await look();
  if (!held.length) {
    await push.end().catch(console.warn);
  }
}

/** Asks the nodes at once, whatever the page waits for. */
async function look() {
  looking.abort();
  looking = new AbortController();
  const { signal } = looking;
  await reload();
  if (!document.hidden && !signal.aborted) {
    held.forEach((key) => follow(key, signal));
    keys.resume().then((made) => made.length && changed());
  }
}

async function follow(first, signal) {
  const now = () => held.find(({ device }) => device === first.device);
  for (let key = first, round = 0; key && !signal.aborted; key = now()) {
    try {
      if (!round || key.isOnTrial) {
        key = await refresh(key);
      }
      if (!round && key.device === known().at(-1)?.device) {
        push.check(known());
      }
      // The nodes take no passcodes of a key on trial, or while they are upgraded. So this must not hold up the logins.
      if (!key.passcodes && !key.isOnTrial) {
        keys.preparePasscodes(key).then(reload, console.warn);
      }
      const waits = round && !key.isOnTrial && !newsOf(key).logins?.length && known().length <= WAITING_MAX;
      const logins = await nodes.logins(key, waits ? WAIT : 0, signal);
      news.set(key.device, { logins });
      await forgetReplaced();
      round += 1;
      await pause(waits && !logins.length ? 0 : SHORT_PAUSE, signal);
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      if (error.code === 'unknown_app') {
        const wasKnown = !newsOf(key).isUnknown;
        news.set(key.device, { isUnknown: true });
        await forgetReplaced();
        if (wasKnown) {
          // An activation whose answer was lost may have replaced it.
          await look();
        }
        return;
      }
      round = 0;
      fail(key, error);
      await pause(LONG_PAUSE, signal);
    }
  }
}

async function refresh(key) {
  // The first release has no such route.
  const fresh = await keys.refresh(key).catch((error) => (error.code === 'not_found' ? key : Promise.reject(error))) ?? key;
  if (fresh.language !== key.language && fresh.language !== language()) {
    // The user has chosen another language in the portal, and the page is translated once.
    location.reload();
  }
  if (key.isOnTrial && !fresh.isOnTrial) {
    tell(say('This phone is set up.'));
  }
  await reload();
  return fresh;
}

/** An old key goes by itself only if the nodes know it no more, and have just said that a new one of its account counts. */
async function forgetReplaced() {
  const counts = (key) => !key.isOnTrial && newsOf(key).logins && !newsOf(key).trouble;
  const replaced = held.filter((old) => newsOf(old).isUnknown && successors(old).some(counts));
  await Promise.all(replaced.map(keys.forget));
  await reload();
}

function fail(key, error) {
  const { logins, trouble, isUnknown } = newsOf(key);
  const said = error instanceof nodes.Refused ? nodes.explain(error) : say('No connection. Trying again…');
  news.set(key.device, { isUnknown, trouble: said, logins: logins?.filter(({ expires }) => expires > Date.now()) });
  show();
  if (!trouble) {
    element('accounts').querySelectorAll('details').forEach((details) => { details.open = true; });
  }
}

await translate();
element('starting').remove();
element('foot').hidden = false;
ignoreDoubleTaps();
offerSetup(changed);
push.offer(known);
navigator.serviceWorker?.register('worker.js').catch(console.warn);
navigator.serviceWorker?.addEventListener('message', look);
tabs.onmessage = look;
// A link to this page opens it anew only where it is not open yet.
['hashchange', 'online'].forEach((name) => addEventListener(name, look));
document.addEventListener('visibilitychange', () => {
  dropOldNotice();
  look();
});
setInterval(showPasscodes, 1000);
await look().catch(() => tell(say('This browser does not let the app save its key. Turn off private browsing, or use another browser.'), true));
