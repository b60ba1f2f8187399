// Runs programs that were written for Maelstrom. Each node is a process of this computer that reads and prints one JSON
// message per line, and the runner is their network. That needs no privileges, ports or containers.
import { ChaosError, messageOf } from '../../../errors.ts';
import { quote } from '../../../util/quote.ts';
import { warn } from '../../../util/unknown-names.ts';
import { BaseEnvironment } from '../base-environment.ts';
import { noClocks, type NodeClocks } from '../controls/clock/node-clocks.ts';
import type {
  Capability,
  Caveat,
  Environment,
  EnvironmentOptions,
  Link,
  NodeAddress,
  ProcessStatus,
} from '../environment.ts';
import { NodeFolders } from '../local/node-folders.ts';
import type { Body, Channel, MessageRelay, Mistake, RelayObserver } from '../message-relay.ts';
import { canPause } from '../process/can-pause.ts';
import type { ChildEnd } from '../process/child.ts';
import { describeExit } from '../process/exits/exit-reporter.ts';
import { readLastLines } from '../process/exits/log-tail.ts';
import type { SystemUnderTest } from '../system.ts';
import { ClientChannel } from './client-channel.ts';
import { LeaderGuess } from './leader-guess.ts';
import type { MessageLinks } from './message-links.ts';
import { MessageRouter, type RouterOptions } from './message-router.ts';
import type { Message } from './message.ts';
import { StdioNode, type NodeEvents } from './stdio-node.ts';

/**
 * The same limit as in Maelstrom. The time restarts whenever a node answers, since many runtimes that start at once are
 * slow.
 */
const INIT_MS = 10_000;
/** Longer than the usual wait for a first election. */
const SILENCE_NS = 4.9e9;
const POLL_MS = 200;
const LAG_MS = 2000;
const NO_CLOCKS = 'the clocks of a program for Maelstrom are not controlled';

export interface StdioOptions
  extends Omit<EnvironmentOptions, 'system'>, Pick<RouterOptions, 'latency' | 'seed' | 'logged'> {
  /** What the summary calls the system. */
  readonly name: string;
  readonly argv: readonly string[];
  /** The requests that a node gets after `init`, at each of its starts. */
  readonly setUp: readonly Body[];
  /** Whether a program for the workload may have a leader. */
  readonly mayHaveLeader: boolean;
}

export async function createStdioEnvironment(options: StdioOptions): Promise<Environment> {
  const system: SystemUnderTest = {
    name: options.name,
    runtime: 'native',
    leadership: 'none',
    hasStatus: false,
    electionTimeoutMs: 1000,
    command: () => ({ argv: options.argv }),
    status: async (node) => ({ node, role: 'member', term: 0 }),
  };
  return new StdioEnvironment(options, system, await NodeFolders.create({ ...options, system }, undefined));
}

class StdioEnvironment extends BaseEnvironment<StdioNode> implements Environment {
  readonly name = 'stdio';
  readonly description: string;
  readonly system: SystemUnderTest;
  readonly nodes: readonly NodeAddress[];
  readonly traffic: MessageLinks;
  readonly relay: MessageRelay;
  readonly startTimeoutMs: number;
  protected readonly network: MessageLinks;
  protected readonly clocks: NodeClocks = noClocks(NO_CLOCKS);
  protected override readonly pauses: Capability = canPause();
  readonly #options: StdioOptions;
  readonly #folders: NodeFolders;
  readonly #nodes = new Map<string, StdioNode>();
  readonly #router: MessageRouter;
  /** By node: its start that is under way. */
  readonly #starts = new Map<string, { readonly end: AbortController; readonly deadline: NodeJS.Timeout }>();
  #observer: RelayObserver | undefined;
  /** When all nodes had started, and how often they had printed by then. */
  #started: { readonly at: number; readonly outputs: number } | undefined;
  #clients = 0;
  #poll: NodeJS.Timeout | undefined;

  constructor(options: StdioOptions, system: SystemUnderTest, folders: NodeFolders) {
    super();
    const { nodes, argv } = options;
    this.#options = options;
    this.#folders = folders;
    this.system = system;
    this.description = `stdio: ${nodes.length} ${nodes.length === 1 ? 'process' : 'processes'} on this computer, whose messages the runner relays`;
    this.startTimeoutMs = 2 * (nodes.length + 1) * INIT_MS;
    const observer: RelayObserver = {
      now: () => this.#now(),
      print: (line) => this.#observer?.print(line),
      onMistake: (mistake) => this.#onMistake(mistake),
    };
    // With two nodes no guess is possible: each node sends both to all others and to only one.
    const leaderGuess =
      options.mayHaveLeader && nodes.length > 2 ? new LeaderGuess(nodes, () => this.#now()) : undefined;
    this.#router = new MessageRouter({ ...options, nodes: this.#nodes, observer, leaderGuess });
    this.network = this.traffic = this.#router.links;
    this.relay = {
      counts: this.#router.counts,
      observe: (given) => (this.#observer = given),
      ...(leaderGuess && { leadsSince: leaderGuess.leadsSince }),
    };
    const events: NodeEvents = {
      onStarting: ({ id }) => this.sdkOutput.variablesOf(id),
      onLines: (node, lines) => this.#router.receive(node, lines),
      onEnding: ({ id }) => this.#starts.get(id)?.end.abort(),
      onExit: (node, end) => this.#onExit(node, end),
    };
    for (const id of nodes) this.#nodes.set(id, new StdioNode(id, argv, folders, events));
    this.nodes = nodes.map((id) => ({
      id,
      clientUrl: `stdio://${id}`,
      openChannel: () => this.#openChannel(id),
    }));
  }

  get caveats(): readonly Caveat[] {
    const lagging = [...this.#nodes.values()]
      .filter(({ longestLagMs }) => longestLagMs > LAG_MS)
      .map(({ id }) => id);
    const texts = [
      lagging.length > 0 &&
        `For several seconds, ${lagging.join(', ')} read messages more slowly than they arrived. If this machine is overloaded, timeouts and missing data may be due to that; try a lower --rate.`,
      this.#router.journal.gap,
    ];
    return texts.flatMap((text) => (typeof text === 'string' ? { text, doubts: 'nothing' } : []));
  }

  override async restart(id: string): Promise<void> {
    const node = this.node(id);
    if (node.runs) return;
    this.stopped.throwIfAborted();
    await node.restart();
    // A failure is ignored here. An exit or a mistake has already been reported by then, and the run keeps waiting for
    // a node that stays silent.
    this.#initialize(node).catch(() => undefined);
  }

  async fate(id: string): Promise<ProcessStatus> {
    return { runs: this.node(id).runs };
  }

  async probe(link: Link): Promise<boolean> {
    return !this.network.isCut(link);
  }

  protected findNode(id: string): StdioNode | undefined {
    return this.#nodes.get(id);
  }

  protected async startNodes(): Promise<void> {
    await this.sdkOutput.open();
    this.stopped.throwIfAborted();
    const nodes = [...this.#nodes.values()];
    this.#folders.removeAtExit();
    this.#poll = setInterval(() => {
      for (const node of nodes) node.sampleLag(performance.now());
      this.#pollLogs();
    }, POLL_MS);
    this.#options.onWaiting?.('the nodes to answer init, and to flush their output');
    // A message to a node whose process does not exist yet would be lost.
    const spawned = Promise.all(nodes.map((node) => node.restart()));
    await Promise.all(nodes.map((node) => this.#initialize(node, spawned)));
    this.#started = { at: this.#now(), outputs: this.#router.outputs };
  }

  protected async stopNodes(): Promise<void> {
    clearInterval(this.#poll);
    this.#router.close();
    await Promise.all([...this.#nodes.keys()].map((id) => this.kill(id)));
    this.#pollLogs();
    await this.#folders.remove();
  }

  async #initialize(node: StdioNode, spawned?: Promise<unknown>): Promise<void> {
    const { nodes, setUp } = this.#options;
    const channel = this.#openChannel(node.id);
    let awaited = 'init';
    const giveUp = async (): Promise<void> => {
      if (this.#started !== undefined) return;
      const why = await node.explainSilence();
      this.#failStart(node.id, `${node.id} did not answer ${awaited} within ${INIT_MS / 1000} s: ${why}`);
    };
    const start = { end: new AbortController(), deadline: setTimeout(() => void giveUp(), INIT_MS) };
    this.#starts.set(node.id, start);
    try {
      await spawned;
      for (const request of [{ type: 'init', node_id: node.id, node_ids: nodes }, ...setUp]) {
        awaited = String(request['type']);
        const { type } = await channel.request(request, start.end.signal);
        if (type !== `${awaited}_ok`)
          channel.refuseReply(`the reply to ${awaited} must have the type ${awaited}_ok`);
        start.end.signal.throwIfAborted();
        for (const { deadline } of this.#starts.values()) deadline.refresh();
      }
      node.isReady = true;
      node.admitPeers();
    } catch (error) {
      throw start.end.signal.reason ?? error;
    } finally {
      clearTimeout(start.deadline);
      if (this.#starts.get(node.id) === start) this.#starts.delete(node.id);
    }
  }

  /** A mistake before the first operation gives no verdict, just like a server that fails to start. */
  #failStart(node: string, description: string): void {
    const lines = readLastLines(this.logFile(node));
    const log = lines.length === 0 ? [] : [`${this.logFile(node)} ends with:`, ...lines];
    const error = new ChaosError('environment_failed', [description, ...log].join('\n  '));
    for (const { end } of this.#starts.values()) end.abort(error);
  }

  #onMistake(mistake: Mistake): void {
    if (this.#started === undefined) this.#failStart(mistake.node, mistake.description);
    else this.#observer?.onMistake(mistake);
  }

  #onExit({ id: node, process }: StdioNode, { code, signal, error }: ChildEnd): void {
    const exit = { node, ...(signal === null ? { exitCode: code ?? 0 } : { signal }) };
    const description = error === undefined ? describeExit(exit) : `${node} did not start: ${error.message}`;
    if (this.#started === undefined)
      return this.#failStart(node, `${description}; a node must keep reading its input`);
    this.#starts.get(node)?.end.abort();
    this.exits.report({ ...exit, description, log: process.logTail.take() });
    this.#observer?.onMistake({ kind: 'exit', node, description });
  }

  #openChannel(id: string): Channel {
    return new ClientChannel(`c${this.#clients++}`, this.node(id), this.#router, (request) =>
      this.#onTimeout(request),
    );
  }

  /**
   * Called when a request times out. A single timeout may be due to a fault. But if no node prints anything at all,
   * every request of the run would time out, so that case is reported.
   */
  #onTimeout({ dest: id, line }: Message): void {
    const { partialLine, isReady, process } = this.node(id);
    const { at = Infinity, outputs } = this.#started ?? {};
    if (outputs !== this.#router.outputs || this.#now() - at < SILENCE_NS || !isReady || process.paused)
      return;
    const what =
      partialLine === ''
        ? 'no node has printed anything since it answered init'
        : `it printed ${quote(partialLine)}`;
    const description = `${id} did not answer ${quote(line)}: ${what}; end each message with a newline, and flush the output`;
    this.#router.report({ kind: 'protocol', node: id, description });
  }

  #pollLogs(): void {
    try {
      for (const { id, log } of this.#nodes.values()) {
        if (this.#options.logged.includes('stderr'))
          for (const line of log.newLines()) this.#observer?.print(`${id}: ${line}`);
        log.trim();
      }
    } catch (error) {
      clearInterval(this.#poll);
      warn(`the logs of the nodes are no longer followed or shortened: ${messageOf(error)}`);
    }
  }

  #now(): number {
    return this.#observer?.now() ?? 0;
  }
}
