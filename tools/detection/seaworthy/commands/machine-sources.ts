// Reads the commands and settings of the state machine from its sources, so that a new command or setting appears on
// these lists automatically.
import { readdirSync, readFileSync } from 'node:fs';

import { OPERATION_NUMBERS } from '@seaworthy/client/wire';

const PACKAGES = new URL('../../../../packages/', import.meta.url);
const MACHINE = 'kv-server/src/machine';
/** Servers answer these from their state, and never put them into the log. */
const READS: readonly string[] = ['get', 'query', 'watch'];

function read(path: string): string {
  return readFileSync(new URL(path, PACKAGES), 'utf8');
}

/**
 * Returns the groups of each match. Throws if there is no match, because the source then no longer has the form that
 * the pattern expects.
 */
function findAll(source: string, pattern: RegExp): readonly (readonly [string, ...string[]])[] {
  const found = [...source.matchAll(pattern)].map(([, first = '', ...others]) => [first, ...others] as const);
  if (found.length === 0) throw new Error(`nothing in the sources matches ${String(pattern)}`);
  return found;
}

/** The names of the operations in the log, by their first bytes. */
export function loggedOperations(): ReadonlyMap<number, string> {
  const sources = readdirSync(new URL(MACHINE, PACKAGES), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.includes('.test.'))
    .map((file) => read(`${MACHINE}/${file.replaceAll('\\', '/')}`));
  const ofServers = findAll(sources.join('\n'), /const (\w+)_OPERATION\b.*= (0x\w+);/g);
  const ofClients = Object.entries(OPERATION_NUMBERS).filter(([name]) => !READS.includes(name));
  return new Map([...ofServers, ...ofClients].map(([name, byte]) => [Number(byte), name.toLowerCase()]));
}

/** The names of all operations, access-control changes and transaction actions. */
export function commandsOfMachine(): readonly string[] {
  const changes = findAll(read(`${MACHINE}/access/changes.ts`), /do: z\.literal\('([\w-]+)'\)/g);
  const actions = findAll(read('client/src/wire/transaction.ts'), /const ACTIONS = \[([^\]]+)\]/g).join();
  return [
    ...loggedOperations().values(),
    ...changes.map(([name]) => `access ${name}`),
    ...findAll(actions, /'([\w-]+)'/g).map(([name]) => `txn ${name}`),
  ];
}

export function settingsOfMachine(): readonly string[] {
  const schema = findAll(
    read(`${MACHINE}/entries/settings.ts`),
    /const settingsSchema = (.+?)\n\}\);/gs,
  ).join();
  return findAll(schema, /^ {2}(\w+):/gm).map(([name]) => name);
}
