// The zip file, and its script under PowerShell on Linux. script.ps1 says what stands in for Windows.
//
//   node script.js PROGRAM
const assert = require('assert');
const { spawn } = require('child_process');
const { once } = require('events');
const fs = require('fs');
const path = require('path');
const { ADAPTER, STAND_IN, runSteps } = require('./farm.js');

runSteps({
  async 'the script'(farm) {
    const [compiler, adfs] = ['windows/Microsoft.NET/Framework64/v4.0.30319', 'windows/ADFS'].map((name) => farm.file(name));
    [compiler, adfs].forEach((folder) => fs.mkdirSync(folder, { recursive: true }));
    fs.writeFileSync(path.join(compiler, 'csc.exe'), '#!/bin/sh\nexec mcs -langversion:5 -sdk:4.5 "$@" 2>&1\n', { mode: 0o755 });
    fs.copyFileSync(farm.file(STAND_IN), path.join(adfs, STAND_IN));
    const folder = farm.file('a folder [1]');
    fs.cpSync(ADAPTER, folder, { recursive: true });
    fs.copyFileSync(farm.file('unpacked/watchword.json'), path.join(folder, 'watchword.json'));
    const env = {
      ...process.env,
      windir: farm.file('windows'),
      KEY: farm.key,
      WATCHWORD: farm.company.program,
      WATCHWORD_CONFIG: farm.company.config,
      NO_COLOR: 'yes',
      POWERSHELL_TELEMETRY_OPTOUT: 'yes',
      PATH: `${process.env.PATH}:${path.join(ADAPTER, '../../target/peers/powershell/bin')}`,
    };
    const words = ['-NoProfile', '-NonInteractive', '-File', path.join(__dirname, 'script.ps1'), folder];
    assert.deepStrictEqual(await once(spawn('pwsh', words, { env, stdio: 'inherit' }), 'exit'), [0, null]);
  },

  async 'the zip file has the sources, the nodes and no key'(farm) {
    const sources = fs.readdirSync(path.join(ADAPTER, 'src')).map((name) => `src/${name}`);
    for (const name of ['README.txt', 'WatchwordAdfs.ps1', ...sources]) {
      assert.ok(fs.readFileSync(farm.file(`unpacked/${name}`)).equals(fs.readFileSync(path.join(ADAPTER, name))), name);
    }
    const nodes = [...farm.company.said.matchAll(/apps (https:\S+)/g)].map(([, url]) => url);
    assert.deepStrictEqual(farm.configuration.nodes, nodes);
    farm.run('application', 'adapter', 'farm', farm.file('later.zip'));
    assert.ok(!fs.readFileSync(farm.file('later.zip')).includes(farm.key));
  },
});
