// The app loses no working key, and says when it cannot be woken. travel.js says how to run it.
const assert = require('assert/strict');
const { PASSWORD, activate, addUser, approveAtGateway, atGateway, devices, invite, newPhone, pushService } = require('./app-phone.js');
const { languageTable } = require('./one_language.js');
const { until } = require('./person.js');
const { approve, choose, signIn } = require('./steps.js');
const { travel } = require('./travel.js');

const records = (phone) => phone.page.evaluate(() => inStore((all) => [...all.keys()].filter((name) => name.startsWith('account'))));
const accounts = (phone) => phone.read('#accounts h3');
const lose = (phone, lost) => phone.page.evaluate((url) => { localStorage.lost = url; }, lost);
const eventually = (what, act) => until(async () => what, act);

/** A new user with a phone that is set up. */
async function withPhone(scene, name, traits) {
  const phone = await newPhone(scene, traits);
  addUser(scene.company, name);
  await activate(phone, invite(scene.company, name));
  return phone;
}

/** Runs in a page of the site. Enrols a key and keeps it, in the words of the releases f4e0539 and 06e0438. */
async function installAsReleased(code, isSecond) {
  const base64 = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes)));
  const post = (to, body) => fetch(`/MultiFactorAuthMobile/v1/${to}`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign', 'verify']);
  const publicKey = base64(await crypto.subtle.exportKey('raw', pair.publicKey));
  const { device, username, issuer } = await (await post('activate', { code, label: 'old', public_key: publicKey })).json();
  const kept = { account: { device, username, issuer, key: pair.privateKey, ...isSecond && { code } } };
  if (isSecond) {
    // It has handed over the key of its passcodes, and has not heard the answer.
    const [drawn, time] = [crypto.getRandomValues(new Uint8Array(20)), Date.now()];
    const text = new TextEncoder().encode(['watchword app 1', 'passcodes', device, time, base64(drawn)].join('\n'));
    const signature = base64(await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, pair.privateKey, text));
    if (!(await post('passcodes', { device, time, key: base64(drawn), signature })).ok) throw new Error('no passcodes');
    kept.drawn = { device, drawn };
  }
  const opening = indexedDB.open('watchword', 1);
  opening.onupgradeneeded = () => {
    const store = opening.result.createObjectStore('phone');
    Object.entries(kept).forEach(([name, value]) => store.put(value, name));
  };
  await new Promise((resolve) => { opening.onsuccess = resolve; });
  opening.result.close();
  return device;
}

/** Begins to replace the phone in the portal. Returns the link for the new one. */
async function beginReplacement({ me, company }, phone, name) {
  await me.open(company.url);
  await signIn(me, { name, password: PASSWORD });
  await approve({ me, phone });
  await me.see('I have a new phone');
  await me.press('I have a new phone');
  await me.see('What was on your old phone?');
  await me.press('Android');
  await me.press('I still have it');
  await me.press('Continue');
  await choose(me, 'Smartphone');
  await me.see('Connect your phone');
  return me.page.evaluate(() => document.querySelector('a[href*="MultiFactorAuthMobile"]').href);
}

async function signOut(me) {
  await me.press('Sign out');
  await me.see('Password');
}

async function tapTwice(phone, selector) {
  await phone.page.bringToFront();
  await phone.page.click(selector, { count: 2 });
}

const journeys = {
  async 'a phone of an earlier release keeps its key, and takes a second account'(scene) {
    const { company } = scene;
    company.run('settings', 'set', 'portal.name', 'Smith & <Sons>');
    for (const [name, isSecond] of [['first-release', false], ['second-release', true]]) {
      const phone = await newPhone(scene);
      [name, `admin-${name}`].forEach((one) => addUser(company, one));
      await phone.open(company.url);
      const device = await phone.page.evaluate(installAsReleased, invite(company, name).split('#')[1], isSecond);
      await phone.open(`${company.url}/MultiFactorAuthMobile/`);
      await phone.see('Show a code');
      await phone.press('Show a code');
      await phone.see('New code in');
      assert.ok(await atGateway(company, name, `,${(await phone.read('.digits'))[0].replace(' ', '')}`));
      await phone.press('Add an account');
      await phone.see('The accounts on this phone keep working');
      await phone.show('add-an-account');
      await phone.type('Activation code', invite(company, `admin-${name}`));
      await phone.press('Activate');
      await phone.see(`admin-${name}`);
      assert.deepEqual(await accounts(phone), [name, `admin-${name}`]);
      for (const one of [name, `admin-${name}`]) await approveAtGateway(company, phone, one);
      await phone.show('two-accounts');
      // A node of that release may still serve its page, which reads only this record.
      assert.equal(await phone.page.evaluate(() => inStore((all) => all.get('account').device)), device);
      const look = () => [document.title, document.querySelector('h1').textContent, document.querySelector('h1 img').getAttribute('src')];
      assert.deepEqual(await phone.page.evaluate(look), ['Smith & <Sons>', 'Smith & <Sons>', '/MultiFactorAuth/logo']);
      assert.equal((await (await fetch(`${company.url}/MultiFactorAuthMobile/app.webmanifest`)).json()).name, 'Smith & <Sons>');
      await phone.page.close();
    }
  },

  async 'on a phone the button comes first, and only an iPhone reads of the home screen'(scene) {
    const { company } = scene;
    for (const kind of ['android', 'iphone']) {
      const phone = await newPhone(scene, { kind });
      addUser(company, kind);
      await phone.open(company.url);
      await signIn(phone, { name: kind, password: PASSWORD });
      await choose(phone, 'Smartphone');
      await phone.see('Set up this phone');
      await phone.look('connect-on-a-phone');
      assert.equal(await phone.page.$eval('.picture', (picture) => picture.checkVisibility()), false);
      assert.doesNotMatch(await phone.text(), /iPhone|Home Screen/);
      await phone.open(await phone.page.$eval('form.card a.button', ({ href }) => href));
      await phone.see('Activation code');
      await phone.show(`set-up-${kind}`);
      assert.equal(/Home Screen/.test(await phone.text()), kind === 'iphone');
      await phone.press('Activate');
      // The first question may come at once.
      await phone.see('Almost done', 'Decline');
      await phone.see(kind === 'iphone' ? 'Notifications need the Home Screen' : 'does not send notifications');
      await phone.show(`almost-done-${kind}`);
      await phone.page.close();
    }
  },

  async 'the question names application, browser and address'(scene) {
    const { company, me } = scene;
    const phone = await withPhone(scene, 'asked');
    await me.open(company.url);
    await signIn(me, { name: 'asked', password: PASSWORD });
    await phone.page.bringToFront();
    await phone.see('Sign in to Smith & <Sons>?');
    assert.deepEqual((await phone.read('#logins dd')).slice(0, 3), ['asked', 'Chrome on Linux', '127.0.0.1']);
    await phone.show('question');
    await phone.press('This is not me');
    await phone.see('Is someone else');
    await phone.show('report');
    await phone.press('No, go back');
    await approve({ me, phone });
    assert.deepEqual(await phone.read('#notice'), ['Approved.']);
    await me.see('I have a new phone');
    await signOut(me);
    await phone.page.close();
  },

  async 'a new link on the old phone leaves the old key until the new one counts'(scene) {
    const { company, me } = scene;
    const phone = await withPhone(scene, 'replacing');
    const [old] = devices(company, 'replacing');
    for (const isFinished of [false, true]) {
      await phone.open(await beginReplacement(scene, phone, 'replacing'));
      await phone.see('Add an account');
      await phone.press('Activate');
      await phone.see('Add this phone to your account?');
      await phone.show('trial');
      assert.equal((await records(phone)).length, 2);
      if (isFinished) {
        await approve({ me, phone });
        await phone.see('This phone is set up');
      } else {
        // A trial ends with its session, as it does with its time.
        await me.see('Confirm on your phone');
        await me.open(company.url);
        await signOut(me);
        await phone.page.bringToFront();
        await phone.see('Nothing has changed: replacing still works');
        await phone.show('unfinished');
        await phone.press('Dismiss');
      }
      const hasOneKey = async () => (await records(phone)).length === 1;
      // A reload would cancel the deletion that the button has started.
      if (!isFinished) await eventually('the new key is deleted', hasOneKey);
      await phone.page.reload();
      await eventually('one key remains', hasOneKey);
      assert.deepEqual(devices(company, 'replacing').map(({ id }) => id === old.id), [!isFinished]);
      await approveAtGateway(company, phone, 'replacing');
      assert.doesNotMatch(await phone.text(), /was removed|not finished/);
    }
    await me.open(company.url);
    await signOut(me);

    const next = await newPhone(scene);
    await next.open(await beginReplacement(scene, phone, 'replacing'));
    await next.see('Activation code');
    await next.press('Activate');
    await approve({ me, phone: next });
    await phone.page.bringToFront();
    await phone.see('This phone was removed');
    await phone.show('removed');
    await phone.press('Open the portal');
    await phone.see('Password');
    await Promise.all([phone, next].map(({ page }) => page.close()));
  },

  async 'removing an account asks first, and tells the nodes'(scene) {
    const { company } = scene;
    const phone = await withPhone(scene, 'leaving');
    company.run('admin', 'add', 'leaving', '--role', 'owner');
    addUser(company, 'staying');
    await activate(phone, invite(company, 'staying'));
    const remove = async (then) => {
      await phone.press('Remove from this phone');
      await phone.see('You will no longer be able');
      await phone.show('remove');
      await phone.page.focus('#agree');
      await phone.strike('Enter');
      await phone.see(then);
    };
    const isKept = async () => {
      await phone.press('Cancel');
      assert.deepEqual([await accounts(phone), devices(company, 'leaving').length], [['leaving', 'staying'], 1]);
    };
    await tapTwice(phone, '#accounts button');
    await phone.see('Remove leaving from this phone?');
    await isKept();
    await remove('You are an owner');
    await phone.show('remove-owner');
    await isKept();
    company.run('admin', 'remove', 'leaving');
    await company.cutOff(() => remove('could not confirm the removal'));
    await phone.show('remove-unconfirmed');
    await isKept();
    await remove('your only way to sign in');
    await phone.show('remove-last');
    await isKept();
    await remove('your only way to sign in');
    await phone.press('Remove anyway');
    await phone.see('leaving was removed from this phone.');
    await eventually('one account remains', async () => String(await accounts(phone)) === 'staying');
    assert.deepEqual([devices(company, 'leaving'), await records(phone)], [[], ['account']]);
    await approveAtGateway(company, phone, 'staying');
    // Who never had a method would come to the choice of one.
    await phone.open(company.url);
    await signIn(phone, { name: 'leaving', password: PASSWORD });
    await eventually('the portal refuses', async () => (await phone.read('[role=alert]')).length);
    assert.doesNotMatch(await phone.text(), /Choose a method|Confirm on your phone/);
    await phone.page.close();
  },

  async 'notifications are turned on and tested, and the app says when they are gone'(scene) {
    const { company } = scene;
    const service = await pushService();
    company.run('provider', 'add', 'webpush', 'browsers', '--contact', 'mailto:mfa@example.org', '--service', service.origin);
    const phone = await withPhone(scene, 'woken', { service });
    await service.serve(phone, company.url);
    const browser = await phone.page.browser().target().createCDPSession();
    const browserContextId = phone.page.browserContext().id;
    const permit = (setting) => browser.send('Browser.setPermission', { permission: { name: 'notifications' }, setting, browserContextId });
    const endpoint = () => phone.page.evaluate(() => localStorage.endpoint);
    const comeBack = () => phone.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    await permit('denied');
    await comeBack();
    await phone.see('Notifications are blocked');
    await phone.show('blocked');
    await permit('granted');
    await comeBack();
    await phone.see('Turn on notifications');
    await phone.show('turn-on');
    service.swallows = true;
    await phone.press('Turn on and send a test');
    await phone.see('The test notification has not arrived');
    await phone.page.reload();
    await phone.see('The test notification has not arrived');
    await phone.show('unheard');
    service.swallows = false;
    await phone.press('Try again');
    await phone.see('The test notification has arrived');
    await phone.see('Send a test notification');
    await phone.show('notifications-on');

    const isWoken = async (name) => {
      await eventually('the nodes have the subscription', () => phone.page.evaluate(() => inStore((all) => [...all.values()].every((one) => !one.key || one.endpoint === localStorage.endpoint))));
      service.pushed = [];
      await approveAtGateway(company, phone, name);
      await eventually(`a push for ${name}`, async () => String(service.pushed) === await endpoint());
    };
    addUser(company, 'woken-too');
    await activate(phone, invite(company, 'woken-too'));
    for (const name of ['woken', 'woken-too']) await isWoken(name);
    // The push service ends the subscription, and the browser does not notice.
    service.ended.push(await endpoint());
    await approveAtGateway(company, phone, 'woken');
    await eventually('a refused push', async () => service.refused);
    await eventually('a new subscription', async () => {
      await phone.page.reload();
      return phone.sees(5_000, 'Notifications had stopped');
    });
    for (const name of ['woken', 'woken-too']) await isWoken(name);
    // The browser has dropped it.
    await phone.page.evaluate(() => delete localStorage.endpoint);
    await phone.page.reload();
    await eventually('another subscription', endpoint);
    await isWoken('woken-too');
    company.run('provider', 'add', 'webpush', 'browsers', '--contact', 'mailto:mfa@example.org', '--service', 'http://127.0.0.1:1', '--replace');
    await phone.page.reload();
    await phone.see('cannot send notifications to this browser');
    await phone.show('notifications-fail');
    await phone.page.close();
    company.run('provider', 'remove', 'browsers');
  },

  async 'a double tap, a reload, back, a second tab, a slow line and a pause'(scene) {
    const { company } = scene;
    const phone = await newPhone(scene);
    addUser(company, 'hasty');
    const link = invite(company, 'hasty');
    await phone.open(company.url);
    await phone.open(link);
    await phone.see('Activation code');
    const tab = await phone.tab();
    await tab.open(link);
    await tab.see('Activation code');
    // The nodes take the key, and the phone does not hear of it.
    await lose(phone, 'v1/activate');
    await phone.page.emulateNetworkConditions({ latency: 500, download: -1, upload: -1 });
    await tapTwice(phone, '#activate');
    await phone.see('Check your connection');
    await lose(phone, '');
    await phone.page.reload();
    await phone.see('No sign-in requests');
    await phone.page.goBack();
    await phone.page.goForward();
    await phone.see('No sign-in requests');
    await tab.page.bringToFront();
    await tab.see('No sign-in requests');
    assert.doesNotMatch(await tab.text(), /Activation code/);
    assert.deepEqual([devices(company, 'hasty').length, await records(phone)], [1, ['account']]);

    let login = atGateway(company, 'hasty');
    await tab.see('Sign in to demo?');
    await phone.page.bringToFront();
    await phone.see('192.0.2.7');
    await phone.page.reload();
    await phone.see('192.0.2.7');
    await tapTwice(phone, '[value=suspect]');
    await phone.press('No, go back');
    await tapTwice(phone, '[value=approve]');
    await phone.see('No sign-in requests');
    assert.deepEqual([await login, await phone.read('#notice')], [true, ['Approved.']]);
    await tab.page.bringToFront();
    await tab.see('answered elsewhere');
    await tab.page.close();

    // An hour later, the approval is no news. A request that has run out meanwhile is gone.
    await phone.page.bringToFront();
    await phone.page.evaluate(() => {
      const { now } = Date;
      Date.now = () => now() + 3_600_000;
      document.dispatchEvent(new Event('visibilitychange'));
      Date.now = now;
    });
    assert.deepEqual(await phone.read('#notice'), ['']);
    company.run('settings', 'set', 'app.seconds', '10');
    login = atGateway(company, 'hasty');
    await phone.see('Sign in to demo?');
    await phone.devtools.send('Page.setWebLifecycleState', { state: 'frozen' });
    assert.equal(await login, false);
    await phone.devtools.send('Page.setWebLifecycleState', { state: 'active' });
    await phone.devtools.send('Emulation.setFocusEmulationEnabled', { enabled: true });
    await phone.see('The request has expired');
    company.run('settings', 'set', 'app.seconds', '60');
    await company.cutOff(async () => {
      await phone.page.reload();
      await phone.see('No connection');
      await phone.see('New code in');
      await phone.show('offline');
    });
    await phone.see('No sign-in requests');
    await phone.page.close();
  },

  async 'no screen mixes two languages'(scene) {
    const { company } = scene;
    for (const code of ['de', 'es', 'fr']) {
      const words = Object.fromEntries(languageTable(code, 'app'));
      const [phone, me] = [await newPhone(scene, { language: `ja,${code}` }), await scene.browser.person()];
      // Each line is a text of this language, or a name or number.
      const shapes = Object.values(words).map((text) => new RegExp(`^${text.replace(/[.?()]/g, '\\$&').replace(/\{\w+\}/g, '.+')}$`));
      const see = async (english) => {
        await phone.see(words[english].replace(/\{\w+\}/, `user-${code}`));
        const lines = (await phone.text()).split('\n').map((line) => line.trim());
        const foreign = lines.filter((line) => !/^(Smith & <Sons>|user-..|[\d.: ]*)$/.test(line) && !shapes.some((shape) => shape.test(line)));
        assert.deepEqual(foreign, []);
      };
      addUser(company, `user-${code}`);
      await me.open(company.url);
      await signIn(me, { name: `user-${code}`, password: PASSWORD });
      await choose(me, 'Smartphone');
      await me.see('Connect your phone');
      await phone.open(`${company.url}/MultiFactorAuthMobile/#AAAA`);
      await see('Activation code');
      await phone.press(words.Activate);
      await see('This code is incorrect, has expired or was already used. Check it, or get a new one in the portal.');
      await phone.type(words['Activation code'], (await me.read('#code'))[0]);
      await phone.press(words.Activate);
      // The portal is in English, and so is the nodes' text for the trial.
      await see('Add this phone to your account?');
      await phone.show(`trial-${code}`);
      await me.see('Confirm on your phone');
      const [number] = await me.read('#number');
      if (number) await phone.type(words['Number on the sign-in screen'], number);
      await phone.press(words.Approve);
      await see('This phone is set up.');
      await phone.press(words['Remove from this phone']);
      await see('Remove {username} from this phone?');
      await Promise.all([phone, me].map(({ page }) => page.close()));
    }
  },
};

travel(journeys);
