import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { Recorder } from '../../history/recorder.ts';
import { RunView } from '../../view/run-view.ts';
import { Progress, type Output } from './progress.ts';

useVirtualTime();

function setUp(isTerminal = false) {
  let now = 0n;
  const written: string[] = [];
  const output: Output = { isTerminal, columns: 40, write: (text) => written.push(text) };
  const recorder = new Recorder({ write: () => undefined, end: () => Promise.resolve() }, () => now);
  const leader = { node: 'n2', term: 3 };
  const view = new RunView();
  recorder.subscribe((event) => view.observe(event));
  const progress = new Progress({ output, recorder, view, leader: () => leader, timeLimitSeconds: 60 });
  return { progress, recorder, written, advance: (seconds: number) => (now += BigInt(seconds * 1e9)) };
}

describe('Progress', () => {
  it('prints a crash with its error at once, unless the system is still starting', () => {
    const { progress, recorder, written, advance } = setUp();
    const crash = { kind: 'crash', node: 'n1', description: 'n1 exited', log: ['panic: no log'] } as const;
    recorder.note(crash);
    progress.phase('main');
    advance(7);
    recorder.note(crash);
    expect(written).toEqual(['Crash: n1 exited, 7.0 s into the run.\n  | panic: no log\n']);
  });

  it('shows time, operations, rate, leader and faults', () => {
    const { progress, recorder, advance } = setUp();
    expect(progress.line()).toContain('set-up');
    progress.phase('main');
    advance(2);
    for (const type of ['ok', 'ok', 'fail', 'info'] as const) {
      recorder.invoke(0, { f: 'get', key: 'k', value: null });
      recorder.complete(0, { type });
    }
    const fault = {
      id: 'f1',
      kind: 'kill',
      nodes: ['n1'],
      description: 'n1 killed',
      status: 'indeterminate',
    } as const;
    recorder.startFault(fault);
    recorder.startFault({ ...fault, id: 'f2', description: 'no tools', status: 'skipped' });
    expect(progress.line().trim()).toBe(
      '2/60 s | ok 2, fail 1, info 1 | 2/s | leader n2, term 3 | n1 killed',
    );
    recorder.stopFault(fault);
    advance(2);
    expect(progress.line()).toContain('| 0/s | leader n2, term 3 | no fault');
  });

  it('assumes in its time estimate that restarting all nodes takes as long as the set-up', () => {
    const { progress, recorder, advance } = setUp();
    progress.lacksGaps = true;
    progress.plan = ['latency', ...Array<string>(20).fill('kill-all')].map((kind, at) => ({
      id: `f${at}`,
      startMs: 1000 * at,
      stopMs: 1000 * at + 300,
      action: { kind },
    }));
    advance(8);
    progress.phase('main');
    recorder.startFault({ id: 'f0', kind: 'latency', nodes: [], description: '', status: 'indeterminate' });
    expect(progress.line()).toMatch(/about 1[78]\d s left/);
  });

  it('prints a line for each fault of a plan, with its position and the time left', async () => {
    const { progress, recorder, written, advance } = setUp();
    const action = { kind: 'kill' };
    progress.plan = [0, 30_000, 60_000].map((startMs, at) => ({
      id: `f${at}`,
      startMs,
      stopMs: startMs + 5000,
      action,
    }));
    progress.phase('main');
    advance(40);
    recorder.startFault({
      id: 'f1',
      kind: 'kill',
      nodes: ['n1'],
      description: 'n1 killed',
      status: 'indeterminate',
    });
    await Promise.resolve();
    expect(written).toEqual([expect.stringMatching(/^fault 2 of 3, about 45 s left \|.*n1 killed\n$/)]);
    recorder.startFault({
      id: 'f2.2',
      kind: 'kill',
      nodes: [],
      description: 'again',
      status: 'indeterminate',
    });
    expect(progress.line()).toMatch(/^fault 4, after the 3 planned \|/);
  });

  it('shows a long wait with its deadline, and no estimate that has run out', async () => {
    const { progress, recorder, advance } = setUp();
    progress.plan = [{ id: 'f0', startMs: 0, stopMs: 5000, action: { kind: 'kill' } }];
    progress.phase('main');
    recorder.startFault({ id: 'f0', kind: 'kill', nodes: [], description: '', status: 'indeterminate' });
    let end = (): void => undefined;
    const waiting = progress.during('a write', 90_000, new Promise<void>((resolve) => (end = resolve)));
    advance(1);
    expect(progress.line()).toMatch(/^fault 1 of 1, about 59 s left \|/);
    advance(69);
    expect(progress.line()).toMatch(/^fault 1 of 1, waiting for a write \(70 of at most 90 s\) \|/);
    end();
    await waiting;
    expect(progress.line()).toMatch(/^fault 1 of 1, 10 s longer than expected \|/);
  });

  it('shows the standard name of a stored phase', () => {
    const { progress } = setUp();
    progress.phase('last look');
    expect(progress.line()).toMatch(/^convergence \|/);
  });

  it('redraws a single status line on a terminal without erasing printed lines', async () => {
    const { progress, written } = setUp(true);
    progress.start();
    await untilInVirtualTime('a progress line', () => written.length > 0);
    expect(written[0]?.startsWith('\r\x1b[K')).toBe(true);
    expect(written[0]?.length).toBeLessThanOrEqual(40 + 4);
    progress.print('up');
    expect(written.slice(-2)).toEqual(['\r\x1b[K', 'up\n']);
    progress.stop();
  });
});
