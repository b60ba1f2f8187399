'use strict';
/* global __filename */
// For loaders that cannot `require` an ES module, such as Jest's. The runner is loaded outside their sandbox, since it needs
// the real process to clean up at its exit, and real timers.
const real = require('node:vm').runInThisContext('process');

const runner = real.getBuiltinModule('node:module').createRequire(__filename)('../../dist/runner/index.js');

module.exports = {
  ...runner,
  startSystem(...args) {
    // Jest gives each test file a copy of the variables, and a compose file may use those that the test has set.
    Object.assign(real.env, process.env);
    return runner.startSystem(...args);
  },
};
