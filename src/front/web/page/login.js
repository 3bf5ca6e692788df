// The logins that wait, each on a card: what the user is asked, and what becomes of the answer.

import * as nodes from './nodes.js';
import { withdraw } from './push.js';
import { element, once, showEach, tell, write } from './view.js';

/** Logins that are answered here: a node that was asked before may still tell of them. */
const answered = new Set();
const answering = new Set();
let shown = [];

/** Shows these logins, each with the `key` that may answer it. Calls `changed` after an answer. Returns how many are open. */
export function showLogins(all, changed) {
  const has = (logins, { login }) => logins.some((other) => other.login === login);
  const busy = shown.filter(({ login }) => answering.has(login));
  const open = [...busy, ...all].filter((one, at, both) => !one.approved && !answered.has(one.login) && !has(both.slice(0, at), one));
  const ended = shown.filter((one) => !has(open, one));
  if (open.some((one) => !has(shown, one))) {
    // What it says is about a login before.
    tell('');
  } else if (ended.some(({ login }) => !answered.has(login))) {
    tell(say('The request has expired, or was answered elsewhere.'));
  }
  if (ended.length && !open.length) {
    withdraw().catch(console.warn);
  }
  shown = open;
  showEach(element('logins'), 'login', open, ({ login }) => login, (part, login) => fill(part, login, changed));
  return open.length;
}

function fill(part, login, changed) {
  const { standard, browser, system } = login;
  const [title, text] = {
    trial: [say('Add this phone to your account?')],
    test: [say('Approve a test sign-in?'), say('An administrator is testing your sign-in.')],
    help_desk: [say('Are you speaking to {name} from the help desk?', standard)],
  }[standard?.kind] ?? [login.event ? say('{application} asks you to confirm', login) : say('Sign in to {application}?', login), login.text];
  write(part('h2'), title);
  // Characters that reorder text could disguise it. The answer still signs the text as it came.
  write(part('.about'), text?.replace(/\p{Bidi_Control}/gu, ''));
  const facts = {
    account: login.key.username,
    browser: browser && system ? say('{browser} on {system}', login) : browser || system,
    address: login.remote,
    time: new Date(login.since).toLocaleTimeString(navigator.language, { timeStyle: 'short' }),
  };
  for (const [name, value] of Object.entries(facts)) {
    write(part(`.${name} dd`), value);
    part(`.${name}`).hidden = !value;
  }
  write(part('.suspicion p'), warning(login.block_days));
  const form = part('form');
  const { number, pin } = form.elements;
  number.parentElement.hidden = !login.needs_number;
  pin.parentElement.hidden = !login.needs_pin;
  form.onsubmit = (event) => {
    event.preventDefault();
    const word = event.submitter.value;
    const flaw = word === 'approve' ? missing(login, number.value, pin.value) : '';
    part('.flaw').textContent = flaw;
    if (['suspect', 'back'].includes(word)) {
      // Who is reported as fraud by mistake may be blocked for days.
      part('.question').hidden = word === 'suspect';
      part('.suspicion').hidden = word === 'back';
      part(word === 'back' ? '[value=suspect]' : '[value=back]').focus();
    } else if (!flaw) {
      const typed = word === 'approve' ? [login.needs_number ? Number(digits(number.value)) : null, login.needs_pin ? digits(pin.value) : null] : [];
      once(form, () => answer(login, word, typed, part('.flaw')).then(changed));
    }
  };
}

async function answer(login, word, [number = null, pin = null], flaw) {
  answering.add(login.login);
  try {
    await nodes.answer(login.key, login, word, number, pin);
    answered.add(login.login);
    // The page says what has become of a trial.
    if (!login.key.isOnTrial || word !== 'approve') {
      tell(outcome(login, word));
    }
  } catch (error) {
    const reason = nodes.explain(error, { not_found: say('The request has expired, or was answered elsewhere.') });
    if (['not_found', 'wrong_number'].includes(error.code)) {
      answered.add(login.login);
      tell(reason, true);
    } else {
      flaw.textContent = reason;
    }
  } finally {
    answering.delete(login.login);
  }
}

function outcome(login, word) {
  return {
    approve: login.needs_enter ? say('Approved. Now press Enter where you are signing in.') : say('Approved.'),
    decline: say('Declined.'),
    fraud: say('Reported. Nobody was signed in. Change your password now, because someone else may know it.'),
  }[word];
}

function warning(days) {
  const question = say('Is someone else trying to sign in as you?');
  const block = days === 1 ? say('If you report this, your account is blocked for a day.') : say('If you report this, your account is blocked for {days} days.', { days });
  return days ? `${question} ${block}` : question;
}

/** What an approval lacks, if it does. */
function missing(login, number, pin) {
  if (login.needs_number && digits(number).length !== 2) {
    return say('Enter the two-digit number.');
  }
  return login.needs_pin && !digits(pin) ? say('Enter your PIN.') : '';
}

/** The digits in what was typed or copied, whatever is around them and in whatever script they are. */
function digits(text) {
  const isDigit = (code) => /\p{Nd}/u.test(String.fromCodePoint(code));
  const value = (letter) => {
    const code = letter.codePointAt(0);
    // The digits of a script stand together, zero first.
    let first = code;
    while (isDigit(first - 1)) {
      first -= 1;
    }
    return (code - first) % 10;
  };
  return [...text].filter((letter) => isDigit(letter.codePointAt(0))).map(value).join('');
}
