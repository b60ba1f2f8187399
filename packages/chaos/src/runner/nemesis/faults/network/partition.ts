import { warn } from '../../../../util/unknown-names.ts';
import type { PortLink } from '../../../environment/controls/network/link-rules.ts';
import type { Environment, Link } from '../../../environment/environment.ts';
import { pollRoles } from '../../../environment/role-poller.ts';
import type { Fault, FaultContext, FaultState } from '../../interface/fault.ts';
import { indeterminate, type Evidence, type Measured } from '../../interface/injection.ts';
import { lacking } from '../../interface/lacking.ts';
import { peersOf } from '../../interface/nodes.ts';
import { BypassWatch } from './bypass-watch.ts';
import { combine, Cuts, isPartial } from './cuts.ts';
import { countRule } from './link-controls.ts';
import {
  describeRelayedCut,
  includes,
  judgeBypasses,
  judgeTraffic,
  nameLinks,
  reverse,
  sparedLinks,
  type PartitionTraffic,
  type Traffic,
} from './partition-evidence.ts';

/** In a partition, `nodes` lists the nodes that are most affected. */
export interface PartitionState extends FaultState {
  readonly links: readonly PortLink[];
  /** The leader, if the partition separates it from all other nodes. These nodes must then soon stop following it. */
  readonly leader?: string | undefined;
  past?: Cuts['past'];
  probes?: readonly Probe[];
  bypassWatch?: BypassWatch;
  /** The traffic that got through during the periods in which a flapping cut was healed. */
  between?: Traffic;
}

/**
 * The common part of all partitions. If the environment counts the nodes' own traffic, only that traffic can prove a
 * partition. Probes can then only disprove it.
 */
export const PARTITION = {
  minNodes: 2,
  effects: ['cuts-links'],
  occupies: ['links'],
  unsupported: (environment) => lacking(environment, 'partition'),
  start: async (state, context) => {
    const { id, environment } = context;
    const cuts = Cuts.of(environment);
    await cuts.set(id, state.links);
    state.past = cuts.past;
    context.begins();
    if (environment.relay !== undefined || isPartial(state.links)) return;
    state.bypassWatch = new BypassWatch(environment);
    [state.probes] = await Promise.all([
      probe(environment, allLinks(environment)),
      state.bypassWatch.start(),
    ]);
  },
  evidence: async (state, context): Promise<Evidence> => {
    if (isPartial(state.links)) return await judgePartialCut(state.links, context);
    if (context.environment.relay !== undefined)
      return describeRelayedCut(
        state.links,
        await Cuts.of(context.environment).since(state.past?.before ?? new Map()),
      );
    const found = await state.bypassWatch?.finish();
    const traffic = await judgePartition(state, context, found?.wasSearched === true);
    const evidence = judgeBypasses(traffic, found, context.environment.name);
    return {
      ...evidence,
      measured: { ...countProbes(state.probes ?? [], state.links), ...evidence.measured },
    };
  },
  stop: async ({ bypassWatch }, { id, environment }) => {
    bypassWatch?.cancel();
    await Cuts.of(environment).set(id, []);
  },
  leftOver: async ({ links }, { environment }) => {
    if (isPartial(links)) return undefined;
    const healed = links.filter((link) => !includes(Cuts.of(environment).links(), link));
    const silent = (await probe(environment, healed)).filter(({ passes }) => passes === false);
    return silent.length === 0 ? undefined : `still no messages from ${nameLinks(silent)}`;
  },
} satisfies Omit<Fault<object, PartitionState>, 'name' | 'plan' | 'prepare'>;

async function judgePartialCut(
  links: readonly PortLink[],
  { id, environment }: FaultContext,
): Promise<Evidence> {
  const packetsLost = await countRule(environment, id, links);
  if (packetsLost === 0)
    return indeterminate(
      `nothing was sent over ${nameLinks(links)}; make the fault longer or the workload busier`,
      { packetsLost },
    );
  return {
    status: 'installed',
    evidence: `${packetsLost} packets did not pass over ${nameLinks(links)}`,
    measured: { packetsLost },
  };
}

async function judgePartition(
  state: PartitionState,
  context: FaultContext,
  wasSearched: boolean,
): Promise<Evidence> {
  const { links, leader, past, probes = [], between = new Map() } = state;
  const { environment } = context;
  const cuts = Cuts.of(environment);
  if (past === undefined) return indeterminate('the fault ended before its traffic was counted');
  const leaking = probes.filter((each) => each.passes === true && includes(links, each));
  if (leaking.length > 0) return indeterminate(`messages still pass from ${nameLinks(leaking)}`);
  const uncut = allLinks(environment).filter((link) => !includes(cuts.links(), link));
  const [counted, lateProbes] = await Promise.all([cuts.since(past.before), probe(environment, uncut)]);
  if (counted === undefined) {
    const probed = judgeProbes(environment, links, probes);
    if (probed.status !== 'installed' || leader === undefined) return probed;
    return await judgeLeader(context, leader, probed, false);
  }
  const traffic: PartitionTraffic = {
    ...past,
    during: combine(counted, between, -1),
    // Traffic that a link dropped still counts if another fault later killed one of the link's nodes.
    cut: links.filter(bothEndsRun(probes)),
    // Only links within one role are checked. In an application, a cut that stops the requests in one tier also
    // silences the links between the later tiers.
    intact: uncut
      .filter(bothEndsRun([...probes, ...lateProbes]))
      .filter(({ from, to }) => peersOf(environment, from).includes(to)),
  };
  const evidence = judgeTraffic(traffic);
  if (evidence.status !== 'installed' || leader === undefined) return evidence;
  const isSealed = wasSearched && sparedLinks(traffic).length === 0;
  return await judgeLeader(context, leader, evidence, isSealed);
}

const warned = new WeakSet<Environment>();

/**
 * Judges a partition in an environment that has no `witness` method. The environment's probes are then trusted,
 * although they do not show that the nodes use the links.
 */
function judgeProbes(environment: Environment, cut: readonly Link[], probes: readonly Probe[]): Evidence {
  const missing = "the environment does not count the nodes' traffic";
  const blocked = probes.filter((each) => each.passes === false && includes(cut, each));
  if (blocked.length === 0)
    return indeterminate(`${missing}, and no probe shows the cut; give the environment a \`witness\` method`);
  if (!warned.has(environment))
    warn(
      `${missing}, so the verdict assumes that they use the links that are cut; give the environment a \`witness\` method`,
    );
  warned.add(environment);
  return {
    status: 'installed',
    evidence: `probes did not pass from ${nameLinks(blocked)}; ${missing}`,
    measured: {},
  };
}

export interface Probe extends Link {
  readonly passes: boolean | undefined;
}

function allLinks({ nodes }: Environment): Link[] {
  const ids = nodes.map(({ id }) => id);
  return ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => ({ from, to })));
}

function probe(environment: Environment, links: readonly Link[]): Promise<Probe[]> {
  return Promise.all(
    links.map(async (link) => ({ ...link, passes: await environment.probe(link).catch(() => undefined) })),
  );
}

function countProbes(probes: readonly Probe[], cut: readonly Link[]): Measured {
  const blocked = probes.filter((each) => each.passes === false && includes(cut, each));
  const broken = probes.filter((each) => each.passes === false && !includes(cut, each));
  const unprobed = probes.filter(({ passes }) => passes === undefined);
  return {
    cutLinks: cut.length,
    blockedLinks: blocked.length,
    ...(unprobed.length > 0 ? { untoldLinks: unprobed.length } : {}),
    ...(broken.length > 0 ? { silentLinks: nameLinks(broken) } : {}),
  };
}

/**
 * A link to a killed or paused node cannot be probed. But if no link at all can be probed, that does not mean that the
 * nodes are down.
 */
function bothEndsRun(probes: readonly Probe[]): (link: Link) => boolean {
  const unprobed = probes.filter(({ passes }) => passes === undefined);
  if (unprobed.length === probes.length) return () => true;
  return (link) => !includes(unprobed, link) && !includes(unprobed, reverse(link));
}

/**
 * An isolated leader that remains the only leader has either bypassed the cut, or is a primary that never fails over.
 * It counts as such a primary only if `isSealed`: all its links in use lost traffic, and no bypass was found.
 */
async function judgeLeader(
  context: FaultContext,
  leader: string,
  proof: Evidence,
  isSealed: boolean,
): Promise<Evidence> {
  const { environment } = context;
  const { leaders, followed } = await pollRoles(environment);
  const successor = leaders.find((node) => node !== leader);
  if (successor !== undefined) return { ...proof, findings: { successor } };
  if (leaders.length === 0) return proof;
  // Another fault may have left the others without a majority.
  if (context.overlapped())
    return isSealed
      ? proof
      : indeterminate(
          `${leader} is still the leader, but an overlapping fault may have prevented an election`,
          proof.measured,
        );
  if (environment.system.leadership === 'fixed' || (isSealed && !followed.includes(leader))) {
    const evidence = `${proof.evidence ?? ''}; ${leader} kept its role`;
    return { ...proof, evidence, findings: { keepsRole: true } };
  }
  const advice = isSealed
    ? 'if the system has no elections, let `status` report term 0'
    : "if the system never fails over, give it `leadership: 'fixed'`";
  const reason = `${leader} is still the leader, so the nodes may have found a way around the cut; ${advice}`;
  return { ...proof, status: 'indeterminate', reason, findings: { leadsAsBefore: true } };
}
