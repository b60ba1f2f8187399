import { resolve } from 'node:path';

import type { Reading } from './reading.ts';
import type { OptionName } from './schema.ts';

const PATHS: readonly OptionName[] = ['secret-file', 'tls-dir', 'peer-tls-dir'];
/** The options without which a new node could not join, would disturb the others, or would be less protected. */
const SHARED: readonly OptionName[] = [
  'cluster-id',
  ...PATHS,
  'secret-optional',
  'tls-optional',
  'tls-ciphers',
  'peer-tls-name',
  'require-client-cert',
  'insecure',
  'heartbeat-ms',
  'election-timeout-ms',
];

/** The flags of this node that a new node needs too, each with its value if it has one. */
export function joinFlagsOf(reading: Reading): readonly (readonly string[])[] {
  return SHARED.flatMap((name) => {
    const value = reading.values[name];
    if (value === false || (name !== 'cluster-id' && !reading.isGiven(name))) return [];
    if (value === true) return [[`--${name}`]];
    const text = String(reading.effective[name]?.value);
    return [[`--${name}`, PATHS.includes(name) ? resolve(text) : text]];
  });
}
