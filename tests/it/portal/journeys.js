// What people do in the portal, from the first sign-in to a reported fraud, while a node dies. travel.js says how to run it.
const { kind, travel } = require('./travel.js');

const journeys = { ...require('./methods.js'), ...require('./account.js') };
if (kind === 'plain') delete journeys.passkey;
delete journeys[kind === 'remote' ? 'a phone without a connection' : 'a search of the host'];
travel(journeys);
