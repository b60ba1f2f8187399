// A process that answers each trial with its result. Its argument is the store for the folders of the runs.
import { messageOf } from '../../../../packages/chaos/src/errors.ts';
import { expectedOf, type Trial, type TrialResult } from '../trial.ts';
import { runTrial } from './run-trial.ts';
import { VirtualTime } from '../../../../packages/chaos/src/util/virtual-time/virtual-time.test.support.ts';

const [store = ''] = process.argv.slice(2);
const time = new VirtualTime();

async function resultOf(trial: Trial): Promise<TrialResult> {
  try {
    const { results, folder } = await runTrial(trial, time, store);
    const { verdict, reasons } = results;
    if (verdict !== expectedOf(trial)) return { verdict, reasons, folder: folder.path };
    await folder.remove();
    return { verdict, reasons };
  } catch (error) {
    return { verdict: 'error', reasons: [messageOf(error)] };
  }
}

process.on('message', (trial: Trial) => void resultOf(trial).then((result) => process.send?.(result)));
process.on('disconnect', () => process.exit());
