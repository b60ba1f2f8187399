import { pauseFor } from '../../../util/pause-for.ts';
import type { WipeResult, ProcessStatus, NodePool } from '../../environment/environment.ts';
import type { ClusterMember, MemberOperations } from '../../environment/system.ts';
import { addressOf, ScriptedEnvironment } from './scripted-environment.test.support.ts';

/**
 * A scripted environment in which nodes can be added and removed. Its cluster applies membership changes immediately.
 */
export class ScriptedMembers extends ScriptedEnvironment implements NodePool {
  readonly pool: NodePool = this;
  readonly names: string[] = this.nodes.map(({ id }) => id);
  members: ClusterMember[] = this.names.map((id) => this.#member(id, id));
  /** What was done, such as `remove n3`. */
  readonly calls: string[] = [];
  /** The error code with which the cluster rejects a change. */
  refusal: string | undefined;
  /** If set, a member that is being replaced stays in the cluster for now. */
  isSlow = false;
  /** The number of files that a node still has after it was emptied. */
  filesLeft = 0;
  /** How long it currently takes to list the members. */
  listMs = (): number => 0;
  readonly #waiting = new Set<string>();
  readonly #blank = new Set<string>();
  readonly #ended = new Set<string>();

  constructor() {
    super();
    this.system = { ...this.system, members: this.#operations() };
  }

  async add(node: string, join: readonly string[]): Promise<void> {
    this.calls.push(`add ${node} by ${join.join(' ') || 'nobody'}`);
    if (!this.names.includes(node)) this.names.push(node);
    if (!this.nodes.some(({ id }) => id === node)) this.nodes = [...this.nodes, addressOf(node)];
    this.down.delete(node);
    this.#ended.delete(node);
    if (join.length === 0) this.#waiting.add(node);
    else this.#takeIn(node);
  }

  waits(node: string): boolean {
    return this.#waiting.has(node);
  }

  async empty(node: string): Promise<WipeResult> {
    this.calls.push(`empty ${node}`);
    this.down.add(node);
    this.#blank.add(node);
    return { before: 7, after: this.filesLeft };
  }

  override async restart(node: string): Promise<void> {
    await super.restart(node);
    if (!this.#blank.delete(node) || this.#waiting.has(node)) return;
    this.members = this.members.filter(({ name }) => name !== node);
    this.#takeIn(node);
  }

  release(node: string): void {
    this.calls.push(`release ${node}`);
    this.nodes = this.nodes.filter(({ id }) => id !== node);
  }

  async fate(node: string): Promise<ProcessStatus> {
    if (this.#ended.has(node)) return { runs: false, exitCode: 0 };
    return { runs: !this.down.has(node) };
  }

  peerAddress(node: string): string {
    return `${node}:7500`;
  }

  #takeIn(node: string): void {
    const incarnations = this.names.filter((name) => name === node).length + this.calls.length;
    this.members = [...this.members, this.#member(`${node}..${String(incarnations).padStart(8, '0')}`, node)];
  }

  #member(id: string, name: string): ClusterMember {
    return { id, name, votes: true, leads: false, active: true, match: 9, last: 9 };
  }

  #operations(): MemberOperations {
    const refuse = (): void => {
      if (this.refusal === undefined) return;
      throw Object.assign(new Error('it would cost the majority'), { code: this.refusal });
    };
    return {
      list: async () => {
        if (this.listMs() > 0) await pauseFor(this.listMs());
        return this.members;
      },
      remove: async (_urls, member) => {
        refuse();
        const { name } = this.members.find(({ id }) => id === member) as ClusterMember;
        this.calls.push(`remove ${name}`);
        this.members = this.members.filter(({ id }) => id !== member);
        this.#ended.add(name);
        this.down.add(name);
      },
      replace: async (_urls, member, address) => {
        refuse();
        const [heir = ''] = address.split(':');
        this.calls.push(`replace ${member} by ${heir}`);
        if (!this.isSlow) this.members = this.members.filter(({ id }) => id !== member);
        this.#takeIn(heir);
      },
      digest: () => Promise.reject(new Error('nothing is stored here')),
    };
  }
}
