import { describe, expect, it } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import type { FaultWindow } from '../data.ts';
import { stopsOf } from '../stops.ts';
import { clockLines } from './clock-lines.ts';

const sample = (node: string, time: number, monotonicOffsetMs: number) => ({
  node,
  time,
  wallOffsetMs: 1,
  monotonicOffsetMs,
});
const kill: FaultWindow = {
  id: 'f1',
  kind: 'kill',
  nodes: ['n1'],
  description: '',
  status: 'installed',
  from: 25,
  to: 30,
};

describe('clockLines', () => {
  it('measures a monotonic clock from its first reading after each start of the node', () => {
    const samples = [
      sample('n1', 10, -1500),
      sample('n1', 20, -1400),
      sample('n1', 40, -58_000),
      sample('n1', 50, -58_002),
    ];
    const [line] = clockLines(['n1'], samples, [kill]);
    expect(
      line!.incarnations.map((incarnation) => incarnation.map((each) => each.monotonicOffsetMs)),
    ).toEqual([
      [0, 100],
      [0, -2],
    ]);
    expect(line!.incarnations.flat().every((each) => each.wallOffsetMs === 1)).toBe(true);
  });

  it('does not show a crash or a restart within a sequence as a clock offset', () => {
    const note = (time: number, value: object) =>
      ({ process: 'nemesis', f: 'note', time, value }) as HistoryEvent;
    const stops = stopsOf([
      note(15, { kind: 'topology', topology: { stopped: ['n1'] } }),
      note(25, { kind: 'topology', topology: { stopped: [] } }),
      note(45, { kind: 'crash', node: 'n1', at: 35 }),
    ]);
    const samples = [
      sample('n1', 10, -100),
      sample('n1', 20, -100),
      sample('n1', 30, -9000),
      sample('n1', 40, -20_000),
    ];
    const [line] = clockLines(['n1'], samples, [{ ...kill, effects: ['restarts'], from: 0, to: 50 }], stops);
    expect(line!.incarnations.flat().map((each) => each.monotonicOffsetMs)).toEqual([0, 0, 0, 0]);
  });

  it("does not split a node's line when a different node is killed", () => {
    const samples = [sample('n2', 10, 5), sample('n2', 40, 6)];
    expect(clockLines(['n1', 'n2'], samples, [kill]).map((line) => line.incarnations.length)).toEqual([0, 1]);
  });
});
