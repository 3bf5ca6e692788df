// Local passwords: a temporary one is replaced in the sign-in of the portal and of the console, and any in the portal.
// travel.js says how to run it.
const assert = require('assert');
const { execFileSync } = require('child_process');
const { passcode } = require('./passcode.js');
const { home, signIn } = require('./steps.js');
const { travel } = require('./travel.js');

const KEY = 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ';
const [GIVEN, FIRST, SECOND, THIRD] = ['from the help desk', 'a walk by the river', 'seven green bottles', 'no more surprises'];
const NAME = 'robin';

let counter = -1;

function giveTemporary({ program, config }) {
  execFileSync(program, ['user', 'edit', NAME, '--password', '--temporary', '--config', config], { input: `${GIVEN}\n` });
}

async function showCode(me) {
  await me.see('Enter your code');
  counter += 1;
  await me.page.type('#answer', passcode(KEY, counter));
  await me.strike('Enter');
}

async function fill(me, password, again = password) {
  await me.type('New password', password);
  await me.type('Confirm new password', again);
}

/** Sends the form twice at once, as two clicks do if no script stops the second. */
async function sendTwice(me) {
  const form = await me.page.evaluate(() => {
    const it = document.querySelector('main form');
    return { action: it.action, body: String(new URLSearchParams(new FormData(it))) };
  });
  const cookie = (await me.page.cookies()).map(({ name, value }) => `${name}=${value}`).join('; ');
  const headers = { cookie, 'content-type': 'application/x-www-form-urlencoded', 'sec-fetch-site': 'same-origin' };
  const first = fetch(form.action, { method: 'POST', headers, body: form.body, redirect: 'manual' });
  await me.press('Change password');
  assert.equal((await first).status, 303);
}

const changes = (company) => company.run('audit').split('\n').filter((line) => line.includes('user.password')).length;

travel({
  async 'a temporary password is replaced after the second factor'({ company, me }) {
    company.run('user', 'import', company.write('robin.csv', `username,hotp_key\n${NAME},${KEY}\n`));
    giveTemporary(company);
    await me.open(`${company.url}/MultiFactorAuth/`);
    await signIn(me, { name: NAME, password: GIVEN });
    await showCode(me);
    await me.see('The password that you were given is only temporary');
    await me.see('Use at least 10 characters');
    await me.look('new-password');
    await me.page.reload();
    await fill(me, FIRST, SECOND);
    await me.press('Change password');
    await me.see('The passwords do not match');
    await fill(me, 'short');
    await me.press('Change password');
    await me.see('This password is too short');
    await me.look('new-password-refused');

    const other = await me.tab();
    await other.open(`${company.url}/MultiFactorAuth/sign-in/password`);
    await fill(me, FIRST);
    await sendTwice(me);
    await me.see('Your password has been changed');
    await home(me);
    assert.equal(changes(company), 1);

    await fill(other, SECOND);
    await other.press('Change password');
    await other.see('No changes were made');
    await other.page.close();
    await me.page.goBack().catch(() => {});
    await me.open(`${company.url}/MultiFactorAuth/sign-in/password`);
    await home(me);
  },

  async 'a local password is changed in the portal'({ company, me, person }) {
    const elsewhere = await person();
    await elsewhere.open(`${company.url}/MultiFactorAuth/`);
    await signIn(elsewhere, { name: NAME, password: FIRST });
    await showCode(elsewhere);
    await home(elsewhere);

    await me.press('Change password');
    await me.see('Use at least 10 characters');
    await me.look('change-password');
    await me.type('Current password', GIVEN);
    await fill(me, SECOND);
    await me.press('Change password');
    await me.see('Your current password is incorrect');
    await me.type('Current password', FIRST);
    await fill(me, SECOND);
    await sendTwice(me);
    await me.see('Your password has been changed');
    assert.equal(changes(company), 2);
    await elsewhere.page.reload();
    await elsewhere.see('You have been signed out');
  },

  async 'an administrator replaces a temporary password in the console, and sets one'({ company, person }) {
    company.run('admin', 'add', NAME, '--role', 'owner');
    giveTemporary(company);
    const me = await person();
    await me.open(`${company.url}/admin/`);
    await me.see('Password');
    await me.type('Username', NAME);
    await me.type('Password', GIVEN);
    await me.strike('Enter');
    await showCode(me);
    await me.see('Choose a new password');
    await fill(me, THIRD);
    await me.press('Change password');
    await me.see('Your password has been changed');

    await me.open(`${company.url}/admin/people/named/${company.newcomer.name}/edit`);
    await me.type('Password', GIVEN);
    await me.press('User must change password');
    await me.press('Save');
    await me.see('Must change at next sign-in');
  },
});
