// A test may keep state in any module that it imports, or in a global, and may hold ports and timers. The test file is
// therefore loaded in a new process each time. That process runs `test-instance-program.ts` and answers one call at a
// time.
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ChaosError, type ChaosErrorCode } from '../errors.ts';
import { Child } from '../runner/environment/process/child.ts';
import { atProcessEnd } from '../runner/environment/process/cleanup/process-end.ts';
import { NO_VERDICT } from '../runner/run/exit-codes.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { storedOutcome, type RunOutcome } from '../runner/run/run-experiment.ts';
import { unlessAborted } from '../util/unless-aborted.ts';
import type { RunInstance, RunRequest, Series, TestFacts } from './series.ts';

/** Serialization keeps the message and the stack of an error, but not its class. */
export interface SentError {
  readonly error: Error;
  readonly code: ChaosErrorCode | undefined;
}

/** The calls that the process answers. */
export interface Calls {
  load(source: Pick<Series, 'file' | 'settings' | 'stored'>, isTerminal: boolean): Promise<TestFacts>;
  run(request: RunRequest): Promise<[directory: string, Pick<RunOutcome, 'experiment' | 'results'>]>;
}

export type ToInstance =
  'exit' | NodeJS.Signals | { readonly name: keyof Calls; readonly args: readonly unknown[] };
type Answer = { readonly result: unknown } | SentError;
export type FromInstance =
  Answer | { readonly text: string } | { readonly signal: NodeJS.Signals } | { readonly violatedIn: string };

const PROGRAM = fileURLToPath(new URL(`test-instance-program${extname(import.meta.url)}`, import.meta.url));
const EXIT_TIMEOUT_MS = 60_000;

/** Starts a process that loads the test. Calls to the instance reject if that process exits unexpectedly. */
export function startInstance(series: Series, output: Output, signal: AbortSignal): RunInstance {
  const { file, settings, stored } = series;
  const child = new Child([process.execPath, ...process.execArgv, PROGRAM, ...process.argv.slice(2)], {
    detached: false,
    serialization: 'advanced',
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  });
  void child.ended.then(atProcessEnd(() => child.kill()));
  let answer: (message: Answer) => void = () => undefined;
  let violatedIn: string | undefined;
  let isClosed = false;
  child.process.on('message', (sent: { readonly toRunner?: FromInstance } | null) => {
    // Ignore messages that the test itself sends, as a program written for a process manager may do.
    const message = sent?.toRunner;
    if (message === undefined) return;
    if ('text' in message) output.write(message.text);
    else if ('violatedIn' in message) violatedIn = message.violatedIn;
    else if (!('signal' in message)) answer(message);
    else if (!signal.aborted) process.emit(message.signal, message.signal);
  });
  // A failure to send is ignored here, because the exit of the process is reported instead.
  const send = (message: ToInstance): void => void child.process.send(message, () => undefined);
  const interrupt = (): void => send((signal.reason as Error).cause as NodeJS.Signals);
  signal.addEventListener('abort', interrupt);
  const call = <Name extends keyof Calls>(name: Name, ...args: Parameters<Calls[Name]>) =>
    new Promise<unknown>((resolve, reject) => {
      answer = (message) => ('error' in message ? reject(toError(message)) : resolve(message.result));
      void child.ended.then((end) => {
        const why = child.explain(end, 'the process of the test');
        const stack = end.code === null ? why : NO_VERDICT;
        if (!isClosed) reject(Object.assign(new Error(why), { stack, violatedIn }));
      });
      send({ name, args });
    }) as ReturnType<Calls[Name]>;
  return {
    facts: unlessAborted(call('load', { file, settings, stored }, output.isTerminal), signal),
    run: async (request) => storedOutcome(...(await call('run', request))),
    close: async (timeoutMs = EXIT_TIMEOUT_MS) => {
      isClosed = true;
      signal.removeEventListener('abort', interrupt);
      if (timeoutMs === 0) child.kill();
      else send('exit');
      await child.closeWithin(timeoutMs);
      await child.ended;
    },
  };
}

function toError({ error, code }: SentError): Error {
  return code === undefined ? error : new ChaosError(code, error.message);
}
