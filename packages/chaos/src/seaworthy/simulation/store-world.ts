import type { SocketHandlers } from '@seaworthy/client';
import type { Entry } from '@seaworthy/core';
import type { KvServer } from '@seaworthy/kv-server';

import type { EventLoop } from '../../simulator/engine/world/event-loop.ts';
import { LEAD_MS } from '../../simulator/engine/world/load-throttle.ts';
import { World, type WorldOptions } from '../../simulator/engine/world/world.ts';
import { Audits } from './audits/audits.ts';
import type { SendCommand } from './clients/direct-client.ts';
import { Connection } from './clients/simulated-sockets.ts';
import { ContractChecks } from './contracts/contract-checks.ts';
import type { Plan } from './plan.ts';
import { StoreProgram, type StoreNode } from './store-program.ts';
import { nothingExercised } from './tally.ts';

interface OpenConnection {
  readonly node: number;
  readonly connection: Connection;
  /** Whether an answer on this connection was lost. No later answer may then be delivered. */
  hasGap: boolean;
}

/** A world whose nodes run the store's server, with the in-memory connections of its clients. */
export class StoreWorld extends World<KvServer, Plan> {
  override readonly exercised = nothingExercised();
  readonly #program: StoreProgram;
  readonly #connections = new Set<OpenConnection>();

  constructor(options: Omit<WorldOptions<KvServer, Plan>, 'program' | 'hasConnections'>) {
    const { hasConnections, features, slowClients, accessLoad } = options.plan;
    const program = new StoreProgram(options.plan);
    super({
      ...options,
      program,
      hasConnections: hasConnections === true || (features ?? slowClients ?? accessLoad) !== undefined,
    });
    this.#program = program;
    // Either the states differ or the alarm is false, and both are bugs.
    program.onDiverged = (message) => this.violate('state-hash', message);
    program.onDamageFound = (host, message) => {
      if (this.nodes.find((node) => node.host === host)?.damaged === false)
        this.violate('false-damage', `${host} found damage on a disk without an injected fault: ${message}`);
    };
    // No contract checks in these plans, because a restore or a recovery starts a different log.
    if ((features ?? accessLoad) === undefined) program.checks = new ContractChecks(this);
    if (options.plan.hasAudits === true && program.checks !== null && this.connections === null)
      program.audits = new Audits(this, program.checks.reference);
    for (const { atMs, forMs } of options.plan.lostAnswers ?? []) {
      this.scheduler.schedule(atMs - LEAD_MS, () => this.throttle.startBurst());
      this.scheduler.schedule(atMs + forMs, () =>
        this.#breakWhere(({ hasGap }) => hasGap, 'answers were lost'),
      );
    }
  }

  get audits(): Audits | null {
    return this.#program.audits;
  }

  /** In a plan with an `accessLoad`, calls `listener` with the entries that a node is about to apply. */
  followLog(listener: (entries: readonly Entry[]) => void): void {
    this.#program.onApply = listener;
  }

  /** Whether one of the plan's `lostAnswers` is in force. */
  get losesAnswers(): boolean {
    const { nowMs } = this.scheduler;
    return this.plan.lostAnswers?.some(({ atMs, forMs }) => atMs <= nowMs && nowMs < atMs + forMs) ?? false;
  }

  /** Connects a client to the node that `url` names. */
  connect(client: number, loop: EventLoop, url: string, handlers: SocketHandlers): Connection {
    const number = Number(/n(\d+)/.exec(url)?.[1]);
    const node = this.nodes[number - 1] as StoreNode;
    const distanceMs = this.distanceMs(loop, node.loop);
    const connection: Connection = new Connection(
      {
        delayMs: () => distanceMs + this.clientDelayMs(),
        reaches: () => !this.#breaks(entry),
        losesAnswer: () => (entry.hasGap ||= this.losesAnswers),
        // Otherwise a stopping node would keep a timer for a silent connection, and an audit would mistake that timer
        // for a leak.
        resetsServer: this.audits !== null,
      },
      client,
      number,
      { near: loop, far: node.loop, nowMs: () => this.scheduler.nowMs },
      handlers,
    );
    const entry: OpenConnection = { node: number, connection, hasGap: false };
    this.#connections.add(entry);
    this.scheduler.schedule(distanceMs + this.clientDelayMs(), () => {
      const native = this.#program.nativeOf(node);
      if (native === null) connection.break(`${node.id} refuses connections`);
      else node.loop.dispatch(`client ${client}`, () => native.accept(connection.clientSocket));
    });
    return connection;
  }

  /** Sends commands straight to a node's service, bypassing its network APIs. */
  senderTo(node: StoreNode): SendCommand {
    return (command, settle) => {
      this.scheduler.schedule(this.clientDelayMs(), () => {
        const { process: server, loop } = node;
        if (server === null) {
          this.scheduler.schedule(this.clientDelayMs(), () => settle(null));
          return;
        }
        loop.dispatch('operator', () =>
          server.service.execute(
            command,
            (reply) => {
              if (loop.isClosed || this.random.chance(this.clientLoss)) return;
              this.scheduler.schedule(this.clientDelayMs(), () => settle(reply));
            },
            { caller: 'trusted' },
          ),
        );
      });
    };
  }

  /** Randomly breaks a client's connection. Returns whether it is broken. */
  #breaks(entry: OpenConnection): boolean {
    if (!this.#connections.has(entry)) return true;
    if (!this.random.chance(this.clientLoss / 10)) return false;
    this.#connections.delete(entry);
    entry.connection.break('the connection broke');
    return true;
  }

  protected override onDown(node: StoreNode): void {
    super.onDown(node);
    this.#breakWhere((entry) => entry.node === node.number, `${node.id} is gone`);
  }

  #breakWhere(isBroken: (entry: OpenConnection) => boolean, reason: string): void {
    for (const entry of [...this.#connections].filter(isBroken)) {
      this.#connections.delete(entry);
      entry.connection.break(reason);
    }
  }
}
