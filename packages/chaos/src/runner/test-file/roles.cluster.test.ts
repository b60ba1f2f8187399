import { describe, expect, it } from 'vitest';

import { hasNamespaces } from '../environment/testing/has-namespaces.test.support.ts';
import { runShop, shop } from '../environment/testing/shop.test.support.ts';

describe('a system with roles', () => {
  it.runIf(hasNamespaces())('directs its clients and its faults to different roles', async () => {
    const { results, history } = await runShop({
      faultRoles: ['db'],
      nemesis: ['partition-one', 'kill:app'],
      interval: 2,
      timeLimit: 11,
    });
    expect(results.verdict).toBe('valid');
    expect(results.faults.windows.map(({ kind, nodes }) => `${kind} ${nodes.join()}`).sort()).toEqual([
      'kill:app app1,app2',
      'partition-one db1',
    ]);
    const used = history.flatMap((event) => (event.process === 'nemesis' ? [] : event.node));
    expect(new Set(used)).toEqual(new Set(['app1', 'app2']));
  });

  it('gives no verdict if system.form() fails', async () => {
    const system = shop('use');
    system.form = ([db]) => db?.run(['sh', '-c', 'echo no quorum >&2; exit 3']);
    await expect(runShop({ system, env: 'proxies' })).rejects.toMatchObject({
      code: 'environment_failed',
      message: 'system.form() failed: on db1, sh: no quorum',
    });
  });

  it('stops its nodes if system.form() hangs', async () => {
    let url = '';
    const system = shop('use');
    system.form = ([db]) => new Promise(() => (url = db?.url ?? ''));
    await expect(runShop({ system, startTimeoutMs: 8000 })).rejects.toMatchObject({ code: 'no_answer' });
    await expect(fetch(url)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });
  });
});
