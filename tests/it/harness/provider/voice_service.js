// Calls and texts by HTTP, as Twilio has them, signed by its own library. A line of standard input says how the next call is taken: what
// is pressed after each thing that is said, `silence` for nothing, or `busy`; or where the answer to the next text is sent. What is
// pressed behind the end of one input belongs to the next.
const { createServer } = require('http');
const { getExpectedTwilioSignature } = require('twilio');

const manners = [];
require('readline').createInterface({ input: process.stdin }).on('line', (line) => manners.push(line));

// It leaves the port out of what it signs when it asks what to say.
async function tell(url, fields) {
  const signed = fields.CallStatus ? url : url.replace(/:\d+\//, '/');
  const headers = { 'x-twilio-signature': getExpectedTwilioSignature('secret', signed, fields) };
  const answered = await fetch(url, { method: 'POST', headers, body: new URLSearchParams(fields) });
  const text = await answered.text();
  console.log(JSON.stringify({ status: answered.status, text }));
  return text;
}

async function call({ Url, StatusCallback, To, From, SendDigits }) {
  console.log(`${From} calls ${To}${SendDigits ? `, then ${SendDigits}` : ''}`);
  const about = { CallSid: 'CA0123', To, From };
  const manner = manners.shift();
  if (manner === 'busy') {
    await tell(StatusCallback, { ...about, CallStatus: 'busy' });
    return;
  }
  const presses = manner.split(' ').map((keys) => keys.replace('silence', ''));
  let pressed = '';
  let said = await tell(Url, about);
  for (;;) {
    for (const [, url] of said.matchAll(/<Play>([^<]+)</g)) {
      const played = await fetch(url);
      const bytes = (await played.arrayBuffer()).byteLength;
      console.log(`played ${bytes} bytes of ${played.headers.get('content-type')}`);
    }
    const gather = said.match(/<Gather ([^>]*)action="([^"]+)"/);
    if (!gather) {
      break;
    }
    const [, until] = gather[1].match(/finishOnKey="(#?)"/);
    const [, most] = gather[1].match(/numDigits="(\d+)"/) ?? [];
    const isOver = () => (until ? pressed.includes(until) : pressed.length >= Number(most));
    if (!isOver()) {
      pressed += presses.shift() ?? '';
    }
    const digits = until ? pressed.split(until)[0] : pressed.slice(0, Number(most));
    pressed = pressed.slice(digits.length + until.length);
    const [, next] = said.match(/<Redirect>([^<]+)</);
    said = digits === ''
      ? await tell(next, { ...about, Digits: '', msg: 'Gather End' })
      : await tell(gather[2], { ...about, Digits: digits });
  }
  await tell(StatusCallback, { ...about, CallStatus: 'completed' });
}

/** Texts the passcode back. A notice has none. */
async function answer({ To, From, Body }) {
  const passcode = Body.match(/\b\d{6}\b/);
  if (!passcode) {
    return;
  }
  const texted = { From: To, To: From, Body: `OK ${passcode}`, SmsStatus: 'received' };
  await tell(manners.shift(), texted);
}

const server = createServer(async (request, response) => {
  const isKnown = request.headers.authorization === `Basic ${Buffer.from('mfa:secret').toString('base64')}`;
  let body = '';
  for await (const part of request) {
    body += part;
  }
  const act = { '/mfa/Calls.json': call, '/mfa/Messages.json': answer }[request.url];
  response.writeHead(isKnown && act ? 201 : 401).end('{}');
  if (isKnown) {
    act(Object.fromEntries(new URLSearchParams(body)));
  }
});
server.listen(0, '127.0.0.1', () => console.log(`listens on ${server.address().port}`));
