import assert from 'node:assert/strict';
import { resolve } from 'node:path';

import { nemesis, type ChaosTest } from '@seaworthy/chaos/runner';

/**
 * For a correct program that fails on the runner's disk. The runner must ask for `except` instead of blaming the program,
 * and the test must be VALID with that line. A machine that cannot make such disks gives VALID at once.
 */
export async function verifyWithoutDisk(test: ChaosTest): Promise<void> {
  const store = resolve('store');
  const { results } = await test.run({ store });
  if (results.verdict === 'valid') return;
  assert.equal(results.verdict, 'unknown', results.reasons.join('\n'));
  assert.match(results.reasons.join('\n'), /except: \['disk'\]/);
  await test.with({ nemesis: nemesis({ except: ['disk'] }) }).verify({ store });
}
