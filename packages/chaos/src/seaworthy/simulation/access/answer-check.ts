import { isDeepStrictEqual } from 'node:util';

import type { ModelHistory } from './model-history.ts';
import { isOk } from './model/answers.ts';
import { execute, NO_CHOICES } from './model/execute.ts';
import { describeRequest, isCommand, type Credential, type Request } from './model/request.ts';
import type { State } from './model/state.ts';
import type { AccessProperty } from './properties.ts';

/** The answer to a login while access control is off. */
export const ACCESS_OFF = 'access control is off';
const DENIALS: readonly string[] = ['unauthenticated', 'permission_denied'];

/** A request that waits for its answer. */
export interface Call {
  readonly credential: Credential;
  readonly request: Request;
  /** The answer must come from the state at this index, or a later one. */
  readonly since: number;
  /** The number of restores and recoveries before the call. */
  readonly cluster: number;
}

/**
 * Checks answers against the model. A write must get the answer that the model gives at the write's position in the
 * log. A read, or a refusal that is not logged, must get the answer that the model gives in some state between the
 * request and its response.
 */
export class AnswerCheck {
  readonly #history: ModelHistory;
  readonly #violate: (property: AccessProperty, message: string) => void;
  /** The highest log index whose effect has been visible in an answer. */
  #acknowledged = 0;
  #cluster = 0;

  constructor(history: ModelHistory, violate: (property: AccessProperty, message: string) => void) {
    this.#history = history;
    this.#violate = violate;
  }

  onNewCluster(): void {
    this.#cluster++;
    this.#acknowledged = 0;
  }

  /**
   * Records the start of a request. If a node may answer the request from its local state, pass the index that the node
   * has applied as `since`.
   */
  begin(credential: Credential, request: Request, since: number = this.#acknowledged): Call {
    return { credential, request, since, cluster: this.#cluster };
  }

  end(call: Call, answer: string): void {
    const history = this.#history;
    const since = Math.max(history.firstIndex, call.cluster === this.#cluster ? call.since : 0);
    const expected = new Set<string>();
    for (const [index, possible] of this.#possibleAnswers(call, Math.min(since, history.lastIndex))) {
      expected.add(possible);
      if (possible !== answer) continue;
      this.#acknowledged = Math.max(this.#acknowledged, index);
      return;
    }
    const isOfRights = DENIALS.some((denial) => answer === denial || expected.has(denial));
    this.#violate(
      isOfRights ? 'rights-kept' : 'answer-exact',
      `${describeRequest(call.request)} with ${JSON.stringify(call.credential)} was answered with "${answer}"; ` +
        `from entry ${since} to ${history.lastIndex} the model answers "${[...expected].join('" or "')}"`,
    );
  }

  /**
   * Yields the answers that the model allows at each log index from `since` on, together with that index, earliest
   * first.
   */
  *#possibleAnswers(
    { credential, request }: Call,
    since: number,
  ): Generator<readonly [number, string], void, undefined> {
    const described = describeRequest(request);
    let wasAuthorised = false;
    for (let index = since; index <= this.#history.lastIndex; index++) {
      const { steps, state } = this.#history.at(index);
      for (const { request: logged, choices, before } of index === since ? [] : steps)
        if (logged === described) yield [index, execute(before, credential, request, choices).answer];
      if (request.do === 'login' && !state.isOn) yield [index, ACCESS_OFF];
      const answer = unloggedAnswer(state, credential, request);
      yield [index, answer];
      // An HTTP call reads users and roles a moment after it was authorised, so it may see a later state than the one
      // that authorised it.
      if (wasAuthorised) yield [index, unloggedAnswer(state, { by: 'server' }, request)];
      wasAuthorised ||= !isCommand(request) && !DENIALS.includes(answer);
    }
  }
}

/**
 * The model's answer to a request that has no entry in the log. Such a request must either be refused or change
 * nothing.
 */
function unloggedAnswer(state: State, credential: Credential, request: Request): string {
  const { answer, state: after } = execute(state, credential, request, NO_CHOICES);
  return !isOk(answer) || isDeepStrictEqual(after, state) ? answer : 'a success, with an entry in the log';
}
