import { describe, expect, it } from 'vitest';

import type { LiveLine, State } from '../api/live/live-feed.ts';
import { headlineOf } from './headline.ts';
import { Recording } from './recording.ts';

const VOTERS = ['n1', 'n2', 'n3'];

function lineOf(node: string, at: number, leader: string | null, term = 1): LiveLine {
  const role = node === leader ? 'leader' : 'follower';
  const status = { node, role, term, leader, voters: VOTERS, peers: [], last: 5, commit: 5 };
  const look = { status, learners: [], conditions: [] } as unknown as State;
  return { kind: 'node', node, at, look };
}

const silent = (node: string, at: number): LiveLine => ({ kind: 'silent', node, at, why: 'no answer' });
const tick = (at: number): LiveLine => ({ kind: 'tick', at, nodes: VOTERS });

describe('a recording', () => {
  it('summarizes in a sentence the state of the cluster at any moment', () => {
    const recording = new Recording();
    const add = (...lines: readonly LiveLine[]): void => lines.forEach((line) => recording.add(line));
    add(...VOTERS.map((node) => lineOf(node, 1_000, 'n1')), tick(1_000));
    add(silent('n3', 2_000), tick(2_000));
    add(silent('n3', 4_000), tick(4_000));
    add(silent('n2', 5_000), tick(7_000));
    const formatted = [1_500, 2_500, 4_500, 8_000].map((moment) => {
      const frame = recording.frameAt(moment);
      return frame === null ? '' : headlineOf(frame);
    });
    expect(formatted).toEqual([
      'n1 leads term 1. All 3 nodes up; 1 more may fail.',
      // A node counts as down only after a while without a response.
      'n1 leads term 1. All 3 nodes up; 1 more may fail.',
      'n1 leads term 1. 2 of 3 nodes up; no other may fail.',
      '1 of 3 nodes up. No majority, so writes and linearizable reads wait: start 1 more node.',
    ]);
  });

  it('does not mistake a partitioned node for the leader', () => {
    const recording = new Recording();
    for (const line of [
      lineOf('n1', 1, 'n1', 1),
      lineOf('n2', 1, 'n2', 2),
      lineOf('n3', 1, 'n2', 2),
      tick(1),
    ])
      recording.add(line);
    expect(headlineOf(recording.frameAt(1) as never)).toMatch(/^n2 leads term 2/);
  });

  it("reports the leader's term, and not the later term of a candidate", () => {
    const recording = new Recording();
    for (const line of [lineOf('n1', 1, 'n1'), lineOf('n2', 1, 'n1'), lineOf('n3', 1, null, 2), tick(1)])
      recording.add(line);
    expect(headlineOf(recording.frameAt(1) as never)).toMatch(/^n1 leads term 1/);
  });

  it('recognizes a node that rejoined with a new id by its name in the chaos run', () => {
    const recording = new Recording();
    const voters = ['n1..a', 'n2..b', 'n3'];
    for (const [node, id] of [
      ['n1', 'n1..a'],
      ['n2', 'n2..b'],
      ['n3', 'n3..c'],
    ] as const) {
      const status = { node: id, role: node === 'n1' ? 'leader' : 'follower', term: 1, voters, peers: [] };
      recording.add({ kind: 'node', node, at: 1, look: { status } as unknown as State });
    }
    recording.add(tick(1));
    // The new n3 is not a voter yet, and the voter that it replaces is gone.
    expect(headlineOf(recording.frameAt(1) as never)).toBe(
      'n1 leads term 1. All 3 nodes up; no other may fail.',
    );
  });

  it('can be rebuilt from its own feed lines', () => {
    const recording = new Recording();
    const role = { type: 'role', role: 'candidate', term: 2, leader: null } as const;
    const vote = { number: 2, at: 1_102, to: 'n1', type: 'vote-request', term: 2, of: 1 } as const;
    for (const line of [
      ...VOTERS.map((node) => lineOf(node, 1_000, 'n1')),
      tick(1_000),
      { kind: 'events', node: 'n2', events: [{ number: 1, at: 1_100, event: role }] },
      { kind: 'messages', node: 'n2', messages: [vote] },
      { kind: 'deed', at: 1_050, text: 'stopped n1' },
      silent('n1', 1_200),
      tick(3_000),
    ] as unknown as readonly LiveLine[])
      recording.add(line);
    const copy = new Recording();
    // After an interruption, the feed repeats some lines.
    for (const line of [...recording.lines(), ...recording.lines()])
      if (line.kind !== 'tick' || line.at > copy.to) copy.add(line);
    expect([...copy.lines()]).toEqual([...recording.lines()]);
    expect(copy.formatted.map(({ text }) => text)).toEqual(['stopped n1', 'starts an election in term 2']);
    expect(copy.messages.between(1_101, 1_102)).toEqual([{ ...vote, from: 'n2' }]);
    // Nodes are sampled only four times a second, but their roles are known to the millisecond.
    const roleAt = (moment: number): unknown => copy.stillAt(moment)?.nodes.get('n2')?.look?.status.role;
    expect([roleAt(1_099), roleAt(1_100)]).toEqual(['follower', 'candidate']);
  });

  it('knows nothing about a gap, even when it is thinned out and saved, and reuses no report from before it', () => {
    const recording = new Recording();
    const add = (...lines: readonly LiveLine[]): void => lines.forEach((line) => recording.add(line));
    add(...VOTERS.map((node) => lineOf(node, 1_000, 'n1')), tick(1_000), tick(1_250));
    add(lineOf('n3', 11_000, null), silent('n1', 11_000), tick(11_000));
    expect(recording.to).toBe(1_250);
    add(silent('n2', 11_250), tick(11_250));
    expect(headlineOf(recording.latest as never)).toMatch(/^1 of 3 nodes up/);
    for (let at = 12_000; at < 7_200_000; at += 1_000) add(tick(at));
    for (const each of [recording, Recording.of([...recording.lines()])])
      expect([999, 1_100, 1_251, 11_249, 11_250, 40_000].map((at) => each.stillAt(at) !== null)).toEqual([
        false,
        true,
        false,
        false,
        true,
        true,
      ]);
  });

  it("follows the present when the server's clock is set back", () => {
    const recording = new Recording();
    for (const line of [lineOf('n1', 1_000, 'n1'), ...[1_000, 2_000, 3_000, 4_000, 1_500].map(tick)])
      recording.add(line);
    expect(recording.frames.map(({ at }) => at)).toEqual([1_000, 1_500]);
  });

  it('keeps the data of a whole day in little memory', () => {
    const recording = new Recording();
    for (let at = 0; at < 86_400_000; at += 1_000) {
      if (at === 0) recording.add(lineOf('n1', at, 'n1'));
      recording.add(tick(at));
    }
    expect(recording.frames.length).toBeLessThan(6_000);
    expect(recording.from).toBeLessThan(120_000);
  });
});
