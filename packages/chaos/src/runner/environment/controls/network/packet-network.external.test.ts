import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import { runIn, type NodeHost } from '../../shell.ts';
import { EchoCluster, HAS_NAMESPACES, type Datagram } from './echo-cluster.test.support.ts';
import { PacketNetwork, type PacketNetworkOptions } from './packet-network.ts';

const N1_N2 = { from: 'n1', to: 'n2' };
const N2_N1 = { from: 'n2', to: 'n1' };
const N3_N2 = { from: 'n3', to: 'n2' };
const SHOW = 'iptables -S; ip6tables -S; iptables -t mangle -S; tc qdisc show';
/** Simulates `tc` on a kernel without netem. */
const TC_WITHOUT_NETEM =
  'case "$*" in *netem*) echo "Error: Specified qdisc kind is unknown." >&2; exit 2;; esac';
/** Lets `tc` parse each netem command, but installs a plain queue instead, so that the tests work on any kernel. */
const TC_WITH_NETEM = `case "$*" in *netem*)
  echo "$*" >>"$0.log"
  said=$(tc "$@" 2>&1) || [ "$said" = 'Error: Specified qdisc kind is unknown.' ] || { echo "$said" >&2; exit 1; }
  [ -n "$said" ] || exit 0
  exec tc $(echo "$*" | sed 's/netem \\(limit [0-9]*\\).*/pfifo \\1/');;
esac`;

describe.skipIf(!HAS_NAMESPACES)('the packets between namespaces', () => {
  const cluster = new EchoCluster();
  let programs: string;
  let hosts: [NodeHost, NodeHost, NodeHost];
  let network: PacketNetwork;

  const fake = (program: string, script: string): Promise<void> =>
    writeFile(join(programs, program), `#!/bin/sh\nPATH=\${PATH#*:}\n${script}\nexec ${program} "$@"\n`, {
      mode: 0o755,
    });
  const reopen = async (options: PacketNetworkOptions = {}): Promise<void> => {
    await network?.clear();
    network = new PacketNetwork(options);
    await network.attach(hosts);
  };
  const arrivals = (node: string, count: number): Promise<Datagram[]> =>
    until(`${count} datagrams at ${node}`, async () => {
      const received = await cluster.received(node);
      return received.length >= count && received;
    });
  const counted = (link: string, name: 'arrived' | 'lost', bytes: number): Promise<boolean> =>
    until(
      `${bytes} bytes that ${name} on ${link}`,
      async () => (await network.witness()).get(link)?.[name] === bytes,
    );
  const show = (): Promise<string> => runIn(hosts[1].network, ['sh', '-c', SHOW]);

  beforeAll(async () => {
    programs = await mkdtemp(join(tmpdir(), 'seaworthy-programs-'));
    const start = (number: number): Promise<NodeHost> => cluster.start(`n${number}`, number, programs);
    hosts = [await start(1), await start(2), await start(3)];
  });
  beforeEach(async () => {
    await fake('tc', TC_WITHOUT_NETEM);
    await Promise.all(['perl', 'iptables-restore'].map((name) => rm(join(programs, name), { force: true })));
    await cluster.forget();
    await reopen();
  });
  afterEach(() => network.clear());
  afterAll(async () => {
    await cluster.stop();
    await rm(programs, { recursive: true });
  });

  it('can be delayed even if support for delays was checked before any node started', async () => {
    await network.clear();
    network = new PacketNetwork({});
    await network.traffic.unsupported({ delayMs: 1 });
    await network.attach(hosts);
    await network.traffic.shape('f1', [N1_N2], { delayMs: 1 });
    expect((await network.traffic.measure('f1')).method).toBe('delay line');
  });

  it('can be cut in one direction, over both IPv4 and IPv6', async () => {
    await network.cut([N1_N2]);
    expect(await Promise.all([N1_N2, N2_N1, N3_N2].map((link) => network.probe(link)))).toEqual([
      false,
      true,
      true,
    ]);
    await cluster.send('n1', 'n2', 1, 100);
    await cluster.send('n1', 'fd00::2', 1, 100);
    await cluster.send('n2', 'fd00::1', 1, 100);
    await counted('n1>n2', 'lost', 128 + 148);
    await counted('n2>n1', 'arrived', 148);
    expect(await cluster.received('n2')).toEqual([]);
    expect((await network.witness()).get('n3>n2')).toEqual({ arrived: 0, lost: 0 });
    await network.cut([]);
    await cluster.send('n1', 'fd00::2', 1);
    await arrivals('n2', 1);
  });

  it('pass despite faults if they use a spared port or do not come from a node', async () => {
    await reopen({ sparedPorts: [7000] });
    await network.cut([N1_N2, N2_N1]);
    await network.traffic.shape('all', [N1_N2, N2_N1], { loss: 1 });
    await cluster.echo('n1', 'n2');
    await cluster.start('client', 9);
    await cluster.send('client', 'n2', 1);
    await arrivals('n2', 1);
  });

  it('stay cut, shaped and counted when a node returns at another address', async () => {
    await network.cut([N1_N2, N2_N1]);
    await network.traffic.shape('slow', [N3_N2], { delayMs: 50 });
    const sendAll = async (round: number): Promise<void> => {
      await Promise.all([
        cluster.send('n1', 'n2', 1, 100),
        cluster.send('n2', 'n1', 1, 100),
        cluster.send('n3', 'n2', 1),
      ]);
      await counted('n1>n2', 'lost', 128 * round);
      await counted('n2>n1', 'lost', 128 * round);
      expect((await arrivals('n2', 1))[0]?.ms).toBeGreaterThanOrEqual(50);
    };
    await sendAll(1);
    await network.detach('n2');
    expect(await network.probe(N1_N2)).toBeUndefined();
    hosts[1] = await cluster.start('n2', 22, programs);
    await network.attach([hosts[1]]);
    await sendAll(2);
    expect(await network.traffic.measure('slow')).toMatchObject({ packets: 2, delayed: 2 });
  });

  it('stay cut after a node gets a new namespace, even before its filter is installed', async () => {
    await network.cut([N1_N2]);
    await network.detach('n2');
    await runIn(hosts[1].network, ['iptables', '-F', 'SEAWORTHY_INPUT']);
    await cluster.send('n1', 'n2', 2);
    await cluster.send('n3', 'n2', 1);
    expect(await arrivals('n2', 1)).toHaveLength(1);
  });

  it('have a receiver on the TCP and UDP ports that `listens` reports as bound', async () => {
    const ports = [7000, 7001].flatMap((port) =>
      (['tcp', 'udp'] as const).map((protocol) => ({ port, protocol })),
    );
    expect(await Promise.all(ports.map((port) => network.listens('n1', port)))).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  it('are delayed by the sum of all delays on their own link', async () => {
    await network.traffic.shape('both', [N1_N2, N2_N1], { delayMs: 40 });
    await network.traffic.shape('one', [N1_N2], { delayMs: 60 });
    expect(await cluster.echo('n1', 'n2')).toBeGreaterThanOrEqual(140);
    await network.traffic.shape('long', [N1_N2], { delayMs: 60_000 });
    expect(await network.probe(N1_N2)).toBe(true);
    await cluster.send('n1', 'n2', 3);
    await cluster.send('n3', 'n2', 1);
    expect(await arrivals('n2', 1)).toHaveLength(1);
    const { method, delayed, delayedMs } = await network.traffic.measure('one');
    expect([method, delayedMs / delayed >= 100]).toEqual(['delay line', true]);
    await network.traffic.unshape('long');
    expect((await arrivals('n2', 4)).map(({ number }) => number)).toEqual([0, 0, 1, 2]);
  });

  it('are not counted for a new shaping rule if an earlier rule delayed them', async () => {
    await network.traffic.shape('first', [N1_N2], { delayMs: 60_000 });
    await cluster.send('n1', 'n2', 3);
    await until(
      'the datagrams to be held',
      async () => (await network.traffic.measure('first')).packets === 3,
    );
    await network.traffic.unshape('first');
    await arrivals('n2', 3);
    await network.traffic.shape('second', [N1_N2], { delayMs: 10 });
    expect(await network.traffic.measure('second')).toMatchObject({ packets: 0, delayed: 0 });
  });

  it('overtake each other under jitter, and are lost at random', async () => {
    await network.traffic.shape('jitter', [N1_N2], { delayMs: 100, jitterMs: 100 });
    await network.traffic.shape('loss', [N1_N2], { loss: 0.5 });
    await cluster.send('n1', 'n2', 100);
    const { dropped } = await until('all datagrams', async () => {
      const traffic = await network.traffic.measure('loss');
      return traffic.packets >= 100 && traffic;
    });
    expect(Math.abs(dropped - 50)).toBeLessThan(35);
    const numbers = (await arrivals('n2', 100 - dropped)).map(({ number }) => number);
    expect(numbers).not.toEqual([...numbers].sort((a, b) => a - b));
  });

  it('are queued for up to a second on a narrow link, and are dropped when the queue is full', async () => {
    await network.traffic.shape('narrow', [N1_N2], { bitsPerSecond: 80_000 });
    await cluster.send('n1', 'n2', 60, 972);
    expect((await arrivals('n2', 10))[9]?.ms).toBeGreaterThan(500);
    const { throttled, overflowed } = await network.traffic.measure('narrow');
    expect([throttled > 0, overflowed > 0]).toEqual([true, true]);
  });

  it('pass without delay if the process that delays them has died', async () => {
    await fake('perl', `echo $$ >>${programs}/pids`);
    await network.traffic.shape('long', [N1_N2], { delayMs: 60_000 });
    for (const pid of (await readFile(join(programs, 'pids'), 'utf8')).trim().split('\n'))
      process.kill(Number(pid), 'SIGKILL');
    await until('a datagram to pass', async () => {
      await cluster.send('n1', 'n2', 1);
      return (await cluster.received('n2')).length > 0;
    });
    await network.traffic.unshape('long');
    await network.traffic.shape('short', [N1_N2], { delayMs: 50 });
    expect(await cluster.echo('n1', 'n2')).toBeGreaterThanOrEqual(50);
  });

  it('go through netem where the kernel has it', async () => {
    await fake('tc', TC_WITH_NETEM);
    await network.traffic.shape('netem', [N1_N2], { delayMs: 30, jitterMs: 0.5, bitsPerSecond: 80_000 });
    expect(await readFile(join(programs, 'tc.log'), 'utf8')).toMatch(/netem limit 32 delay 30000us 500us\n$/);
    expect(await network.probe(N1_N2)).toBe(true);
    await cluster.send('n1', 'n3', 5);
    await cluster.send('n1', 'n2', 8, 972);
    await Promise.all([arrivals('n2', 8), arrivals('n3', 5)]);
    const traffic = await network.traffic.measure('netem');
    expect(traffic).toMatchObject({ method: 'netem', packets: 8, delayed: 8, delayedMs: 240 });
    expect(traffic.throttled).toBeGreaterThan(0);
    await network.traffic.unshape('netem');
    expect(await runIn(hosts[0].network, ['tc', 'qdisc', 'show'])).not.toMatch(/htb/);
  });

  it('go through netem on every network that leads to the peer', async () => {
    await fake('tc', TC_WITH_NETEM);
    await network.clear();
    const both = hosts.map((host, at) => ({
      ...host,
      // No route leads to the first address.
      addresses: [`10.7.0.${at + 1}`, `10.8.0.${at + 1}`, ...host.addresses],
    }));
    const cable =
      'ip link add eth1 type veth peer name end1; ip link set end1 up; ip link set eth1 up arp off';
    await runIn(hosts[0].network, ['sh', '-ec', `${cable}; ip addr add 10.8.0.1/24 dev eth1`]);
    onTestFinished(async () => void (await runIn(hosts[0].network, ['ip', 'link', 'del', 'eth1'])));
    network = new PacketNetwork();
    await network.attach(both);
    await network.traffic.shape('slow', [N1_N2], { delayMs: 1 });
    expect((await network.traffic.measure('slow')).method).toBe('netem');
    await cluster.send('n1', '10.8.0.2', 2);
    await cluster.send('n1', 'n2', 3);
    await until('all to pass netem', async () => (await network.traffic.measure('slow')).delayed === 5);
  });

  it('are queued in tc for up to a second, whatever their size', async () => {
    await fake('tc', TC_WITH_NETEM);
    const queue = (): Promise<string> => runIn(hosts[0].network, ['tc', 'qdisc', 'show']);
    await network.traffic.shape('narrow', [N1_N2], { bitsPerSecond: 32_000 });
    expect(await queue()).toMatch(/bfifo .* limit 4000b/);
    await cluster.send('n1', 'n2', 30, 972);
    expect((await network.traffic.measure('narrow')).overflowed).toBeGreaterThan(0);
    await network.traffic.shape('narrow', [N1_N2], { bitsPerSecond: 8000 });
    expect(await queue()).toMatch(/bfifo .* limit 3028b/);
  });

  it('stay in their netem queue when another shaping rule is added or removed', async () => {
    await fake('tc', TC_WITH_NETEM);
    await network.traffic.shape('slow', [N1_N2], { delayMs: 30 });
    await cluster.send('n1', 'n2', 3);
    await arrivals('n2', 3);
    const commands = await readFile(join(programs, 'tc.log'), 'utf8');
    await network.traffic.shape('loss', [N1_N2, N2_N1], { loss: 0.5 });
    await network.traffic.unshape('loss');
    expect(await readFile(join(programs, 'tc.log'), 'utf8')).toBe(commands);
    expect(await network.traffic.measure('slow')).toMatchObject({ packets: 3, delayed: 3 });
  });

  it("are filtered and shaped without changing the machine's own rules and qdisc", async () => {
    await network.clear();
    await fake('tc', TC_WITH_NETEM);
    await runIn(hosts[1].network, [
      'sh',
      '-ec',
      'iptables -A INPUT -p tcp --dport 9 -j DROP; tc qdisc add dev eth0 root pfifo',
    ]);
    const before = await show();
    await reopen();
    await network.cut([N1_N2]);
    await network.traffic.shape('slow', [N2_N1], { delayMs: 10, loss: 0.1 });
    expect((await network.traffic.measure('slow')).method).toBe('delay line');
    await network.clear();
    expect(await show()).toBe(before);
    await runIn(hosts[1].network, ['tc', 'qdisc', 'del', 'dev', 'eth0', 'root']);
  });

  it('are no longer filtered or shaped once the runner has been killed', async () => {
    await network.clear();
    const before = await show();
    const program = `
      const { PacketNetwork } = await import(${JSON.stringify(new URL('../../../../../dist/runner/environment/controls/network/packet-network.js', import.meta.url))});
      const hosts = ${JSON.stringify(hosts.map((host) => ({ ...host, prefix: host.network([]) })))};
      const network = new PacketNetwork();
      await network.attach(hosts.map((host) => ({ ...host, network: (argv) => [...host.prefix, ...argv] })));
      await network.cut([{ from: 'n1', to: 'n2' }]);
      await network.traffic.shape('slow', [{ from: 'n3', to: 'n2' }], { delayMs: 60000 });
      console.log('ready');`;
    const runner = spawn(process.execPath, ['--input-type=module', '-e', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(runner.stdout, 'data');
    expect(await show()).not.toBe(before);
    runner.kill('SIGKILL');
    await until('the rules to be gone', async () => (await show()) === before, { retryOnError: true });
    await cluster.echo('n3', 'n2');
  });

  it('cannot be delayed if both netem and Perl are missing, and cannot be cut without iptables', async () => {
    await fake('perl', 'echo no perl >&2; exit 127');
    expect(await network.traffic.unsupported({ delayMs: 1 })).toMatch(
      /qdisc kind is unknown.*no perl.*apt-get install/,
    );
    expect(await network.traffic.unsupported({ loss: 0.1 })).toBeUndefined();
    await expect(network.traffic.shape('a', [N1_N2], { loss: 2 })).rejects.toMatchObject({
      code: 'bad_arguments',
    });
    await fake('iptables-restore', 'echo not permitted >&2; exit 1');
    await reopen();
    expect(network.capability).toEqual({
      available: false,
      reason: expect.stringMatching(/not permitted/) as string,
    });
    await expect(network.cut([N1_N2])).rejects.toMatchObject({ code: 'fault_unsupported' });
    await network.cut([]);
  });
});
