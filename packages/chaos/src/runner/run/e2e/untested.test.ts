import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { makeNemesis, nemesis } from '../../nemesis/make-nemesis.ts';
import { describeExposure } from '../../verdict/rules/exposure.ts';
import { faultOf, recordedView } from '../../view/view-of.test.support.ts';
import type { Experiment } from '../setup/experiment.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { run, type Cluster } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

const withoutClocks = (cluster: Cluster): unknown => cluster.unavailable.add('clock-wall');

it.each<[string, string, Partial<Experiment>, ((cluster: Cluster) => unknown)?]>([
  ['only with --thorough', 'the run is brief', { nemesis: makeNemesis({}, { mustRecover: true }) }],
  ['not tried', 'the machine cannot move clocks', {}, withoutClocks],
  ['not tried', 'a majority must keep running', { waive: ['durability'] }],
  ['not tried', 'the test excepts clock faults', { nemesis: nemesis({ except: ['clock'] }) }],
])(
  'the summary lists a restart with a wrong clock as "%s" if %s',
  async (label, _, fields, setUp = () => undefined) => {
    const short = { timeLimitSeconds: 12, isOpenEnded: false, ratePerSecond: 5 };
    const { results, history } = await run({ setUp }, { ...short, ...fields });
    const naming = results.exposure?.notExercised.filter((line) =>
      line.includes('restart with a wrong clock'),
    );
    expect(naming?.map((line) => line.split(':')[0])).toEqual([label]);
    expect((await judgeHistory(history)).exposure).toEqual(results.exposure);
  },
);

it('the summary names the faults that never took effect in any attempt', () => {
  const { view, run: start, at } = recordedView();
  const faults = [
    faultOf({ id: 'f1', kind: 'kill' }),
    faultOf({ id: 'f2', kind: 'kill', status: 'skipped' }),
    faultOf({ id: 'f2.2', kind: 'kill', status: 'skipped' }),
    faultOf({ id: 'f3', kind: 'pause', status: 'skipped' }),
    faultOf({ id: 'f3.2', kind: 'pause' }),
    faultOf({ id: 'f4', kind: 'loss', status: 'indeterminate' }),
  ];
  for (const [seconds, fault] of faults.entries()) {
    at(seconds).startFault(fault);
    at(seconds + 0.5).stopFault(fault);
  }
  expect(describeExposure(view, start, []).notExercised).toEqual(
    expect.arrayContaining(['skipped 1 fault: kill', 'faults without a visible effect: loss']),
  );
});
