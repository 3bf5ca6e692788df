// Somebody with Firefox: opens a page, does what standard input says, one step a line, and prints what came of it.
//
// Firefox gets its pushes from a service of ours, by the protocol that it speaks with Mozilla's.
const { randomUUID } = require('crypto');
const http = require('http');
const readline = require('readline');
const puppeteer = require('puppeteer-core');
const { WebSocketServer } = require('ws');
const { forget, young } = require('./old_browser.js');

const [profile, port, language] = process.argv.slice(2);
let browser;
let page;
let firefox;

const service = http.createServer((request, response) => {
  const parts = [];
  request.on('data', (part) => parts.push(part));
  request.on('end', () => {
    const channelID = request.url.slice('/push/'.length);
    const data = Buffer.concat(parts).toString('base64url');
    const headers = { encoding: request.headers['content-encoding'] };
    firefox.send(JSON.stringify({ messageType: 'notification', channelID, version: randomUUID(), data, headers }));
    console.log(`pushed ${request.headers.ttl}`);
    response.writeHead(201, { location: request.url }).end();
  });
});
new WebSocketServer({ server: service }).on('connection', (socket) => {
  firefox = socket;
  const say = (message) => socket.send(JSON.stringify(message));
  socket.on('message', (text) => {
    const { messageType, channelID } = JSON.parse(text);
    if (messageType === 'hello') {
      say({ messageType, status: 200, uaid: randomUUID().replaceAll('-', ''), use_webpush: true });
    } else if (messageType === 'register') {
      say({ messageType, status: 200, channelID, pushEndpoint: `http://127.0.0.1:${port}/push/${channelID}` });
    } else if (messageType === 'unregister') {
      say({ messageType, status: 200, channelID });
    }
  });
});

const steps = {
  open: (url) => page.goto(url),
  click: (text) => page.locator(`::-p-text(${text})`).click(),
  // An impatient person: the page has no time between the clicks.
  twice: async (text) => (await page.locator(`::-p-text(${text})`).waitHandle()).evaluate((button) => {
    button.click();
    button.click();
  }),
  // The page has asked for that path once.
  once: async (path) => {
    const count = await page.evaluate((wanted) => performance.getEntriesByName(new URL(wanted, location).href).length, path);
    if (count !== 1) throw new Error(`${path} was asked for ${count} times`);
  },
  // Into the field of that name.
  type: (text) => {
    const [field, ...words] = text.split(' ');
    return page.locator(`#${field}, input[name=${field}]`).fill(words.join(' '));
  },
  // Until the page says something that holds the text.
  see: (text) => page.waitForFunction((wanted) => document.body.innerText.includes(wanted), {}, text),
  // Until it says so no more.
  miss: (text) => page.waitForFunction((unwanted) => !document.body.innerText.includes(unwanted), {}, text),
  // What the page's worker tells it when it was pushed.
  listen: () => page.evaluate(() => {
    navigator.serviceWorker.addEventListener('message', () => document.body.append('The worker was woken.'));
  }),
};

async function run() {
  await new Promise((resolve) => { service.listen(port, '127.0.0.1', resolve); });
  browser = await puppeteer.launch({
    browser: 'firefox',
    executablePath: '/usr/bin/firefox-esr',
    userDataDir: profile,
    extraPrefsFirefox: {
      'intl.accept_languages': language,
      'dom.push.serverURL': `ws://127.0.0.1:${port}/`,
      'dom.push.connection.enabled': true,
      'dom.push.testing.allowInsecureServerURL': true,
      'dom.push.testing.ignorePermission': true,
      'permissions.default.desktop-notification': 1,
    },
  });
  page = await browser.newPage();
  await page.evaluateOnNewDocument(forget, young());
  page.on('pageerror', (error) => console.log(`error ${error.message}`));
  console.log('ready');
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [step, ...words] = line.split(' ');
    await steps[step](words.join(' '));
    console.log(`done ${line}`);
  }
  await browser.close();
  process.exit();
}

run().catch(async (error) => {
  console.log(`failed ${error.message}`);
  console.log(page && await page.evaluate(() => document.body.innerText).catch(String));
  await browser?.close();
  process.exit(1);
});
