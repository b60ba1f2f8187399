#!/usr/bin/env node
// This comes first, and the file uses only old syntax, because an older Node.js may fail to load the program.
if (parseInt(process.versions.node) < 26 || /^26\.[0-8]\./.test(process.versions.node)) {
  process.stderr.write(`seaworthy-server needs Node.js 26.9 or later, but this is ${process.version}\n`);
  process.exit(64);
}

// tsc alone makes no bundle.
const launcher = `${__dirname}/../dist/command/launch.cjs`;
if (require('node:fs').existsSync(launcher)) require(launcher);
else void import('../dist/cli.js');
