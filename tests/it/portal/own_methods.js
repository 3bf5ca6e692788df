// Where somebody who is signed in could get stuck: recovery codes, a method that fits, names, a new phone, a PIN and the
// language. travel.js says how to run it.
const assert = require('assert/strict');
const { assertOneLanguage } = require('./one_language.js');
const { passcode } = require('./passcode.js');
const { add, byText, choose, home, signIn, signInAgain, useAnotherWay } = require('./steps.js');
const { travel } = require('./travel.js');

const WORKS = 'Your new sign-in method is ready to use';
const portal = (company, page = '') => `${company.url}/MultiFactorAuth/${page}`;
const shown = (company, name) => JSON.parse(company.run('user', 'show', name, '--format', 'json'));
const sheetOf = (company) => shown(company, company.newcomer.name).devices.find(({ kind }) => kind === 'recovery')?.id;
const setupKey = (me) => me.page.$eval('[data-copy]', (button) => button.dataset.copy);
const value = (me, selector) => me.page.$eval(selector, (field) => field.value);

/** Does something that leads to another page, and checks the language of that page. */
async function leadsOn(me, act) {
  await Promise.all([me.arrival(), act()]);
  await assertOneLanguage(me.page);
}

/** Fills in the form that has these fields, in whatever language, and sends it. */
async function send(me, fields) {
  for (const [selector, text] of Object.entries(fields)) {
    await me.page.$eval(selector, (field, typed) => { field.value = typed; }, text);
  }
  await leadsOn(me, () => me.page.$eval(Object.keys(fields)[0], (field) => field.form.requestSubmit()));
}

travel({
  async 'one method is recommended, and a passkey says where it does not work'({ me, company }) {
    // The demo's web application takes passkeys. Whoever can enter one application hears only of others that they have tried.
    company.run('application', 'remove', 'demo-web', '--yes');
    await me.passkeys();
    await me.open(portal(company));
    await signIn(me, company.newcomer);
    await me.see('Choose a method');
    assert.deepEqual(await me.read('.choice:has(.pill.good):has(:checked) strong'), ['Smartphone']);
    assert.match((await me.read('.choice:has([value=passkey])'))[0], /Does not work with: \S/);
    assert.doesNotMatch((await me.read('.choice:has([value=app])'))[0], /Does not work with/);
    await me.look('recommended');
    await choose(me, 'Security key');
    await me.see('Insert your key');
    await me.press('Add key');
    await me.see('Use your passkey');
    await me.press('Use a passkey');
    await me.see(WORKS);
  },

  async 'codes are the same after a reload, and can be copied, saved and printed'(scene) {
    const { me, company } = scene;
    await me.press('Show codes');
    await me.see('Save your recovery codes');
    await me.look('new-codes');
    scene.codes = await me.read('.codes li');
    assert.equal(scene.codes.filter((code) => /^([^BGIOQSZ018-]{4}-?){4}$/.test(code)).length, 10);
    await me.page.reload();
    assert.deepEqual([await me.read('.codes li'), sheetOf(company)], [scene.codes, undefined]);

    await me.page.browserContext().overridePermissions(company.url, ['clipboard-read', 'clipboard-sanitized-write']);
    await me.press('Copy');
    await me.see('Copied');
    const copied = await me.page.evaluate(() => navigator.clipboard.readText());
    const saved = await (await fetch(await me.page.$eval('a[download]', (link) => link.href))).text();
    await me.page.emulateMediaType('print');
    const printed = await me.text();
    await me.page.emulateMediaType();
    assert.doesNotMatch(printed, /Download|I have saved/);
    for (const text of [copied, saved, printed]) {
      for (const part of [`Account: ${company.newcomer.name}`, ...scene.codes]) assert.ok(text.includes(part), text);
    }
    await me.press('I have saved them');
    await me.see('Your new recovery codes are ready to use');
    await me.page.goBack();
    await me.see('Your new recovery codes are ready to use');
  },

  async 'with only a passkey, the portal asks for a method that the VPN takes'(scene) {
    const { me } = scene;
    await me.see('You need another method to sign in to');
    await me.look('another-method-needed');
    await me.press('Set it up now');
    await choose(me, 'Text message');
    await me.see('Enter your phone number');
    await me.type('Phone number', '020 79');
    await me.press('Send code');
    await me.see('is not a valid phone number');
    assert.equal(await value(me, '#number'), '020 79');
    await me.type('Phone number', '020 7946 0199');
    await byText(scene, () => me.press('Send code'));
    await me.see(WORKS);
    assert.deepEqual(await me.read('#closed'), []);
  },

  async 'the old codes work until the new ones are saved'(scene) {
    const { me, company, codes } = scene;
    const old = sheetOf(company);
    await me.press('Get new codes');
    await me.see('Your current codes work until');
    await me.press('Show codes');
    await me.see('Your current codes then stop working');
    const draft = me.page.url();
    await signInAgain(scene);
    await useAnotherWay(me, 'Use a recovery code');
    await me.see('Enter a recovery code');
    await send(me, { '#answer': codes[0] });
    await me.see('9 left');
    await me.open(draft);
    await me.see('These codes have expired');
    await me.look('expired-codes');
    assert.equal(sheetOf(company), old);
    await me.open(portal(company));
  },

  async 'a method is renamed, also by command'({ me, company }) {
    await me.press('Change Text');
    await me.see('Rename');
    await me.look('rename');
    await send(me, { '#label': 'ü'.repeat(200) });
    await me.see('Use a shorter name');
    assert.equal(await value(me, '#label'), 'ü'.repeat(200));
    await me.type('Name', 'Private');
    await me.press('Rename');
    assert.ok((await home(me)).includes('Private · Text to …99'));
    company.run('method', 'rename', shown(company, company.newcomer.name).devices[0].id, 'Blue key');
    await me.open(portal(company));
    assert.equal((await home(me))[0], 'Blue key');
  },

  async 'a new phone keeps its number, unless the person says otherwise'({ me }) {
    await add(me, 'Authenticator app');
    await me.see('Scan the QR code');
    await send(me, { '#answer': passcode(await setupKey(me)) });
    const newPhone = async (...answers) => {
      await me.press('I have a new phone');
      await me.see('Are you keeping your number?');
      await me.look('same-number');
      for (const answer of answers) await me.press(answer);
      await me.press('Continue');
    };
    await newPhone('I still have it');
    await me.see('Nothing has changed');
    await newPhone('No, I have a new number', 'I still have it');
    await me.see('replaces: Private');
    await me.press('‹ Your sign-in methods');
    await home(me);
    await newPhone('Authenticator app', 'I no longer have it');
    await me.see('These methods still work');
    await me.press('‹ Your sign-in methods');
    assert.deepEqual(await home(me), ['Blue key', 'Recovery codes', 'Private · Text to …99']);
  },

  async 'the rules for a PIN stand above its field, and each mistake has its own words'({ me, company }) {
    company.run('settings', 'set', 'pin.digits_min', '6');
    await me.open(portal(company, 'pin'));
    await me.see('Use 6 to 16 digits');
    await me.look('pin-rules');
    const [rules, field] = await me.page.$$eval('#rules, #pin', (both) => both.map((part) => [part.id, part.getBoundingClientRect().top]));
    assert.deepEqual([rules[0], rules[1] < field[1]], ['rules', true]);
    for (const [pin, again, cause] of [
      ['830275', '830276', 'The PINs do not match'],
      ['83027x', '83027x', 'only digits'],
      ['8302', '8302', 'must have 6 to 16 digits'],
      ['830123', '830123', 'too easy to guess'],
    ]) {
      await send(me, { '#pin': pin, '#again': again });
      assert.match((await me.read('#flaw'))[0], new RegExp(cause));
    }
    await me.open(portal(company, 'questions'));
    await send(me, { '#question1': '', '#answer1': 'the lake' });
    await me.see('Enter a question for each answer');
    assert.equal(await value(me, '#answer1'), 'the lake');
  },

  async 'a mistyped address leads to a page like any other'({ me, company }) {
    await me.open(portal(company, 'nothing'));
    await me.see('Page not found');
    await me.look('not-found');
  },

  async 'the language of the browser becomes the person’s, and no page mixes languages'({ company, person }) {
    for (const [language, number] of [['de', 1], ['es', 2], ['fr', 3]]) {
      const name = `colleague${number}`;
      company.run('user', 'import', company.write(`${name}.csv`, `username,password\n${name},${company.newcomer.password}\n`));
      const me = await person();
      await me.page.setExtraHTTPHeaders({ 'accept-language': `${language}, en;q=0.5` });
      const visit = (page) => leadsOn(me, () => me.open(portal(company, page)));
      const click = (selector) => leadsOn(me, () => me.page.click(selector));
      await visit('');
      await send(me, { '#username': name, '#password': company.newcomer.password });
      await me.look(`choose-${language}`);
      assert.equal(shown(company, name).language ?? null, null);
      await me.page.click('[value=authenticator]');
      await click('main button');
      await send(me, { '#answer': '000000' });
      await send(me, { '#answer': passcode(await setupKey(me)) });
      assert.equal(shown(company, name).language, language);

      // From now on, the browser has no say.
      await me.page.setExtraHTTPHeaders({ 'accept-language': 'en' });
      await click('main button');
      assert.equal(await me.page.$eval('html', (root) => root.lang), language);
      await me.look(`codes-${language}`);
      await click('form.unprinted button');
      await me.look(`home-${language}`);
      const links = await me.page.$$eval('main a[href^="/MultiFactorAuth/"]', (all) => all.map((link) => link.pathname));
      const kinds = ['passkey', 'security-key', 'text', 'call', 'token'].map((kind) => `add/${kind}`);
      for (const page of new Set([...links.map((link) => link.replace('/MultiFactorAuth/', '')), ...kinds])) await visit(page);
      for (const [page, fields] of [
        ['add/text', { '#number': '12' }],
        ['add/call', { '#number': '020 7946 0198', '#extension': 'x' }],
        ['add/token', { '#number': '1' }],
        ['pin', { '#pin': '123456', '#again': '123456' }],
        ['questions', { '#answer1': '1' }],
      ]) {
        await visit(page);
        await send(me, fields);
        assert.equal((await me.read('#flaw')).length, 1, page);
      }
      // What the nodes refuse without a translation.
      await me.page.setExtraHTTPHeaders({ 'accept-language': language });
      await visit('bypass');
      await me.page.$eval('#minutes', (field) => field.removeAttribute('min'));
      await send(me, { '#minutes': '0' });

      await me.page.$eval('main', (main) => main.append('recovery codes'));
      await assert.rejects(assertOneLanguage(me.page), /"recovery" in/);
      await me.page.close();
    }
  },

  async 'somebody who has a language keeps it'({ company, person }) {
    const { password } = company.newcomer;
    company.run('user', 'import', company.write('own.csv', `username,password,language\ncolleague4,${password},fr\n`));
    const me = await person();
    await me.open(portal(company));
    await send(me, { '#username': 'colleague4', '#password': password });
    await me.page.click('[value=authenticator]');
    await leadsOn(me, () => me.page.click('main button'));
    assert.equal(shown(company, 'colleague4').language, 'fr');
  },
});
