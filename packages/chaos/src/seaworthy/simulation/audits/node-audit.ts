import type { Effect, Input, Message, NodeId, Transport, TransportHandler } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import { ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import type { ProcessContext } from '../../../simulator/engine/world/program.ts';
import type { StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { malformedMessages, malformedOffers } from './malformed.ts';
import { MetricsCheck } from './metrics-check.ts';
import { OpenFiles } from './open-files.ts';
import { assertAudit } from './properties.ts';
import type { SnapshotCheck } from './snapshot-check.ts';

/** A node keeps two snapshots, and may have received another that it did not need. */
const MAX_SNAPSHOTS = 3;

export interface SharedAudits {
  readonly world: StoreWorld;
  readonly random: SeededRandom;
  readonly snapshots: SnapshotCheck;
}

/** Observes the successive processes of one node, and sends them malformed messages. */
export class NodeAudit {
  readonly #node: StoreNode;
  readonly #shared: SharedAudits;
  readonly #files: OpenFiles;
  /** The message types for which the node has already received malformed copies. */
  readonly #tried = new Set<string>();
  #malformed: object | null = null;
  #metrics = new MetricsCheck();
  #clock: unknown;

  constructor(node: StoreNode, shared: SharedAudits) {
    this.#node = node;
    this.#shared = shared;
    this.#files = new OpenFiles(node.disk);
  }

  /** Wraps the context of a starting process, so that the audit sees its calls. */
  follow(context: ProcessContext): ProcessContext {
    const { options, createTransport, host, loop } = context;
    const { world, random, snapshots } = this.#shared;
    const metrics = (this.#metrics = new MetricsCheck());
    this.#clock = options.clock;
    this.#files.clear();
    return {
      ...context,
      createTransport: createTransport && ((hooks) => this.#intercept(createTransport(hooks), context)),
      options: {
        ...options,
        openStorage: async () => {
          const storage = await options.openStorage();
          snapshots.follow(
            host,
            storage.snapshotStore,
            () => this.#node.process?.node?.inspect().applied ?? 0,
            () => new Promise((resolve) => loop.schedule('disk', random.pick([0, 0, 0, 40]), resolve)),
          );
          return storage;
        },
        watchSteps: (begin) => {
          const watch = options.watchSteps(begin);
          return (input, effects, view) => {
            metrics.look(input, effects);
            if (this.#malformed !== null) world.check(() => this.#assertIgnored(input, effects));
            watch(input, effects, view);
          };
        },
      },
    };
  }

  assertMetrics(): void {
    const raft = this.#node.process?.node;
    if (raft !== null && raft !== undefined) this.#metrics.compare(raft.id, raft.metrics());
  }

  /**
   * Checks that the process has left no timers, open files, temporary files or surplus snapshots behind. The process
   * must have been stopped gracefully, not killed.
   */
  assertNothingLeft(): void {
    const files = this.#node.disk.files();
    const snapshots = files.filter((path) => path.endsWith('.snap'));
    const timers = this.#clock instanceof ProcessClock ? this.#clock.timers : 0;
    const left = [
      ...(timers > 0 ? [`${timers} timers`] : []),
      ...this.#files.paths.map((path) => `${path} open`),
      ...files.filter((path) => path.endsWith('.tmp')),
      ...(snapshots.length > MAX_SNAPSHOTS ? snapshots : []),
    ];
    assertAudit(
      left.length === 0,
      'nothing-left',
      () => `${this.#node.id} has stopped, and left ${left.join(', ')}`,
    );
  }

  #intercept(transport: Transport, { host, loop }: ProcessContext): Transport {
    const { world, random } = this.#shared;
    const isCut = (to: NodeId): boolean =>
      world.cuts.has(`${host} ${world.nodes.find(({ id }) => id === to)?.host ?? ''}`);
    const [start, send] = [transport.start.bind(transport), transport.send.bind(transport)];
    transport.start = (handler) =>
      start({
        ...handler,
        onMessage: (from, message) => {
          this.#sendMalformed(handler, from, message);
          handler.onMessage(from, message);
        },
      });
    transport.send = (to, message) => {
      if (message.type !== 'propose-accepted' || !isCut(to)) return send(to, message);
      // Delay the answer to a forwarded write instead of dropping it, so that a snapshot which contains the write can
      // arrive first.
      const delayMs = (world.plan.electionTimeoutMs * (1 + random.fraction())) / 2;
      loop.schedule(to, delayMs, () => send(to, message));
    };
    return transport;
  }

  /**
   * Delivers malformed copies just before the real message, because that is when the node is most likely to act on
   * them.
   */
  #sendMalformed(handler: TransportHandler, from: NodeId, message: Message): void {
    const type = 'entries' in message && message.entries.length === 0 ? 'probe' : message.type;
    const configuration = this.#tried.has(type) ? undefined : this.#node.configuration?.configuration;
    if (configuration === undefined || configuration.voters.length === 0) return;
    this.#tried.add(type);
    for (const malformed of malformedMessages(message)) {
      this.#malformed = malformed;
      handler.onMessage(from, malformed);
    }
    for (const offer of type === 'heartbeat-request' ? malformedOffers(message.term, configuration) : []) {
      this.#malformed = offer;
      // Ignore the rejection. The node's step shows whether it refused the offer.
      handler.onSnapshotOffer(from, offer).catch(() => undefined);
    }
    this.#malformed = null;
  }

  #assertIgnored({ type }: Input, effects: readonly Effect[]): void {
    if (type !== 'receive' && type !== 'snapshot-offered') return;
    const [first, ...rest] = effects.filter((effect) => effect.type !== 'snapshot-answer' || effect.accepted);
    assertAudit(
      first?.type === 'ignored' && first.reason === 'impossible' && rest.length === 0,
      'bad-input-refused',
      () => `${this.#node.id} does not ignore ${JSON.stringify(this.#malformed)}`,
    );
  }
}
