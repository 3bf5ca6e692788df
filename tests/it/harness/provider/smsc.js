// A short message service centre for SMPP 3.4. It prints each text that it takes as a line of JSON, and reports that it was
// delivered, or that it was not if the number ends with 98; numbers that end with 99 are refused. A line of standard input, a number and a
// text, is what a telephone sends; it waits for a session if there is none. With a certificate and its key it speaks TLS.
const { readFileSync } = require('fs');
const smpp = require('smpp');

let taken = 0;
let sessions = [];
let waiting = [];

function deliver(line) {
  const [from, ...words] = line.split(' ');
  sessions[0].deliver_sm({ source_addr: from, destination_addr: 'Example', short_message: words.join(' ') });
}

const [cert, key] = process.argv.slice(2).map((file) => readFileSync(file));
const server = smpp.createServer({ cert, key }, (session) => {
  const leave = () => { sessions = sessions.filter((one) => one !== session); };
  session.on('error', leave);
  session.on('close', leave);
  session.on('pdu', (pdu) => {
    if (pdu.command.startsWith('bind_') && !pdu.command.endsWith('_resp')) {
      const isKnown = pdu.system_id === 'mfa' && pdu.password === 'secret';
      session.send(pdu.response({ command_status: isKnown ? smpp.ESME_ROK : smpp.ESME_RINVPASWD }));
      if (isKnown) {
        sessions.push(session);
        waiting.splice(0).forEach(deliver);
      }
    } else if (pdu.command === 'submit_sm') {
      const from = pdu.source_addr;
      const to = pdu.destination_addr;
      if (to.endsWith('99')) {
        session.send(pdu.response({ command_status: smpp.ESME_RINVDSTADR }));
        return;
      }
      taken += 1;
      sessions = [session, ...sessions.filter((one) => one !== session)];
      session.send(pdu.response({ message_id: String(taken) }));
      const { message: text, udh: [header] = [] } = pdu.short_message;
      console.log(JSON.stringify({ number: taken, from, to, coding: pdu.data_coding, header: header && [...header], text }));
      const report = (kind, status) => session.deliver_sm({
        source_addr: to,
        destination_addr: from,
        esm_class: kind,
        short_message: `id:${taken} sub:001 dlvrd:001 submit date:2601010000 done date:2601010000 ${status} text:`,
      });
      // The telephone is off at first, which is told to who has asked for that as well.
      if (pdu.registered_delivery & 0x10) {
        report(0x20, 'stat:ENROUTE err:000');
      }
      report(4, to.endsWith('98') ? 'stat:UNDELIV err:001' : 'stat:DELIVRD err:000');
    } else if (pdu.command === 'enquire_link' || pdu.command === 'unbind') {
      session.send(pdu.response());
    }
  });
});
require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  (sessions.length > 0 ? deliver : (one) => waiting.push(one))(line);
});
server.listen(0, '127.0.0.1', () => console.log(`listens on ${server.address().port}`));
