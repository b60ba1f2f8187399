import type { Edit } from '../planting/bug.ts';
import type { PlantedBug } from './planted-bug.ts';

const MACHINE = 'kv-server/src/machine';
const ACCESS = `${MACHINE}/access/access.ts`;
const NEEDS = `${MACHINE}/access/needs.ts`;
const STATE = `${MACHINE}/kv-state-machine.ts`;
const SNAPSHOT = 'state that a snapshot omits';
const STALE = 'a right or a credential that outlives its revocation';
const UNCHECKED = 'an operation whose rights nobody checks';
const LIMIT = 'a limit that is counted wrongly';

function bug(id: string, what: string, precedent: string, edit: Edit): PlantedBug {
  return { id, what, precedent, edits: [edit], needsAccessLoad: true };
}

/** Bugs of access control and of limits. Most are the same on all members, so that only a model can notice them. */
export const ACCESS_BUGS: readonly PlantedBug[] = [
  bug('strict-rules-not-in-snapshot', 'a snapshot omits that the strict rules apply', SNAPSHOT, {
    file: ACCESS,
    find: '...(this.#isStrict && { isStrict: true }),',
    replace: '',
  }),
  bug('alarms-not-in-snapshot', 'a snapshot omits the alarms', SNAPSHOT, {
    file: STATE,
    find: 'alarms: this.#alarms.all,',
    replace: 'alarms: [],',
  }),
  bug('quota-not-restored', 'a restored store has no quota', SNAPSHOT, {
    file: STATE,
    find: 'this.#use(restored.settings);',
    replace: 'this.#settings = restored.settings;',
  }),
  bug('role-holders-not-restored', 'a restored member does not know who has which role', SNAPSHOT, {
    file: ACCESS,
    find: 'access.#putUser(name, user);',
    replace: 'access.#users.set(name, user);',
  }),
  bug('rights-cached-after-revoke', 'a cache of rights outlives the revocation of a permission', STALE, {
    file: ACCESS,
    find: 'user.roles.map((role) => this.#roles.get(role) ?? NO_ROLE),',
    replace:
      '((user as { cached?: any }).cached ??= user.roles.map((role) => this.#roles.get(role) ?? NO_ROLE)),',
  }),
  bug('login-outlives-password', 'a login stays valid after its password was changed', STALE, {
    file: ACCESS,
    find: 'if (password !== undefined) this.#tokens.deleteLoginsOf(name);',
    replace: '',
  }),
  bug('tokens-outlive-user', 'the tokens of a deleted user stay', STALE, {
    file: ACCESS,
    find: 'for (const id of this.#tokens.of(name)) this.#tokens.delete(id);',
    replace: '',
  }),
  bug('rights-checked-only-on-arrival', 'a write is not authorised again when it is applied', STALE, {
    file: `${MACHINE}/access/admit.ts`,
    find: 'sender === null ? null : replyOf(whyDenied(state, sender, command))',
    replace: 'null',
  }),
  bug('nested-rules-not-strict', 'the strict rules do not reach into nested transactions', UNCHECKED, {
    file: `${MACHINE}/access/command-parts.ts`,
    find: 'addParts(parts, action);',
    replace: 'parts.push(...addParts([], action).filter(({ name }) => !/renew|leases|compact/.test(name)));',
  }),
  bug('renewal-unchecked', 'any user renews any lease under the strict rules', UNCHECKED, {
    file: NEEDS,
    find: "if (isStrict && name === 'renew') return { right: 'write', lease };",
    replace: '',
  }),
  bug('lease-takes-one-key-more', 'a lease takes one key beyond its limit', LIMIT, {
    file: `${MACHINE}/transactions/transactions.ts`,
    find: 'lease.keys.weight + weightOf(key);',
    replace: 'lease.keys.weight;',
  }),
  bug('lease-overhead-leaks', 'the quota still counts the overhead of a key that has left its lease', LIMIT, {
    file: `${MACHINE}/leases/leases.ts`,
    find: 'this.#keysOverhead -= leasedKeyOverhead(key.length);',
    replace: '',
  }),
  bug('login-count-leaks', 'a login that has ended still counts towards the limit', LIMIT, {
    file: `${MACHINE}/access/tokens.ts`,
    find: 'this.#loginCount--;',
    replace: '',
  }),
  bug(
    'deposed-leader-denies',
    'a deposed leader denies a write by its outdated rights',
    "Seaworthy's own server",
    {
      file: 'kv-server/src/service/auth/judge-write.ts',
      find: 'denied === null || isRefusalRetryable(denied)',
      replace: 'true',
    },
  ),
];
