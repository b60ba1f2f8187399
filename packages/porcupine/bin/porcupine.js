#!/usr/bin/env node
// tsc alone makes no bundle.
const launcher = `${__dirname}/../dist/command/launch.cjs`;
if (require('node:fs').existsSync(launcher)) require(launcher);
else void import('../dist/cli.js');
