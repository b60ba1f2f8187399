import assert from 'node:assert/strict';
import { resolve } from 'node:path';

import { nemesis, type ChaosTest } from '@seaworthy/chaos/runner';

/**
 * For a correct program that fails with the runner's disk or clock. The runner must ask for `except` instead of blaming the program,
 * and the test must be VALID with that line. A machine that lacks this aid gives VALID at once.
 */
export async function verifyWithout(aid: 'disk' | 'clock', test: ChaosTest): Promise<void> {
  const store = resolve('store');
  const { results } = await test.run({ store });
  if (results.verdict === 'valid') return;
  assert.equal(results.verdict, 'unknown', results.reasons.join('\n'));
  assert.match(results.reasons.join('\n'), new RegExp(`except: \\['${aid}'\\]`));
  await test.with({ nemesis: nemesis({ except: [aid] }) }).verify({ store });
}
