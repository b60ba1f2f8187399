import type { NodeId, RaftNode, Transport } from '@seaworthy/core';
import { membersOf, roleOfUnstarted } from '@seaworthy/replica/internal';

import { accessLimitOf, settingsWithin } from '../admission/memory-budget.ts';
import type { Settings } from '../machine/entries/settings.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { MEMORY_FACT } from './memory-reports.ts';

/**
 * A store counts as nearly full from this share of its quota on. Likewise, two quotas count as about equal if the
 * smaller is at least this share of the larger.
 */
const NEARLY = 0.8;
const MIB = 1_048_576;

export interface MemberMemoryOptions {
  /** This node's memory for the replicated state. */
  readonly stateMemory: () => number;
  /** The settings that this node is configured with. If they have no quota, it is derived from the members' memory. */
  readonly settings: Settings;
  readonly stateMachine: Pick<KvStateMachine, 'settings'> & {
    readonly access: { readonly bytes: number };
    readonly store: { readonly bytesWithOverhead: number };
  };
  /** Both `node` and `transport` return null until the node has recovered. */
  readonly node: () => Pick<RaftNode<unknown>, 'id' | 'status'> | null;
  readonly transport: () => Pick<Transport, 'peerFacts'> | null;
}

/** A member that has reported its memory, and the quota that fits into that memory. */
interface Sized {
  readonly id: NodeId;
  readonly stateMemory: number;
  readonly quotaBytes: number;
}

interface Survey {
  /** The members whose memory the limits must fit into. */
  readonly counted: readonly Sized[];
  readonly tooSmall: readonly Sized[];
  /** The members that this process has not been in contact with yet. */
  readonly unmet: readonly NodeId[];
}

/**
 * Fits the limits of the cluster to the member with the least memory. Under that rule alone, a member that is too small
 * for the existing data would stop all writes. Such a node is therefore not admitted as a new member, and an existing
 * member that returns with too little memory is left out of the calculation.
 */
export class MemberMemory {
  readonly #options: MemberMemoryOptions;

  constructor(options: MemberMemoryOptions) {
    this.#options = options;
  }

  /** `settings` with unset limits filled in. */
  fit(settings: Settings): Settings {
    const { counted, unmet } = this.#survey();
    const fitted = settingsWithin(this.#leastOf(counted), settings, this.#options.stateMachine.access.bytes);
    if (unmet.length === 0 && this.#options.node() !== null) return fitted;
    // A member whose memory is not known yet may be the smallest, and it must be able to rejoin. No limit is therefore
    // raised until its memory is known.
    const current = this.#options.stateMachine.settings;
    const noHigher = (name: 'quotaBytes' | 'maxAnswerMemoryBytes'): number =>
      settings[name] ?? Math.min(fitted[name] ?? Infinity, current[name] || Infinity);
    const { historyPoolBytes: pool } = fitted;
    return {
      ...fitted,
      ...(pool === undefined
        ? {}
        : { historyPoolBytes: Math.min(pool, current.historyPoolBytes ?? Infinity) }),
      quotaBytes: noHigher('quotaBytes'),
      maxAnswerMemoryBytes: noHigher('maxAnswerMemoryBytes'),
    };
  }

  /** The most memory that users, roles and tokens may take now. */
  get maxAccessBytes(): number {
    const { counted, unmet } = this.#survey();
    const { settings, store } = this.#options.stateMachine;
    // A member whose memory is not known yet may be the smallest, and the current quota allows for that member.
    const current =
      unmet.length > 0 && settings.quotaCountsOverhead === true ? settings.quotaBytes : undefined;
    const wholeQuota = Math.min(this.#quotaOf(this.#leastOf(counted), 0), current ?? Infinity);
    return accessLimitOf(wholeQuota, store.bytesWithOverhead);
  }

  /** The members whose memory determines the quota. The list is empty if an option sets the quota. */
  get quotaSetBy(): string[] {
    const { quotaBytes = 0, quotaCountsOverhead } = this.#options.stateMachine.settings;
    if (quotaCountsOverhead !== true) return [];
    const { counted, unmet } = this.#survey();
    const smallest = counted.filter((member) => NEARLY * member.quotaBytes <= quotaBytes);
    return smallest.length > 0 ? smallest.map(({ id }) => id) : [...unmet];
  }

  /** A description of the problem for each member that is too small for the data. */
  get problems(): readonly string[] {
    return this.#survey().tooSmall.map(({ id, quotaBytes }) => `${id} ${this.#describe(quotaBytes)}`);
  }

  /** Why a new member with `stateMemory` is refused; null if it is large enough. */
  whyTooSmall(stateMemory: number): string | null {
    const quotaBytes = this.#quotaOf(stateMemory);
    const present = this.#quotaOf(this.#leastOf(this.#survey().counted));
    return this.#isTooSmall(quotaBytes, present) ? this.#describe(quotaBytes) : null;
  }

  #survey(): Survey {
    const { stateMemory: own, settings, stateMachine } = this.#options;
    const [node, transport] = [this.#options.node(), this.#options.transport()];
    if (node === null || transport === null) return { counted: [], tooSmall: [], unmet: [] };
    const { configuration } = node.status();
    const others = membersOf(configuration).filter((id) => id !== node.id && roleOfUnstarted(id) === null);
    // A member that does not know its memory reports nothing, and is assumed to be no smaller than the rest.
    const reported = others.flatMap((id) => {
      const fact = transport.peerFacts(id)?.[MEMORY_FACT] ?? '';
      return /^\d{1,15}$/.test(fact) ? { id, stateMemory: Number(fact) } : [];
    });
    const sized = [{ id: node.id, stateMemory: own() }, ...reported].map((member) => ({
      ...member,
      quotaBytes: this.#quotaOf(member.stateMemory),
    }));
    const present = settings.quotaBytes === undefined ? (stateMachine.settings.quotaBytes ?? 0) : 0;
    const small = sized.filter(({ quotaBytes }) => this.#isTooSmall(quotaBytes, present));
    // Ignore small members only if they are a minority of the voters, because the cluster survives if a minority runs
    // out of memory. A majority must be protected by a lower quota.
    const { voters } = configuration;
    const tooSmall = 2 * small.filter(({ id }) => voters.includes(id)).length < voters.length ? small : [];
    return {
      counted: sized.filter((member) => !tooSmall.includes(member)),
      tooSmall,
      unmet: others.filter((id) => transport.peerFacts(id) === undefined),
    };
  }

  /**
   * A member with about as much memory as the current members is never too small, so that a full store can replace
   * its members.
   */
  #isTooSmall(quotaBytes: number, present: number): boolean {
    const { bytesWithOverhead } = this.#options.stateMachine.store;
    return bytesWithOverhead > NEARLY * quotaBytes && quotaBytes < NEARLY * present;
  }

  #leastOf(members: readonly Sized[]): number {
    const sizes = members.map(({ stateMemory }) => stateMemory);
    return sizes.length === 0 ? this.#options.stateMemory() : Math.min(...sizes);
  }

  #quotaOf(stateMemory: number, accessBytes = this.#options.stateMachine.access.bytes): number {
    const { quotaBytes: _fixed, ...settings } = this.#options.settings;
    return settingsWithin(stateMemory, settings, accessBytes).quotaBytes ?? 0;
  }

  #describe(quotaBytes: number): string {
    const used = Math.ceil(this.#options.stateMachine.store.bytesWithOverhead / MIB);
    return `has too little memory: it allows a quota of ${Math.floor(quotaBytes / MIB)} MiB, and the data take ${used} MiB. Give it as much memory as the other members have (--memory-bytes, or the limit of its container)`;
  }
}
