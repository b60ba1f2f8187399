import type { SeededRandom } from '@seaworthy/core/testing';

import { toBase64 } from '../features/etcd-gateway.ts';
import { USERS } from './choose-changes.ts';
import { weighted } from './choose-commands.ts';
import { idOfToken } from './http-calls.ts';
import type { Credential } from './model/request.ts';
import { ROOT, userOf } from './model/rights.ts';
import type { State } from './model/state.ts';

/** How many recent credentials are kept for reuse, even after they have become invalid. */
const RECENT = 16;

/** The credentials that the clients of a run share. */
export class Keyring {
  readonly #random: SeededRandom;
  /** The tokens that clients have received, by their ids. */
  readonly #tokens = new Map<string, string>();
  #recent: Credential[] = [{ by: 'nobody' }];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  addToken(token: string): void {
    this.#tokens.set(idOfToken(token), token);
  }

  /** Picks a credential. Usually it is valid in `state`, or was valid a moment ago. */
  any(state: State): Credential {
    const random = this.#random;
    const valid = this.#valid(state);
    return weighted<Credential>(random, [
      [valid.length === 0 ? 0 : 12, () => this.#remember(random.pick(valid))],
      [6, () => random.pick(this.#recent)],
      [1, () => ({ by: 'certificate', user: random.pick(USERS) })],
      [0.5, () => ({ by: 'nobody' })],
      [0.3, () => ({ by: 'forgery', id: random.pick([...state.tokens.keys(), 'none']) })],
      [0.3, () => ({ by: 'password', user: random.pick(USERS), password: 'a wrong password' })],
    ]);
  }

  /** A valid credential with the role root, if there is one. */
  root(state: State): Credential {
    const isRoot = (credential: Credential): boolean =>
      state.users.get(userOf(state, credential) ?? '')?.roles.includes(ROOT) === true;
    const all = this.#valid(state).filter(isRoot);
    return all.length === 0 ? { by: 'nobody' } : this.#random.pick(all);
  }

  /** The `Authorization` header that presents a credential; null if it needs none. */
  authorization(credential: Credential): string | null {
    if (credential.by === 'password') return `Basic ${toBase64(`${credential.user}:${credential.password}`)}`;
    if (credential.by === 'token') return `Bearer ${this.#tokens.get(credential.id)}`;
    return credential.by === 'forgery' ? `Bearer ${credential.id}.forged` : null;
  }

  #valid({ users, tokens }: State): readonly Credential[] {
    return [
      ...[...users].flatMap(([user, { password }]): Credential[] =>
        password === null ? [] : [{ by: 'password', user, password }],
      ),
      ...[...tokens.keys()]
        .filter((id) => this.#tokens.has(id))
        .map((id): Credential => ({ by: 'token', id })),
    ];
  }

  #remember(credential: Credential): Credential {
    const others = this.#recent.filter((each) => JSON.stringify(each) !== JSON.stringify(credential));
    this.#recent = [...others, credential].slice(-RECENT);
    return credential;
  }
}
