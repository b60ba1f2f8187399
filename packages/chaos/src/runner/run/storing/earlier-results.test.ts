import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { analyzeRun } from '../../../seaworthy/system/analyze-run.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Verdict } from '../../verdict/results.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { clientOf, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

function judging(verdict: Verdict): WorkloadDefinition {
  return { name: 'tickets', done: 'acknowledged', generator: { f: 'take' }, checker: () => ({ verdict }) };
}

it('analyze keeps the earlier results and report when the verdict changes', async () => {
  const { folder } = await runInMemory({
    workload: judging('invalid'),
    client: clientOf(() => ({ type: 'ok' })),
  });
  const read = (name: string): Promise<string> => readFile(join(folder.path, name), 'utf8');
  const changesAt = async (verdict: Verdict): Promise<string[]> => {
    const { results } = await analyzeRun(folder, { workload: judging(verdict) });
    expect(JSON.parse(await read('results.json'))).toMatchObject({ verdict, remarks: results.remarks });
    return (results.remarks ?? []).filter((remark) => remark.startsWith('The verdict has changed'));
  };
  expect(await changesAt('invalid')).toEqual([]);
  const first = [await read('results.json'), await read('index.html')];

  const wasInvalid: unknown = expect.stringMatching(/INVALID at first.*results-1\.json.*index-1\.html/);
  expect(await changesAt('valid')).toEqual([wasInvalid]);
  expect(await changesAt('valid')).toEqual([wasInvalid]);
  expect(await read('index.html')).toContain('INVALID at first');
  expect(await changesAt('unknown')).toEqual([wasInvalid, expect.stringMatching(/ VALID .*results-2\.json/)]);

  expect([await read('results-1.json'), await read('index-1.html')]).toEqual(first);
  expect((await readdir(folder.path)).filter((name) => name.startsWith('results'))).toHaveLength(3);
});
