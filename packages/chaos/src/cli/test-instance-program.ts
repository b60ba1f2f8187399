// The process of `test-instance.ts`. It ends with its channel to the command.
import { ChaosError, messageOf } from '../errors.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { pauseFor } from '../util/pause-for.ts';
import { commandOf } from './options.ts';
import { SeriesRunner } from './series.ts';
import type { Calls, FromInstance, RunInstance, SentError, ToInstance } from './test-instance.ts';
import { testOfSettings } from './test-of-settings.ts';

/** An error of what the file has begun, such as `listen` on a port that is taken, comes a moment after its last line. */
const LATE_ERROR_MS = 100;

const interrupted = new AbortController();
const interrupt = (): void => interrupted.abort(new ChaosError('interrupted', 'the run was interrupted'));
let own: RunInstance | undefined;

const calls: Calls = {
  async load({ file, settings, stored }, terminal) {
    const onError = (error: unknown): void => send(toSent(error));
    process.on('uncaughtException', onError);
    const test = (await testOfSettings(file, settings)) as TestDefinition;
    await pauseFor(LATE_ERROR_MS, interrupted.signal);
    process.off('uncaughtException', onError);
    const runner = new SeriesRunner(
      { test, file, settings, stored, commandFor: (given) => commandOf(given, file) },
      { ...terminal, write: (text) => send({ text }) },
      interrupted.signal,
    );
    own = runner.ownInstance();
  },
  async attempt(request, restrictions) {
    const { outcome, error, ...facts } = {
      error: undefined,
      ...(await (own as RunInstance).attempt(request, restrictions)),
    };
    return [facts, outcome ? { experiment: outcome.experiment, results: outcome.results } : toSent(error)];
  },
};

function send(toRunner: FromInstance): void {
  if (process.connected) process.send?.({ toRunner });
}

/** Without its cause, which may not be serializable. */
function toSent(thrown: unknown): SentError {
  const error = Object.assign(
    new Error(messageOf(thrown)),
    thrown instanceof Error && { stack: thrown.stack },
  );
  return { error, code: thrown instanceof ChaosError ? thrown.code : undefined };
}

// A terminal signals this process too.
listenForInterrupts(interrupt);
// The command decides what a closed output pipe means.
process.stdout.on('error', () => undefined);
process.on('disconnect', () => process.exit());
process.on('message', (message: ToInstance) => {
  if (message === 'interrupt') return interrupt();
  if (message === 'exit') return void Promise.resolve(own?.close()).finally(() => process.exit());
  (calls[message.name] as (...args: readonly unknown[]) => Promise<unknown>)(...message.args)
    .then((result) => send({ result }))
    .catch((error: unknown) => send(toSent(error)));
});
