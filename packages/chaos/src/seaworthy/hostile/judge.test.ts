import { describe, expect, it } from 'vitest';

import { judgeHostile } from './judge.ts';
import { formatBaseline, formatSummary, formatStep } from './report.ts';
import type { LatencyStats, HostileResults, ServerResult, StepResult } from './results.ts';

const MIB = 1_048_576;
const reign = { term: 1, leader: 'n1' };
const waits = (p99Ms: number, requests = 1_000, others = 0.1): LatencyStats => ({
  waits: { requests, medianMs: 1, p99Ms, longestMs: 2 * p99Ms },
  others,
});
const footprint = (residentMib: number, descriptors = 40, workingMib = 40): ServerResult['after'] => ({
  residentBytes: residentMib * MIB,
  peakBytes: 300 * MIB,
  workingBytes: workingMib * MIB,
  descriptors,
});
const step: StepResult = {
  kinds: [
    {
      name: 'large-puts',
      answer: {
        did: { 'puts of 1 MiB': 1234 },
        cpuMs: 1,
        heard: { done: { count: 1000, longestMs: 950 }, busy: { count: 234, longestMs: 41 } },
      },
    },
  ],
  polite: waits(30),
  troubles: [],
  health: { asked: 20, failed: 2, inARow: 2, why: 'n1: no answer' },
  reign,
};
const server: ServerResult = {
  id: 'n1',
  ended: null,
  ready: true,
  before: footprint(100),
  after: footprint(150),
  log: { errors: [], warnings: { offence: 12 } },
};
const good: HostileResults = {
  seed: 1,
  alone: waits(20),
  reign,
  steps: [step],
  beside: waits(30),
  servers: [server],
  written: 500,
  lost: [],
  equal: true,
  interrupted: false,
};

/** Returns `step` with a single kind of client, which has received the response `what`. */
const heard = (what: string, longestMs: number): StepResult => ({
  ...step,
  kinds: [{ name: 'large-puts', answer: { did: {}, cpuMs: 1, heard: { [what]: { count: 3, longestMs } } } }],
});

describe('the verdict', () => {
  it('passes a run in which the servers stayed within all limits', () => {
    expect(judgeHostile(good)).toEqual([]);
  });

  it.each<[string, Partial<HostileResults>, RegExp]>([
    [
      'an election',
      { steps: [{ ...step, reign: { term: 2, leader: 'n3' } }] },
      /from n1 .* to n3 \(term 2\)/,
    ],
    ['no leader', { steps: [{ ...step, reign: null }] }, /no server knew a leader/],
    ['a slow kind', { steps: [{ ...step, polite: waits(501) }] }, /large-puts: .* 501.0 ms, more than 500.0/],
    ['all of them slow', { beside: waits(251) }, /all kinds: .* 251.0 ms/],
    [
      'a failed request of the baseline client',
      { steps: [{ ...step, troubles: ['gone'] }] },
      /1 requests of the well-behaved client failed: gone/,
    ],
    [
      'failed health checks',
      { steps: [{ ...step, health: { asked: 9, failed: 3, inARow: 3, why: 'n1: no answer' } }] },
      /failed 3 health checks in a row/,
    ],
    ['an internal error', { steps: [heard('internal', 1)] }, /answered with internal 3 times/],
    [
      'a hang',
      { steps: [heard('no answer', 10_000)] },
      /3 requests got no answer, after waiting up to 10000 ms/,
    ],
    [
      'a late refusal',
      { steps: [heard('busy', 11_000)] },
      /3 requests got the answer busy, after waiting up to 11000 ms/,
    ],
    ['a process that ended', { servers: [{ ...server, ended: 'exit code 70' }] }, /n1 stopped: exit code 70/],
    ['a server not ready', { servers: [{ ...server, ready: false }] }, /n1 is not ready/],
    [
      'an error in a log',
      { servers: [{ ...server, log: { errors: ['oh'], warnings: {} } }] },
      /logged 1 errors: oh/,
    ],
    [
      'memory in use',
      { servers: [{ ...server, after: footprint(250, 40, 140) }] },
      /n1 uses 100 MiB more memory than before/,
    ],
    ['memory kept', { servers: [{ ...server, after: footprint(500) }] }, /n1 still uses 500 MiB of memory/],
    [
      'descriptors kept',
      { servers: [{ ...server, after: footprint(100, 400) }] },
      /still has 400 file descriptors/,
    ],
    [
      'a lost write',
      { lost: ['k is not there'] },
      /1 keys of the well-behaved client are lost: k is not there/,
    ],
    ['nothing written', { written: 0 }, /could not write anything/],
    ['different states', { equal: false }, /different data/],
    ['an interrupt', { interrupted: true }, /interrupted/],
  ])('fails a run with %s', (_, change, reason) => {
    const reasons = judgeHostile({ ...good, ...change });
    expect(reasons).toHaveLength(1);
    expect(reasons[0]).toMatch(reason);
  });

  it('relaxes its latency limits for a short run or a run with few requests', () => {
    expect(judgeHostile({ ...good, steps: [{ ...step, polite: waits(900, 100) }] })).toEqual([]);
    const together = { ...step, kinds: [...step.kinds, ...step.kinds] };
    const slow = { ...together, polite: waits(900, 300) };
    expect(judgeHostile({ ...good, steps: [together, slow], beside: waits(800) })).toEqual([]);
    expect(judgeHostile({ ...good, steps: [together, slow, slow] })).toEqual([
      expect.stringMatching(/more than one group .* 900.0 ms, more than 500.0/),
    ]);
  });

  it('does not judge latencies if other programs kept the computer busy', () => {
    expect(judgeHostile({ ...good, beside: waits(500, 1_000, 0.5) })).toEqual([]);
    expect(judgeHostile({ ...good, alone: waits(1, 1_000, 0.5), beside: waits(500) })).toEqual([]);
  });
});

describe('the report of the overload test', () => {
  it('has a line for each kind of misbehaving client', () => {
    const two = { ...step, kinds: [...step.kinds, ...step.kinds] };
    const kind = 'large-puts: 1,234 puts of 1 MiB; responses: done 1,000 (≤ 950 ms), busy 234 (≤ 41 ms)';
    expect(formatStep(two).split('\n')).toEqual([
      `    1.0 ms     30 ms     60 ms  ${kind}`,
      `                              + ${kind}`,
      '                                2 of 20 health checks failed (n1: no answer)',
    ]);
    expect(formatBaseline(good.alone)).toMatch(/^ {4}1\.0 ms {5}20 ms {5}40 ms {2}no other clients$/m);
  });

  it('ends with the verdict', () => {
    expect(formatSummary(good, [])).toMatch(
      /500 of 500 keys that the well-behaved client wrote\.\nn1: memory 100 MiB before.*\nPASSED$/s,
    );
    expect(formatSummary(good, ['this', 'that'])).toMatch(/\n- this\n- that\nFAILED$/);
  });
});
