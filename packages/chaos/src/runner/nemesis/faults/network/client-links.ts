// Faults between the clients and a node. The links between the nodes stay intact, so only a driver notices them.
import { ChaosError } from '../../../../errors.ts';
import type { ClientBytes, ClientLinks } from '../../../environment/controls/network/client-link.ts';
import { TEST } from '../../../environment/controls/network/link-rules.ts';
import type { Fault, FaultContext, FaultState, Target, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import { idsOf } from '../../interface/nodes.ts';
import { between } from './grudge.ts';
import { NO_CLIENT_LINKS } from './link-controls.ts';

/** How long the links are watched, to find those that are in use. */
const SAMPLE_MS = 500;
/**
 * A link with less than this share of the traffic of the busiest link is assumed to carry only a driver's heartbeats.
 */
const IDLE_SHARE = 0.1;
/**
 * The time between breaking the connections and cutting the link. It lets a driver reconnect and repeat its request.
 */
const RECONNECT_MS = 1000;
/** A cut that ends before the default timeout of an operation is only a delay. */
const LEAST_CUT_MS = 3000;

interface LinkState extends FaultState {
  readonly node: string;
  readonly clientLinks: ClientLinks;
  readonly before: ClientBytes;
}

interface Delay {
  readonly delayMs: number;
}

const LINK_FAULT = {
  facilities: ['clients'],
  effects: [],
  occupies: ['clients'],
  unsupported: ({ clientLinks, relay }) => {
    if (relay !== undefined) return 'the clients of a program for Maelstrom have no connections';
    return clientLinks === undefined ? NO_CLIENT_LINKS : undefined;
  },
  evidence: async ({ clientLinks, before, node }): Promise<Evidence> => {
    const bytes = (await clientLinks.bytes())[node] ?? before;
    const measured = {
      bytesBefore: before.sent,
      bytesHeld: bytes.held - before.held,
      bytesLost: bytes.lost - before.lost,
    };
    if (measured.bytesHeld + measured.bytesLost === 0)
      return indeterminate(
        `the clients and ${node} sent each other nothing; make the fault longer or the workload busier`,
        measured,
      );
    const evidence = `the link between the clients and ${node} carried ${before.sent} bytes before the fault; during the fault, ${measured.bytesHeld} bytes were held back and ${measured.bytesLost} were dropped`;
    return { status: 'installed', evidence, measured };
  },
  stop: async ({ clientLinks }, { id }) => {
    await clientLinks.rules.remove(id);
    await clientLinks.traffic.unshape(id);
  },
} satisfies Partial<Fault<object, LinkState>>;

/**
 * Separates the clients from a node. Their connections are broken first, so that some writes take effect although their
 * clients never get the answer.
 */
export const clientPartition: Fault<TargetPlan, LinkState> = {
  ...LINK_FAULT,
  name: 'client-partition',
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: ({ target }, context) => chooseLink(target, context, 'the clients separated from'),
  start: async ({ clientLinks, node }, context) => {
    await clientLinks.breakConnections(node);
    context.begins();
    await context.wait(RECONNECT_MS);
    await clientLinks.rules.add(context.id, { action: 'drop', links: between([TEST], [node]) });
    await context.wait(LEAST_CUT_MS);
  },
};

export const clientLatency: Fault<TargetPlan & Delay, LinkState & Delay> = {
  ...LINK_FAULT,
  name: 'client-latency',
  plan: (context) => ({ target: context.target(0.5), delayMs: context.random.pick([100, 200, 500]) }),
  prepare: async ({ target, delayMs }, context) => ({
    ...(await chooseLink(target, context, `a delay of ${delayMs} ms between the clients and`)),
    delayMs,
  }),
  start: ({ clientLinks, node, delayMs }, { id }) =>
    clientLinks.traffic.shape(id, between([TEST], [node]), { delayMs }),
};

/**
 * Chooses the clients' link to the target node, or their link to another node if they do not use the target. `what` is
 * the beginning of the fault's description.
 */
async function chooseLink(target: Target, context: FaultContext, what: string): Promise<LinkState> {
  const { clientLinks } = context.environment;
  if (clientLinks === undefined) throw new ChaosError('fault_unsupported', NO_CLIENT_LINKS);
  const earlier = await clientLinks.bytes();
  const [wanted] = await Promise.all([context.choose(target), context.wait(SAMPLE_MS)]);
  const bytes = await clientLinks.bytes();
  const links = idsOf(context.environment).flatMap((node) => {
    const before = bytes[node];
    return before === undefined ? [] : { node, before, recent: before.sent - (earlier[node]?.sent ?? 0) };
  });
  const least = IDLE_SHARE * Math.max(...links.map(({ recent }) => recent));
  const used = links.filter(({ before, recent }) => before.sent > 0 && recent >= least);
  const chosen = used.find(({ node }) => node === wanted.node) ?? used[Math.floor(target.draw * used.length)];
  if (chosen === undefined) throw new ChaosError('fault_refused', 'no client has used a TCP port of a node');
  const { node, before } = chosen;
  const description = `${what} ${node}${node === wanted.node ? wanted.note : ''}`;
  return { nodes: [node], node, description, clientLinks, before };
}
