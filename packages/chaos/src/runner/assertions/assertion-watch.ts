// Judges a system by what it says about itself. An _assertion_ is a pattern that the system declares for its logs
// (`log-search.ts`), or a call of one of Antithesis' SDKs in its code (`sdk-assertions.ts`). A run records each failure
// as a note when it is found, and the coverage in its last note. `verdict/rules/assertions.ts` reads only these notes.
import { definedOf } from '../../util/defined-of.ts';
import type { Environment } from '../environment/environment.ts';
import type { RunEnd } from '../history/run-notes.ts';
import type { FailedAssertion } from './findings.ts';
import { LogSearch, type LogSource } from './log-search.ts';
import { SdkAssertions } from './sdk-assertions.ts';

const POLL_MS = 250;

export class AssertionWatch {
  readonly #sdk: SdkAssertions;
  readonly #logs: LogSearch | undefined;
  readonly #areLogsLive: boolean;
  #timer: NodeJS.Timeout | undefined;
  #searching: Promise<void> | undefined;
  #isFinished = false;

  /** Must be created before the environment starts. */
  constructor(
    environment: Environment,
    onFailure: (failure: FailedAssertion) => void,
    timeOf: LogSource['timeOf'] = () => undefined,
  ) {
    // An environment that hangs while it stops may report after the history has ended.
    const report = (failure: FailedAssertion): void => void (this.#isFinished || onFailure(failure));
    this.#sdk = new SdkAssertions(report);
    environment.watchSdkOutput?.(this.#sdk);
    const source = {
      nodes: () => [
        ...(environment.pool?.names ?? environment.nodes.map(({ id }) => id)),
        ...(environment.otherServices ?? []),
      ],
      logFile: (node: string) => environment.logFile(node),
      logStart: (node: string) => environment.logStart?.(node),
      timeOf,
    };
    const { logs } = environment.system;
    // A container's log is saved late, and the times of its lines are stored only afterwards.
    this.#areLogsLive = environment.stampLogs === undefined;
    this.#logs = logs && new LogSearch(logs, source, report);
  }

  /** Searches the logs as they grow, so that a run can stop at a violation. Call it once the environment has started. */
  follow(): void {
    const logs = this.#logs;
    if (logs === undefined || !this.#areLogsLive) return;
    this.#timer = setInterval(() => {
      this.#searching ??= logs.advance().finally(() => (this.#searching = undefined));
    }, POLL_MS).unref();
  }

  /** Call this once the environment has stopped. Resolves with undefined if the system has no assertions. */
  async finish(): Promise<RunEnd['assertions']> {
    clearInterval(this.#timer);
    await this.#searching;
    const coverage = definedOf({ logs: await this.#logs?.finish(), sdk: this.#sdk.coverage });
    this.#isFinished = true;
    return Object.keys(coverage).length > 0 ? coverage : undefined;
  }
}
