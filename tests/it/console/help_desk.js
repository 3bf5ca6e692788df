// The part of a day in the console that a help desk has. ../portal/travel.js says how to run it.
require('../portal/travel.js').travel(require('./help.js'));
