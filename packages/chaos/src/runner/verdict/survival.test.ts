import { expect, it } from 'vitest';

import type { Effect } from '../history/effects.ts';
import { faultOf, recordedView } from '../view/view-of.test.support.ts';
import { describeLocation, locateViolations } from './locate-violations.ts';
import { describeSurvival } from './survival.ts';

/** A step is either a fault, given by its effect, or a write that is missing from the final read. */
type Step = Effect | 'lost write';

/** If the steps include no lost write, the only violation names just the final read. */
function play(steps: readonly Step[]): { violated: string[]; sentence: string } {
  const { view, at } = recordedView({ reads: ['read'] });
  const perform = (f: string, second: number): number => {
    const { index } = at(second).invoke(0, { f, key: '', value: 1, final: f === 'read' });
    at(second + 1).complete(0, { type: 'ok' });
    return index;
  };
  const writes = steps.flatMap((step, number) => {
    if (step === 'lost write') return [perform('add', 10 * number)];
    const fault = faultOf({ id: `f${number}`, description: step, effects: [step] });
    at(10 * number).startFault(fault);
    at(10 * number + 1).stopFault(fault);
    return [];
  });
  const read = perform('read', 1000);
  const violations = (writes.length === 0 ? [[read]] : writes.map((write) => [write, read])).map(
    (operations) => ({ sentence: '', operations }),
  );
  const located = [...locateViolations(at(1002).events, violations, view).values()];
  const survival = describeSurvival(view, false, located);
  return {
    violated: survival.filter(({ data }) => data === 'violated').map(({ name }) => name),
    sentence: describeLocation(located[0]),
  };
}

it.each<[Step[], string[]]>([
  [['shuts-down', 'lost write', 'stops'], ['kills']],
  [['lost write', 'shuts-down', 'lost write', 'stops'], ['kills']],
  [['lost write', 'shuts-down', 'stops'], []],
  [['stops', 'degrades-links', 'degrades-links'], []],
  [['stops', 'lost write', 'degrades-links', 'lost write'], []],
  [['lost write', 'stops', 'lost write', 'degrades-links', 'lost write'], []],
])('after the steps %j, the classes of faults that are blamed for the loss are %j', (steps, violated) => {
  expect(play(steps).violated).toEqual(violated);
});

it.each<[Step[]]>([[['lost write']], [[]]])(
  'a violation names the harshest faults first (steps before the faults: %j)',
  (first) => {
    const faults: Step[] = ['degrades-links', 'pauses', 'stops', 'shuts-down', 'degrades-links'];
    expect(play([...first, ...faults]).sentence).toMatch(
      /after: stops at [^;]*; pauses at [^;]*; 3 more faults/,
    );
  },
);
