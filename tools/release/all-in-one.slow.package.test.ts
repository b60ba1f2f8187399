import { execFile } from 'node:child_process';
import { mkdtemp, readdir, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { freeBasePort, freePort, until } from '@seaworthy/test-support';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { describeCommonJs } from './describe-commonjs.test.support.ts';
import { InstalledCommand } from './installed-commands.test.support.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));
const PACKAGES = await readdir(join(root, 'packages'));
/** A subcommand in a help text of commander. */
const IN_HELP = /^ {2}([a-z][a-z-]*)/gm;

describe('the combined package that npm builds when the repository is installed from git', () => {
  let whole: string;

  beforeAll(async () => {
    whole = await mkdtemp(join(tmpdir(), 'seaworthy-whole-'));
    await run('npm', ['pack', '--pack-destination', whole], { cwd: root, maxBuffer: 10_000_000 });
    await writeFile(join(whole, 'package.json'), JSON.stringify({ private: true, type: 'module' }));
    const tarballs = (await readdir(whole)).filter((name) => name.endsWith('.tgz'));
    const install = ['install', '--prefer-offline', '--no-audit', '--no-fund'];
    await run('npm', [...install, ...tarballs.map((name) => join(whole, name))], { cwd: whole });
  });

  afterAll(() => rm(whole, { recursive: true, force: true }));

  describeCommonJs(() => whole, { client: 'seaworthy', testing: 'seaworthy/testing' });

  it('has every package as an entry point', async () => {
    const names = [
      '',
      ...PACKAGES.map((name) => `/${name}`),
      '/core/testing',
      '/client/wire',
      '/chaos/runner',
      '/chaos/simulator',
      '/testing',
    ];
    const program = names.map((name) => `await import('seaworthy${name}');`).join('');
    await run(process.execPath, ['--input-type=module', '-e', program], { cwd: whole });
  });

  it.each(['seaworthy', 'seaworthy/client'])('allows %s to be bundled for browsers', async (name) => {
    const stdin = { contents: `export { connect } from '${name}';`, resolveDir: whole };
    const { errors } = await build({ stdin, bundle: true, platform: 'browser', write: false });
    expect(errors).toEqual([]);
  });

  it('runs a chaos test, and every other subcommand of seaworthy-chaos and porcupine', async () => {
    const flags = 'run --env local --nodes 3 --time-limit 8s --concurrency 12 --seed 4'.split(' ');
    const { stdout, stderr } = await run(join(whole, 'node_modules', '.bin', 'seaworthy-chaos'), flags, {
      cwd: whole,
    });
    expect(stdout).toMatch(/^VALID: /m);
    expect(stderr).not.toMatch(/warning/i);
    const chaos = new InstalledCommand(whole, 'seaworthy-chaos');
    const stored = relative(
      await realpath(whole),
      resolve(whole, /^Report: +(.*)\/index\.html$/m.exec(stdout)?.[1] ?? ''),
    );
    await chaos.run(`analyze ${stored}`);
    await chaos.run('run --env sim --seeds 1 --duration 10s');
    await chaos.run('features --seed 1');
    await chaos.run('init');
    await chaos.run('run chaos/test.mjs --nodes 1 --nemesis none --time-limit 2 --min-operations 1');
    const broadcast = 'node_modules/seaworthy/dist/chaos/examples/maelstrom/broadcast.mjs';
    await chaos.run(`test -w broadcast --bin ${broadcast} --node-count 2 --time-limit 5 --rate 10`);
    // This program acknowledges an echo request, but does not echo its payload.
    await expect(
      chaos.run(`test -w echo --bin ${broadcast} --node-count 1 --time-limit 2`),
    ).rejects.toMatchObject({ code: 1 });
    expect(await chaos.run('shrink store/latest --shrink-runs 2')).toContain('to: no fault.');
    // The verdict is not checked, because it depends on how busy this machine is.
    await (
      await chaos.start('hostile --time-limit 20s --seed 1 --only long-keys --json', /long-keys[\s\S]*\}\n/)
    )();
    await chaos.write(
      'history.edn',
      '{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n',
    );
    await chaos.run('check history.edn --model register --html checked.html');
    await new InstalledCommand(whole, 'porcupine').run(
      'check history.edn --model register --workers 2 --html checked.html',
    );
    for (const line of [`serve --port ${await freePort()}`, 'live --nodes 1 --port 0']) {
      const stop = await chaos.start(line, /http:\/\//);
      await stop();
    }
    expect(await chaos.notRun(IN_HELP)).toEqual([]);
  });

  it('runs every subcommand of seaworthy and seaworthy-server', async () => {
    const [clients, peers, second, third] = [
      await freePort(),
      await freePort(),
      await freePort(),
      await freePort(),
    ];
    const server = new InstalledCommand(whole, 'seaworthy-server');
    const client = new InstalledCommand(whole, 'seaworthy', {
      SEAWORTHY_ENDPOINTS: `127.0.0.1:${clients}`,
      SEAWORTHY_TLS_DIR: 'certs/admin',
    });
    const ask = (line: string, input?: string): Promise<string> => client.run(`${line} --timeout 60s`, input);
    const start = (
      id: string,
      clientPort: number,
      peerPort: number,
      more: string,
    ): Promise<() => Promise<void>> =>
      server.start(
        `run --node-id ${id} --tls-dir certs/${id} --listen-clients 127.0.0.1:${clientPort} --listen-peers 127.0.0.1:${peerPort} ${more}`,
        /"level"/,
      );
    await server.run('certs certs n1=127.0.0.1 n2=127.0.0.1 n3=127.0.0.1 --client admin');
    const stopAlone = await start('n1', clients, peers, `--cluster n1=127.0.0.1:${peers}`);

    for (const line of ['put a 1', 'get a', 'append a 2', 'cas a 12 3', 'incr a', 'list', 'put b 1', 'del b'])
      await ask(line);
    await ask('txn {"then":[{"get":"a"}]}');
    await ask('import', await ask('export'));
    await (
      await client.start('watch --since 1', /a/)
    )();
    await (
      await client.start('elect group me', /group|me/)
    )();
    await client.run(`lock job -- true`);
    const { lease } = JSON.parse(await ask('lease grant 10m --json')) as { lease: number };
    await (
      await client.start(`lease keep ${lease}`, /./)
    )();
    for (const line of ['lease list', `lease show ${lease}`, `lease renew ${lease}`, `lease revoke ${lease}`])
      await ask(line);
    for (const line of [
      'compact 2',
      'status',
      'bench --keys 10 --warmup 100ms --duration 200ms --rounds 1',
      'completion bash',
    ])
      await ask(line);
    // The exit code is not checked, because it depends on the disk and the memory of this machine.
    await (
      await client.start('doctor', /quorum/)
    )();

    for (const line of [
      'role set r --read a',
      'role list',
      'user set admin --no-password --role root',
      'user list',
    ])
      await ask(line);
    await ask('user set u --no-password --role r');
    const { id } = JSON.parse(await ask('token create u --json')) as { id: string };
    for (const line of ['token list', `token delete ${id}`, 'user delete u', 'role delete r'])
      await ask(line);
    for (const line of ['access on', 'access status', 'access off', 'backup backup', 'backup verify backup'])
      await ask(line);
    await (
      await client.start('backup archive --continuous', /up to date/)
    )();
    expect(await server.run('history archive a')).toMatch(/\ba\s+4$/m);

    await stopAlone();
    const list = `n1=127.0.0.1:${peers},n2=127.0.0.1:${second}`;
    const stopFirst = await start('n1', clients, peers, `--cluster ${list}`);
    const stopSecond = await start('n2', await freePort(), second, '--wait-to-be-added');
    const stopThird = await start('n3', await freePort(), third, '--wait-to-be-added');
    await ask(`member add 127.0.0.1:${second} --learner`);
    // A learner is promoted only once it has caught up.
    await until('n2 to be promoted', () => ask('member promote n2'), { retryOnError: true });
    for (const line of [`replace n2 127.0.0.1:${third}`, 'list', 'move-leader n1', 'remove n3'])
      await ask(`member ${line}`);
    await stopThird();
    await stopSecond();
    await stopFirst();

    await server.run('inspect data/n1');
    await server.run('recover data/n1 --yes');
    await server.run('restore backup --node-id n4');
    await (
      await server.start(`up --nodes 1 --ephemeral --base-port ${await freeBasePort(1, 100)}`, /leader/)
    )();
    expect(await server.notRun(/seaworthy-server \[?([a-z]+)/g)).toEqual([]);
    for (const parent of ['', 'lease', 'member', 'access', 'user', 'role', 'token', 'backup'])
      expect(await client.notRun(IN_HELP, parent)).toEqual([]);
  });
});
