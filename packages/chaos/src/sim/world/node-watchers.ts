import { encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { Telling, TellingPart } from '../../check/revisions/operations.ts';
import { SCOPE } from '../../history/keys.ts';
import type { Recorder } from '../../history/recorder.ts';
import { changesOf } from '../../systems/seaworthy/wire-calls.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { World } from './world.ts';
import { WriteWitness } from './write-watcher.ts';

/** How often a node tells how far it has come where nothing changes. */
const WAIT_MS = 1_000;

interface Witness {
  readonly node: SimulatedNode;
  incarnation: number;
  isAsking: boolean;
  /** The first revision that it has not told. */
  next: number;
  watch: { readonly told: number | null } | null;
  /** Up to here nothing else changed: the node would have said so at its next mark, but may end before. */
  quietThrough: number;
  telling: (Telling & { readonly parts: TellingPart[] }) | null;
}

/** Somebody on every node, past all doors, who is told of all changes of ordered keys as soon as they are applied there. */
export class Witnesses {
  readonly #world: World;
  readonly #recorder: Recorder;
  readonly #witnesses: readonly Witness[];
  readonly #writes: WriteWitness;
  readonly tellings: Telling[] = [];

  constructor(world: World, recorder: Recorder) {
    this.#world = world;
    this.#recorder = recorder;
    this.#writes = new WriteWitness(world);
    this.#witnesses = world.nodes.map((node) => ({
      node,
      incarnation: 0,
      isAsking: false,
      next: 1,
      watch: null,
      quietThrough: 0,
      telling: null,
    }));
  }

  start(): void {
    this.#world.onChanged = (node) => {
      const witness = this.#witnesses[node.number - 1];
      if (witness !== undefined) this.#look(witness);
      this.#writes.look(node);
    };
  }

  /** The run is over before the next marks have come. */
  end(): void {
    for (const witness of this.#witnesses) {
      const through = witness.watch?.told ?? -1;
      if (through >= witness.next - 1) this.#keep(witness, { told: [], through });
    }
    this.#writes.end(this.#recorder.events);
  }

  #look(witness: Witness): void {
    const { node } = witness;
    if (node.incarnation !== witness.incarnation) {
      witness.incarnation = node.incarnation;
      witness.isAsking = false;
      witness.watch = null;
    }
    witness.quietThrough = witness.watch?.told ?? witness.quietThrough;
    if (!witness.isAsking && (node.server?.service.leader ?? null) !== null) this.#ask(witness);
  }

  #ask(witness: Witness): void {
    if (witness.quietThrough >= witness.next)
      this.#keep(witness, { told: [], through: witness.quietThrough });
    const { node, incarnation, next: since } = witness;
    const range = { key: Buffer.from(SCOPE), end: Buffer.from(END) };
    const body = encodeWatch({ range, since, waitMs: WAIT_MS, previous: true, only: 'all', stays: true });
    witness.isAsking = true;
    const hear = (reply: Reply, goesOn: boolean): void => {
      if (witness.incarnation !== incarnation || node.gate.isClosed) return;
      witness.isAsking = goesOn;
      // What comes next may be forgotten soon.
      if (this.#take(witness, reply) && !goesOn) this.#world.scheduler.defer(() => this.#look(witness));
    };
    node.gate.schedule('witness', 0, () => {
      witness.watch =
        node.server?.service.watch(encodeCommand({ op: 'watch', body }), hear, (run) => run(true)) ?? null;
    });
  }

  /** Keeps what was told; says whether there may be more at once. */
  #take(witness: Witness, reply: Reply): boolean {
    if (!reply.ok) {
      const { since } = reply.refusal;
      if (since === undefined) return false;
      witness.next = since;
      witness.telling = null;
      return true;
    }
    return this.#keep(witness, changesOf(reply.answer));
  }

  #keep(witness: Witness, { told, through }: Pick<TellingPart, 'told' | 'through'>): boolean {
    const { nowMs } = this.#world.scheduler;
    // Whatever is recorded from now on comes later.
    const at = this.#recorder.events.length - 0.5;
    if (witness.telling === null) {
      const watch = { id: witness.node.host, of: { prefix: SCOPE }, since: witness.next, previous: true };
      witness.telling = { name: `the watch of ${witness.node.host}`, watch, since: witness.next, parts: [] };
      this.tellings.push(witness.telling);
    }
    witness.telling.parts.push({ told, through, at, time: nowMs * 1e6 });
    // A server that is wrong may tell the same for ever.
    const goesOn = through >= witness.next;
    witness.next = Math.max(witness.next, through + 1);
    return goesOn;
  }
}

/** The first key that does not begin with the scope. */
const END = `${SCOPE.slice(0, -1)}${String.fromCharCode(SCOPE.charCodeAt(SCOPE.length - 1) + 1)}`;
