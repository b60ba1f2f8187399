import type { Answer, Reply } from '@seaworthy/client/wire';

import { encodeAccess, whyInvalid, type AccessChange } from '../machine/access/changes.ts';
import type { AccessGuard } from './access-guard.ts';
import type { Audit } from './audit.ts';
import type { Passwords } from './passwords.ts';
import { refusal } from './refusals.ts';
import type { Visitor } from './visitor.ts';

export const NO_ANSWER: Answer = { succeeded: true, revision: 0, current: null, session: 0 };

type Settle = (reply: Reply) => void;

export interface PrivilegesOptions {
  readonly guard: AccessGuard;
  readonly passwords: Passwords;
  readonly audit: Audit | null;
  /** Calls `run` when everything is applied here that anybody was told of before, or settles with why not. */
  readonly whenUpToDate: (settle: Settle, run: () => void) => void;
  /** Writes an entry of the log that holds nothing else. */
  readonly write: (entry: Uint8Array, settle: Settle) => void;
}

/** What not everybody may do, and is no command of the store. All methods reject with a `Refusal`. */
export class Privileges {
  readonly #options: PrivilegesOptions;

  constructor(options: PrivilegesOptions) {
    this.#options = options;
  }

  get passwords(): Passwords {
    return this.#options.passwords;
  }

  /** The user that a visitor is; null where it is none, or where nobody is asked. */
  async userOf(visitor: Visitor): Promise<string | null> {
    const { guard } = this.#options;
    await guard.recognise(visitor);
    return guard.userOf(visitor);
  }

  /** Resolves when everything is applied here that anybody was told of before. */
  async catchUp(): Promise<void> {
    await settled((settle) => this.#options.whenUpToDate(settle, () => settle(DONE)));
  }

  /** Writes down who did something. */
  noteDone(visitor: Visitor, what: string, name: string): void {
    this.#options.audit?.note(visitor, what, name === '' ? [] : [{ do: what, name }], DONE);
  }

  /** Resolves if a visitor may do everything, such as `what`. `serializable`: by what this replica knows, without a leader. */
  async requireRoot(visitor: Visitor, what: string, serializable = false): Promise<void> {
    const { guard, audit } = this.#options;
    if (!guard.isOn) return;
    const whenUpToDate = serializable ? (_: Settle, run: () => void) => run() : this.#options.whenUpToDate;
    await settled((settle) =>
      whenUpToDate(settle, () =>
        guard.judgeRoot(visitor, (why) => {
          if (why === null) return settle(DONE);
          const reply = { ok: false, refusal: why } as const;
          audit?.note(visitor, what, [], reply);
          settle(reply);
        }),
      ),
    );
  }

  /** Changes who may do what. */
  async change(visitor: Visitor, change: AccessChange): Promise<void> {
    const why = whyInvalid(change);
    await settled((settle) => {
      if (why === null) this.#options.write(encodeAccess(change), settle);
      else settle({ ok: false, refusal: refusal('invalid_request', why) });
    });
    this.noteDone(visitor, change.do, 'name' in change ? change.name : 'id' in change ? change.id : '');
  }
}

const DONE: Reply = { ok: true, answer: NO_ANSWER };

function settled(begin: (settle: Settle) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- doors turn refusals into errors of their own
    begin((reply) => (reply.ok ? resolve() : reject(reply.refusal))),
  );
}
