import { performance } from 'node:perf_hooks';

import { pauseFor } from '../../../util/pause-for.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';
import { canonical } from '../../view/comparison.ts';
import { Confirmation, RATE_LIMIT_MS } from '../../workloads/confirmation.ts';

export interface NodeComparerOptions {
  /** For each node, the client processes that read only from that node. */
  readonly processes: ReadonlyMap<string, readonly number[]>;
  /** The nodes that must answer. The other nodes are allowed to serve no reads, like a standby. */
  readonly required: readonly string[];
  /** How long the nodes may disagree on a read, counted from the first comparison of that read. */
  readonly convergenceMs: number;
  readonly read: (
    process: number,
    operation: Operation,
    comparison: 'early' | 'last',
  ) => Promise<CompletedOperation>;
  readonly signal: AbortSignal;
  /** The clock of `convergenceMs`. Default: `performance.now`. */
  readonly nowMs?: () => number;
}

/** The queue of reads of one process, which can have only one open operation at a time. */
interface Lane {
  readonly process: number;
  turn: Promise<unknown>;
  open: number;
}

interface Reader {
  /**
   * Only a failure of the first lane counts against the node. Any other lane that fails is simply dropped, because the
   * node or the client's pool may not allow further connections.
   */
  readonly lanes: Lane[];
  readonly isRequired: boolean;
  /**
   * How many of the node's latest reads have failed in a row. `failsSince` is the time at which these failures began.
   */
  failures: number;
  failsSince: number;
  isGivenUp: boolean;
}

const PAUSE_MS = 250;
/**
 * A node that is not required to answer gets `attempts` tries for each read. The comparer gives up on the node if it
 * has answered no read for `milliseconds`.
 */
const PATIENCE = { attempts: 3, milliseconds: 400 };

/**
 * Performs a read on every node until all nodes give the same answer, or until the time for convergence is over. Nodes
 * that have disagreed must then agree many times in a row. The result of a subsequent final read is then valid for
 * every node. The history records these reads, and the rule `convergence` judges them.
 */
export class NodeComparer {
  readonly #options: NodeComparerOptions;
  readonly #readers: readonly Reader[];
  readonly #pending = new Map<string, Promise<void>>();
  readonly #confirmation = new Confirmation();
  /** For each read that needs no further comparison: the answer on which the nodes agreed, if they did. */
  readonly #compared = new Map<string, string | undefined>();
  /**
   * Set once the nodes have failed to agree on a read. Waiting for later reads to converge would not change the
   * verdict.
   */
  #hasDiverged = false;

  constructor(options: NodeComparerOptions) {
    this.#options = options;
    this.#readers = [...options.processes].map(([node, processes]) => ({
      lanes: processes.map((process) => ({ process, turn: Promise.resolve(), open: 0 })),
      isRequired: options.required.includes(node),
      failures: 0,
      failsSince: 0,
      isGivenUp: false,
    }));
  }

  /** Processes that ask for the same read at once share its comparison. */
  compare(operation: Operation): Promise<void> {
    const id = JSON.stringify(operation);
    if (this.#compared.has(id)) return Promise.resolve();
    const pending =
      this.#pending.get(id) ?? this.#repeat(operation, id).finally(() => this.#pending.delete(id));
    this.#pending.set(id, pending);
    return pending;
  }

  /** Receives the answer of a final read. If the nodes had agreed on another answer, they must be compared again. */
  observe(operation: Operation, result: Json): void {
    const id = JSON.stringify(operation);
    const agreed = this.#compared.get(id);
    if (agreed !== undefined && agreed !== canonical(result)) this.#compared.delete(id);
  }

  async #repeat(operation: Operation, id: string): Promise<void> {
    const { convergenceMs, signal, nowMs = () => performance.now() } = this.#options;
    const deadline = nowMs() + convergenceMs;
    let [hasAgreed, graceMs] = [false, 0];
    for (let round = 1; !signal.aborted; round++) {
      // A write of unknown outcome may arrive between two reads, so one round never decides.
      const isLast = round > 1 && (this.#hasDiverged || nowMs() >= deadline + graceMs);
      const answers = await Promise.all(this.#readers.map((reader) => this.#ask(reader, operation, isLast)));
      const lacksOne = this.#readers.some(
        ({ isRequired, isGivenUp }, at) =>
          answers[at] === undefined && !isGivenUp && (isRequired || round < PATIENCE.attempts),
      );
      const distinct = new Set(answers.filter((one) => one !== undefined));
      const differ = distinct.size > 1;
      const agree = !lacksOne && !differ;
      this.#hasDiverged ||= isLast && differ;
      hasAgreed = agree || (hasAgreed && !differ);
      // The repetitions themselves may have reached a rate limit.
      graceMs = hasAgreed && lacksOne ? RATE_LIMIT_MS : 0;
      if (differ) this.#confirmation.wasWrong(id);
      else if (agree && this.#confirmation.needsMore(id)) this.#confirmation.wasRight(id, performance.now());
      if (agree ? this.#hasDiverged || !this.#confirmation.needsMore(id) : isLast)
        return void this.#compared.set(id, agree ? [...distinct][0] : undefined);
      if (!agree) await pauseFor(PAUSE_MS, signal);
    }
  }

  /** Undefined if the node gave no answer. */
  async #ask(reader: Reader, operation: Operation, isLast: boolean): Promise<string | undefined> {
    const { lanes } = reader;
    const first = lanes[0] as Lane;
    const lane = isLast ? first : lanes.reduce((best, next) => (next.open < best.open ? next : best));
    const asked = lane.turn.then(() => this.#read(reader, lane, operation, isLast));
    lane.turn = asked;
    lane.open++;
    const answer = await asked.finally(() => lane.open--);
    return answer === undefined && !lanes.includes(lane)
      ? await this.#ask(reader, operation, isLast)
      : answer;
  }

  async #read(
    reader: Reader,
    lane: Lane,
    operation: Operation,
    isLast: boolean,
  ): Promise<string | undefined> {
    const { lanes } = reader;
    if (reader.isGivenUp || this.#options.signal.aborted || !lanes.includes(lane)) return undefined;
    const { type, result } = await this.#options.read(lane.process, operation, isLast ? 'last' : 'early');
    if (type === 'ok') {
      reader.failures = 0;
      return canonical(result);
    }
    if (lane !== lanes[0]) {
      lanes.splice(lanes.indexOf(lane), 1);
      return undefined;
    }
    if (reader.failures++ === 0) reader.failsSince = performance.now();
    const isSilent =
      reader.failures >= PATIENCE.attempts && performance.now() - reader.failsSince >= PATIENCE.milliseconds;
    reader.isGivenUp = reader.isRequired ? isLast : isSilent;
    return undefined;
  }
}
