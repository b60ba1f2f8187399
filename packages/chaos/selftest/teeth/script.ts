import type { Environment, Link } from '../../src/runner/environment/environment.ts';
import type { FaultRecord } from '../../src/runner/history/event.ts';
import type { Nemesis, NemesisContext } from '../../src/runner/nemesis/nemesis.ts';
import { pauseFor } from '../../src/util/pause-for.ts';

/** Helpers for scripted nemeses, which inject faults at known times into nodes chosen by role. */
export class ScriptContext {
  readonly #context: NemesisContext;
  #faults = 0;

  constructor(context: NemesisContext) {
    this.#context = context;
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

  /** Records a fault around `inject`, `during` and `heal`. The fault is healed even if `during` throws. */
  async fault(
    kind: string,
    nodes: readonly string[],
    acts: { inject: () => Promise<void>; during: () => Promise<void>; heal: () => Promise<void> },
  ): Promise<void> {
    const { recorder } = this.#context;
    const id = `s${++this.#faults}`;
    const description = `${kind} ${nodes.join(', ')}`;
    const fault: FaultRecord = { id, kind, nodes, description, status: 'installed' };
    await acts.inject();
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
    run: async (context) => {
      const stage = new ScriptContext(context);
      for (const act of acts) await act(stage);
    },
  };
}

/**
 * The leader is partitioned while its clocks nearly stand still, so it believes that it leads for seconds
 * after a successor was elected.
 */
export const isolateLeaderWithSlowClock: ScriptStep = async (stage) => {
  await stage.wait(1500);
  const leader = await stage.leader();
  const { environment } = stage;
  await stage.fault('partition-leader', [leader], {
    inject: async () => {
      await environment.cut(stage.linksOf(leader));
      await environment.setClock(leader, { offsetMs: 0, rate: 0.1, clocks: 'wall-and-monotonic' });
    },
    during: async () => {
      await stage.leader(leader);
      await stage.wait(3500);
    },
    heal: async () => {
      await environment.resetClock(leader);
      await environment.cut([]);
    },
  });
  await stage.leader();
};

/** The leader is cut off and comes back to a cluster that went on without it. */
export const isolateLeader: ScriptStep = async (stage) => {
  await stage.wait(1500);
  const leader = await stage.leader();
  await stage.fault('partition-leader', [leader], {
    inject: () => stage.environment.cut(stage.linksOf(leader)),
    during: async () => {
      await stage.leader(leader);
      await stage.wait(1500);
    },
    heal: () => stage.environment.cut([]),
  });
  await stage.leader();
};

/** Followers die right after an election, and come back within the same term. */
export const restartVoters: ScriptStep = async (stage) => {
  const leader = await stage.leader();
  await stage.wait(500);
  // A leader of five has the votes of two of its four followers, so any three followers include one of its
  // voters.
  for (const follower of stage.others(leader).slice(0, 3)) {
    await stage.fault('kill', [follower], {
      inject: () => stage.environment.kill(follower),
      during: () => stage.wait(300),
      heal: () => stage.environment.restart(follower),
    });
    await stage.wait(500);
  }
};

/** The nodes are split into two groups, the first two and the rest. */
export const split: ScriptStep = async (stage) => {
  await stage.wait(1500);
  const ids = stage.environment.nodes.map(({ id }) => id);
  await stage.fault('partition-halves', ids, {
    inject: () => stage.environment.cut(stage.linksBetween(ids.slice(0, 2), ids.slice(2))),
    during: () => stage.wait(3000),
    heal: () => stage.environment.cut([]),
  });
};
