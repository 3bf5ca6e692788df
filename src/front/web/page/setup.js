// The form that adds an account, by the code of a link or one that is typed.

import * as keys from './keys.js';
import * as nodes from './nodes.js';
import { element, needsHomeScreen, once, tell, write } from './view.js';

const [form, code] = [element('activation'), element('code')];
let isWanted = false;
let linked = '';

/** Shows the form if there is no account, or a new code. `held` are all keys, and `known` those that the nodes know. */
export function showSetup(held, known) {
  // A link names the code behind the address, which no server sees. Some people keep the link to open the page.
  const inLink = keys.codeIn(location.hash);
  const isInvited = Boolean(inLink) && !held.some((key) => key.code === inLink);
  if (isInvited && inLink !== linked) {
    code.value = inLink.replace(/(.{4})(?=.)/g, '$1-');
  }
  linked = inLink;
  form.hidden = known.length > 0 && !isInvited && !isWanted;
  write(form.querySelector('h2'), known.length ? say('Add an account') : say('Set up this phone'));
  element('stays').hidden = !known.length;
  element('keep').hidden = !known.length;
  element('add').hidden = !form.hidden;
  element('copy').hidden = !isInvited;
}

/** Puts the form to work. It calls `changed` when it was opened, closed or sent. */
export function offerSetup(changed) {
  const close = () => {
    [isWanted, code.value, element('mistake').textContent] = [false, '', ''];
    element('invitation').hidden = true;
    history.replaceState(null, '', location.pathname);
    return changed();
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    once(form, async () => {
      const typed = keys.codeIn(code.value);
      element('invitation').hidden = true;
      element('mistake').textContent = typed ? '' : say('Enter your activation code.');
      if (typed && await activate(typed)) {
        await close();
      }
    });
  };
  element('keep').onclick = close;
  element('add').onclick = async () => {
    isWanted = true;
    await changed();
    code.focus();
  };
  element('copy').onclick = () => navigator.clipboard.writeText(code.value).then(
    () => write(element('copy'), say('Copied')),
    () => code.select(),
  );
  element('home').hidden = !needsHomeScreen;
  if (needsHomeScreen) {
    Object.assign(element('activate'), { className: 'plain', textContent: say('Activate here, without notifications') });
  }
  element('label').value = navigator.userAgent.match(/iPhone|iPad|Android/)?.[0] ?? say('Phone');
}

async function activate(typed) {
  tell(say('One moment…'));
  try {
    const { isOnTrial } = await keys.activate(typed, element('label').value);
    tell(isOnTrial ? '' : say('This phone is set up.'));
    return true;
  } catch (error) {
    tell('');
    Object.assign(element('invitation'), { hash: typed, hidden: error.code !== 'password_needed' });
    element('mistake').textContent = nodes.explain(error, {
      not_found: say('This code is incorrect, has expired or was already used. Check it, or get a new one in the portal.'),
      password_needed: say('This is an invitation for the portal. Continue there first, and then set up this phone.'),
      invalid: say('Choose a shorter name for this phone.'),
    });
    return false;
  }
}
