// People sign in to real applications in Chromium, by app and by passkey. The first of three nodes dies in the middle.
//
//   node journey.js PROGRAM chromium [FOLDER FOR PICTURES]
//
// It needs root. `WATCHWORD_APPLICATIONS` may name some applications, and `WATCHWORD_STEPS` may be a pattern for the names of steps.
//
// An application has a `hostName`, and a function `start` that sets it up with the manual's lines. It may have the `path` at which
// a sign-in begins, the text that it `shows` for a user, a `signOutPath`, and `hasBackChannel` if it takes back-channel logouts.
// Its `client` is named like its host, unless it says otherwise.
const assert = require('assert/strict');
const fs = require('fs');
const { start, until } = require('../../portal/person.js');
const { runSteps, startNodes } = require('../support.js');
const { Entrance } = require('./entrance.js');
const { Network, enterNamespaces } = require('./network.js');
const pages = require('./pages.js');
const { arrive, follow, typePassword, visit, withApp, withPasskey } = require('./people.js');

const OIDC = require('./oidc.js');
const PROXIES = require('./proxies.js');
const SAML = require('./saml.js');

const [program, , folder] = process.argv.slice(2);
const { WATCHWORD_APPLICATIONS, WATCHWORD_STEPS = '' } = process.env;
/** Applications must lead back to this page, with its query. */
const PAGE = '/page.html?from=a%20link&b=1';

function chooseApplications(network) {
  const all = { ...OIDC, ...SAML, ...PROXIES };
  return (WATCHWORD_APPLICATIONS?.split(',') ?? Object.keys(all)).map((name) => {
    assert.ok(name in all, `there is no application ${name}, only ${Object.keys(all)}`);
    const { hostName, path } = all[name];
    const host = network.addHost(hostName);
    const addresses = { url: host.url + (path ?? PAGE), page: host.url + (path ? '/' : PAGE) };
    return { name, host, client: hostName.split('.')[0], shows: (user) => `Signed in as ${user}.`, ...addresses, ...all[name] };
  });
}

const lastAttempt = (company, { name }) => JSON.parse(company.run('sign-ins', '--user', name, '--format', 'json')).at(-1);

/** `who` is a person of the scene. `meanwhile` happens between the password and the second factor. */
const signIn = (who, application, meanwhile) => async (scene) => {
  const person = scene[who];
  await typePassword(person, application);
  await meanwhile?.(scene);
  await person.verify();
  await arrive(person, application);
  const attempt = lastAttempt(scene.company, person);
  assert.ok(attempt.accepted && attempt.client === application.client && attempt.basis.includes(person.method), JSON.stringify(attempt));
};

async function killFirstNode({ company, jo }) {
  await jo.me.see('Confirm on your phone');
  await jo.me.look('confirm');
  await company.kill();
}

async function signInOnce(scene, [first, ...others]) {
  await signIn('kim', first)(scene);
  for (const application of others) {
    await visit(scene.kim, application.url);
    await arrive(scene.kim, application);
  }
}

/** Signs in to these applications, and out by `leave`, which begins at the last one. Then each asks for the password again. */
const signOut = (applications, leave) => async (scene) => {
  const { kim } = scene;
  await signInOnce(scene, applications);
  await leave(scene);
  await kim.me.see('You are signed out');
  await kim.me.look('signed-out');
  for (const application of applications) {
    await visit(kim, application.url);
    await kim.me.see('Continue to');
  }
};

const byLink = ({ signOutPath }) => ({ kim }) => follow(kim, signOutPath);

const byButton = (path, text, picture) => async ({ company, kim: { me } }) => {
  await me.open(`${company.url}/sso${path}`);
  await me.see(text);
  await me.look(picture);
  await me.press('Sign out');
};

/** The browser keeps its cookie, and only reloads the page. So nothing but a back-channel logout can close it. */
const block = (application) => async (scene) => {
  const max = await withPasskey(scene, 'max');
  const { me } = max;
  await signIn('max', application)({ ...scene, max });
  const isSentAway = async () => {
    await me.page.goto(application.page);
    return new URL(me.page.url()).host !== application.host.name;
  };
  assert.ok(!await isSentAway(), 'the session does not last until the block');
  scene.company.run('user', 'block', max.name, '--reason', 'laptop stolen');
  await until(async () => `${application.name} still shows: ${await me.text()}`, isSentAway);
  await me.see('Continue to');
  console.log(`${application.name}: "${application.shows(max.name)}" before the block, the sign-in page after it`);
};

function stepsFor(applications) {
  const steps = {};
  const [ofOidc, ofSaml, ofProxies] = [OIDC, SAML, PROXIES].map((kind) => applications.filter(({ name }) => name in kind));
  const addSignIns = (application, how, meanwhile) => {
    steps[`${application.name}: by app${how}${meanwhile ? ', while the first node is killed' : ''}`] = signIn('jo', application, meanwhile);
    steps[`${application.name}: by passkey${how}`] = signIn('kim', application);
  };
  const middle = applications[Math.floor(applications.length / 2)];
  for (const application of applications) addSignIns(application, '', application === middle ? killFirstNode : undefined);
  steps[`one sign-in opens all ${applications.length} applications`] = (scene) => signInOnce(scene, applications);
  for (const application of applications.filter(({ hasBackChannel }) => hasBackChannel)) {
    steps[`${application.name}: blocking a user ends the session there`] = block(application);
  }
  // Other applications keep sessions of their own, which only a back-channel logout ends.
  for (const application of applications.filter(({ signOutPath }) => signOutPath)) {
    const others = ofProxies.filter((other) => other !== application).slice(0, 1);
    const closed = [...others, application];
    steps[`${application.name}: signing out closes ${closed.map(({ name }) => name).join(' and ')}`] = signOut(closed, byLink(application));
  }
  if (ofProxies.length) {
    steps['signing out on our page closes each site behind a proxy'] = signOut(ofProxies, byButton('/', 'You are signed in', 'signed-in'));
    steps['a request to sign out without a hint asks first'] = signOut([ofProxies[0]], byButton('/oidc/logout', 'Do you want to sign out?', 'sign-out'));
  }
  for (const proxy of ofProxies) steps[`${proxy.name}: the check page`] = pages.checkProxy(proxy);
  if (ofSaml.length) steps[`${ofSaml[0].name}: the way back works by hand`] = pages.returnByHand(ofSaml[0]);
  const [first, second] = applications;
  steps[`${first.name}: somebody enrols on the way`] = pages.enrol(first);
  steps[`${first.name}: somebody of another group is refused`] = pages.refuse(first);
  steps['a bookmark and an unknown application get a page'] = pages.deadEnds;
  steps['the host in a DMZ takes the place of the balancer'] = ({ entrance }) => entrance.openDmz();
  for (const [application] of [ofOidc, ofSaml, ofProxies].filter(({ length }) => length)) addSignIns(application, ', through the DMZ');
  // These change the policies.
  if (second) steps[`${second.name}: a session is refused there, and makes way for another account`] = pages.refuseSession(first, second);
  steps[`${first.name}: a step-up asks only for the second factor`] = pages.stepUp(first);
  return Object.fromEntries(Object.entries(steps).filter(([name]) => name.match(WATCHWORD_STEPS)));
}

async function run() {
  if (folder) fs.mkdirSync(folder, { recursive: true });
  const network = new Network(program);
  const company = await startNodes(program);
  network.environment.WATCHWORD_CONFIG = company.config;
  const entrance = new Entrance(network, company);
  const applications = chooseApplications(network);
  company.url = entrance.host.url;
  company.run('settings', 'set', 'app.url', company.url);
  await entrance.openBalancer();
  const browser = await start('chromium', folder, network.trustedKey);
  const scene = { company, entrance, browser };
  scene.jo = await withApp(scene, 'jo');
  scene.kim = await withPasskey(scene, 'kim');

  const starts = applications.map(({ name, host, start: setUp }) => [`${name}: set up by the manual`, () => setUp(network, host, entrance)]);
  const steps = { ...Object.fromEntries(starts), ...stepsFor(applications) };
  const isAllWell = await runSteps(steps, scene);
  if (!isAllWell) {
    for (const { name, servers } of network.hosts) console.log(`${name} said:\n${servers.flatMap(({ said }) => said.split('\n').slice(-12)).join('\n')}`);
    console.log(company.run('sign-ins'));
  }
  await browser.close();
  await company.stop();
  return isAllWell;
}

enterNamespaces();
run().then((isAllWell) => process.exit(isAllWell ? 0 : 1), (error) => {
  console.log(`failed ${error.stack}`);
  process.exit(1);
});
