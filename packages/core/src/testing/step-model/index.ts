import type { Effect } from '../../raft/effect.ts';
import type { Input } from '../../raft/input.ts';
import type { LogIndex, Term } from '../../raft/types.ts';
import type { RaftView } from '../../raft/view.ts';
import { CommitModel } from './commit-model.ts';
import { ElectionModel } from './election-model.ts';
import { LogModel } from './log-model.ts';
import { mayTell } from './message-model.ts';
import { ReadModel } from './read-model.ts';
import type { Step } from './step.ts';

/** The initial state of the node that the model follows. */
export interface StepModelOptions {
  readonly view: RaftView;
  /** The term of each entry in the node's log. */
  readonly termAt: (index: LogIndex) => Term | undefined;
  /** Whether the node answers reads from a lease when it is the leader. Default false. */
  readonly hasLeases?: boolean;
}

/**
 * A model of Raft's transitions. Given a node's previous state and an input, it checks the new state, the messages and
 * the decisions of the node. The model follows one node from its start to its end. It keeps its own record of votes,
 * log entries and durable writes, so that a mistake in the node's bookkeeping cannot go unnoticed. Whereas
 * `specification.ts` checks states, this model checks the steps between them.
 */
export class StepModel {
  #view: RaftView;
  readonly #log: LogModel;
  readonly #elections = new ElectionModel();
  readonly #commits = new CommitModel();
  readonly #reads: ReadModel;

  constructor({ view, termAt, hasLeases = false }: StepModelOptions) {
    this.#view = view;
    this.#log = new LogModel(view, termAt);
    this.#reads = new ReadModel(hasLeases);
  }

  /** Checks the next step of the node. Throws `InvariantError` if the step is not a legal Raft transition. */
  look(input: Input, effects: readonly Effect[], after: RaftView): void {
    const step: Step = { input, effects, before: this.#view, after };
    this.#elections.look(step, this.#log);
    this.#log.look(step);
    this.#commits.look(step, this.#log);
    mayTell(step, this.#log, this.#commits);
    this.#reads.look(step, this.#log);
    this.#view = after;
  }
}
