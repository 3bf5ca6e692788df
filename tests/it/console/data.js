// Tokens, backups, reply attributes, roles and a person's data. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const fs = require('fs');
const os = require('os');
const path = require('path');
const { passcode } = require('../portal/passcode.js');
const { until } = require('../portal/person.js');
const { travel } = require('../portal/travel.js');
const { KEY, go, open, signIn } = require('./steps.js');

const PASSPHRASE = 'correct-horse';
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'watchword-files-'));
process.on('exit', () => fs.rmSync(folder, { recursive: true }));

function write(name, content) {
  fs.writeFileSync(path.join(folder, name), content, { mode: 0o600 });
  return path.join(folder, name);
}

const attach = async (me, file) => (await me.page.$('input[type=file]')).uploadFile(file);

/** Presses a button, and returns the path of the file that the browser saves. */
async function download(me, button, ending) {
  const devtools = await me.page.browser().target().createCDPSession();
  await devtools.send('Browser.setDownloadBehavior', { behavior: 'allow', downloadPath: folder, browserContextId: me.page.browserContext().id });
  await me.press(button);
  return path.join(folder, await until(() => me.text(), async () => fs.readdirSync(folder).find((name) => name.endsWith(ending))));
}

async function typePassphrase(me) {
  await me.type('Passphrase', PASSPHRASE);
  await me.type('Type it again', PASSPHRASE);
}

travel({
  async tokens({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open({ me, company }, 'tokens');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('There are no tokens yet');
    await go(me, 'Import tokens', 'Only show a preview', 'tokens-import');
    await attach(me, write('tokens.csv', `serial,hotp_key\n1001,${KEY}\n1002,${KEY.replace('G', 'A')}\n1003,short\n`));
    await go(me, 'Continue', 'This would add 2 methods', 'tokens-preview');
    // The file is still chosen.
    await go(me, 'Import', '2 methods added', 'tokens-imported');
    await go(me, 'See the tokens', '1002');
    await go(me, 'Hand out 1001', 'Hand out token 1001', 'token-hand-out');
    await (await me.page.$('input[value=bob]')).click();
    await go(me, 'Hand it out', 'now belongs to bob');
    await go(me, 'Tokens', '1002', 'tokens');
    assert.equal(JSON.parse(company.run('device', 'find', '1001', '--format', 'json'))[0].username, 'bob');
  },

  async backups({ me, company }) {
    await go(me, 'Backups', 'No backups are scheduled', 'backups-none');
    await go(me, 'Set up a schedule', 'Each node keeps', 'backup-schedule');
    await typePassphrase(me);
    await go(me, 'Save', 'The schedule is saved');
    const nodes = () => JSON.parse(company.run('backup-schedule', 'show', '--format', 'json')).nodes;
    await until(async () => JSON.stringify(nodes()), async () => nodes().every((node) => node.file));
    await go(me, 'Backups', 'Up to date', 'backups');
    await go(me, 'Download a backup', 'can read every secret');
    await typePassphrase(me);
    const files = [await download(me, 'Download it', '.backup'), ...nodes().map((node) => node.file)];
    for (const file of files) {
      const said = require('child_process').execFileSync(process.argv[2], ['verify', file, '--passphrase-file', write('passphrase', PASSPHRASE)]);
      assert.match(String(said), /^whole: /);
    }
  },

  async 'reply attributes'(scene) {
    const { me } = scene;
    await open(scene, 'applications/named/demo');
    await go(me, 'Reply attributes', 'There are none');
    await go(me, 'Add an attribute', 'The manual of your gateway', 'reply-choose');
    await (await me.page.$('input[value=Tunnel-Type]')).click();
    await go(me, 'Next', 'Add Tunnel-Type', 'reply-add');
    await me.choose('Value', 'VLAN');
    await go(me, 'Add it', 'Tunnel-Type is added', 'reply');
    await go(me, 'Change what is passed on', 'Pass on');
    await me.press('All but those below');
    await me.look('reply-filter');
    await go(me, 'Cancel', 'From another RADIUS server');
    await go(me, 'Dictionaries', 'You have added none');
    await go(me, 'Add a dictionary', 'FreeRADIUS');
    await me.type('Name', 'acme');
    await attach(me, write('dictionary.acme', 'VENDOR Acme 99999\n'));
    await go(me, 'Save', 'The dictionary acme is saved', 'dictionaries');
  },

  async roles({ me, company }) {
    company.run('user', 'edit', 'bob', '--group', 'Sales');
    await go(me, 'Administrators', 'Keys of programs');
    await go(me, 'Make a role', 'It may');
    await me.type('Name', 'network');
    await me.press('Change applications');
    await me.look('role');
    await go(me, 'Save', 'The role network is saved');
    await go(me, 'Give a role', 'For whom');
    await (await me.page.$('input[value=bob]')).click();
    await me.press('Only the people of some groups');
    await me.press('Sales');
    await me.look('give-a-role');
    await go(me, 'Give it', 'bob has the role helpdesk', 'roles');
  },

  async 'the data of a person'(scene) {
    const { me } = scene;
    await open(scene, 'people/named/bob');
    await go(me, 'Export or erase data', 'Export it', 'personal-data');
    assert.equal(JSON.parse(fs.readFileSync(await download(me, 'Download the data', '.json'))).user.username, 'bob');
    await go(me, 'Erase', 'I understand', 'erase');
    await me.press('I understand');
    await go(me, 'Erase the person', 'The person is erased');
  },

  async 'recordings and the data key'(scene) {
    const { me } = scene;
    await open(scene, 'providers/recordings');
    await go(me, 'Add a recording', 'Twelve seconds', 'recording-add');
    await attach(me, write('greeting.wav', Buffer.from('UklGRjQAAABXQVZFZm10IBAAAAABAAEAQB8AAIA+AAACABAAZGF0YRAAAAAAAAAAAAAAAAAAAAAAAAAA', 'base64')));
    await go(me, 'Add it', 'Calls play this recording', 'recordings');
    await open(scene, 'nodes/maintenance');
    await go(me, 'Replace the data key', 'Every node must answer');
    await go(me, 'Replace it', 'under the new data key', 'maintenance');
  },
});
