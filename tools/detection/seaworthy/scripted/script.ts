import type {
  Environment,
  Link,
  NodeAddress,
} from '../../../../packages/chaos/src/runner/environment/environment.ts';
import type { FaultRecord } from '../../../../packages/chaos/src/runner/history/event.ts';
import type { Invocation } from '../../../../packages/chaos/src/runner/history/recorder.ts';
import type {
  Nemesis,
  NemesisContext,
} from '../../../../packages/chaos/src/runner/nemesis/interface/nemesis.ts';
import { pauseFor } from '../../../../packages/chaos/src/util/pause-for.ts';
import { ScriptedClient } from './scripted-client.ts';

/** The keys of the scripted operations, named by the side of the partition that writes them. The workload uses other keys. */
export const KEYS = { minority: 'written-by-minority', majority: 'written-by-majority' } as const;

const put = (key: string): Invocation => ({ f: 'put', key, value: 'written' });
const get = (key: string): Invocation => ({ f: 'get', key, value: null });

/** Helpers for scripted nemeses, which inject faults at known times into nodes chosen by role. */
export class ScriptContext {
  readonly client: ScriptedClient;
  readonly #context: NemesisContext;
  #faults = 0;

  constructor(context: NemesisContext) {
    this.#context = context;
    this.client = new ScriptedClient(context);
  }

  get environment(): Environment {
    return this.#context.environment;
  }

  get others(): (node: string) => string[] {
    const ids = this.environment.nodes.map(({ id }) => id);
    return (node) => ids.filter((id) => id !== node);
  }

  async wait(milliseconds: number): Promise<void> {
    await pauseFor(milliseconds, this.#context.signal);
  }

  /** Waits for a leader other than `except`. */
  async leader(except?: string): Promise<string> {
    for (;;) {
      const leader = this.#context.leader();
      if (leader !== undefined && leader !== except) return leader;
      if (this.#context.signal.aborted) throw new Error('no leader was elected in time');
      await this.wait(20);
    }
  }

  async claimsToLead(node: string): Promise<boolean> {
    const { nodes, system } = this.environment;
    const { clientUrl } = nodes.find(({ id }) => id === node) as NodeAddress;
    return (await system.status(clientUrl, this.#context.signal)).role === 'leader';
  }

  /** Records a fault around `inject`, `during` and `heal`. The fault is healed even if `during` throws. */
  async fault(
    kind: string,
    nodes: readonly string[],
    acts: { inject?: () => Promise<void>; during: () => Promise<void>; heal: () => Promise<void> },
  ): Promise<void> {
    const { recorder } = this.#context;
    const id = `s${++this.#faults}`;
    const description = `${kind} ${nodes.join(', ')}`;
    const fault: FaultRecord = { id, kind, nodes, description, status: 'installed' };
    await acts.inject?.();
    recorder.startFault(fault);
    try {
      await acts.during();
    } finally {
      await acts.heal();
      recorder.stopFault(fault);
    }
  }

  /** Every link of `node`, in both directions. */
  linksOf(node: string): Link[] {
    return this.others(node).flatMap((other) => [
      { from: node, to: other },
      { from: other, to: node },
    ]);
  }

  /** Every link between the two groups, in both directions. */
  linksBetween(one: readonly string[], other: readonly string[]): Link[] {
    return one.flatMap((a) =>
      other.flatMap((b) => [
        { from: a, to: b },
        { from: b, to: a },
      ]),
    );
  }
}

export type ScriptStep = (stage: ScriptContext) => Promise<void>;

export function script(names: readonly string[], ...acts: readonly ScriptStep[]): Nemesis {
  return {
    names,
    // Allow enough overtime for the script to finish, even on a slow machine.
    overtimeMs: 120_000,
    run: async (context) => {
      const stage = new ScriptContext(context);
      for (const act of acts) await act(stage);
    },
  };
}

async function reconnect({ environment }: ScriptContext, node: string): Promise<void> {
  await environment.resetClock(node);
  await environment.cut([]);
}

/**
 * Isolates the leader and nearly stops its clocks, so that it still believes that it is the leader after a successor
 * has been elected.
 */
async function makeStaleLeader(stage: ScriptContext): Promise<string> {
  const { environment, client } = stage;
  for (;;) {
    // A leader that has served a read has committed an entry in its term, so it does not need the other nodes for that
    // step again.
    const leader = await client.perform(() => stage.leader(), get(KEYS.majority));
    // The clocks are slowed first. A leader that was cut off first could be just about to step down, and do so later.
    await environment.setClock(leader, { offsetMs: 0, rate: 0.01, clocks: 'wall-and-monotonic' });
    await environment.cut(stage.linksOf(leader));
    // On a busy machine, the others can depose the slow leader before it is cut off.
    if (await stage.claimsToLead(leader)) return leader;
    await reconnect(stage, leader);
  }
}

/** Asks an isolated leader and its successor to write one key each, and reads each key from the other node. */
export const isolateLeader: ScriptStep = async (stage) => {
  const { client } = stage;
  const leader = await makeStaleLeader(stage);
  const successor = (): Promise<string> => stage.leader(leader);
  await stage.fault('partition-leader', [leader], {
    during: async () => {
      await client.attempt(leader, put(KEYS.minority));
      await client.perform(successor, get(KEYS.minority));
      await client.perform(successor, put(KEYS.majority));
      await client.attempt(leader, get(KEYS.majority));
    },
    heal: () => reconnect(stage, leader),
  });
  await stage.leader();
};

/** Kills followers right after an election, and restarts them within the same term. */
export const restartVoters: ScriptStep = async (stage) => {
  const leader = await stage.leader();
  // In a cluster of five, the leader has the votes of at least two of its four followers. Any three followers therefore
  // include one that voted for it.
  for (const follower of stage.others(leader).slice(0, 3)) {
    await stage.fault('kill', [follower], {
      inject: () => stage.environment.kill(follower),
      during: () => stage.wait(300),
      heal: () => stage.environment.restart(follower),
    });
    // A node that serves a read has started, and has logged the vote that it remembers.
    await stage.client.perform(() => follower, get(KEYS.majority));
  }
};

/** Separates n1 and n2 from the other three nodes, writes at n1, and reads at n3. */
export const split: ScriptStep = async (stage) => {
  const minority = ['n1', 'n2'];
  const majority = ['n3', 'n4', 'n5'];
  await stage.fault('partition-halves', [...minority, ...majority], {
    inject: () => stage.environment.cut(stage.linksBetween(minority, majority)),
    during: async () => {
      await stage.client.perform(() => 'n1', put(KEYS.minority));
      await stage.client.perform(() => 'n3', get(KEYS.minority));
    },
    heal: () => stage.environment.cut([]),
  });
};
