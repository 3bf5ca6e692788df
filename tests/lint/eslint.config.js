// ESLint's recommended rules, for the step `lint` of tests/run.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  // ESLint skips a file without an extension unless a pattern names it.
  { files: ['**/!(*.*)'] },
  { files: ['src/**'], languageOptions: { globals: { ...globals.browser, ...globals.serviceworker } } },
  { ignores: ['src/**'], languageOptions: { globals: globals.node } },
  // Tests run in Node.js, and hand functions to a browser.
  { files: ['tests/**'], languageOptions: { globals: globals.browser } },
];
