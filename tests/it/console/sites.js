// Two sites and a witness in the console. ../portal/travel.js says how to run it.
const { Company } = require('../portal/company.js');
const { passcode } = require('../portal/passcode.js');
const { travel } = require('../portal/travel.js');
const { go, open, signIn } = require('./steps.js');

const SURVIVES = 'Sign-ins go on if any one site is lost';

travel({
  async 'the page says which losses are survived'({ me, company }) {
    const [, password, key] = company.said.match(/Its owner is alice, with the password (\w+) and this passcode:\s+oathtool --totp -b (\w+)/);
    // Only Dublin is asked: Frankfurt will be lost.
    company.ports.splice(0, 2);
    await open({ me, company }, '');
    await signIn(me, 'alice', password, passcode(key));
    await go(me, 'Sites and nodes', SURVIVES, 'sites');
    await go(me, 'witness', 'Node 5, a witness at Helsinki', 'witness');
  },

  async 'the headroom counts other nodes, too'(scene) {
    const { me } = scene;
    await open(scene, 'nodes');
    await go(me, 'Headroom', 'Then the figure for the slowest node counts', 'headroom');
  },

  async 'a slip in a name is refused, and the command has name and site'(scene) {
    const { me } = scene;
    await open(scene, 'nodes/add');
    await me.press('A branch');
    await me.type('Name', 'DUB-1');
    await me.choose('Site ', 'A new');
    await me.type("New site's name", 'New York');
    await go(me, 'Show the command', 'is called DUB-1 already', 'add-a-node');
    await me.type('Name', 'nyc-1');
    await go(me, 'Show the command', "--learner --name nyc-1 --site 'New York'", 'the-command');
  },

  async 'without the vote of the witness, a site is needed'(scene) {
    const { me } = scene;
    const vote = async (choice, heading, picture) => {
      await open(scene, 'nodes/edit?node=5');
      await me.press(choice);
      await me.look('edit-a-node');
      await go(me, 'Save', heading, picture);
    };
    await vote('Never', 'If Frankfurt is lost, sign-ins stop', 'a-site-is-needed');
    await me.see('Set the vote of witness to automatic');
    await vote('Automatic', SURVIVES);
  },

  async 'the form for going on alone says whom each choice covers'(scene) {
    const { me } = scene;
    await open(scene, 'nodes');
    await go(me, 'Going on alone', 'Deputy: dub-2', 'going-on-alone');
    await go(me, 'Change Dublin', 'This covers 1 person', 'let-a-site-go-on-alone');
    await me.type('For up to', '12');
    await me.press('Everybody');
    await me.see('No group is named');
    await go(me, 'Save', 'Dublin may go on alone');
    await go(me, 'See the deputies', 'For 12 hours');
    await go(me, 'Turn off Dublin', 'No longer let Dublin go on alone?');
    await go(me, 'Turn it off', 'Dublin may no longer go on alone');
    await open(scene, 'nodes');
  },

  async 'the preferred site leads, and the page follows its loss'(scene) {
    const { me, company } = scene;
    await go(me, 'Preferred site', 'Site of the leader', 'preferred-site');
    await me.choose('Site of the leader', 'Dublin');
    await go(me, 'Save', 'Dublin is preferred');
    await me.see('Preferred; has the leader');
    await me.see('can lose 2 of its 5');
    company.nodes.slice(0, 2).forEach((id) => process.kill(id, 'SIGKILL'));
    await me.see('Frankfurt does not answer');
    await me.see('If Dublin or Helsinki is lost, sign-ins stop');
    await me.look('a-site-is-lost');
    await go(me, 'Headroom', 'fra-1 is not counted');
  },
}, { start: (program, kind) => Company.start(program, kind, ['--sites']) });
