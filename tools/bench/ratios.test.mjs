import { describe, expect, it } from 'vitest';

import { Rounds } from './parts/rounds.mjs';
import { compareWithOther, confirmedRegressions, QUIET_FIGURES } from './ratios.mjs';
import { compareWithTargets } from './targets.mjs';

const figures = (...all) => ({ all, median: all[0] });
const system = (perSecond, serverMicros, p50) => ({
  perSecond: figures(...perSecond),
  serverMicros: figures(...serverMicros),
  p50: figures(...p50),
});
const row = {
  shape: 'put 256 B, 64 in flight',
  systems: {
    floor: system([100, 400, 100], [1, 1, 1], [1, 1, 1]),
    seaworthy: system([50, 100, 60], [4, 4, 8], [2, 2, 2]),
  },
};

describe('compareWithOther', () => {
  const other = system([100, 400, 100], [10, 10, 10], [1, 1, 1]);
  const compare = (perSecond, serverMicros = [10, 10, 10], errors = {}) => {
    const seaworthy = { ...system(perSecond, serverMicros, [1, 1, 1]), errors };
    return compareWithOther([{ shape: 'put', systems: { seaworthy, other } }], 0.15);
  };
  const verdicts = (...figures) => compare(...figures).map(({ verdict }) => verdict);

  it('uses the median of the per-round ratios, not the ratio of the medians', () => {
    expect(compare([50, 100, 60])[0]).toMatchObject({ figure: 'operations/s', gain: 0.5 });
  });

  it.each([
    [
      [86, 344, 86],
      [11, 11, 11],
      ['alike', 'alike'],
    ],
    [
      [73, 292, 73],
      [14, 14, 14],
      ['WORSE', 'WORSE'],
    ],
    [
      [120, 480, 120],
      [8, 8, 8],
      ['better', 'better'],
    ],
    [
      [100, 400, 100],
      [NaN, NaN, NaN],
      ['alike', 'WORSE'],
    ],
  ])('judges the rates %j and the CPU times %j as %j', (perSecond, serverMicros, expected) => {
    expect(verdicts(perSecond, serverMicros)).toEqual(expected);
  });

  it('rates a load with failed operations as worse', () => {
    expect(verdicts([200, 800, 200], [5, 5, 5], { busy: 1 })).toEqual(['WORSE', 'WORSE']);
  });

  it('confirms a regression only if the figure is worse in both measurements', () => {
    const slow = compare([50, 200, 50]);
    expect(confirmedRegressions(slow, slow)).toEqual([slow[0]]);
    expect(confirmedRegressions(slow, compare([100, 400, 100], [20, 20, 20]))).toEqual([]);
  });
});

describe('compareWithOther, for a quiet cluster,', () => {
  const compare = (changes) => {
    const release = { percent: 2, MiB: 200, p50: 1, errors: 0 };
    const systems = { seaworthy: { ...release, ...changes }, other: release };
    const measured = new Rounds();
    for (const [name, { percent, MiB, p50, errors }] of Object.entries(systems))
      for (const failed of [0, errors, 0]) {
        measured.add('idle', { name }, { percent, MiB });
        measured.add('puts', { name }, { p50, errors: failed });
      }
    return compareWithOther(measured.rows(), 0.15, QUIET_FIGURES);
  };

  it.each([
    [{}, ['alike', 'alike', 'alike']],
    [{ percent: 3 }, ['WORSE', 'alike', 'alike']],
    [{ percent: 1, MiB: 250 }, ['better', 'WORSE', 'alike']],
    [{ p50: 1.3 }, ['alike', 'alike', 'WORSE']],
    [{ p50: 0.5, errors: 1 }, ['alike', 'alike', 'WORSE']],
  ])('judges %j as %j', (changes, expected) => {
    expect(compare(changes).map(({ verdict }) => verdict)).toEqual(expected);
  });

  it('confirms only the figure that is worse in both measurements', () => {
    const confirmed = confirmedRegressions(
      compare({ percent: 3, p50: 2 }),
      compare({ percent: 3, MiB: 300 }),
    );
    expect(confirmed).toMatchObject([{ load: 'idle', figure: 'CPU, % of a core' }]);
  });
});

describe('compareWithTargets', () => {
  it('reports for each measured figure whether it reaches its target', () => {
    const found = compareWithTargets({ loads: [row], events: { memory: { 'bytes per key': 2000 } } });
    expect(found).toEqual([
      {
        measure: 'put, 64 in flight: per second',
        seaworthy: 50,
        other: 100,
        against: 'floor',
        measured: 0.5,
        target: '≥ 0.45',
        reached: true,
      },
      {
        measure: 'memory per key of 64 B with 256 B, bytes',
        measured: 2000,
        target: '≤ 1024',
        reached: false,
      },
    ]);
  });

  it.each([
    [0, true],
    [1, false],
  ])(
    'counts a target as reached only if there are no errors (errors: %d, reached: %s)',
    (errors, reached) => {
      const measured = new Rounds();
      const shape = 'etcdctl check perf --load l';
      measured.add(shape, { name: 'seaworthy' }, { slowestMs: 100, errors });
      measured.add(shape, { name: 'etcd', label: 'etcd 3.6.6' }, { slowestMs: 200, errors: 0 });
      expect(compareWithTargets({ loads: [], parts: measured.rows(), events: {} })).toMatchObject([
        { against: 'etcd 3.6.6', measured: 0.5, reached },
      ]);
    },
  );
});
