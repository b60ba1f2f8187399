import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import type { Machine } from './process-cluster.ts';

export const DNS_NAME = '_peers._tcp.seaworthy.invalid';

/** Loaded into each node, so that it reads the SRV records from a file and asks no DNS server. */
const RESOLVER = `
import dns from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
dns.resolveSrv = async () => JSON.parse(await readFile(new URL('records.json', import.meta.url), 'utf8'));
syncBuiltinESMExports();
`;

/** Makes {@link DNS_NAME} resolve to these machines. The records are kept in `directory`. */
export async function publishIn(directory: string, machines: readonly Machine[]): Promise<void> {
  const replace = async (name: string, text: string): Promise<string> => {
    const file = join(directory, name);
    await writeFile(`${file}.new`, text);
    await rename(`${file}.new`, file);
    return file;
  };
  const records = machines.map(({ peers }) => ({ name: '127.0.0.1', port: Number(peers.split(':')[1]) }));
  await replace('records.json', JSON.stringify(records));
  const resolver = pathToFileURL(await replace('resolver.mjs', RESOLVER));
  for (const machine of machines) machine.env = { ...machine.env, NODE_OPTIONS: `--import=${resolver.href}` };
}
