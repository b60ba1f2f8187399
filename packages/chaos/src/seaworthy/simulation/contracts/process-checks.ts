import type { Reply } from '@seaworthy/client/wire';
import {
  term,
  type Effect,
  type Input,
  type LogStore,
  type NodeInspection,
  type ProposalOutcome,
  type RaftView,
  type ReadOutcome,
  type StepWatch,
} from '@seaworthy/core';

import type { ProcessContext } from '../../../simulator/engine/world/program.ts';
import type { StoreNode } from '../store-program.ts';
import type { Damage, LogStoreCheck } from './log-store-check.ts';
import type { RestartCheck } from './restart-check.ts';
import { assertTermAdopted } from './term-check.ts';
import { LossCheck } from './loss-check.ts';
import { assertContract } from './properties.ts';
import type { ProposalCheck } from './proposal-check.ts';
import type { ReferenceStore } from './reference-store.ts';

/** Raft ticks five times for each heartbeat. */
const TICKS_PER_HEARTBEAT = 5;
/**
 * How many election timeouts a request may wait for its outcome. A node gives up on a proposal after two timeouts
 * without a leader, but each short-lived leader restarts that wait.
 */
const SETTLE_TIMEOUTS = 10;

/** The calls of a Raft node, as the server makes them. */
interface NodeCalls {
  propose: (
    command: Uint8Array,
    settle?: (outcome: ProposalOutcome<readonly Reply[]>) => void,
    finish?: () => void,
  ) => unknown;
  read: (settle?: (outcome: ReadOutcome) => void) => unknown;
}

/** The checks that outlive a process. */
export interface SharedChecks {
  readonly reference: ReferenceStore;
  readonly proposals: ProposalCheck;
  readonly logStore: LogStoreCheck;
  readonly restarts: RestartCheck;
  /** Runs a check, and reports its violation instead of throwing it into the server. */
  readonly run: (check: () => void) => void;
}

/**
 * Connects the checks to one process. The checks only observe: they schedule nothing, and add no step to any promise
 * chain. A run therefore has the same trace with and without them.
 */
export class ProcessChecks {
  readonly #node: StoreNode;
  readonly #context: ProcessContext;
  readonly #shared: SharedChecks;
  /** The proposals and reads that wait for their outcomes, the oldest first. */
  readonly #open = new Set<{ readonly what: string; readonly tick: number }>();
  #ticks = 0;
  #followsCalls = false;
  /** Whether the state comes from a snapshot, and has not been compared since. */
  #isRestored = false;

  constructor(node: StoreNode, context: ProcessContext, shared: SharedChecks) {
    this.#node = node;
    this.#context = context;
    this.#shared = shared;
  }

  /** Wraps the options of the process, so that the checks see its calls. */
  get options(): Pick<ProcessContext['options'], 'watchSteps' | 'openStorage'> {
    return {
      watchSteps: (begin) => this.#follow(begin),
      openStorage: () => {
        const opening = this.#context.options.openStorage();
        // The server itself handles a failure to open the storage.
        opening.then(({ logStore }) => this.#followLog(logStore)).catch(() => undefined);
        return opening;
      },
    };
  }

  #followLog(store: LogStore): void {
    const { logStore: check, run } = this.#shared;
    const after = <Value>(call: Promise<Value>, look: (value: Value) => void): Promise<Value> => {
      // The server itself handles a failure of the call.
      call.then((value) => run(() => look(value))).catch(() => undefined);
      return call;
    };
    const [load, read] = [store.load.bind(store), store.read.bind(store)];
    const [append, compact, reset] = [
      store.append.bind(store),
      store.compact.bind(store),
      store.reset.bind(store),
    ];
    store.load = (omitThrough) => after(load(omitThrough), (stored) => check.loaded(stored, this.#damage));
    store.read = (from, through, maxBytes) =>
      after(read(from, through, maxBytes), (entries) => check.read(from, entries ?? []));
    store.append = (write) => after(append(write), check.append(write));
    store.compact = (through) => after(compact(through), check.compact(through));
    store.reset = (base) => after(reset(base), check.reset(base));
  }

  get #damage(): Damage {
    if (this.#node.hasRepairedLog) return 'reported';
    if (this.#node.mayBeBeyondRepair) return 'unknown';
    return this.#node.damaged ? 'detectable' : 'none';
  }

  #follow(begin: NodeInspection): StepWatch {
    const { options, loop } = this.#context;
    const { logStore, run } = this.#shared;
    const model = options.watchSteps(begin);
    const loss = new LossCheck(logStore.owed, begin.view);
    this.#isRestored = begin.view.snapshot > 0;
    return (input, effects, view) => {
      model(input, effects, view);
      if (loop.isClosed) return;
      run(() => {
        if (loss.isNeeded)
          loss.look(input, effects, view, { index: view.last, term: begin.termAt(view.last) ?? term(0) });
        assertTermAdopted(input, effects, view);
        this.#look(input, effects, view);
      });
    };
  }

  #look(input: Input, effects: readonly Effect[], { id }: RaftView): void {
    const { reference, proposals } = this.#shared;
    if (!this.#followsCalls) this.#followCalls();
    const { process, mayBeBeyondRepair } = this.#node;
    // Skip the check if the damage may be beyond repair, because such damage can remove the end of the log without a
    // trace.
    if (process !== null && !mayBeBeyondRepair) this.#shared.restarts.look(process);
    proposals.look(id, input, effects);
    for (const effect of effects) {
      if (effect.type === 'install') this.#isRestored = true;
      if (effect.type !== 'apply') continue;
      for (const entry of effect.entries) {
        if (entry.index !== reference.index + 1) continue;
        reference.apply(entry);
        proposals.committed(entry);
      }
    }
    if (input.type === 'tick') this.#ticks++;
    const isWaiting = this.#isRestored || (input.type === 'tick' && this.#open.size > 0);
    if (isWaiting && this.#node.process?.node?.inspect().applied === reference.index) this.#caughtUp(id);
  }

  #caughtUp(id: string): void {
    const { heartbeatMs, electionTimeoutMs } = this.#context.options;
    const [oldest] = this.#open;
    const view = this.#node.process?.node?.inspect().view;
    const waitedMs = ((this.#ticks - (oldest?.tick ?? this.#ticks)) * heartbeatMs) / TICKS_PER_HEARTBEAT;
    // While the log has uncommitted entries, a request may wait for one of them.
    assertContract(
      waitedMs <= SETTLE_TIMEOUTS * electionTimeoutMs || view?.last !== this.#shared.reference.index,
      'proposal-settled',
      () =>
        `${id} has applied all that is committed, and has not answered a ${oldest?.what ?? ''} for ${waitedMs} ms`,
    );
    if (!this.#isRestored) return;
    this.#isRestored = false;
    const { reference } = this.#shared;
    assertContract(
      this.#node.digest() === reference.hash(),
      'restored-state',
      () => `${id} restored a snapshot, and its state at ${reference.index} is not what the whole log gives`,
    );
  }

  #followCalls(): void {
    const raft = this.#node.process?.node as NodeCalls | null | undefined;
    if (raft === null || raft === undefined) return;
    this.#followsCalls = true;
    const [propose, read] = [raft.propose.bind(raft), raft.read.bind(raft)];
    raft.propose = (command, settle, finish) => {
      // The check identifies a proposal by its buffer. Without `finish` the node copies that buffer, so the proposal
      // cannot be tracked.
      if (settle === undefined || finish === undefined) return propose(command, settle, finish);
      const check = this.#shared.proposals.proposed(this.#node.id, command);
      return propose(command, this.#await('proposal', settle, check), finish);
    };
    raft.read = (settle) => read(settle && this.#await('read', settle));
  }

  #await<Outcome>(
    what: string,
    settle: (outcome: Outcome) => void,
    check?: (outcome: Outcome) => void,
  ): (outcome: Outcome) => void {
    const request = { what, tick: this.#ticks };
    this.#open.add(request);
    return (outcome) => {
      const wasOpen = this.#open.delete(request);
      if (!this.#context.loop.isClosed)
        this.#shared.run(() => {
          assertContract(wasOpen, 'proposal-outcome', () => `${this.#node.id} answers a ${what} twice`);
          check?.(outcome);
        });
      settle(outcome);
    };
  }
}
