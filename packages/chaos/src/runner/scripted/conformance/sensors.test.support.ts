import { randomUUID } from 'node:crypto';

import { poll } from '../../../util/retry.ts';
import type { RunningSystem } from '../running-system.ts';

export const NODES: readonly string[] = ['n1', 'n2', 'n3'];
/** How long the test waits for something that must not come. */
export const SILENCE_MS = 400;
const ANSWER_MS = 60_000;

export type Transport = 'udp' | 'tcp' | 'stdio';

export interface Arrival {
  readonly network: number;
  readonly number: number;
  /** The time since the message was sent. */
  readonly ms: number;
}

export async function askOverHttp<Value>(url: string, body: object, signal: AbortSignal): Promise<Value> {
  const options = { signal, headers: { connection: 'close' } };
  const response = await fetch(`${url}/${encodeURIComponent(JSON.stringify(body))}`, options);
  if (!response.ok) throw new Error(await response.text());
  return ((await response.json()) as { value: Value }).value;
}

/** Asks the sensor nodes of a system what they observe. */
export class Sensors {
  readonly system: RunningSystem;
  readonly #transport: Transport;

  constructor(system: RunningSystem, transport: Transport) {
    this.system = system;
    this.#transport = transport;
  }

  async ask<Value>(
    node: string,
    type: string,
    more: object = {},
    withinMs: number = ANSWER_MS,
  ): Promise<Value> {
    const { url, openChannel } = this.system.node(node);
    const [body, signal] = [{ type, ...more }, AbortSignal.timeout(withinMs)];
    if (openChannel === undefined) return await askOverHttp(url, body, signal);
    return (await openChannel().request(body, signal))['value'] as Value;
  }

  /** An identifier for the current process of each node, or undefined for a node that does not answer. */
  boots(withinMs: number = ANSWER_MS): Promise<(string | undefined)[]> {
    return Promise.all(
      NODES.map((node) => this.ask<string>(node, 'boot', {}, withinMs).catch(() => undefined)),
    );
  }

  /**
   * Sends `count` messages in each network. Once `awaited` messages have arrived or the time is up, it returns the
   * messages that arrived in each network.
   */
  async send(
    link: string,
    {
      count = 1,
      awaited = count,
      bytes = 0,
      withinMs = 3000,
    }: Partial<Record<'count' | 'awaited' | 'bytes' | 'withinMs', number>> = {},
  ): Promise<Arrival[][]> {
    const [[from = '', to = ''], tag] = [link.split('>'), randomUUID()];
    const length = await this.ask<number>(
      from,
      'send',
      { to, transport: this.#transport, tag, count, bytes },
      5000,
    );
    let arrivals: Arrival[] = [];
    const areAllThere = async (): Promise<boolean> =>
      (arrivals = await this.ask<Arrival[]>(to, 'arrivals', { tag }, 5000)).length >= length * awaited;
    await poll(areAllThere, { timeoutMs: withinMs, intervalMs: 100 });
    return Array.from({ length }, (_, at) => arrivals.filter(({ network }) => network === at));
  }

  /** The links, such as `n1>n2`, that deliver no messages in any network. */
  async cutLinks(): Promise<string[]> {
    const links = NODES.flatMap((from) => NODES.filter((to) => to !== from).map((to) => `${from}>${to}`));
    const arrivals = await Promise.all(links.map((link) => this.send(link, { withinMs: SILENCE_MS })));
    return links.filter((_, at) => arrivals[at]?.flat().length === 0);
  }
}
