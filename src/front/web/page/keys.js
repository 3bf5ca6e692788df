// The keys on this phone: one for each activation, so an account may have several. No key ever takes the place of another.
//
// The records are `account`, which is all that earlier releases read, and `account:DEVICE`. A key that no node has confirmed
// yet is `begun:CODE`, or `begun` if an earlier release has made it.

import * as nodes from './nodes.js';

const CURVE = { name: 'ECDSA', namedCurve: 'P-256' };
/** How long a passcode counts, in seconds. */
const PERIOD = 30;
/** Refusals of an activation after which its key is of no use. */
const FINAL = ['not_found', 'conflict', 'invalid'];

const named = (records, kind) => [...records].filter(([name]) => name.split(':')[0] === kind);
const find = (records, { device }) => named(records, 'account').find(([, key]) => key.device === device) ?? [];

/** All keys, the oldest first. */
export function all() {
  return inStore((records) => named(records, 'account').map(([, key]) => ({ added: 0, ...key })).sort((a, b) => a.added - b.added));
}

/** What counts of an activation code. Some people enter the whole link, which ends with the code. */
export function codeIn(text) {
  return text.split('#').pop().replace(/[^a-z0-9]/gi, '').toUpperCase();
}

/** Makes a key and enrols it. Another try or another tab with the same code has the same key. */
export async function activate(typed, label) {
  const pair = await crypto.subtle.generateKey(CURVE, false, ['sign', 'verify']);
  const { known, begun } = await inStore((records, store) => {
    const known = named(records, 'account').find(([, key]) => key.code === typed)?.[1];
    const [name, earlier] = named(records, 'begun').find(([, one]) => one.typed === typed) ?? [`begun:${typed}`, { typed, pair }];
    const begun = [name, { ...earlier, label }];
    if (!known) {
      store.put(begun[1], name);
    }
    return { known, begun };
  });
  // Else the browser may throw the key away when it runs out of space. Some ask their user, and nobody waits for that.
  navigator.storage?.persist?.().catch(() => {});
  return known ?? finish(begun);
}

/** Finishes the activations whose answers were lost: the nodes may count their keys already. Returns the new keys. */
export async function resume() {
  const tries = await Promise.allSettled((await inStore((records) => named(records, 'begun'))).map(finish));
  return tries.flatMap(({ value }) => value ?? []);
}

async function finish([name, { typed, pair, label = say('Phone') }]) {
  const { device, username, issuer, language: chosen, on_trial: isOnTrial } = await nodes.activate(typed, label, pair.publicKey).catch(async (error) => {
    if (FINAL.includes(error.code)) {
      await inStore((_, store) => store.delete(name));
    }
    throw error;
  });
  const made = { device, username, issuer, language: chosen, isOnTrial, key: pair.privateKey, code: typed, added: Date.now(), endpoint: null };
  await inStore((records, store) => {
    if (!find(records, made).length) {
      store.put(made, records.has('account') ? `account:${device}` : 'account');
    }
    store.delete(name);
  });
  return made;
}

/** Changes the fields that `change` returns, unless the key is gone. Returns its record. */
export function update(key, change) {
  return inStore((records, store) => {
    const [name, stored] = find(records, key);
    const changed = stored && { ...stored, ...change(stored, records) };
    if (changed) {
      store.put(changed, name);
    }
    return changed;
  });
}

export function forget(key) {
  return inStore((records, store) => {
    const [name] = find(records, key);
    const [next, heir] = named(records, 'account').find(([other]) => other !== name) ?? [];
    if (name === 'account' && heir) {
      store.put(heir, name);
      store.delete(next);
    } else if (name) {
      store.delete(name);
    }
  });
}

/** Asks whose the key is by now, and whether it counts. A node that is behind cannot put it on trial again. */
export async function refresh(key) {
  const { username, language: chosen, on_trial: isOnTrial } = await nodes.account(key);
  return update(key, (stored) => ({ username, language: chosen ?? stored.language, isOnTrial: stored.isOnTrial && isOnTrial }));
}

/** Makes the key of the passcodes, and hands it over: see src/auth/out_of_band/app_token.rs. Each try has the same key. */
export async function preparePasscodes(key) {
  const { drawn } = await update(key, (stored, records) => {
    const earlier = records.get('drawn')?.device === key.device ? records.get('drawn').drawn : undefined;
    return stored.passcodes ? {} : { drawn: stored.drawn ?? earlier ?? crypto.getRandomValues(new Uint8Array(20)) };
  }) ?? {};
  if (drawn) {
    await nodes.givePasscodeKey(key, drawn);
    const passcodes = await crypto.subtle.importKey('raw', drawn, { name: 'HMAC', hash: 'SHA-1' }, false, ['sign']);
    await update(key, () => ({ passcodes, drawn: undefined }));
    await inStore((records, store) => records.get('drawn')?.device === key.device && store.delete('drawn'));
  }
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
