import { expect, it } from 'vitest';

import { joinCommand, suggestedAddress } from './join-command.ts';

const memberAt = (
  name: string,
  host: string,
  port: number,
): Parameters<typeof suggestedAddress>[0][number] => ({
  name,
  peerAddress: `${host}:${port + 100}`,
  clientUrl: `http://${host}:${port}`,
});
const oneLine = (command: string): string => command.replaceAll(' \\\n ', '');

it('a new node on the same machine gets a free name and free ports', () => {
  const members = [memberAt('n1', '127.0.0.1', 7400), memberAt('extra1', '127.0.0.1', 7420)];
  expect(
    oneLine(joinCommand(members, suggestedAddress(members), [['--secret-file', '/my data/secret']])),
  ).toBe(
    "seaworthy-server --node-id extra2 --listen-clients 127.0.0.1:7421 --listen-peers 127.0.0.1:7521 --secret-file '/my data/secret'",
  );
});

it('a new node on another machine listens at the address that the user has typed', () => {
  const members = [memberAt('n1', 'db1', 7400)];
  expect(suggestedAddress(members)).toBe('');
  expect(oneLine(joinCommand(members, 'db4:7500', []))).toBe(
    'seaworthy-server --listen-clients db4:7400 --listen-peers db4:7500',
  );
});
