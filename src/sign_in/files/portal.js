// What the pages do besides htmx: they speak to passkeys, count the seconds, and tell where the reader is.

const bytes = text => Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), one => one.charCodeAt(0));
const letters = buffer => btoa(String.fromCharCode(...new Uint8Array(buffer)))
  .replace(/\+/g, '-').replace(/\//g, '_').replace(/=+$/, '');
// The transports tell the browser where to look: without them it offers USB, a phone and this computer alike.
function credentials(form) {
  const transports = form.dataset.transports?.split(' ') ?? [];
  return form.dataset.credentials.split(' ').filter(Boolean)
    .map((id, at) => ({ type: 'public-key', id: bytes(id), transports: transports[at]?.split(',').filter(Boolean) }));
}

// The milliseconds that are left for the sign-in, or five minutes where nothing runs out.
const loaded = Date.now();
const timeLeft = form => (form.dataset.seconds ? Math.max(0, loaded + form.dataset.seconds * 1000 - Date.now()) : 300_000);

// Phones sync a passkey, and password managers offer to keep it, only if it is discoverable. A security key has room for few
// of those, and needs none: the user has typed a name.
const PASSKEY = { authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' } };

// If verification is discouraged, Chrome talks U2F to a key that has a PIN, and a U2F attestation may not name the model.
const securityKey = isAttested => ({
  authenticatorSelection: {
    authenticatorAttachment: 'cross-platform', residentKey: 'discouraged', userVerification: isAttested ? 'preferred' : 'discouraged',
  },
  hints: ['security-key'],
});

async function makePasskey(form) {
  const { createPasskey, domain, user, username, organisation } = form.dataset;
  const { response } = await navigator.credentials.create({ publicKey: {
    challenge: bytes(createPasskey),
    rp: { id: domain, name: organisation },
    user: { id: bytes(user), name: username, displayName: username },
    pubKeyCredParams: [-7, -8, -257].map(alg => ({ type: 'public-key', alg })),
    excludeCredentials: credentials(form),
    attestation: form.dataset.attestation,
    timeout: timeLeft(form),
    ...(form.elements.kind.value === 'security-key' ? securityKey(form.dataset.attestation === 'direct') : PASSKEY),
  } });
  form.elements.client_data.value = letters(response.clientDataJSON);
  form.elements.attestation.value = letters(response.attestationObject);
  if (form.elements.transports) form.elements.transports.value = response.getTransports?.().join(',') ?? '';
}

async function usePasskey(form) {
  const timeout = timeLeft(form);
  // Browsers lengthen a time-out that they find too short. The signal ends the dialog together with the sign-in.
  const found = await navigator.credentials.get({ signal: AbortSignal.timeout?.(timeout), publicKey: {
    challenge: bytes(form.dataset.passkey),
    rpId: form.dataset.previousOrigin === location.origin ? location.hostname : form.dataset.domain,
    allowCredentials: credentials(form),
    // Never "required": that would shut out a key without a PIN. After such a key, the nodes ask for their own PIN.
    userVerification: form.dataset.verification,
    timeout,
  } });
  form.elements.credential.value = letters(found.rawId);
  form.elements.client_data.value = letters(found.response.clientDataJSON);
  form.elements.authenticator_data.value = letters(found.response.authenticatorData);
  form.elements.signature.value = letters(found.response.signature);
}

// Does something with a passkey, then sends the form. If it fails, the page says why.
async function withPasskey(form, act) {
  // A second dialog would end the first.
  if (form.hasAttribute('aria-busy')) return;
  form.setAttribute('aria-busy', 'true');
  for (const notice of form.querySelectorAll('[role=alert]')) notice.hidden = true;
  try {
    await act(form);
  } catch ({ name }) {
    form.removeAttribute('aria-busy');
    const known = name === 'InvalidStateError' && form.querySelector('[data-known]');
    const late = timeLeft(form) < 1000 && form.querySelector('[data-late]');
    (known || late || form.querySelector('[data-failed]')).hidden = false;
    return;
  }
  form.submit();
  setTimeout(() => form.removeAttribute('aria-busy'), BUSY_MS);
}

// Only the browser knows for sure under which address it shows the page.
for (const notice of document.querySelectorAll('[data-elsewhere]')) {
  const form = notice.closest('form');
  if (form.dataset.origins && ![...form.dataset.origins.split(' '), form.dataset.previousOrigin].includes(location.origin)) {
    notice.hidden = false;
    form.querySelector('[data-here]').hidden = true;
  }
}

document.addEventListener('submit', event => {
  if (event.target.dataset.createPasskey) {
    event.preventDefault();
    withPasskey(event.target, makePasskey);
  }
});

// The nodes do nothing twice in any case. This keeps a double click from starting the wait for the next page anew. The form
// works again after a while, because people can stop a page that loads.
const BUSY_MS = 3000;
addEventListener('submit', event => {
  const form = event.target;
  if (form.hasAttribute('aria-busy')) event.preventDefault();
  if (event.defaultPrevented) return;
  form.setAttribute('aria-busy', 'true');
  setTimeout(() => form.removeAttribute('aria-busy'), BUSY_MS);
});

document.addEventListener('click', event => {
  const button = event.target.closest('button');
  if (button?.hasAttribute('data-use-passkey')) withPasskey(button.form, usePasskey);
  if (button?.hasAttribute('data-print')) print();
  if (button?.dataset.copy) copy(button);
});

async function copy(button) {
  await navigator.clipboard.writeText(button.dataset.copy);
  button.textContent = button.dataset.copied;
  said.textContent = button.dataset.copied;
}

// The page's language with the browser's region: day and month stand as the reader is used to, and no foreign word appears.
function locale() {
  const language = document.documentElement.lang;
  const known = navigator.languages.map(tag => tag.match(/^([a-z]+)(?:-[a-z]{4})?-([a-z]{2}|\d{3})\b/i)).filter(Boolean);
  const region = (known.find(([, spoken]) => spoken === language) ?? known[0])?.[2];
  // Browsers know no English for most regions, and would write it as in the United States.
  const isKnown = region && new Intl.DateTimeFormat(`${language}-${region}`).resolvedOptions().locale.includes('-');
  return isKnown ? `${language}-${region}` : language === 'en' && navigator.language !== 'en' ? 'en-GB' : language;
}

// Moments are written in the time of the node. Readers know their own.
function tellTimes() {
  const format = new Intl.DateTimeFormat(locale(), { dateStyle: 'medium', timeStyle: 'short' });
  for (const time of document.querySelectorAll('time[datetime]')) {
    const moment = new Date(time.dateTime);
    if (!Number.isNaN(moment.valueOf())) time.textContent = format.format(moment);
  }
}

// A live region speaks at 30 and at 10 seconds, not each second.
const said = document.getElementById('said');
setInterval(() => {
  const bar = document.querySelector('progress[data-seconds]');
  if (!bar) return;
  const left = Math.max(0, bar.dataset.seconds - 1);
  bar.dataset.seconds = left;
  bar.value = left;
  const count = document.getElementById('left');
  count.textContent = `${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')}`;
  if (left === 30 || left === 10) said.textContent = count.parentElement.textContent;
}, 1000);

tellTimes();
// A code that was not right stays in its field. Typing replaces it, and a click lets people correct it.
document.querySelector('#answer[aria-invalid=true]')?.select();

// A page that has answered a form cannot be loaded again without it, so Back would lead to an error of the browser. Once its
// entry in the history is replaced, Back asks for the address alone. That waits until the page is left: a reload needs the form.
let isInHistory = false;
function allowBack(event) {
  if (isInHistory || event.defaultPrevented) return;
  isInHistory = true;
  history.replaceState(history.state, '');
}
addEventListener('submit', allowBack);
addEventListener('click', event => { if (event.target.closest('a[href^="/"]:not([target])')) allowBack(event); });

const capsLock = Object.assign(document.createElement('p'), { className: 'small', textContent: document.body.dataset.capsLock });
capsLock.setAttribute('role', 'status');
// The note stays when the field is left. Otherwise the button would move away under the pointer.
addEventListener('keyup', event => {
  if (event.target.type !== 'password' || !capsLock.textContent) return;
  if (!event.getModifierState?.('CapsLock')) capsLock.remove();
  else if (event.target.nextSibling !== capsLock) event.target.after(capsLock);
});

// A sign-in or a second factor may have to come before a form counts. The tab keeps what was typed until the same person is back
// at that form. It keeps no password, PIN, code or answer.
function keepTyped() {
  const person = document.querySelector('[data-person]')?.textContent;
  if (!person || /\/(confirm|sign-in)(\/|$)/.test(location.pathname)) return;
  const kept = JSON.parse(sessionStorage.getItem('typed'));
  sessionStorage.removeItem('typed');
  const isKept = field => field.name && !field.name.startsWith('answer') && /^(text|tel|radio|checkbox|select-one)$/.test(field.type);
  const fieldsOf = form => [...form.elements].filter(isKept);
  if (kept?.person === person && document.querySelector('[data-form-note]')) {
    for (const field of [...document.forms].filter(form => form.getAttribute('action') === kept.action).flatMap(fieldsOf)) {
      const values = kept.fields.filter(([name]) => name === field.name).map(([, value]) => value);
      if (!/radio|checkbox/.test(field.type)) field.value = values[0] ?? field.value;
      else if (values.length || field.type === 'checkbox') field.checked = values.includes(field.value);
    }
  }
  addEventListener('submit', ({ target: form }) => {
    const fields = [...new FormData(form)].filter(([name]) => fieldsOf(form).some(field => field.name === name));
    if (fields.length) sessionStorage.setItem('typed', JSON.stringify({ person, action: form.getAttribute('action'), fields }));
  });
}
try {
  keepTyped();
} catch {
  // The browser allows no storage, so the form is empty.
}

// The link of an invitation has its code behind the number sign, which reaches no server by itself.
function takeInvitation() {
  const form = document.querySelector('form[data-invitation]');
  if (!form || !location.hash) return;
  form.elements.code.value = location.hash.slice(1);
  // Otherwise the back button would lead here, and from here forward again.
  history.replaceState(null, '', location.pathname);
  form.submit();
}
addEventListener('hashchange', takeInvitation);
takeInvitation();
