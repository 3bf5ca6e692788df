// Limits a VPN to one group of Active Directory, whose users are in several groups, and asks the gateway.
// It needs the domain lab.test of ../../harness/domain. ../../portal/travel.js says how to run it.
const assert = require('assert/strict');
const { execFileSync, spawnSync } = require('child_process');
const { once } = require('events');
const tls = require('tls');
const { passcode } = require('../../portal/passcode.js');
const { travel } = require('../../portal/travel.js');
const { KEY, PASSWORD, go, open, signIn } = require('../steps.js');
const { EmptyCluster } = require('./empty_cluster.js');

const CONTROLLER = '127.0.0.11';
const SECRET = 'a secret that is long enough';
const SWAP = `dn: CN=Sales,OU=Groups,DC=lab,DC=test
changetype: modify
delete: member
member: CN=Alice Adams,OU=Sales,OU=Staff,DC=lab,DC=test
-
add: member
member: CN=Bob Brown,OU=Engineering,OU=Staff,DC=lab,DC=test
`;

const passwordOf = (name) => `The-Passw0rd-of-${name}`;
let counter = 0;

/** What radclient receives for alice and for bob, who both type the right password and passcode. */
function answers({ radius }) {
  const code = passcode(KEY, counter);
  counter += 1;
  return ['alice', 'bob'].map((name) => {
    const input = `User-Name = ${name}, User-Password = "${passwordOf(name)},${code}", Message-Authenticator = 0x00`;
    const { stdout } = spawnSync('radclient', ['-r', '1', '-t', '30', radius, 'auth', SECRET], { input, encoding: 'utf8' });
    const [, answer] = stdout.match(/Received (\S+)/);
    console.log(`${name}: ${answer}`);
    return answer;
  });
}

async function fingerprint() {
  const socket = tls.connect({ host: CONTROLLER, port: 636, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256.replaceAll(':', '');
}

travel({
  async 'everybody may use the VPN'(scene) {
    const { me, company } = scene;
    const account = ['--account', 'reader', '--account-password-file', company.write('reader', passwordOf('reader'))];
    company.run('directory', 'connect', 'lab.test', ...account, '--fingerprint', await fingerprint());
    company.run('sync', 'add', 'lab.test');
    company.run('sync', 'rule', 'add', 'lab.test', '--group', 'Pilot', '--no-preview');
    company.run('group', 'sync', 'lab.test', 'Pilot', 'VPN Users', 'Engineering');
    company.run('sync', 'run', 'lab.test');
    for (const name of ['alice', 'bob']) company.run('method', 'add', name, 'hotp', '--key-file', company.write('key', KEY));
    const gateway = ['--address', '127.0.0.1', '--secret-file', company.write('secret', SECRET), '--first-factor', 'lab.test'];
    company.run('application', 'add', 'radius', 'vpn', ...gateway);
    assert.deepEqual(answers(company), ['Access-Accept', 'Access-Accept']);
    await open(scene, '');
    await signIn(me, 'ann', PASSWORD, passcode(KEY, 0));
    await me.see('Recent sign-ins');
  },

  async 'the owner limits it to Sales'({ me, company }) {
    let clicks = 0;
    const click = (name, said, picture) => { clicks += 1; return go(me, name, said, picture); };
    await click('Groups', 'Engineering', 'groups');
    await click('Sync from directory', 'Sync groups from directory');
    await click('Sales', 'already synced', 'groups-of-the-directory');
    await click('Sync groups', 'Members appear');
    company.run('sync', 'run', 'lab.test');
    await click('Allow in application', 'Allows all users', 'allow-a-group');
    await click('vpn', 'Allows all users');
    await click('Allow group', 'would lose access', 'impact');
    assert.deepEqual(answers(company), ['Access-Accept', 'Access-Accept']);
    await click('Save changes', 'vpn now allows only Sales', 'group');
    console.log(`${clicks} clicks`);
    assert.deepEqual(answers(company), ['Access-Accept', 'Access-Reject']);
  },

  async 'alice and bob swap places in Active Directory'({ company }) {
    const administrator = ['-D', 'Administrator@lab.test', '-w', passwordOf('Administrator')];
    const env = { ...process.env, LDAPTLS_REQCERT: 'never' };
    execFileSync('ldapmodify', ['-x', '-H', `ldaps://${CONTROLLER}`, ...administrator], { input: SWAP, env });
    company.run('sync', 'run', 'lab.test');
    assert.deepEqual(answers(company), ['Access-Reject', 'Access-Accept']);
  },
}, EmptyCluster);
