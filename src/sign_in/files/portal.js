// What the pages do besides htmx: they speak to passkeys, count the seconds, and tell where the reader is.

const bytes = text => Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), one => one.charCodeAt(0));
const letters = buffer => btoa(String.fromCharCode(...new Uint8Array(buffer)))
  .replace(/\+/g, '-').replace(/\//g, '_').replace(/=+$/, '');
const credentials = form => form.dataset.credentials.split(' ').filter(Boolean)
  .map(id => ({ type: 'public-key', id: bytes(id) }));

async function makePasskey(form) {
  const { createPasskey, domain, user, username, organisation } = form.dataset;
  const { response } = await navigator.credentials.create({ publicKey: {
    challenge: bytes(createPasskey),
    rp: { id: domain, name: organisation },
    user: { id: bytes(user), name: username, displayName: username },
    pubKeyCredParams: [-7, -8, -257].map(alg => ({ type: 'public-key', alg })),
    excludeCredentials: credentials(form),
    authenticatorSelection: { userVerification: 'preferred', residentKey: 'discouraged' },
    attestation: 'none',
  } });
  form.elements.client_data.value = letters(response.clientDataJSON);
  form.elements.attestation.value = letters(response.attestationObject);
}

async function usePasskey(form) {
  const found = await navigator.credentials.get({ publicKey: {
    challenge: bytes(form.dataset.passkey),
    rpId: form.dataset.domain,
    allowCredentials: credentials(form),
    userVerification: 'preferred',
  } });
  form.elements.credential.value = letters(found.rawId);
  form.elements.client_data.value = letters(found.response.clientDataJSON);
  form.elements.authenticator_data.value = letters(found.response.authenticatorData);
  form.elements.signature.value = letters(found.response.signature);
}

// Does something with a passkey, then sends the form. If it fails, the page says so.
async function withPasskey(form, act) {
  const failed = form.querySelector('[data-failed]');
  failed.hidden = true;
  try {
    await act(form);
  } catch {
    failed.hidden = false;
    return;
  }
  form.submit();
}

document.addEventListener('submit', event => {
  if (event.target.dataset.createPasskey) {
    event.preventDefault();
    withPasskey(event.target, makePasskey);
  }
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

// Moments are written in the time of the node. Readers know their own.
function tellTimes() {
  const format = new Intl.DateTimeFormat(document.documentElement.lang, { dateStyle: 'medium', timeStyle: 'short' });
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
  count.textContent = left;
  if (left === 30 || left === 10) said.textContent = count.parentElement.textContent;
}, 1000);

tellTimes();
