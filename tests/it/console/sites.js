// Two sites and a witness in the console. ../portal/travel.js says how to run it.
const { Company } = require('../portal/company.js');
const { passcode } = require('../portal/passcode.js');
const { travel } = require('../portal/travel.js');
const { go, open, signIn } = require('./steps.js');

const SURVIVES = 'Sign-ins remain available if any single site fails';

travel({
  async 'the page says which losses are survived'({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    // Only Dublin is asked: Frankfurt will be lost.
    company.ports.splice(0, 2);
    await open({ me, company }, '');
    await signIn(me, 'alice', password, passcode(key));
    await go(me, 'Cluster', SURVIVES, 'sites');
    await go(me, 'witness', 'Node 5: witness at Helsinki', 'witness');
  },

  async 'the headroom counts other nodes, too'(scene) {
    const { me } = scene;
    await open(scene, 'nodes');
    await go(me, 'Capacity', 'the limit for the slowest node applies', 'headroom');
  },

  async 'a slip in a name is refused, and the command has name and site'(scene) {
    const { me } = scene;
    await open(scene, 'nodes/add');
    await me.press('Branch node');
    await me.type('Name', 'DUB-1');
    await me.choose('Site ', 'New');
    await me.type('Site name', 'New York');
    await go(me, 'Generate join command', 'The name DUB-1 is already used', 'add-a-node');
    await me.type('Name', 'nyc-1');
    await go(me, 'Generate join command', "--learner --name nyc-1 --site 'New York'", 'the-command');
  },

  async 'without the vote of the witness, a site is needed'(scene) {
    const { me } = scene;
    const vote = async (choice, heading, picture) => {
      await open(scene, 'nodes/edit?node=5');
      await me.press(choice);
      await me.look('edit-a-node');
      await go(me, 'Save', heading, picture);
    };
    await vote('Never', 'Sign-ins are unavailable if Frankfurt fails', 'a-site-is-needed');
    await me.see('Set voting to automatic for witness');
    await vote('Automatic', SURVIVES);
  },

  async 'the form for going on alone says whom each choice covers'(scene) {
    const { me } = scene;
    await open(scene, 'nodes');
    await go(me, 'Offline mode', 'Deputy node: dub-2', 'going-on-alone');
    await go(me, 'Edit Dublin', 'Applies to 1 user', 'let-a-site-go-on-alone');
    await me.type('Maximum duration', '12');
    await me.press('All users');
    await me.see('No groups are selected');
    await go(me, 'Save', 'Offline mode enabled for Dublin');
    await go(me, 'View offline mode status', 'Deputy node: dub-2');
    await me.see('For up to 12 hours');
    await go(me, 'Disable Dublin', 'Disable offline mode for Dublin?');
    await go(me, 'Disable offline mode', 'Offline mode disabled for Dublin');
    await open(scene, 'nodes');
  },

  async 'the preferred site leads, and the page follows its loss'(scene) {
    const { me, company } = scene;
    await go(me, 'Preferred site', 'Sign-ins are fastest at', 'preferred-site');
    await me.choose('Preferred site', 'Dublin');
    await go(me, 'Save', 'Preferred site set to Dublin');
    await me.see('Preferred site; hosts the leader');
    await me.see('can tolerate the failure of 2 of its 5');
    company.nodes.slice(0, 2).forEach((id) => process.kill(id, 'SIGKILL'));
    await me.see('Frankfurt is not responding');
    await me.see('Sign-ins are unavailable if Dublin or Helsinki fails');
    await me.look('a-site-is-lost');
    await go(me, 'Capacity', 'fra-1 is excluded from the estimate');
  },
}, { start: (program, kind) => Company.start(program, kind, ['--sites']) });
