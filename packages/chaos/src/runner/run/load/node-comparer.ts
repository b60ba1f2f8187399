import { performance } from 'node:perf_hooks';

import { pauseFor } from '../../../util/pause-for.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import { canonical } from '../../view/comparison.ts';
import { DoubtedReads } from '../../workloads/doubted-reads.ts';

export interface NodeComparerOptions {
  /** For each node, the client processes that read only from that node. */
  readonly processes: ReadonlyMap<string, readonly number[]>;
  /** The nodes that must answer; the others may serve no reads, as a standby does. */
  readonly required: readonly string[];
  /** How long the nodes may differ, from the first comparison of each read on. */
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

/** A process has one open operation at a time. */
interface Lane {
  readonly process: number;
  turn: Promise<unknown>;
  open: number;
}

interface Reader {
  /**
   * Only a failure of the first lane counts against the node. The node or the client's pool may have no room for
   * further connections, so any other lane that fails is dropped.
   */
  readonly lanes: Lane[];
  readonly isRequired: boolean;
  /** Of its latest reads, how many failed in a row, and since when. */
  failures: number;
  failsSince: number;
  isGivenUp: boolean;
}

const PAUSE_MS = 250;
/** A node that need not answer gets `attempts` tries for a read, and is given up if it has answered none for `milliseconds`. */
const PATIENCE = { attempts: 3, milliseconds: 400 };

/**
 * Performs a read on every node until all give the same answer, or the time for convergence is over. Nodes that have differed
 * must agree many times in a row. A final read that follows then holds for every node. The history has these reads, and the rule
 * `convergence` judges them.
 */
export class NodeComparer {
  readonly #options: NodeComparerOptions;
  readonly #readers: readonly Reader[];
  readonly #pending = new Map<string, Promise<void>>();
  readonly #doubts = new DoubtedReads();
  /** Set once the nodes have failed to agree on a read. More patience would not change the verdict. */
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
    const pending =
      this.#pending.get(id) ?? this.#repeat(operation, id).finally(() => this.#pending.delete(id));
    this.#pending.set(id, pending);
    return pending;
  }

  async #repeat(operation: Operation, id: string): Promise<void> {
    const { convergenceMs, signal, nowMs = () => performance.now() } = this.#options;
    const deadline = nowMs() + convergenceMs;
    for (let round = 1; !signal.aborted; round++) {
      // A write of unknown outcome may arrive between two reads, so one round never decides.
      const isLast = round > 1 && (this.#hasDiverged || nowMs() >= deadline);
      const answers = await Promise.all(this.#readers.map((reader) => this.#ask(reader, operation, isLast)));
      const lacksOne = this.#readers.some(
        ({ isRequired, isGivenUp }, at) =>
          answers[at] === undefined && !isGivenUp && (isRequired || round < PATIENCE.attempts),
      );
      const differ = new Set(answers.filter((one) => one !== undefined)).size > 1;
      this.#hasDiverged ||= isLast && differ;
      if (differ) this.#doubts.wasWrong(id);
      else if (!lacksOne) this.#doubts.wasRight(id, performance.now());
      const agree = !lacksOne && !differ;
      if (agree ? this.#hasDiverged || !this.#doubts.has(id) : isLast) return;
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
