import { effect } from '@preact/signals';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { LiveLine } from '../api/live/live-feed.ts';
import { linesOf } from './api.ts';
import { follow, shown } from './state.ts';

vi.mock('./api.ts', () => ({ linesOf: vi.fn() }));

it('renders a backlog of ticks once, at the next frame', async () => {
  const frames: (() => void)[] = [];
  vi.stubGlobal('window', { requestAnimationFrame: (run: () => void) => frames.push(run) });
  vi.stubGlobal('document', { hidden: false });
  onTestFinished(() => void vi.unstubAllGlobals());
  const rendered: number[] = [];
  onTestFinished(effect(() => void rendered.push(shown.value.at)));

  await new Promise<void>((onRead) => {
    vi.mocked(linesOf).mockImplementation(async function* (): AsyncGenerator<LiveLine, void, undefined> {
      yield { kind: 'silent', node: 'n1', at: 1, why: 'refused' };
      for (const at of [250, 500, 750]) yield { kind: 'tick', at, nodes: ['n1'] };
      onRead();
      // The feed stays open.
      await new Promise(() => undefined);
    });
    void follow();
  });
  for (const run of frames) run();

  expect(rendered).toEqual([0, 750]);
});
