// The cluster's certificate in the console. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { execFileSync } = require('child_process');
const path = require('path');
const { passcode } = require('../portal/passcode.js');
const { travel } = require('../portal/travel.js');
const { go, open, signIn } = require('./steps.js');

/** Makes a PFX file for `name`, with the password `typed`. Returns its path. */
function pfx(company, name) {
  const cwd = path.dirname(company.write('pfx', ''));
  const openssl = (line) => execFileSync('openssl', line.split(' '), { cwd, stdio: 'pipe' });
  openssl(`req -x509 -newkey rsa:2048 -nodes -days 90 -keyout new.key -out new.pem -subj /CN=${name} -addext subjectAltName=DNS:${name} -addext basicConstraints=CA:FALSE`);
  openssl(`pkcs12 -export -in new.pem -inkey new.key -passout pass:typed -out ${name}.pfx`);
  return path.join(cwd, `${name}.pfx`);
}

/** Checks that `words` stand beside the field `name`. */
async function seeBeside(me, name, words) {
  await me.see(words);
  assert.match((await me.read(`#post-${name}-mistake`)).join(), new RegExp(words));
}

travel({
  async 'the address comes first'(scene) {
    const { me, company } = scene;
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open(scene, 'certificate');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('No cluster certificate is installed');
    await me.look('no-certificate');
    await go(me, 'Edit public URL', 'applications depend on this URL', 'address');
    await me.type('Public URL', 'mfa.example.org');
    await go(me, 'Save', 'Enrolled phones will stop working');
    await go(me, 'Apply', 'Settings applied to all nodes');
    await go(me, 'Certificates', 'Users access Watchword at https://mfa.example.org');
  },

  async 'each mistake in an upload stands beside its field'({ me, company }) {
    const send = async (name, password) => {
      await (await me.page.$('[name=certificate]')).uploadFile(pfx(company, name));
      await me.type('Password', password);
      await me.press('Upload certificate');
    };
    await go(me, 'Upload certificate', 'All nodes use the new certificate immediately', 'upload');
    await send('mfa.example.org', 'mistyped');
    await seeBeside(me, 'password', 'The password for this file is incorrect');
    await me.look('wrong-password');
    await send('www.example.org', 'typed');
    await seeBeside(me, 'certificate', 'is valid for www.example.org, but the public URL uses mfa.example.org');
    await send('mfa.example.org', 'typed');
    await me.see('The certificate is not renewed automatically');
    await me.look('uploaded');
  },

  async 'an authority that is away costs nothing that was typed'({ me }) {
    await go(me, 'Request certificate (ACME)', 'Validation method', 'order');
    await me.press('Other CA');
    await me.type('ACME directory URL', 'https://127.0.0.1:1/directory');
    await me.type('Contact email address', 'it@example.org');
    await me.press("I accept the CA's terms");
    await me.press('Request certificate');
    await seeBeside(me, 'directory', 'Cannot connect to the CA');
    assert.equal(await me.page.$eval('[name=contact]', (box) => box.value), 'it@example.org');
    assert.equal(await me.page.$eval('[name=names]', (box) => box.value), 'mfa.example.org');
    await me.look('authority-away');
  },
});
