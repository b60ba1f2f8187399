// The commands around backups and archives, as processes, against real object stores.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, TestProcess, until } from '@seaworthy/test-support';
import { hasObjectStore, startObjectStore, type ObjectStore } from '@seaworthy/test-support/servers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

const binOf = (path: string): string => fileURLToPath(new URL(`../../packages/${path}`, import.meta.url));
const [CLIENT, SERVER] = [binOf('client/bin/seaworthy.js'), binOf('kv-server/bin/seaworthy-server.js')];

for (const kind of ['minio', 'seaweedfs'] as const)
  describe.skipIf(!hasObjectStore(kind))(`with ${kind}`, () => {
    let store: ObjectStore;
    let directory: string;
    let s3: string;

    beforeAll(async () => {
      store = await startObjectStore(kind);
      s3 = `s3://${store.bucket}`;
      directory = await mkdtemp(join(tmpdir(), 'seaworthy-archive-'));
      await writeFile(join(directory, 'key'), 'a key of sixteen characters\n');
    }, 120_000);

    afterAll(async () => {
      await store.stop();
      await rm(directory, { recursive: true, maxRetries: 5 });
    });

    function start(program: string, args: string, env: Record<string, string> = {}): TestProcess {
      const options = { cwd: directory, env: { ...store.env, ...env } };
      const started = new TestProcess(process.execPath, [program, ...args.split(' ')], options);
      onTestFinished(async () => void (await started.stop('SIGKILL')));
      return started;
    }

    async function run(
      program: string,
      args: string,
      exitCode = 0,
      env: Record<string, string> = {},
    ): Promise<string> {
      const command = start(program, args, env);
      expect(await command.exited(), command.output).toBe(exitCode);
      return command.output;
    }

    /** Starts a cluster of one node, and returns the client's flag for it. */
    async function startNode(name: string, flags = ''): Promise<string> {
      const [clients, peers] = [await freePort(), await freePort()];
      const ports = `--listen-clients 127.0.0.1:${clients} --listen-peers 127.0.0.1:${peers}`;
      const node = start(SERVER, `--node-id ${name} --data-dir ${name} ${ports}${flags}`);
      const isReady = (): Promise<boolean> =>
        fetch(`http://127.0.0.1:${clients}/readyz`).then(
          ({ ok }) => ok,
          () => false,
        );
      await until('the node to be ready', isReady, { details: () => node.output });
      return `--endpoints 127.0.0.1:${clients}`;
    }

    it('an archiver stores the last write when it is stopped, and a new node starts from the archive', async () => {
      const at = await startNode('a');
      const archiver = start(CLIENT, `${at} backup ${s3}/prod --continuous --key-file key`);
      await archiver.until('the first base', ({ output }) => output.includes('up to date'));
      await run(CLIENT, `${at} put k last`);
      expect(await archiver.stop('SIGTERM'), archiver.output).toBe(0);

      expect(await run(CLIENT, `backup verify ${s3}/prod --key-file key`)).toContain('revisions 0 to 1');
      expect(await run(CLIENT, `${at} backup ${s3}/prod --continuous`, 2)).toContain('no key was given');
      const restored = await startNode('b', ` --restore-from ${s3}/prod --restore-key-file key`);
      expect(await run(CLIENT, `${restored} get k`)).toBe('last\n');
    });

    it("a backup keeps another cluster's last backup, whether it has the same name or is part of a series", async () => {
      const [lost, empty] = await Promise.all([startNode('lost'), startNode('empty')]);
      await run(CLIENT, `${lost} put k precious`);
      await run(CLIENT, `${lost} backup ${s3}/one --key-file key`);
      const [kept = ''] =
        /s3:\S+Z$/m.exec(await run(CLIENT, `${empty} backup ${s3}/one --key-file key`)) ?? [];
      expect(await run(SERVER, `restore ${kept} --verify --key-file key`)).toContain('1 keys');

      const series = [];
      for (const at of [lost, empty, empty])
        series.push((await run(CLIENT, `${at} backup ${s3}/series --keep 1`)).split(': ')[0]);
      expect(await run(CLIENT, `backup verify ${series[0]}`)).toContain('1 key');
      expect(await run(CLIENT, `backup verify ${series[1]}`, 2)).toContain('does not exist');
    });

    it('an archiver exits at once for wrong credentials, or if the store ignores conditional writes', async () => {
      const command = `${await startNode('c')} backup ${s3}/other --continuous`;
      expect(await run(CLIENT, command, 2, { AWS_SECRET_ACCESS_KEY: 'wrong' })).toContain('status 403');

      // This proxy answers a refused write as a store without conditions would.
      const proxy = createServer((incoming, response) => {
        const { method, url: path, headers } = incoming;
        const passed = request({ host: '127.0.0.1', port: store.port, method, path, headers }, (answer) => {
          if (answer.statusCode === 412) answer.resume().on('end', () => response.end());
          else answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers));
        });
        incoming.pipe(passed);
      }).listen(0, '127.0.0.1');
      onTestFinished(() => void proxy.close());
      await once(proxy, 'listening');
      const AWS_ENDPOINT_URL = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
      expect(await run(CLIENT, command, 2, { AWS_ENDPOINT_URL })).toContain('ignores conditional writes');
    });
  });
