// The load generator, which runs in its own process. Its argument describes the target. Its parent sends it plans, and
// receives the results.
import { runLoad } from '@seaworthy/client/bench';

import { Stopwatch } from './stopwatch.mjs';
import { KeptOpen, makeTarget } from './targets.mjs';
import { Timeline } from './timeline.mjs';

const target = new KeptOpen(await makeTarget(JSON.parse(process.argv[2])));
let stop = new AbortController();

process.on('disconnect', () => process.exit());
process.on('message', async (message) => {
  if (message === 'stop') return stop.abort();
  const { plan, timeline: wanted, timed } = message;
  stop = new AbortController();
  try {
    const timeline = wanted ? new Timeline(target) : undefined;
    const stopwatch = timed ? new Stopwatch(target) : undefined;
    const result = await runLoad(plan, timeline ?? stopwatch ?? target, { signal: stop.signal });
    process.send({
      result: { ...result, histogram: undefined },
      timeline: timeline?.toJSON(),
      times: stopwatch?.times,
    });
  } catch (error) {
    process.send({ error: error.message });
  }
});
process.send('ready');
