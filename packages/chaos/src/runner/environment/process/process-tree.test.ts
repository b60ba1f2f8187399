import { TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { parsePs } from './process-table.ts';
import { ProcessTree } from './process-tree.ts';

it.skipIf(process.platform === 'win32')(
  'an unrelated process that reuses a pid from the process tree is not signalled',
  async () => {
    const outsider = new TestProcess('sleep', ['600'], { detached: true, stdio: 'ignore' });
    onTestFinished(() => void outsider.child.kill('SIGKILL'));
    const { members } = ProcessTree.of(outsider.child.pid as number).record;
    expect(members).toHaveLength(1);
    const earlier = members.map(({ pid, started }) => ({ pid, started: started - 1 }));
    expect(new ProcessTree({ since: 0, members: earlier }).killNow()).toBe(false);
    expect([await outsider.stop('SIGTERM'), outsider.child.signalCode]).toEqual([null, 'SIGTERM']);
  },
);

it('processes are read from ps where there is no /proc', () => {
  const output = [
    '  501     1   501 Ss   Sat Dec  5 06:39:00 2026    ',
    '  502   501   501 T+   Sat Dec 26 06:39:01 2026',
    '  503   501   501 Z    Sat Dec 26 06:39:02 2026',
  ].join('\n');
  expect(parsePs(output)).toEqual([
    { pid: 501, parent: 1, session: 501, state: 'S', started: Date.UTC(2026, 11, 5, 6, 39, 0) },
    { pid: 502, parent: 501, session: 501, state: 'T', started: Date.UTC(2026, 11, 26, 6, 39, 1) },
  ]);
});
