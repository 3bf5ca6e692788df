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
  await me.type('Confirm passphrase', PASSPHRASE);
}

travel({
  async tokens({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    await open({ me, company }, 'tokens');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('No hardware tokens yet');
    await go(me, 'Import tokens', 'Preview only', 'tokens-import');
    await attach(me, write('tokens.csv', `serial,hotp_key\n1001,${KEY}\n1002,${KEY.replace('G', 'A')}\n1003,short\n`));
    await go(me, 'Continue', 'Preview: 2 methods will be added', 'tokens-preview');
    // The file is still chosen.
    await go(me, 'Import', '2 methods added', 'tokens-imported');
    await go(me, 'View tokens', 'listed by serial number');
    await me.see('1002');
    await go(me, 'Assign 1001', 'Assign token 1001', 'token-hand-out');
    await (await me.page.$('input[value=bob]')).click();
    await go(me, 'Assign token', 'Token 1001 assigned to bob');
    await go(me, 'Hardware tokens', '1002', 'tokens');
    assert.equal(JSON.parse(company.run('method', 'find', '1001', '--format', 'json'))[0].username, 'bob');
  },

  async backups({ me, company }) {
    await go(me, 'Backups', 'The recovery key is not saved yet', 'backups-new');
    await go(me, 'Save recovery key', 'The audit log records');
    await go(me, 'Show recovery key', 'Store this key in a safe', 'recovery-key');
    const [key] = await me.read('.secret code');
    await go(me, 'Confirm recovery key', 'Enter the key from your saved copy');
    await me.type('Recovery key', key);
    await go(me, 'Confirm', 'Recovery key confirmed');
    await go(me, 'Add mirror', 'Its API key allows nothing else');
    await me.type('Name', 'vault');
    await go(me, 'Create API key', 'watchword mirror', 'mirror');
    await go(me, 'Back to backups', 'Mirror vault');
    await go(me, 'Edit', 'Retention per node', 'backup-schedule');
    await go(me, 'Save', 'Schedule saved');
    const nodes = () => JSON.parse(company.run('backup-schedule', 'show', '--format', 'json')).nodes;
    await until(async () => JSON.stringify(nodes()), async () => nodes().every((node) => node.file));
    await go(me, 'Backups', 'Up to date', 'backups');
    await go(me, 'Download backup', 'can read all secrets');
    await typePassphrase(me);
    const downloaded = [PASSPHRASE, await download(me, 'Download backup', '.backup'), '--without-logs'];
    for (const [passphrase, ...backup] of [downloaded, ...nodes().map((node) => [key, node.file])]) {
      const said = require('child_process').execFileSync(process.argv[2], ['verify', ...backup, '--passphrase-file', write('passphrase', passphrase)]);
      assert.match(String(said), /^backup verified: /);
    }
  },

  async 'reply attributes'(scene) {
    const { me } = scene;
    await open(scene, 'applications/named/demo');
    await go(me, 'Reply attributes', 'No reply attributes');
    await go(me, 'Add attribute', "See your RADIUS client's documentation", 'reply-choose');
    await (await me.page.$('input[value=Tunnel-Type]')).click();
    await go(me, 'Next', 'Add Tunnel-Type', 'reply-add');
    await me.choose('Value', 'VLAN');
    await go(me, 'Add attribute', 'Tunnel-Type added', 'reply');
    await go(me, 'Edit forwarded attributes', 'Attributes to forward');
    await me.press('All except selected attributes');
    await me.look('reply-filter');
    await go(me, 'Cancel', 'Reply attributes for demo');
    await go(me, 'Dictionaries', 'No custom dictionaries');
    await go(me, 'Add dictionary', 'FreeRADIUS');
    await me.type('Name', 'acme');
    await attach(me, write('dictionary.acme', 'VENDOR Acme 99999\n'));
    await go(me, 'Save', 'Dictionary acme saved', 'dictionaries');
  },

  async roles({ me, company }) {
    company.run('user', 'edit', 'bob', '--group', 'Sales');
    await go(me, 'Administrators', 'API keys');
    await go(me, 'Create role', 'Each manage permission includes');
    await me.type('Name', 'network');
    await me.press('Manage applications');
    await me.look('role');
    await go(me, 'Save', 'Role network saved');
    await go(me, 'Assign role', 'The user needs a password');
    await (await me.page.$('input[value=bob]')).click();
    await me.press('Selected groups');
    await me.press('Sales');
    await me.look('give-a-role');
    await go(me, 'Assign role', 'Role helpdesk assigned to bob', 'roles');
  },

  async 'the data of a person'(scene) {
    const { me } = scene;
    await open(scene, 'people/named/bob');
    await go(me, 'Export or erase data', 'Download data', 'personal-data');
    assert.equal(JSON.parse(fs.readFileSync(await download(me, 'Download data', '.json'))).user.username, 'bob');
    await go(me, 'Erase', 'I understand', 'erase');
    await me.press('I understand');
    await go(me, 'Erase user', 'User erased');
  },

  async 'recordings and the data key'(scene) {
    const { me } = scene;
    await open(scene, 'providers/recordings');
    await go(me, 'Add recording', 'Maximum 12 seconds', 'recording-add');
    await attach(me, write('greeting.wav', Buffer.from('UklGRjQAAABXQVZFZm10IBAAAAABAAEAQB8AAIA+AAACABAAZGF0YRAAAAAAAAAAAAAAAAAAAAAAAAAA', 'base64')));
    await go(me, 'Add recording', 'Voice calls will now use it', 'recordings');
    await open(scene, 'nodes/maintenance');
    await go(me, 'Rotate data encryption key', 'All nodes must be online');
    await go(me, 'Rotate data encryption key', 'encrypted with the new key', 'maintenance');
  },
});
