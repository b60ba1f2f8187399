// Plays one random round. Each kind of strike has its own loop, which does not wait for the other loops. Two rules keep
// the loops from disturbing each other's bookkeeping. First, a node belongs to at most one kill or pause at a time.
// Second, the calls that change the environment run one at a time, since a cut may fail on a container that is being
// killed.
//
// A server may exit by design if it cannot reach its peers for a while after its start. So if a restarted node is slow
// to answer, the other strikes are suspended: the active ones end early, and no new one begins until the node answers.
import { SeededRandom } from '@seaworthy/core/internal';

import { pauseFor } from '../../../../util/pause-for.ts';
import { settleAll } from '../../../environment/controls/network/settle-all.ts';
import type { Link } from '../../../environment/environment.ts';
import { pollRoles } from '../../../environment/role-poller.ts';
import { idsOf } from '../../interface/nodes.ts';
import { oneWay } from '../network/grudge.ts';
import type { SequenceSteps } from '../sequences/sequence-steps.ts';
import type { RoundPlan, Strike, StrikeKind } from './draw-round.ts';

/** The number of election timeouts for which the other strikes may keep a restarted node from answering. */
const DISTURBED_START = 2;

export class RoundPlayer {
  readonly #steps: SequenceSteps;
  readonly #plan: RoundPlan;
  readonly #end = new AbortController();
  /** Aborted while the strikes are suspended, and after the end of the round. It ends all waits. */
  #interruption = new AbortController();
  /** Resolves when the latest suspension is over. */
  #suspension: Promise<unknown> = Promise.resolve();
  /** The nodes that are currently killed or paused by a strike. */
  readonly #held = new Set<string>();
  /**
   * For each kind of strike, the node that it has disabled or delayed. Used only in a round that must leave a majority
   * intact.
   */
  readonly #absent = new Map<StrikeKind, string>();
  #isCut = false;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(steps: SequenceSteps, plan: RoundPlan) {
    this.#steps = steps;
    this.#plan = plan;
  }

  /** Resolves after {@link end}, once each strike has undone itself. */
  async play(kinds: readonly StrikeKind[]): Promise<void> {
    const { signal } = this.#steps.context;
    const end = (): void => this.end();
    signal.addEventListener('abort', end);
    try {
      await settleAll(kinds.map((kind) => this.#repeat(kind).finally(end)));
    } finally {
      signal.removeEventListener('abort', end);
    }
  }

  /** Prevents further strikes, and ends the active strikes early. */
  end(): void {
    this.#end.abort();
    this.#interruption.abort();
  }

  async #repeat(kind: StrikeKind): Promise<void> {
    const strikes = this.#plan.strikes[kind] as readonly Strike[];
    for (let at = 0; !this.#end.signal.aborted; at++) {
      const strike = strikes[at % strikes.length] as Strike;
      if (kind === 'partition' && (strike.afterMs > 0 || this.#interruption.signal.aborted))
        await this.#heal();
      await this.#wait(strike.afterMs);
      await this.#suspension;
      const nodes = await this.#inOrderOfAim(strike);
      if (this.#end.signal.aborted) break;
      const victim = this.#choose(kind, nodes);
      if (victim === undefined) await this.#wait(strike.lengthMs);
      else await this.#strike(kind, strike, [victim, ...nodes.filter((node) => node !== victim)]);
      if (kind !== 'partition') this.#absent.delete(kind);
    }
    if (kind === 'partition') await this.#heal();
  }

  /** The nodes of the round, beginning with the strike's target. */
  async #inOrderOfAim({ target }: Strike): Promise<string[]> {
    const { nodes, context } = this.#steps;
    const { environment } = context;
    const first = Math.floor(target.draw * nodes.length);
    const drawn = [...nodes.slice(first), ...nodes.slice(0, first)];
    if (target.prefer !== 'leader' || this.#end.signal.aborted) return drawn;
    // A paused node would keep the poll waiting.
    const running = environment.nodes.filter(({ id }) => nodes.includes(id) && !this.#held.has(id));
    const leader = (await pollRoles(environment, running)).leader?.node;
    return leader === undefined ? drawn : [leader, ...drawn.filter((node) => node !== leader)];
  }

  #choose(kind: StrikeKind, nodes: readonly string[]): string | undefined {
    const free =
      kind === 'partition' || kind === 'delay' ? nodes : nodes.filter((node) => !this.#held.has(node));
    if (this.#plan.reach !== 'minority' || kind === 'clock') return free[0];
    const absent = new Set([...this.#absent].flatMap(([other, node]) => (other === kind ? [] : node)));
    const victim = absent.size < this.#steps.minority ? free[0] : free.find((node) => absent.has(node));
    if (victim !== undefined) this.#absent.set(kind, victim);
    return victim;
  }

  async #strike(kind: StrikeKind, strike: Strike, nodes: readonly [string, ...string[]]): Promise<void> {
    const steps = this.#steps;
    const [node] = nodes;
    const { lengthMs, byMs = 0 } = strike;
    switch (kind) {
      case 'kill':
        return await this.#kill(strike, nodes);
      case 'pause':
        return await this.#holding([node], () => this.#pause(node, lengthMs));
      case 'partition':
        await this.#change(() => this.#cut(strike, node));
        return await this.#wait(lengthMs);
      case 'delay':
        await this.#change(() => steps.delayInbound(node, byMs));
        await this.#wait(lengthMs);
        await this.#change(() => steps.endDelay());
        return steps.note(`messages to ${node} no longer delayed`);
      case 'clock':
        await this.#change(() => steps.setClock(node, byMs));
        await this.#wait(lengthMs);
        await this.#change(() => steps.resetClocks());
        return steps.note(`wall clock of ${node} restored`);
    }
  }

  async #kill(
    { share, losesPower = false, crashPoint, lengthMs }: Strike,
    nodes: readonly string[],
  ): Promise<void> {
    const steps = this.#steps;
    const count = share === 'all' ? nodes.length : share === 'majority' ? (nodes.length >> 1) + 1 : 1;
    const victims = nodes.filter((node) => !this.#held.has(node)).slice(0, count);
    const isPowerLoss = losesPower && steps.has('power-losses');
    const what = isPowerLoss ? 'lost power' : 'killed';
    await this.#holding(victims, async () => {
      if (crashPoint !== undefined) await steps.stopAt(victims[0] as string, crashPoint);
      await this.#change(() => settleAll(victims.map((node) => steps.kill(node, isPowerLoss, what))));
      await this.#wait(lengthMs);
      await this.#change(() => settleAll(victims.map((node) => steps.launch(node))));
      steps.note(`${victims.join(', ')} started`);
      await this.#awaitStart(victims);
    });
  }

  async #awaitStart(nodes: readonly string[]): Promise<void> {
    const steps = this.#steps;
    const late: string[] = [];
    await settleAll(
      nodes.map(async (node) => {
        if (!(await steps.awaitAnswer(node, DISTURBED_START))) late.push(node);
      }),
    );
    if (late.length === 0) return;
    this.#interruption.abort();
    const answers = settleAll(late.map((node) => steps.awaitAnswer(node, Infinity))).finally(() => {
      if (!this.#end.signal.aborted) this.#interruption = new AbortController();
    });
    this.#suspension = answers.catch(() => undefined);
    await answers;
  }

  /**
   * The lock on the environment is held while the node is being paused and while it is being resumed. It is released in
   * between, so that other changes can run.
   */
  async #pause(node: string, lengthMs: number): Promise<void> {
    let endTurn = await this.#takeTurn();
    try {
      await this.#steps.pause(node, async () => {
        endTurn();
        await this.#wait(lengthMs);
        endTurn = await this.#takeTurn();
      });
    } finally {
      endTurn();
    }
  }

  async #cut({ shape = 'both', target }: Strike, node: string): Promise<void> {
    const steps = this.#steps;
    this.#isCut = true;
    if (shape === 'both' || !steps.has('one-way-cuts')) return await steps.isolate([node]);
    if (shape !== 'links') return await steps.cutOneWay(node, shape);
    const random = new SeededRandom(Math.floor(target.draw * 2 ** 31));
    const drawn = steps.nodes
      .flatMap((from) => oneWay(steps.nodes, from, 'mute'))
      .filter(() => random.chance(1 / 2));
    const links: Link[] = drawn.length > 0 ? drawn : oneWay(idsOf(steps.context.environment), node, 'mute');
    await steps.cut(links);
    steps.note(`only these links cut: ${links.map(({ from, to }) => `${from} to ${to}`).join(', ')}`);
  }

  async #heal(): Promise<void> {
    if (this.#isCut) await this.#change(() => this.#steps.isolate([]));
    this.#isCut = false;
    this.#absent.delete('partition');
  }

  async #holding(nodes: readonly string[], act: () => Promise<void>): Promise<void> {
    for (const node of nodes) this.#held.add(node);
    try {
      await act();
    } finally {
      for (const node of nodes) this.#held.delete(node);
    }
  }

  async #change(act: () => Promise<void>): Promise<void> {
    const endTurn = await this.#takeTurn();
    await act().finally(endTurn);
  }

  /**
   * Acquires the lock on the environment once all earlier changes are over. Resolves to the function that releases it.
   */
  async #takeTurn(): Promise<() => void> {
    const earlier = this.#lastChange;
    const { promise, resolve: endTurn } = Promise.withResolvers<void>();
    this.#lastChange = promise;
    await earlier;
    return endTurn;
  }

  #wait(milliseconds: number): Promise<void> {
    return pauseFor(milliseconds, this.#interruption.signal);
  }
}
