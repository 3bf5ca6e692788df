// What else people meet on their way to an application. Most functions return a step for an application.
const { addPasskey, arrive, newcomer, plugIn, typePassword, usePasskey, visit } = require('./people.js');

const stepUp = (application) => async ({ company, kim }) => {
  await typePassword(kim, application);
  await kim.verify();
  await arrive(kim, application);
  company.run('application', 'edit', application.client, '--second-factor-age', '0s');
  const context = kim.me.page.browserContext();
  await context.deleteCookie(...(await context.cookies()).filter(({ domain }) => domain.endsWith(application.hostName)));
  await visit(kim, application.url);
  await kim.me.see('This application needs a second step');
  await kim.me.look('verify');
  await kim.me.press('Continue');
  await kim.verify();
  await arrive(kim, application);
};

const enrol = (application) => async (scene) => {
  const person = await newcomer(scene, 'sam');
  const { me } = person;
  await plugIn(me);
  await typePassword(person, application);
  await me.see('Set up a sign-in method');
  await me.look('enrol');
  await me.press('Set it up now');
  await addPasskey(me);
  // The portal suggests recovery codes.
  await me.press('Not now');
  await me.see('You are ready to sign in');
  await me.look('ready');
  await me.press('Back to sign-in');
  await me.see('How do you want to verify your identity?');
  await me.look('back-from-the-portal');
  await me.press('Use a passkey');
  await usePasskey(me);
  await arrive(person, application);
};

const refuse = (application) => async (scene) => {
  const person = await newcomer(scene, 'lee', 'guests');
  scene.company.run('application', 'edit', application.client, '--group', 'staff');
  await typePassword(person, application);
  await person.me.see('does not have access to this application');
  await person.me.look('refused-after-the-password');
};

/** Kim has a session from the first application, and the other is for another group. */
const refuseSession = (first, other) => async ({ company, kim }) => {
  await typePassword(kim, first);
  await kim.verify();
  await arrive(kim, first);
  const board = `board of ${other.client}`;
  company.run('group', 'add', board);
  company.run('application', 'edit', other.client, '--group', board);
  await visit(kim, other.url);
  await kim.me.see('does not have access to this application');
  await kim.me.see('Account: kim');
  await kim.me.look('refused');
  await kim.me.press('Use another account');
  await kim.me.see('Continue to');
};

/** The page that posts an answer stays if its script does not come. */
const returnByHand = (application) => async ({ kim }) => {
  const devtools = await kim.me.page.createCDPSession();
  await devtools.send('Network.enable');
  await devtools.send('Network.setBlockedURLs', { urls: ['*/reply.js*'] });
  await typePassword(kim, application);
  await kim.verify();
  await kim.me.see('Returning to the application');
  await kim.me.look('returning');
  // To detach would unplug the passkey, too.
  await devtools.send('Network.setBlockedURLs', { urls: [] });
  await kim.me.press('Continue');
  await arrive(kim, application);
};

const checkProxy = (application) => async ({ kim }) => {
  await visit(kim, `${application.host.url}/.watchword/check`);
  await kim.me.see('The proxy is set up correctly');
  await kim.me.look('check');
};

async function deadEnds({ company, kim }) {
  for (const [name, path, text] of [
    ['ended', '/r/0123456789abcdef/', 'This sign-in has ended'],
    ['unknown-application', '/oidc/authorize?client_id=unknown', 'a request that we cannot accept'],
  ]) {
    await kim.me.open(`${company.url}/sso${path}`);
    await kim.me.see(text);
    await kim.me.look(name);
  }
}

module.exports = { checkProxy, deadEnds, enrol, refuse, refuseSession, returnByHand, stepUp };
