import { expect, it } from 'vitest';

import { readConfiguration } from '../config/configuration.ts';
import { startServer } from './kv-server.ts';

const FILES: Readonly<Record<string, string>> = {
  secret: 'the secret of the nodes',
  root: 'a long password',
};
const CLUSTER = '--node-id=a --cluster=a=a:1,b=b:1';

function refusedFlags(line: string): readonly string[] {
  const readFile = (path: string): Uint8Array => Buffer.from(FILES[path] ?? '');
  const result = readConfiguration({ argv: line.split(' '), env: {}, hostname: 'a', readFile });
  const flags = result.ok ? [] : result.mistakes.map((mistake) => mistake.split(':', 1).join());
  // The directory of the certificates does not exist.
  return flags.filter((flag) => flag !== 'tls-dir');
}

it.each([
  ['--listen-peers=0.0.0.0:1 --root-password-file=root', ['listen-peers']],
  ['--listen-peers=0.0.0.0:1 --secret-file=secret', []],
  ['--listen-peers=0.0.0.0:1 --secret-file=secret --secret-optional', ['listen-peers']],
  ['--listen-peers=0.0.0.0:1 --secret-file=secret --secret-optional --insecure', []],
  ['--listen-peers=0.0.0.0:1 --tls-dir=tls', []],
  ['--listen-peers=0.0.0.0:1 --tls-dir=tls --tls-optional', ['listen-peers']],
  ['--listen-clients=0.0.0.0:1 --listen-health=0.0.0.0:2 --root-password-file=root', []],
  [`${CLUSTER} --root-password-file=root --insecure`, ['root-password-file']],
  [`${CLUSTER} --root-password-file=root --tls-dir=tls --tls-optional`, ['root-password-file']],
  [`${CLUSTER} --root-password-file=root --secret-file=secret --secret-optional`, []],
  ['--secret-optional', ['secret-optional']],
])('%s has mistakes in %j', (line, flags) => {
  expect(refusedFlags(line)).toEqual(flags);
});

it.each(['http://user:hidden@host:1', 'http://host:1?token=hidden'])(
  'startServer does not advertise %s to everyone',
  async (advertiseClients) => {
    const options = { nodeId: 'a', dataDirectory: '', advertiseClients };
    await expect(startServer(options)).rejects.toThrow(/^`advertiseClients` is public(?!.*hidden)/);
  },
);
