// Faults between the clients and a node. The links between the nodes stay intact, so only a driver notices them.
import { ChaosError } from '../../../errors.ts';
import type { ClientLink } from '../../environment/controls/network/client-link.ts';
import type { Fault, FaultContext, FaultState, Target, TargetPlan } from '../fault.ts';
import { indeterminate, type Evidence } from '../injection.ts';

/** The links are watched for so long, to find those that are in use. */
const SAMPLE_MS = 500;
/** A link with less than this share of the busiest one's traffic carries only a driver's heartbeats. */
const IDLE_SHARE = 0.1;
/** Between the break of the connections and the cut: time for a driver to connect again and repeat its request. */
const RECONNECT_MS = 1000;
/** A cut that ends before the default timeout of an operation is only a delay. */
const LEAST_CUT_MS = 3000;

interface LinkState extends FaultState {
  readonly link: ClientLink;
  readonly before: ClientLink['bytes'];
}

interface Delay {
  readonly delayMs: number;
}

const LINK_FAULT = {
  facilities: ['clients'],
  effects: [],
  occupies: ['clients'],
  unsupported: ({ clientLinks }) =>
    clientLinks === undefined ? 'the clients do not connect through the runner' : undefined,
  evidence: ({ link: { bytes }, before, nodes: [node] }): Evidence => {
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
    const evidence = `the link between the clients and ${node} carried ${before.sent} bytes before, and held ${measured.bytesHeld} and lost ${measured.bytesLost} during the fault`;
    return { status: 'installed', evidence, measured };
  },
  stop: async ({ link }) => link.delay(0),
} satisfies Partial<Fault<object, LinkState>>;

/** The connections break first, so that writes take effect and their clients never learn of it. */
export const clientPartition: Fault<TargetPlan, LinkState> = {
  ...LINK_FAULT,
  name: 'client-partition',
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: ({ target }, context) => chooseLink(target, context, 'the clients separated from'),
  start: async ({ link }, context) => {
    link.breakConnections();
    context.begins();
    await context.wait(RECONNECT_MS);
    link.delay(Infinity);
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
  start: async ({ link, delayMs }) => link.delay(delayMs),
};

/** The link to the target, or to another node if the clients do not use that one. `what` begins the description. */
async function chooseLink(target: Target, context: FaultContext, what: string): Promise<LinkState> {
  const links = [...(context.environment.clientLinks ?? [])].map(([node, link]) => ({
    node,
    link,
    before: link.bytes.sent,
  }));
  const [wanted] = await Promise.all([context.choose(target), context.wait(SAMPLE_MS)]);
  const least = IDLE_SHARE * Math.max(...links.map(({ link, before }) => link.bytes.sent - before));
  const used = links.filter(({ link: { bytes }, before }) => bytes.sent > 0 && bytes.sent - before >= least);
  const chosen = used.find(({ node }) => node === wanted.node) ?? used[Math.floor(target.draw * used.length)];
  if (chosen === undefined) throw new ChaosError('fault_refused', 'no client has used a TCP port of a node');
  const { node, link } = chosen;
  const description = `${what} ${node}${node === wanted.node ? wanted.note : ''}`;
  return { nodes: [node], description, link, before: { ...link.bytes } };
}
