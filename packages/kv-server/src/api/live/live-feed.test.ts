import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import type { NodeReport } from '../../health/node-report.ts';
import { LiveFeed, type LiveLine } from './live-feed.ts';

const lookOf = (boot: number, numbers: readonly number[]): NodeReport =>
  ({ boot, events: numbers.map((number) => ({ number })), messages: [] }) as unknown as NodeReport;

const linesIn = (text = ''): LiveLine[] =>
  text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as LiveLine]));

/** Lets promises settle. */
const respond = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the live feed', () => {
  it('sends each polling round in one write, and does not wait for a slow node', async () => {
    const clock = new VirtualClock();
    const asked: number[] = [];
    let answer = (): void => undefined;
    const feed = new LiveFeed({
      clock,
      isOver: () => false,
      probes: () => [
        {
          node: 'quick',
          look: (since) => {
            asked.push(since);
            return Promise.resolve(lookOf(asked.length < 3 ? 1 : 2, [since + 1]));
          },
        },
        { node: 'slow', look: () => new Promise((resolve) => (answer = () => resolve(lookOf(1, [])))) },
      ],
    });
    const pieces: string[][] = [];
    const send = (text: string): void => void pieces.push(linesIn(text).map(({ kind }) => kind));
    const leave = feed.join({ send, end: () => undefined });
    for (let round = 0; round < 4; round++) {
      clock.advance(round === 0 ? 0 : 250);
      await respond();
      if (round === 1) answer();
      await respond();
    }
    expect(pieces).toEqual([
      [],
      ['node', 'events', 'tick'],
      ['node', 'events', 'node', 'tick'],
      ['node', 'tick'],
    ]);
    // The third poll found a new process, which numbers its events from 1.
    expect(asked).toEqual([0, 1, 2, 0]);
    leave();
    clock.advance(1_000);
    expect(asked).toHaveLength(4);
  });

  it('reports a node as silent while its poll hangs', () => {
    const clock = new VirtualClock();
    const probes = [{ node: 'hung', look: () => new Promise<NodeReport>(() => undefined) }];
    const feed = new LiveFeed({ clock, isOver: () => false, probes: () => probes });
    const kinds: string[] = [];
    feed.join({ send: (text) => kinds.push(...linesIn(text).map(({ kind }) => kind)), end: () => undefined });
    clock.advance(1_250);
    expect(kinds).toEqual(['tick', 'tick', 'tick', 'tick', 'silent', 'tick']);
  });

  it('sends past elections to viewers that join later', async () => {
    const clock = new VirtualClock();
    const messages = [{ type: 'heartbeat-request' }, { type: 'vote-request' }].map((message, at) => ({
      ...message,
      number: at + 1,
    }));
    const feed = new LiveFeed({
      clock,
      isOver: () => false,
      probes: () => [
        { node: 'n1', look: () => Promise.resolve({ ...lookOf(1, []), messages } as unknown as NodeReport) },
      ],
    });
    feed.join({ send: () => undefined, end: () => undefined });
    clock.advance(0);
    await respond();
    const told: string[] = [];
    feed.join({ send: (text) => told.push(text), end: () => undefined });
    const [vote, ...lastRound] = linesIn(told[0]);
    expect(vote).toEqual({ kind: 'messages', node: 'n1', messages: [messages[1]] });
    expect(lastRound.map(({ kind }) => kind)).toEqual(['node', 'messages', 'tick']);
  });

  it('sends the prepared round to a new viewer at once, if that round is recent', async () => {
    const clock = new VirtualClock();
    let looks = 0;
    const look = (): Promise<NodeReport> => Promise.resolve(lookOf(++looks, []));
    const feed = new LiveFeed({ clock, isOver: () => false, probes: () => [{ node: 'n1', look }] });
    const told: string[] = [];
    for (const laterMs of [100, 1_000]) {
      feed.prepare();
      await respond();
      clock.advance(laterMs);
      feed.join({ send: (text) => told.push(text), end: () => undefined })();
      // No viewer is left, so polling stops.
      clock.advance(250);
    }
    expect(told.map((text) => linesIn(text).map(({ kind }) => kind))).toEqual([['node', 'tick'], []]);
    expect(looks).toBe(2);
  });
});
