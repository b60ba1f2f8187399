import { isIPv4 } from 'node:net';

import { ChaosError } from '../../../../errors.ts';
import { parseSocketTable, type SocketRow } from '../../local/socket-table.ts';
import { END_OF_ANSWER, LineSession } from '../../process/line-session.ts';
import type { NodeHost } from '../../shell.ts';
import type { PortSpec } from '../../system.ts';
import { NETEM_FUNCTIONS } from './netem.ts';
import { FILTER_FUNCTIONS, PROBE_PORT } from './packet-filter.ts';

/** The shell undoes its changes when its input ends, which also happens when the runner is killed. */
const PRELUDE = `
export PATH="$PATH:/usr/sbin:/sbin" LC_ALL=C
${FILTER_FUNCTIONS}
${NETEM_FUNCTIONS}
trap '{ unhook; unshape; } >/dev/null 2>&1' EXIT
trap 'exit 1' HUP INT PIPE TERM
send_probes() {
  if command -v bash >/dev/null; then bash -c 'for to; do for _ in 1 2; do echo >/dev/udp/$to/${PROBE_PORT}; done; done; :' - "$@"
  elif command -v perl >/dev/null; then perl -MSocket -e 'socket S, AF_INET, SOCK_DGRAM, 0; send S, 1, 0, sockaddr_in ${PROBE_PORT}, inet_aton $_ for @ARGV, @ARGV' "$@"
  else NODE_OPTIONS= node -e 'for (const to of process.argv.slice(1)) { const s = dgram.createSocket("udp4"); s.send("1", ${PROBE_PORT}, to, () => s.close()); }' "$@"
  fi
}
echo ${END_OF_ANSWER} 0`;

const LISTENING = { tcp: '0A', udp: '07' } as const;

/** A shell in the network namespace of one node. */
export class HostSession {
  readonly host: NodeHost;
  /** As last read by {@link HostSession.readIpv6}. */
  ipv6: readonly string[] = [];
  /** Set before the namespace goes away. */
  isDetached = false;
  readonly #session: LineSession;
  readonly #ready: Promise<unknown>;

  constructor(host: NodeHost) {
    // Addresses become part of scripts.
    const invalid = host.addresses.find((address) => !isIPv4(address));
    if (invalid !== undefined)
      throw new ChaosError('environment_failed', `expected an IPv4 address for ${host.id}, found ${invalid}`);
    this.host = {
      ...host,
      id: host.id,
      addresses: [...host.addresses],
      network: (argv) => host.network(argv),
    };
    this.#session = new LineSession(`the network of ${host.id}`, this.host.network, ['sh']);
    this.#ready = this.#session.request(PRELUDE).catch(() => undefined);
  }

  get id(): string {
    return this.host.id;
  }

  get isLive(): boolean {
    return !this.isDetached && !this.#session.ended;
  }

  /** Runs a script up to its first failing command. Resolves with its output, or with undefined if the namespace is gone. */
  async run(script: string): Promise<string | undefined> {
    if (!this.isLive) return undefined;
    return await this.require(script).catch(async (cause: unknown) => {
      // When a container ends, the running command is killed a moment before the shell. A second request shows whether
      // the shell is still alive.
      await this.require(':').catch(() => undefined);
      if (this.isLive) throw cause;
      return undefined;
    });
  }

  /** Like {@link HostSession.run}, but fails if the shell has ended. */
  async require(script: string): Promise<string> {
    await this.#ready;
    return await this.#session.request(
      `(set -e\n${script}\n) </dev/null 2>&1; printf '\\n${END_OF_ANSWER} %s\\n' $?`,
    );
  }

  async readIpv6(): Promise<void> {
    const table = await this.run(
      '[ ! -e /proc/net/if_inet6 ] || while read -r line; do echo "$line"; done </proc/net/if_inet6',
    );
    if (table === undefined) return;
    const found = [...table.matchAll(/^([\da-f]{32}) .* (\S+)$/gm)].filter(([, , device]) => device !== 'lo');
    // `URL` converts the address to the short form that ip6tables prints.
    const shorten = (hex = ''): string =>
      new URL(`http://[${hex.replace(/.{4}(?!$)/g, '$&:')}]`).hostname.slice(1, -1);
    this.ipv6 = [...new Set(found.map(([, hex]) => shorten(hex)))];
  }

  async listens({ port, protocol }: PortSpec): Promise<boolean> {
    const table = await this.run(`cat /proc/net/${protocol} /proc/net/${protocol}6 2>/dev/null || :`);
    const hex = port.toString(16).toUpperCase().padStart(4, '0');
    return new RegExp(`^ *\\d+: \\w+:${hex} \\w+:\\w+ ${LISTENING[protocol]} `, 'm').test(table ?? '');
  }

  /** Undefined if the namespace is gone. */
  async tcpSockets(): Promise<SocketRow[] | undefined> {
    const table = await this.run('cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || :');
    return table === undefined ? undefined : parseSocketTable(table);
  }

  /** Resolves when the runner's rules and qdiscs are gone. */
  async close(): Promise<void> {
    this.isDetached = true;
    await this.#session.close();
  }
}
