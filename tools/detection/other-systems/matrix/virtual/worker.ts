// A worker process that runs each trial that it receives, and replies with the result. Its argument is the directory in
// which the folders of the runs are stored.
import { messageOf } from '../../../../../packages/chaos/src/errors.ts';
import type { Outcome } from '../../../driver/subject.ts';
import { expectedOf, type Trial } from '../trial.ts';
import { runTrial } from './run-trial.ts';
import { VirtualTime } from '../../../../../packages/chaos/src/util/virtual-time/virtual-time.test.support.ts';

const [store = ''] = process.argv.slice(2);
const time = new VirtualTime();

async function resultOf(trial: Trial): Promise<Outcome> {
  try {
    const { results, folder, seconds } = await runTrial(trial, time, store);
    const { verdict, reasons } = results;
    const outcome = { verdict, isCaught: verdict === 'invalid', seconds, reason: reasons[0] };
    if (verdict !== expectedOf(trial)) return { ...outcome, folder: folder.path };
    await folder.remove();
    return outcome;
  } catch (error) {
    return { verdict: 'error', isCaught: false, seconds: 0, reason: messageOf(error) };
  }
}

process.on('message', (trial: Trial) => void resultOf(trial).then((result) => process.send?.(result)));
process.on('disconnect', () => process.exit());
