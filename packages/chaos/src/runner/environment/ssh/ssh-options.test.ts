import { expect, it } from 'vitest';

import { checkSshOptions, type SshOptions } from './ssh-options.ts';

it.each<[Partial<SshOptions>, string]>([
  [{ hosts: ['db1', '-V'] }, 'ssh.hosts.1: expected a host'],
  [{ hosts: ['db1', 'admin@-V'] }, 'ssh.hosts.1: expected a host'],
  [{ hosts: ['db1', 'db2; true'] }, 'ssh.hosts.1: expected a host'],
  [{ hosts: ['db1', 'db1'] }, 'db1 is named twice'],
  [{ hosts: ['db1'] }, 'one host for each of the 2 nodes'],
  [{ user: '-V' }, 'ssh.user'],
  [{ addresses: { db3: '10.0.0.3' } }, 'db3 is not one of the hosts'],
  [{ addresses: { db1: 'db1' } }, 'ssh.addresses.db1'],
])('checkSshOptions refuses %j', (given, text) => {
  const check = (): void => checkSshOptions({ hosts: ['db1', 'admin@db2.example'], ...given }, ['n1', 'n2']);
  expect(check).toThrow(expect.objectContaining({ code: 'bad_arguments' }) as Error);
  expect(check).toThrow(text);
});
