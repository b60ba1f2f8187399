// The fields that the contexts of faults and nemeses had in 0.3.0, implemented on top of the run's view.
import { awaitWrite } from './await-write.ts';
import type { ClientControl } from './fault.ts';
import type { LiveRun } from './nemesis.ts';

export interface DeprecatedFaultFields {
  /** @internal @deprecated The node that the run last saw become the leader. */
  latestLeader?(): string | undefined;
  /** @internal @deprecated Resolves as soon as the system answers a write, or with false after `timeoutMs`. */
  readonly awaitWrite?: ((timeoutMs: number) => Promise<boolean>) | undefined;
  /** @internal @deprecated */
  readonly clients?: RunFeedback['clients'] | undefined;
}

export interface RunFeedback extends Pick<LiveRun, 'lacksOperations' | 'leaveOut'> {
  readonly tolerates: number;
  readonly clients: ClientControl & { noteLeader(node: string): void };
  awaitWrite(timeoutMs: number): Promise<boolean>;
  awaitService(): Promise<boolean>;
  awaitRecovery(description: string): Promise<boolean>;
  unmetGoals(): readonly string[];
  mayNeedOperator(): boolean;
  needsOperator(description: string): void;
}

export function deprecatedFaultFields(
  run: LiveRun,
): DeprecatedFaultFields & Pick<RunFeedback, 'clients' | 'awaitWrite'> {
  return {
    latestLeader: () => run.view.leaderTerms.at(-1)?.node,
    awaitWrite: async (timeoutMs) => ['taken', 'refused'].includes(await awaitWrite(run, timeoutMs)),
    // `noteLeader` does nothing, because the poller of roles already records every leader that it sees.
    clients: { holdDuring: (step) => run.clients.holdDuring(step), noteLeader: () => undefined },
  };
}
