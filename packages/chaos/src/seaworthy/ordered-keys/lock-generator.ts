import type { SeededRandom } from '@seaworthy/core/internal';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import { GUARDED } from './prefixes.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import { invocationOf, type KeysGenerator } from './keys-generator.ts';

interface Holding {
  readonly name: string;
  readonly key: string;
  readonly token: number;
  /** Writes left before the release. */
  left: number;
}

const NAMES = ['a', 'b'] as const;
const TTL_MS = 2_000;
/** The chance that a holder disappears without unlocking, so that its lease must expire first. */
const LOST = 0.25;

/** Contends for locks, and writes on condition that the lock is held. */
export class LockGenerator implements KeysGenerator {
  readonly #holding = new Map<number, Holding>();

  next(process: number, random: SeededRandom): KeysInvocation {
    const holding = this.#holding.get(process);
    if (holding === undefined) {
      const name = `x/lock/${random.pick(NAMES)}`;
      return invocationOf('lock', { do: 'lock', name, ttlMs: TTL_MS }, name);
    }
    const { key, name, token } = holding;
    if (holding.left-- <= 0) return this.#release(process, holding, random.chance(LOST));
    const put = `${GUARDED}${name.slice(name.lastIndexOf('/') + 1)}`;
    const plan = {
      if: [{ of: key, createRevision: token }],
      then: [{ put, value: String(token) }],
      else: [{ get: put }],
    };
    return invocationOf('txn', { do: 'txn', plan }, put);
  }

  observe(process: number, { request }: KeysInvocation, { answer }: KeysCompletion): void {
    if (answer?.did === 'lock' && request.do === 'lock')
      this.#holding.set(process, { name: request.name, key: answer.key, token: answer.token, left: 3 });
  }

  last(process: number): KeysInvocation | null {
    const holding = this.#holding.get(process);
    return holding === undefined ? null : this.#release(process, holding, false);
  }

  #release(process: number, { name }: Holding, isLost: boolean): KeysInvocation {
    this.#holding.delete(process);
    return invocationOf('unlock', { do: 'unlock', isLost }, name);
  }
}
