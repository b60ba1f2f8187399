import type { Bypass, Environment, FaultClass, Link } from '../environment/environment.ts';
import { keyOf } from '../environment/link-key.ts';
import type { Evidence, Injection, Measured } from './injection.ts';
import {
  includes,
  judgeTraffic,
  nameLinks,
  reverse,
  sparedLinks,
  type PartitionTraffic,
  type Traffic,
} from './partition-evidence.ts';
import { findRoles } from './roles.ts';

/** The links that are cut now, by all faults together, and what they have carried. */
export class Cuts {
  readonly #environment: Environment;
  readonly #byFault = new Map<string, readonly Link[]>();
  #total: Traffic = new Map();
  #recent: Traffic = new Map();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  async set(fault: string, links: readonly Link[]): Promise<void> {
    if (links.length === 0) this.#byFault.delete(fault);
    else this.#byFault.set(fault, links);
    await this.apply();
  }

  /** Applies the cuts again, since a restarted node may have lost them. */
  async apply(): Promise<void> {
    // Each cut resets the environment's counters. Counters that cannot be read must not prevent a heal.
    const recent = (await this.#environment.witness?.().catch(() => undefined)) ?? new Map();
    await this.#environment.cut(this.links());
    this.#recent = recent;
    this.#total = combine(this.#total, recent, 1);
  }

  links(): Link[] {
    const all = [...this.#byFault.values()].flat();
    return [...new Map(all.map((link) => [keyOf(link), link])).values()];
  }

  get any(): boolean {
    return this.#byFault.size > 0;
  }

  /** The traffic up to the last change of the cuts: since the start, and since the change before that. */
  get past(): Pick<PartitionTraffic, 'before' | 'recent'> {
    return { before: this.#total, recent: this.#recent };
  }

  /** The traffic since {@link Cuts.past} showed `before`; undefined if the environment counts none. */
  async since(before: Traffic): Promise<Traffic | undefined> {
    const current = await this.#environment.witness?.();
    return current && combine(combine(this.#total, current, 1), before, -1);
  }
}

function combine(traffic: Traffic, other: Traffic, sign: 1 | -1): Traffic {
  const result = new Map(traffic);
  for (const [link, { arrived, lost }] of other) {
    const known = result.get(link) ?? { arrived: 0, lost: 0 };
    result.set(link, { arrived: known.arrived + sign * arrived, lost: known.lost + sign * lost });
  }
  return result;
}

export interface PartitionOptions {
  readonly fault: string;
  readonly environment: Environment;
  readonly cuts: Cuts;
  readonly links: readonly Link[];
  readonly description: string;
  /** The nodes that the partition affects most. */
  readonly nodes: readonly string[];
  /** The leader, if it is separated from all others: the others must not follow it for long. */
  readonly leader?: string | undefined;
}

/** Only the nodes' own traffic can prove a partition, at its end. Probes can only disprove one. */
export function partition(options: PartitionOptions): Injection {
  const { fault, environment, cuts, links, description, nodes, leader } = options;
  const isSymmetric = links.every((link) => includes(links, reverse(link)));
  const needs: FaultClass = isSymmetric ? 'partition' : 'one-way-partition';
  let past: Cuts['past'] | undefined;
  let probes: readonly Probe[] = [];
  let earlyBypasses: readonly Bypass[] | undefined;
  return {
    needs: [needs],
    nodes,
    description,
    inject: async () => {
      await cuts.set(fault, links);
      past = cuts.past;
    },
    verify: async () => {
      [probes, earlyBypasses] = await Promise.all([
        probe(environment, allLinks(environment)),
        environment.bypasses?.(),
      ]);
      const reason = 'the fault ended before its traffic was counted';
      return { status: 'indeterminate', reason, measured: countProbes(probes, links) };
    },
    verifyLate: async () => {
      if (past === undefined) return undefined;
      const leaking = probes.filter((each) => each.passes === true && includes(links, each));
      if (leaking.length > 0) return indeterminate(`messages still pass from ${nameLinks(leaking)}`);
      const uncut = allLinks(environment).filter((link) => !includes(cuts.links(), link));
      const [during, bypasses, lateProbes] = await Promise.all([
        cuts.since(past.before),
        environment.bypasses?.(),
        probe(environment, uncut),
      ]);
      if (during === undefined)
        return indeterminate("the environment does not count the nodes' traffic; give it a `witness` method");
      const runs = bothEndsRun([...probes, ...lateProbes]);
      const traffic: PartitionTraffic = {
        ...{ ...past, during, cut: links.filter(runs), intact: uncut.filter(runs) },
        bypasses: [...(earlyBypasses ?? []), ...(bypasses ?? [])],
      };
      const evidence = judgeTraffic(traffic);
      if (evidence.status !== 'installed' || leader === undefined) return evidence;
      const isSealed = bypasses !== undefined && sparedLinks(traffic).length === 0;
      return await judgeLeader(environment, leader, evidence, isSealed);
    },
    undo: () => cuts.set(fault, []),
    leftOver: async () => {
      const healed = links.filter((link) => !includes(cuts.links(), link));
      const silent = (await probe(environment, healed)).filter(({ passes }) => passes === false);
      return silent.length === 0 ? undefined : `still no messages from ${nameLinks(silent)}`;
    },
  };
}

interface Probe extends Link {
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

/** A link to a killed or paused node cannot be probed. Where no link can be, that says nothing about the nodes. */
function bothEndsRun(probes: readonly Probe[]): (link: Link) => boolean {
  const unprobed = probes.filter(({ passes }) => passes === undefined);
  if (unprobed.length === probes.length) return () => true;
  return (link) => !includes(unprobed, link) && !includes(unprobed, reverse(link));
}

/**
 * An isolated leader that stays the only one may have bypassed the cut, or be a primary that never fails
 * over. It counts as such a primary only if `isSealed`: all its links in use lost traffic, and no bypass was
 * found.
 */
async function judgeLeader(
  environment: Environment,
  leader: string,
  proof: Evidence,
  isSealed: boolean,
): Promise<Evidence> {
  const { leaders, followed } = await findRoles(environment);
  if (leaders.length !== 1 || leaders[0] !== leader) return proof;
  if (isSealed && !followed.includes(leader)) {
    const evidence = `${proof.evidence ?? ''}; ${leader} kept its role`;
    return { ...proof, evidence, measured: { ...proof.measured, keepsRole: true } };
  }
  const advice = isSealed
    ? 'if the system has no elections, let `status` report term 0'
    : 'if the system never fails over, run in containers, and keep all its links busy';
  const reason = `${leader} is still the leader, so the nodes may have found a way round the cut; ${advice}`;
  return { ...proof, status: 'indeterminate', reason, measured: { ...proof.measured, leadsAsBefore: true } };
}

function indeterminate(reason: string): Evidence {
  return { status: 'indeterminate', reason, measured: {} };
}
