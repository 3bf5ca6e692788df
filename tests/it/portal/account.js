// Journeys of somebody who has methods: PIN, questions, bypass, language, and what goes wrong.
const assert = require('assert/strict');
const { add, approve, byText, goOn, home, pressUntil, signIn, signInAgain, useAnotherWay, useApp } = require('./steps.js');

module.exports = {
  async 'security questions'(scene) {
    const { me } = scene;
    await me.press('Security questions');
    await me.see('Choose questions');
    await me.type('Your answer 1', 'the lake');
    await me.press('Save questions');
    await me.see('Answer at least 2 questions');
    await me.look('questions');
    await me.type('Question 2', 'Where is the boat?');
    await me.type('Your answer 2', 'the harbour');
    await me.press('Save questions');
    await me.see('Your changes have been saved');
    await signInAgain(scene);
    await useAnotherWay(me, 'Answer security questions');
    const answers = new Map([['What was your first concert?', 'the lake'], ['Where is the boat?', 'the harbour']]);
    while (answers.size) {
      const question = await me.see(...answers.keys());
      await me.see('Answer your security question');
      await me.look('security-question');
      await me.type(question, answers.get(question));
      await me.press('Continue');
      answers.delete(question);
    }
    await home(me);
  },

  async bypass(scene) {
    const { me } = scene;
    await me.press('I left my phone at home');
    await me.see('For the next few minutes');
    await me.look('bypass');
    await me.type('Minutes', '20');
    await me.press('Allow once');
    await me.see('You can sign in once with only your password until');
    await me.look('bypass-granted');
    await signInAgain(scene);
    await home(me);
  },

  async 'a change needs a second factor, and a request that was denied can be sent again'(scene) {
    const { me, phone } = scene;
    await phone.page.bringToFront();
    await phone.page.reload();
    await me.press('Set a PIN');
    await me.see('Verify your identity');
    await me.look('confirm');
    await me.press('Verify now');
    await useApp(me);
    await me.see('Confirm on your phone');
    await phone.page.bringToFront();
    await phone.see('This is not me');
    await pressUntil(phone, 'Decline', 'No sign-in requests');
    await goOn(me);
    await me.see('Request denied');
    await me.press('Send a new request');
    await approve(scene);
    await me.see('Choose a new PIN');
  },

  async PIN({ me }) {
    await me.type('New PIN', '1234');
    await me.type('Confirm new PIN', '4321');
    await me.press('Save PIN');
    await me.see('The PINs do not match');
    await me.look('pin');
    await me.type('New PIN', '4711');
    await me.type('Confirm new PIN', '4711');
    await me.press('Save PIN');
    await me.see('Your changes have been saved');
  },

  async 'two tabs and the back button'({ me, company }) {
    await me.press('Where you are signed in');
    await me.see('This browser');
    await me.look('sessions');
    const other = await me.tab();
    await other.open(me.page.url());
    await other.press('Sign out');
    await other.see('Manage your sign-in methods');
    // The tab that was left open asks for a sign-in, and the browser's way back shows nothing of the account.
    await me.open(`${company.url}/MultiFactorAuth/pin`);
    await me.see('Manage your sign-in methods');
    await other.page.goBack();
    await other.see('Manage your sign-in methods');
    await other.page.close();
  },

  async 'an expired PIN'(scene) {
    const { me, company } = scene;
    [scene.pin] = company.run('user', 'pin', company.newcomer.name, '--generate', '--temporary').match(/\d+/);
    await signIn(me, company.newcomer);
    await byText(scene, () => useAnotherWay(me, 'Get a text message'));
    await me.see('Choose a new PIN');
    await me.look('expired-pin');
    for (const asked of ['Your PIN has expired', 'Enter the new PIN once more']) {
      await me.see(asked);
      await me.type(asked, '830275');
      await me.press('Continue');
    }
    // The sign-in leads to the page that was last asked for: that of the back button.
    await me.see('This browser');
    await me.press('Watchword');
    await home(me);
  },

  async 'a provider that fails'({ me, company }) {
    company.run('provider', 'remove', 'texts');
    company.run('provider', 'add', 'http', 'texts', '--url', 'http://127.0.0.1:1/', '--json', '{"to": "{to}", "text": "{text}"}');
    await add(me, 'Text message');
    await me.see('Enter your phone number');
    await me.type('Phone number', '0044 20 7946 0200');
    await me.press('Send code');
    await me.see('We could not reach your phone');
    await me.look('no-text');
    await me.press('Watchword');
    await home(me);
  },

  async language({ me }) {
    await me.press('Language');
    await me.see('Choose the language');
    await me.look('language');
    await me.press('Deutsch');
    await me.press('Continue');
    await me.see('Methode hinzufügen');
    await me.look('german');
    await me.press('Sprache');
    await me.see('Wählen Sie die Sprache');
    await me.press('English');
    await me.press('Weiter');
    await me.see('Your changes have been saved');
  },

  async fraud({ me, company }) {
    await me.press('View all');
    await me.see('Wrong password');
    await me.look('sign-ins');
    await me.press('This was not me');
    await me.see('Report this sign-in?');
    await me.look('not-me');
    await me.press('Report sign-in');
    await me.see('Thanks for letting us know');
    await me.look('thanks');
    assert.match(company.run('audit', '--csv'), /user\.report_fraud/);
  },

  async 'a change that was not mine, in another browser'({ me, company, person }) {
    const [, link] = await company.hear(0, /Not you\? Open (\S+)/);
    const owner = await person();
    await owner.open(link);
    await owner.see('Report this change?');
    await owner.see('These methods will be removed:');
    await owner.look('not-my-change');
    await owner.press('Report and block my account');
    await owner.see('Your account is blocked');
    await owner.look('blocked');
    await owner.open(link);
    await owner.see('This link is no longer valid');
    await owner.open(company.url);
    await signIn(owner, company.newcomer);
    await owner.see('is incorrect, or you cannot sign in');
    await me.open(company.url);
    await me.see('Manage your sign-in methods');
  },

  async 'a search of the host'({ company }) {
    // That it knows the one person who was there shows that the search works.
    const { name } = company.newcomer;
    assert.deepEqual(company.knows([name, ...company.secrets()]), [name]);
  },
};
