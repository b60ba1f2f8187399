import { describe, expect, it } from 'vitest';
import type { ExperimentRecord } from '../../verdict/results.ts';
import type { FaultWindow } from '../data.ts';
import { absencesOf, everyNode } from './presence.ts';

const experiment = { nodes: ['n1', 'n2'], laterNodes: ['n3'] } as unknown as ExperimentRecord;
const fault = (
  kind: string,
  nodes: string[],
  from: number,
  to: number | null,
  measured = {},
): FaultWindow => ({ id: 'f', kind, nodes, description: '', status: 'installed', measured, from, to });

const absent = (node: string, ...faults: FaultWindow[]): number[][] =>
  absencesOf(node, experiment, faults, 100).map(({ from, to }) => [from, to]);

describe('absencesOf', () => {
  it('returns the periods in which the named node was not a member', () => {
    expect(everyNode(experiment)).toEqual(['n1', 'n2', 'n3']);
    expect(absent('n1', fault('kill', ['n1'], 10, 20), fault('member-empty', ['n1'], 30, 40))).toEqual([]);
    expect(absent('n1', fault('member-remove', ['n1'], 10, 20))).toEqual([[10, 20]]);
    expect(absent('n1', fault('member-remove', ['n1'], 10, null))).toEqual([[10, 100]]);
    const replaced = fault('member-replace', ['n1', 'n3'], 10, 20);
    expect(absent('n1', replaced)).toEqual([[10, 100]]);
    expect(absent('n3', replaced)).toEqual([[0, 10]]);
    expect(absent('n3', fault('member-add', ['n3'], 10, 20, { stays: true }))).toEqual([[0, 10]]);
    const guest = fault('member-add', ['n3'], 10, 20, { stays: false });
    expect(absent('n3', guest, fault('member-add', ['n3'], 50, 60, { stays: true }))).toEqual([
      [0, 10],
      [20, 50],
    ]);
  });
});
