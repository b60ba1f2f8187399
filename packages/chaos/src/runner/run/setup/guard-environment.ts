import { inspect } from 'node:util';

import { EnvironmentWrapper, type MethodName } from '../../environment/environment-wrapper.ts';
import type { Environment, EnvironmentOptions } from '../../environment/environment.ts';
import type { NodeStatus } from '../../environment/system.ts';
import type { CallGuard } from './call-guard.ts';

/**
 * The kind of each method. A `change` that hangs makes the run inconclusive. A `query` may time out now and then, as
 * may any other method that returns a promise. `form` is limited by the deadline of the start instead. `shutDown` is
 * limited by the deadline of its fault, since a grace period may be long.
 */
const METHODS: Readonly<Record<string, string>> = {
  'environment.start': 'change',
  'environment.kill': 'change',
  'environment.restart': 'change',
  'environment.replace': 'change',
  'environment.setVersion': 'change',
  'environment.changeAddress': 'change',
  'environment.pause': 'change',
  'environment.resume': 'change',
  'environment.cut': 'change',
  'environment.stop': 'change',
  'environment.setClock': 'change',
  'environment.resetClock': 'change',
  'environment.setDisk': 'change',
  'environment.pool.add': 'change',
  'environment.pool.empty': 'change',
  'environment.traffic.shape': 'change',
  'environment.traffic.unshape': 'change',
  'environment.linkRules.add': 'change',
  'environment.linkRules.remove': 'change',
  'environment.cpu.limit': 'change',
  'environment.cpu.lift': 'change',
  'environment.monotonic.shift': 'change',
  'environment.disks.sync': 'change',
  'environment.disks.powerCycle': 'change',
  'environment.disks.stopAt': 'change',
  'environment.disks.fill': 'change',
  'environment.disks.free': 'change',
  'environment.disks.freeze': 'change',
  'environment.disks.thaw': 'change',
  'environment.disks.damage': 'change',
  'environment.probe': 'query',
  'environment.witness': 'query',
  'environment.bypasses': 'query',
  'environment.readClock': 'query',
  'environment.fate': 'query',
  'environment.pool.fate': 'query',
  'environment.processes': 'query',
  'environment.listens': 'query',
  'system.status': 'query',
  'system.members.list': 'query',
  'system.members.remove': 'query',
  'system.members.replace': 'query',
  'system.members.digest': 'query',
  'environment.shutDown': 'unguarded',
  'system.form': 'unguarded',
} satisfies Partial<Record<MethodName, 'change' | 'query' | 'unguarded'>>;

/**
 * Wraps the environment so that every asynchronous method has a deadline, including the methods of its system and its
 * pool.
 */
export function guardEnvironment(
  environment: Environment,
  guard: CallGuard,
  timeoutMs: number,
  { facilities = [], startTimeoutMs = 0 }: Pick<EnvironmentOptions, 'facilities' | 'startTimeoutMs'> = {},
): Environment {
  // If the run sets clocks, the start needs more time, because it waits until the nodes are listening with libfaketime
  // loaded.
  const startMs =
    environment.startTimeoutMs ?? (facilities.includes('clock') ? startTimeoutMs + timeoutMs : 0);
  const wrapper = EnvironmentWrapper.of(environment);
  wrapper.interceptAll((name, call, args) => {
    const kind = METHODS[name];
    if (kind === 'unguarded') return call();
    const ownMs = name === 'environment.start' ? startMs : 0;
    const signal = args.find((arg) => arg instanceof AbortSignal);
    const limits = { timeoutMs: Math.max(timeoutMs, ownMs), signal, isQuery: kind !== 'change' };
    if (kind !== undefined) return guard.call(`${name}()`, limits, call);
    const result = call();
    return result instanceof Promise ? guard.call(`${name}()`, limits, () => result) : result;
  });
  wrapper.intercept({ 'system.status': async (call) => readStatus(await call(), guard) });
  return wrapper.environment;
}

/**
 * Validates the result of a system's `status`. A missing term becomes 0, and a term that is given as a string is
 * converted to a number.
 */
function readStatus(found: unknown, guard: CallGuard): NodeStatus {
  const { role, term } = (found ?? {}) as Partial<Record<keyof NodeStatus, unknown>>;
  const number = Number(term ?? 0);
  if (typeof role === 'string' && Number.isSafeInteger(number) && number >= 0)
    return { ...(found as NodeStatus), role, term: number };
  const shown = inspect(found, { depth: 1, breakLength: Infinity }).slice(0, 120);
  throw guard.reportMisuse(
    'system.status()',
    `returned ${shown}; it must return { node, role, term } with a string as role and a whole number as term, or reject`,
  );
}
