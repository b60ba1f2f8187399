import { effect } from '@preact/signals';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { LiveLine } from '../api/live/live-feed.ts';
import { follow, shown } from './state.ts';

const FEED: readonly LiveLine[] = [
  { kind: 'silent', node: 'n1', at: 1, why: 'refused' },
  ...[250, 500, 750].map((at): LiveLine => ({ kind: 'tick', at, nodes: ['n1'] })),
];

it('the page renders a backlog of ticks only once, at the next animation frame', async () => {
  const frames: (() => void)[] = [];
  const rendered: number[] = [];
  onTestFinished(effect(() => void rendered.push(shown.value.at)));
  onTestFinished(() => void vi.unstubAllGlobals());
  // Without a WebSocket, the page reads the feed from an HTTP response.
  const body = FEED.map((line) => `${JSON.stringify(line)}\n`).join('');
  vi.stubGlobal('fetch', () => Promise.resolve(new Response(body)));
  vi.stubGlobal('document', { hidden: false });

  // At the end of the feed, the page sets a timer to connect again.
  await new Promise((setTimeout) => {
    vi.stubGlobal('window', {
      setTimeout,
      setInterval: () => 0,
      requestAnimationFrame: (run: () => void) => frames.push(run),
    });
    void follow();
  });
  for (const run of frames) run();

  expect(rendered).toEqual([0, 750]);
});
