import { execFileSync } from 'node:child_process';

import { expect, it } from 'vitest';

it('the CommonJS versions load where an ES module cannot be required, as in Jest', () => {
  const program = `typeof require('@seaworthy/client').connect + typeof require('@seaworthy/kv-server/testing').startTestCluster`;
  const output = execFileSync(process.execPath, ['--no-experimental-require-module', '-p', program], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  });
  expect(output.trim()).toBe('functionfunction');
});
