#!/usr/bin/env node
// This comes first, and the file uses only old syntax, because an older Node.js may fail to load the program.
if (parseInt(process.versions.node) < 26 || /^26\.[0-8]\./.test(process.versions.node)) {
  process.stderr.write(`seaworthy-chaos needs Node.js 26.9 or later, but this is ${process.version}\n`);
  process.exit(254);
}

void import('../dist/cli.js');
