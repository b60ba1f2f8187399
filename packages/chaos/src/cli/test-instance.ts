// A test may keep state in any module that it imports, or in a global. So each further instance of it is a process, which runs
// `test-instance-program.ts` and answers one call at a time.
import { setMaxListeners } from 'node:events';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ChaosError, type ChaosErrorCode } from '../errors.ts';
import { Child } from '../runner/environment/process/child.ts';
import type { FaultPlan } from '../runner/nemesis/interface/fault-plan.ts';
import type { Output } from '../runner/run/output/progress.ts';
import type { Attempt, AttemptFacts, Restrictions } from '../runner/run/repeat-run.ts';
import type { RunOutcome } from '../runner/run/run-experiment.ts';
import { RunFolder } from '../runner/run/storing/run-folder.ts';
import { withDeadline } from '../util/deadline.ts';
import type { RunSettings } from './options.ts';

export interface TestSource {
  readonly file: string;
  readonly settings: RunSettings;
  readonly stored: FaultPlan | undefined;
}

export interface RunRequest {
  readonly seed: number;
  readonly plan: FaultPlan | undefined;
  readonly showsProgress: boolean;
  /** Set for a run of shrinking: the settings that repeat it, less its plan. */
  readonly ofShrinking?: RunSettings;
}

export interface RunInstance {
  /** Rejects if the process ends. */
  attempt(request: RunRequest, restrictions: Restrictions): Promise<Attempt>;
  readonly close: () => Promise<void>;
}

/** Serialization keeps the message and the stack of an error, but not its class. */
export interface SentError {
  readonly error: Error;
  readonly code: ChaosErrorCode | undefined;
}

/** The calls that the process answers. */
export interface Calls {
  load(source: TestSource, terminal: Omit<Output, 'write'>): Promise<void>;
  attempt(
    request: RunRequest,
    restrictions: Restrictions,
  ): Promise<[AttemptFacts, SentError | Pick<RunOutcome, 'experiment' | 'results'>]>;
}

export type ToInstance =
  'interrupt' | 'exit' | { readonly name: keyof Calls; readonly args: readonly unknown[] };
export type FromInstance = { readonly text: string } | { readonly result: unknown } | SentError;

const PROGRAM = new URL(`test-instance-program${extname(import.meta.url)}`, import.meta.url);
/** As they were before a test could change them. */
const INITIAL = { cwd: process.cwd(), env: { ...process.env } };
const LOAD_TIMEOUT_MS = 120_000;
const EXIT_TIMEOUT_MS = 60_000;

/** Rejects if the file cannot be loaded again, as when it listens on a fixed port. */
export async function startInstance(
  source: TestSource,
  output: Output,
  signal: AbortSignal,
): Promise<RunInstance> {
  const flags = process.execArgv.filter((flag) => !flag.startsWith('--inspect'));
  const child = new Child([process.execPath, ...flags, fileURLToPath(PROGRAM), ...process.argv.slice(2)], {
    ...INITIAL,
    detached: false,
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  let answer: (message: Exclude<FromInstance, { text: string }>) => void = () => undefined;
  child.process.on('message', ({ toRunner: message }: { readonly toRunner?: FromInstance }) => {
    // The test may send messages too, as a program for a process manager does.
    if (message !== undefined && 'text' in message) output.write(message.text);
    else if (message !== undefined) answer(message);
  });
  // The exit reports a message that cannot be sent.
  const send = (message: ToInstance): void => void child.process.send(message, () => undefined);
  const interrupt = (): void => send('interrupt');
  const call = <Name extends keyof Calls>(name: Name, ...args: Parameters<Calls[Name]>) =>
    new Promise<unknown>((resolve, reject) => {
      answer = (message) => ('error' in message ? reject(toError(message)) : resolve(message.result));
      void child.ended.then((end) =>
        reject(
          new Error(
            `${child.explain(end, 'the process of the test')}. If an uncaught error of a driver did that, listen for its 'error' events`,
          ),
        ),
      );
      send({ name, args });
    }) as ReturnType<Calls[Name]>;
  const close = async (): Promise<void> => {
    signal.removeEventListener('abort', interrupt);
    send('exit');
    await child.closeWithin(EXIT_TIMEOUT_MS);
  };
  setMaxListeners(0, signal);
  signal.addEventListener('abort', interrupt);
  try {
    const { isTerminal, columns } = output;
    await withDeadline(LOAD_TIMEOUT_MS, signal, () => call('load', source, { isTerminal, columns }));
  } catch (error) {
    // Its exit handlers could remove what the first instance needs.
    child.kill();
    await close();
    throw error;
  }
  return {
    close,
    attempt: async (request, restrictions) => {
      const [facts, end] = await call('attempt', request, { ...restrictions, isReused: false });
      if ('error' in end) return { ...facts, error: toError(end) };
      const folder = new RunFolder(facts.directory as string);
      const outcome = {
        ...end,
        folder,
        get history() {
          return [...folder.history()];
        },
      };
      return { ...facts, outcome };
    },
  };
}

function toError({ error, code }: SentError): Error {
  return code === undefined ? error : new ChaosError(code, error.message);
}
