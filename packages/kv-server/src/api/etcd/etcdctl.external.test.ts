import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { openBackup } from '@seaworthy/client/backup';
import { freePorts, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { KvServer } from '../../server/kv-server.ts';
import { SECRET, ServerCluster } from '../../testing/server-cluster.ts';

const run = promisify(execFile);
/** On Debian, `etcdctl` is in the package `etcd-client`. */
const isInstalled = spawnSync('etcdctl', ['version']).status === 0;

describe.skipIf(!isInstalled)('etcdctl', () => {
  let cluster: ServerCluster;
  let server: KvServer;
  let env: NodeJS.ProcessEnv;

  beforeAll(async () => {
    cluster = await ServerCluster.create();
    await (await cluster.start('n1')).ready();
    // A node admits members only if its options name a peer.
    await cluster.stop('n1');
    await cluster.setMembers('n1', 'n2');
    server = await cluster.start('n1', { secret: SECRET });
    await server.ready();
    // A login must be answered within the dial timeout, and hashing a password takes long on a busy machine.
    const patience = { ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s' };
    env = { ...process.env, ...patience, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: server.clientUrl };
  });

  afterAll(async () => {
    await cluster.close();
  });

  /** Runs etcdctl, and returns its output or its error message. */
  const ctl = async (...args: readonly string[]): Promise<string> => {
    const done = await run('etcdctl', [...args], { env }).catch((error: { readonly stderr: string }) => ({
      stdout: '',
      stderr: /Error: (.*)/.exec(error.stderr)?.[0] ?? error.stderr,
    }));
    return (done.stdout || done.stderr).trim();
  };

  /** Runs etcdctl with standard input. */
  const tell = async (args: readonly string[], input: string): Promise<string> => {
    const command = new TestProcess('etcdctl', args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
    command.child.stdin?.end(input);
    await command.exited();
    return command.stdout.trim();
  };

  it('puts, gets and deletes', async () => {
    expect(await ctl('put', 'a', '1')).toBe('OK');
    expect(await ctl('put', 'a', '2', '--prev-kv')).toBe('OK\na\n1');
    expect(await ctl('put', 'a', '--ignore-value')).toBe('OK');
    expect(await ctl('put', 'b', '--ignore-value')).toBe('Error: etcdserver: key not found');
    expect(await ctl('get', 'a')).toBe('a\n2');
    expect(await ctl('get', 'a', '--rev', '2')).toBe('a\n1');
    expect(await ctl('get', 'a', '--rev', '99')).toBe(
      'Error: etcdserver: mvcc: required revision is a future revision',
    );
    expect(await ctl('del', 'a', '--prev-kv')).toBe('1\na\n2');
  });

  it('carries out transactions', async () => {
    const transaction = 'create("t") = "0"\n\nput t 1\nget t\n\nget t\n\n';
    expect(await tell(['txn'], transaction)).toBe('SUCCESS\n\nOK\n\nt\n1');
    expect(await tell(['txn'], transaction)).toBe('FAILURE\n\nt\n1');
  });

  it('watches from a past revision', async () => {
    await ctl('put', 'w1', 'x');
    const watch = new TestProcess('etcdctl', ['watch', 'w', '--prefix', '--rev', '1'], { env });
    await ctl('del', 'w1');
    await watch.until('two events', ({ lines }) => lines.length >= 6);
    expect(watch.lines).toEqual(['PUT', 'w1', 'x', 'DELETE', 'w1', '']);
    await watch.stop();
  });

  it('grants, renews, shows and revokes leases', async () => {
    const id = (await ctl('lease', 'grant', '50')).split(' ')[1] as string;
    expect(await ctl('put', 'l', 'x', '--lease', id)).toBe('OK');
    expect(await ctl('lease', 'timetolive', id, '--keys')).toMatch(
      /TTL\(50s\), remaining\(\d+s\), attached keys\(\[l\]\)/,
    );
    expect(await ctl('lease', 'keep-alive', '--once', id)).toBe(`lease ${id} keepalived with TTL(50)`);
    expect(await ctl('lease', 'list')).toContain(id);
    expect(await ctl('lease', 'revoke', id)).toBe(`lease ${id} revoked`);
    expect(await ctl('get', 'l')).toBe('');
    expect(await ctl('lease', 'timetolive', id)).toBe(`lease ${id} already expired`);
    expect(await ctl('lease', 'revoke', id)).toContain('requested lease not found');
  });

  it('acquires locks and takes part in elections', async () => {
    expect(await ctl('lock', 'm', 'echo', 'inside')).toBe('inside');
    const leader = new TestProcess('etcdctl', ['elect', 'e', 'me'], { env });
    await leader.until('the end of its campaign', ({ lines }) => lines[0]);
    const observer = new TestProcess('etcdctl', ['elect', '-l', 'e'], { env });
    const first = await observer.until('the leader', ({ lines }) => lines[0]);
    expect(first).toMatch(/^e\//);
    await observer.stop();
    await leader.stop('SIGINT');
  });

  it('compacts the history', async () => {
    expect(await ctl('compaction', '3')).toBe('compacted revision 3');
    expect(await ctl('get', 'a', '--rev', '2')).toBe(
      'Error: etcdserver: mvcc: required revision has been compacted',
    );
    expect(await ctl('defrag')).toContain('Finished');
  });

  it('shows members and endpoints', async () => {
    expect(await ctl('member', 'list')).toContain(`started, n1, http://127.0.0.1`);
    expect(await ctl('endpoint', 'status', '--cluster')).toContain('true, false');
    expect(await ctl('endpoint', 'health')).toContain('is healthy');
    expect(await ctl('endpoint', 'hashkv')).toMatch(/, \d+$/);
    expect(await ctl('alarm', 'list')).toBe('');
    expect(await ctl('alarm', 'disarm')).toBe('');
    expect(await ctl('move-leader', 'abc')).toBe('Error: etcdserver: bad leader transferee');
  });

  it('adds members before they are started, changes their URLs, and removes them', async () => {
    const [first, second] = await freePorts(2);
    const url = (port: number | undefined): string => `--peer-urls=http://127.0.0.1:${port}`;
    const added = await ctl('member', 'add', 'n2', url(first));
    const id = /^Member (\w+) added to cluster/.exec(added)?.[1] ?? added;
    expect(added).toContain(`n2=http://127.0.0.1:${first}`);
    expect(await ctl('member', 'add', 'n3', url(first))).toBe('Error: etcdserver: Peer URLs already exists');
    expect(await ctl('member', 'list')).toContain(`${id}, unstarted, , http://127.0.0.1:${first}, , true`);
    expect(await ctl('member', 'update', id, url(second))).toContain(`Member ${id} updated in cluster`);
    expect(await ctl('member', 'list')).toContain(`${id}, unstarted, , http://127.0.0.1:${second}, , true`);
    expect(await ctl('put', 'a', '1')).toBe('OK');
    expect(await ctl('member', 'remove', id)).toContain(`Member ${id} removed from cluster`);
    expect(await ctl('member', 'list')).not.toContain('unstarted');
  });

  it('saves a snapshot, which is a valid Seaworthy backup', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-snapshot-'));
    const file = join(directory, 'snapshot');
    expect(await ctl('snapshot', 'save', file)).toContain('saved at');
    const { header, chunks } = await openBackup(file, null);
    for await (const chunk of chunks) expect(chunk.length).toBeGreaterThan(0);
    expect(header.cluster).toBe('seaworthy');
    await rm(directory, { recursive: true });
  });

  it('manages users and roles', async () => {
    for (const [command, answer] of [
      ['role add r', 'Role r created'],
      ['role grant-permission r --prefix=true readwrite a', 'Role r updated'],
      ['role get r', 'Role r\nKV Read:\n\t[a, b) (prefix a)\nKV Write:\n\t[a, b) (prefix a)'],
      ['user add ann:pw', 'User ann created'],
      ['user grant-role ann r', 'Role r is granted to user ann'],
      ['user get ann', 'User: ann\nRoles: r'],
      ['user add root:pw', 'User root created'],
      ['auth enable', 'Authentication Enabled'],
      ['put a 1', 'Error: etcdserver: user name is empty'],
      ['--user ann:pw put a 1', 'OK'],
      ['--user ann:pw put b 1', 'Error: etcdserver: permission denied'],
      ['--user ann:no put a 1', 'Error: etcdserver: authentication failed, invalid user ID or password'],
      ['--user root:pw user list', 'ann\nroot'],
      ['--user root:pw role list', 'r\nroot'],
      [
        '--user root:pw role revoke-permission r --prefix=true a',
        'Permission of range [a, b) is revoked from role r',
      ],
      ['--user ann:pw get a', 'Error: etcdserver: permission denied'],
      ['--user root:pw user revoke-role ann r', 'Role r is revoked from user ann'],
      ['--user root:pw auth disable', 'Authentication Disabled'],
      ['user delete ann', 'User ann deleted'],
      ['role delete r', 'Role r deleted'],
    ] as const)
      expect(await ctl(...command.split(' '))).toBe(answer);
  });
});
