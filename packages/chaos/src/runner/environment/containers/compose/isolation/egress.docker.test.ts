import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { createComposeEnvironment } from '../compose-environment.ts';
import { leftoversOf } from '../etcd-image.test.support.ts';
import { helperImage } from '../helper-image.ts';

/** Sends its name to the test's listener before anything else, and then answers with its host name. Debian always has Perl. */
const PROGRAM = `use IO::Socket::INET; $| = 1;
if ($out = IO::Socket::INET->new($ARGV[1])) { print $out $ARGV[0]; close $out } else { print "refused\\n" }
$server = IO::Socket::INET->new(LocalPort => 7000, Listen => 5) or die $!;
while ($client = $server->accept) { print $client qx(hostname); close $client }`;

it.skipIf(process.env['SEAWORTHY_TEST_DOCKER'] !== '1' || process.platform !== 'linux')(
  'a compose service can reach this computer only if it is in allowOutside (SEAWORTHY_TEST_DOCKER=1)',
  async () => {
    const callers: string[] = [];
    const listener = createServer((socket) => socket.on('data', (name) => callers.push(String(name)))).listen(
      0,
    );
    await once(listener, 'listening');
    const { port } = listener.address() as AddressInfo;
    const directory = mkdtempSync(join(tmpdir(), 'seaworthy-egress-'));
    const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => {
      warnings.mockRestore();
      listener.close();
      rmSync(directory, { recursive: true });
    });
    const [image, prefix] = [await helperImage(), `198.19.${randomInt(256)}`];
    const service = (name: string): object => ({
      image,
      extra_hosts: [`computer:${prefix}.1`],
      entrypoint: ['perl', '-e', PROGRAM.replaceAll('$', '$$$$'), name, `computer:${port}`],
    });
    const services = {
      a: { ...service('a'), hostname: 'first', links: ['twins:pair'], sysctls: ['net.core.somaxconn=77'] },
      twins: { ...service('twins'), deploy: { replicas: 2 } },
      allowed: service('allowed'),
    };
    const networks = { default: { ipam: { config: [{ subnet: `${prefix}.0/24` }] } } };
    const [compose, runId] = [join(directory, 'compose.yml'), randomBytes(4).toString('hex')];
    writeFileSync(compose, JSON.stringify({ services, networks }));
    const options = { compose, runId, directory, nodes: ['a'], port: 7000, allowOutside: ['allowed'] };
    const environment = await createComposeEnvironment(options);
    const inNode = async (script: string): Promise<string | undefined> =>
      await environment.actions?.('a').run(['bash', '-c', script]);
    const answer = (host: string): Promise<string> =>
      until(`an answer of ${host}`, () => inNode(`cat </dev/tcp/${host}/7000`), { retryOnError: true });
    try {
      await environment.start();
      expect(await answer('a')).toBe('first\n');
      await environment.kill('a');
      await environment.restart('a');
      for (const host of ['a', 'pair', 'allowed']) await answer(host);
      expect(await inNode('cat /proc/sys/net/core/somaxconn; getent ahostsv4 twins | grep -c STREAM')).toBe(
        '77\n2\n',
      );
    } finally {
      await environment.stop();
    }
    expect(callers).toEqual(['allowed']);
    expect(readFileSync(environment.logFile('a'), 'utf8')).toBe('refused\nrefused\n');
    expect(readdirSync(join(directory, 'logs'))).toHaveLength(4);
    for (const name of ['a', 'twins'])
      expect(warnings.mock.calls.map(([text]) => String(text)).join('\n')).toMatch(
        new RegExp(`port ${port} of this computer.*--allow-outside ${name} `),
      );
    expect(await leftoversOf(runId)).toBe('');
  },
);
