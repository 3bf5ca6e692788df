// An auditor's quarter, a misused account, a deleted user and a shared phone. ../portal/travel.js says how to run it.
const assert = require('assert/strict');
const path = require('path');
const { passcode } = require('../portal/passcode.js');
const { travel } = require('../portal/travel.js');
const { KEY, PASSWORD, atGateway, go, open, signIn } = require('./steps.js');

const USERS = `username,full_name,groups,password,hotp_key
ines,Ines Costa,IT,${PASSWORD},${KEY}
jo,Jo Miller,Sales,${PASSWORD},${KEY.replace('G', 'A')}
kim,<b>Kim</b> =Lee,Sales,${PASSWORD},
`;
const PHONE = '+442079460199';
const MISUSE = [
  ['POST', '/applications/shop/keys', { label: 'backup', permissions: ['users.edit'] }],
  ['POST', '/users/jo/phones', { number: PHONE, contact: 'text' }],
  ['POST', '/users/kim/phones', { number: PHONE, contact: 'text' }],
  ['POST', '/users', { username: 'svc-print', password: PASSWORD }],
  ['POST', '/users/kim/exemptions', { application: 'demo', until: 'never', reason: 'travel' }],
  ['PATCH', '/applications/demo', { policy: { trusted_networks: ['203.0.113.0/24'] } }],
  ['PATCH', '/users/kim', { password: `${PASSWORD}-2` }],
];

async function request(company, secret, [method, address, body]) {
  const headers = { 'content-type': 'application/json', ...secret && { authorization: `Bearer ${secret}` } };
  const url = `http://127.0.0.1:${company.ports.at(-1)}/MultiFactorAuthWebServiceSdk/v1${address}`;
  const answer = await fetch(url, { method, headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${address}: ${await answer.clone().text()}`);
  return answer.json();
}

/** The CSV file behind the link `name`, which is in UTF-16. */
function exported(me, name) {
  return me.page.evaluate(async (label) => {
    const link = [...document.querySelectorAll('a')].find((one) => one.innerText === label);
    return new TextDecoder('utf-16le').decode(await (await fetch(link.href)).arrayBuffer());
  }, name);
}

travel({
  async "an administrator's account is misused"(scene) {
    const { me, company } = scene;
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    company.run('user', 'import', company.write('users.csv', USERS));
    company.run('admin', 'add', 'ines', '--role', 'owner');
    company.run('user', 'bypass', 'jo', '--reason', 'token at home');
    assert.ok(atGateway(company, 'jo', PASSWORD));
    assert.ok(!atGateway(company, 'jo', 'wrong,000000'));
    const { secret } = await request(company, null, ['POST', '/sessions', { username: 'ines', password: PASSWORD, passcode: passcode(KEY, 0) }]);
    await request(company, secret, ['POST', '/applications', { name: 'shop', protocol: { sdk: {} } }]);
    for (const change of MISUSE) await request(company, secret, change);
    assert.ok(atGateway(company, 'kim', `${PASSWORD}-2`));
    await open(scene, '');
    await signIn(me, 'alice', password, passcode(key));
    await me.see('Recent sign-ins');
    await me.look('overview');
  },

  async 'the security check finds one number on two users'(scene) {
    await open(scene, 'security');
    await scene.me.see(`Phone numbers that belong to several users: ${PHONE} (2 users)`);
    await scene.me.look('shared-phone');
  },

  async 'removing the role leads to the review, which reverts the misuse'(scene) {
    const { me, company } = scene;
    await open(scene, 'administrators');
    assert.match(await exported(me, 'Export'), /ines\t.*owner/);
    await go(me, 'Remove role from ines: owner', 'Remove role');
    await go(me, 'Remove role', '8 changes, 8 still in effect', 'review');
    await me.page.$$eval('input[name=name]', (all) => all.forEach((box) => box.checked || box.click()));
    await go(me, 'Preview revert', 'Nothing has been reverted yet', 'revert-preview');
    await go(me, 'Revert 8 changes', 'Set a new password', 'revert-result');
    await go(me, 'Back to review', '0 still in effect', 'review-after');
    assert.ok(!atGateway(company, 'kim', `${PASSWORD}-2`));
    assert.doesNotMatch(company.run('user', 'show', 'jo') + company.run('application', 'show', 'demo'), /0199|203\.0\.113/);
    await open(scene, 'audit');
    await me.look('audit-log');
  },

  async 'the auditor gets the quarter'(scene) {
    const { me } = scene;
    await open(scene, 'reports');
    await me.look('reports');
    await go(me, 'Evidence', 'There is no data for this period', 'evidence-no-data');
    await me.choose('Period', 'This quarter');
    await go(me, 'Apply', 'token at home', 'evidence');
    assert.match(await exported(me, 'Export'), /ines\t.*owner/);
    const folder = process.argv[4];
    if (folder) await me.page.pdf({ path: path.join(folder, 'evidence.pdf'), format: 'A4' });
  },

  async 'management gets a report each month'(scene) {
    const { me, company } = scene;
    await go(me, 'Schedule email', 'Evidence report recipients', 'report-schedule');
    await me.type('Evidence report recipients', 'board@example.org');
    await go(me, 'Review and apply', 'have not been applied yet');
    await go(me, 'Apply', 'Settings applied to all nodes');
    assert.match(company.run('settings', 'get', 'report.mail'), /board@example.org/);
    await open(scene, 'reports/usage');
    await me.look('usage');
  },

  async 'a deleted user is restored'(scene) {
    const { me, company } = scene;
    company.run('user', 'delete', 'jo', '--yes');
    await open(scene, 'people');
    await go(me, 'Deleted users', 'Jo Miller', 'deleted-users');
    await go(me, 'Restore jo', 'Restore jo?', 'restore');
    await go(me, 'Restore user', 'jo restored', 'restored');
    assert.ok(atGateway(company, 'jo', `${PASSWORD},${passcode(KEY.replace('G', 'A'), 0)}`));
  },
});
