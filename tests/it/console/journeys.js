// A day in the console. ../portal/travel.js says how to run it.
const { travel } = require('../portal/travel.js');

travel({ ...require('./help.js'), ...require('./administration.js') });
