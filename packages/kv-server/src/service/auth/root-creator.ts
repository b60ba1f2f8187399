import type { Clock, Random } from '@seaworthy/core';
import type { Warning } from '@seaworthy/replica/internal';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvService } from '../kv-service.ts';

const RETRY_MS = 50;
const SALT_WORDS = 4;

export interface RootCreatorOptions {
  readonly password: string;
  readonly strictAccess?: boolean | undefined;
  readonly service: Pick<KvService, 'privileges' | 'leader'>;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly random: Random;
  readonly onWarning: (warning: Warning) => void;
}

/**
 * Creates the user root and turns access control on, in a single entry, if the cluster has no users. Until then, this
 * node serves no client. Followers propose the entry too, because the leader may have been started without the
 * password.
 */
export class RootCreator {
  readonly #options: RootCreatorOptions;
  #hash: string | null = null;
  /** The reason for waiting that was reported last. */
  #obstacle: string | null = null;
  #cancel: () => void = () => undefined;
  #isStopped = false;

  constructor(options: RootCreatorOptions) {
    this.#options = options;
    options.service.privileges.guard.requiresUsers = true;
  }

  start(): void {
    if (this.#isStopped) return;
    this.#cancel = this.#options.clock.schedule(RETRY_MS, () => {
      // A refusal means that there is no leader yet, or that another node has already created the user.
      void this.#attempt()
        .catch(() => false)
        .then((isDone) => isDone || this.start());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /** Makes one attempt. Resolves with whether the cluster already had users. */
  async #attempt(): Promise<boolean> {
    const { password, service, machine, random, onWarning } = this.#options;
    if (service.leader === null) return false;
    await service.privileges.catchUp();
    if (machine.access.users.size > 0) {
      service.privileges.guard.requiresUsers = false;
      if (!machine.access.isOn) onWarning({ component: 'server', code: 'access_off', message: ACCESS_OFF });
      return true;
    }
    const why = service.privileges.guard.whyNotTurned(true);
    if (why !== null && why !== this.#obstacle)
      onWarning({ component: 'server', code: 'waiting', message: `waits to create the user root: ${why}` });
    this.#obstacle = why;
    if (why !== null) return false;
    const strict = this.#options.strictAccess ?? true;
    const salt = Uint32Array.from({ length: SALT_WORDS }, () => random.uint32());
    this.#hash ??= await service.privileges.passwords.hash(password, new Uint8Array(salt.buffer));
    await service.privileges.change(null, { do: 'create-root', password: this.#hash, strict });
    return false;
  }
}

const ACCESS_OFF =
  'access control is off, and the root password is ignored because the cluster has users. To turn it on: seaworthy access on';
