// Makes journeys one after the other, in one browser and one company.
//
//   node journeys.js PROGRAM firefox|chromium|plain|remote|nginx|haproxy [FOLDER FOR PICTURES]
//
// `plain` is Chromium without script. `remote` is Chromium with a host before the nodes that serves the portal and is no
// node. That takes a network namespace of one's own. `nginx` and `haproxy` are Chromium with other sites' cookies behind that
// proxy, which ends TLS. If a test starts the script, `WATCHWORD_PICTURES` can name the folder.
const fs = require('fs');
const { Company } = require('./company.js');
const { start } = require('./person.js');

const [program, kind, folder = process.env.WATCHWORD_PICTURES] = process.argv.slice(2);

async function run(journeys, Host) {
  if (folder) fs.mkdirSync(folder, { recursive: true });
  const company = await Host.start(program, kind);
  const browser = await start(kind, folder, company.trustedKey);
  try {
    const person = () => browser.person({ script: kind !== 'plain', looks: kind === 'chromium' });
    const scene = { company, browser, person, me: await person() };
    console.log(`journeys: ${Object.keys(journeys).length}`);
    for (const [name, journey] of Object.entries(journeys)) {
      await journey(scene);
      console.log(`done ${name}`);
    }
    company.realProxy?.assertNoTimeout();
    if (browser.weights.size) console.log(`${browser.weights.size} pages, ${Math.max(...browser.weights.values())} bytes at most`);
  } catch (error) {
    console.log(company.run('sign-ins'), company.run('audit'));
    throw error;
  } finally {
    await browser.close();
    await company.stop();
  }
}

/** `Host` starts the nodes. */
const travel = (journeys, Host = Company) => run(journeys, Host).then(() => process.exit(), (error) => {
  console.log(`failed ${error.stack}`);
  process.exit(1);
});

module.exports = { kind, travel };
