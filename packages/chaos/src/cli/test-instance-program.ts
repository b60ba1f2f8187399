// The child process that `test-instance.ts` starts. It exits when its IPC channel to the command's process closes.
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';

import { ChaosError, messageOf } from '../errors.ts';
import { EXIT, exitCodeOf, NO_VERDICT } from '../runner/run/exit-codes.ts';
import { SIGNALS } from '../runner/run/interrupt.ts';
import { columnsOf } from '../util/printable-output.ts';
import { commandOf, type RunSettings } from './options.ts';
import { ownInstance, type RunInstance } from './series.ts';
import type { Calls, FromInstance, SentError, ToInstance } from './test-instance.ts';
import { testOfSettings } from './test-of-settings.ts';

/**
 * An error from something that the test file has started, such as `listen` on a port that is in use, arrives a moment
 * after the file's last line has run.
 */
const LATE_ERROR_MS = 100;

const [interrupted, failed] = [new AbortController(), new AbortController()];
const heard = new Set<NodeJS.Signals>();
let own: RunInstance | undefined;
/** Kept separately from the reason of `failed`, because `fetch` replaces the stack of that error. */
let crash: Error | undefined;

const calls: Calls = {
  async load(source, isTerminal) {
    const test = await testOfSettings(source.file, source.settings);
    await delay(LATE_ERROR_MS);
    const commandFor = (given: RunSettings): string => commandOf(given, source.file);
    const output = {
      isTerminal,
      get columns() {
        return columnsOf(process.stdout);
      },
      write: (text: string) => send({ text }),
    };
    const hooks = { failure: failed.signal, onViolation: (violatedIn: string) => send({ violatedIn }) };
    own = ownInstance({ ...source, test, commandFor }, output, interrupted.signal, hooks);
    // A terminal sends its signals to this process too. They are forwarded to the command's process, which decides what
    // to do.
    for (const signal of SIGNALS) process.on(signal, () => heard.add(signal) && send({ signal }));
    return await own.facts;
  },
  async run(request) {
    // The test's own exit hooks may depend on the exit code, for example to keep the logs of a failed run.
    const { folder, experiment, results } = await (own as RunInstance)
      .run(request)
      .catch((error: unknown) => {
        process.exitCode = EXIT.crash;
        throw crash ?? error;
      });
    process.exitCode = exitCodeOf(results.verdict);
    if (crash !== undefined && results.verdict !== 'invalid') throw crash;
    return [folder.path, { experiment, results }];
  },
};

function send(toRunner: FromInstance): void {
  if (process.connected) process.send?.({ toRunner });
}

/** Prepares an error for sending. Its cause is left out, because it may not be serializable. */
function toSent(thrown: unknown): SentError {
  const error = Object.assign(
    new Error(messageOf(thrown)),
    thrown instanceof Error && { stack: thrown.stack },
  );
  return { error, code: thrown instanceof ChaosError ? thrown.code : undefined };
}

// The run is shut down in an orderly way, since it may already have found a violation.
process.on('uncaughtException', (error) => {
  if (process.listenerCount('uncaughtException') > 1 || crash !== undefined) return;
  const message = `an uncaught error: ${messageOf(error)}`;
  crash = Object.assign(new Error(message), { stack: `${inspect(error)}\ncrashed: ${NO_VERDICT}` });
  for (const controller of [failed, interrupted]) controller.abort(new Error(message));
  if (own === undefined) send(toSent(crash));
});
// The command decides what a closed output pipe means.
process.stdout.on('error', () => undefined);
process.on('disconnect', () => process.exit(EXIT.crash));
process.on('message', (message: ToInstance) => {
  if (message === 'exit') return void process.stdout.write('', () => process.exit());
  if (typeof message === 'string') {
    // If only the command's process has received the signal, emit it here too, so that the test's own listeners run.
    setImmediate(() => heard.has(message) || process.emit(message, message));
    return interrupted.abort(new ChaosError('interrupted', 'the run was interrupted'));
  }
  // Unreference the channel during a call, so that the process exits if the call can never finish, such as a test file
  // that awaits a promise which nothing will resolve.
  process.channel?.unref();
  void (calls[message.name] as (...args: readonly unknown[]) => Promise<unknown>)(...message.args)
    .then((result) => send({ result }))
    .catch((error: unknown) => send(toSent(error)))
    .finally(() => process.channel?.ref());
});
