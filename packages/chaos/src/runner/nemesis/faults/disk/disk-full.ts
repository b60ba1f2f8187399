import type { Fault, FaultContext, FaultState, TargetPlan } from '../../interface/fault.ts';
import type { Evidence } from '../../interface/injection.ts';
import { diskFault, disksOf } from './disks-of.ts';
import { isRunning, restartIfExited } from './node-state.ts';

const COMPLAINT = /no space|ENOSPC|(disk|storage)[ _-]?(is )?(full|space)|out of (disk )?space/i;
/** A node that has written within this time before the fault is considered to be actively writing. */
const RECENT_SECONDS = 2;
/**
 * The disk stays full for up to this many extra rounds until the node reacts, because some programs check the free
 * space only occasionally.
 */
const MAX_ROUNDS = 8;
const ROUND_MS = 1500;

interface State extends FaultState {
  readonly node: string;
  before?: { readonly ran: boolean; readonly wrote: boolean; readonly complaints: readonly string[] };
}

/** A node's disk has no free blocks, not even for root. Space that the node has already allocated stays usable. */
export const diskFull: Fault<TargetPlan, State> = {
  ...diskFault('device'),
  name: 'disk-full',
  colour: '#9a6a2f',
  isSlow: true,
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: async ({ target }, context) => {
    const { node, note } = await context.choose(target);
    return { node, nodes: [node], description: `the disk of ${node}${note} is full` };
  },
  start: async (state, context) => {
    const { node } = state;
    const files = await disksOf(context).files(node);
    state.before = {
      ran: await isRunning(context, node),
      wrote: files.some(({ secondsSinceWrite }) => secondsSinceWrite <= RECENT_SECONDS),
      complaints: await readComplaints(context, node),
    };
    await disksOf(context).fill(node);
  },
  evidence,
  stop: async ({ node }, context) => {
    await disksOf(context).free(node);
    await restartIfExited(context, node);
  },
};

async function evidence({ node, before }: State, context: FaultContext): Promise<Evidence> {
  const felt = (effect: string, sentence: string): Evidence => ({
    status: 'installed',
    evidence: `while its disk was full, ${node} ${sentence}`,
    measured: { effect },
  });
  const unfelt = (reason: string): Evidence => ({ status: 'indeterminate', reason, measured: {} });
  if (before?.ran !== true) return unfelt(`${node} was not running`);
  let content: string | undefined;
  for (let round = 0; round < MAX_ROUNDS && !context.signal.aborted; round++) {
    if (!(await isRunning(context, node))) return felt('exited', 'exited');
    const complaints = await readComplaints(context, node);
    const last = complaints.at(-1);
    const isNew = complaints.length > before.complaints.length || last !== before.complaints.at(-1);
    if (last !== undefined && isNew) return felt('logged', `logged: ${last.slice(0, 300)}`);
    const former = content;
    content = await readContent(context, node);
    // A node that stops writing proves nothing if another fault overlapped, since that fault may have left the node
    // without work.
    if (content === former && before.wrote && !context.overlapped())
      return felt('stalled', 'stopped changing its files');
    await context.wait(ROUND_MS);
  }
  return unfelt(
    before.wrote
      ? `${node} kept writing into space that it had allocated before; make it preallocate less`
      : `${node} did not write to its data directory`,
  );
}

async function readComplaints(context: FaultContext, node: string): Promise<string[]> {
  return (await disksOf(context).output(node)).split('\n').filter((line) => COMPLAINT.test(line));
}

async function readContent(context: FaultContext, node: string): Promise<string> {
  const files = await disksOf(context).files(node);
  return JSON.stringify(files.map(({ path, fingerprint }) => [path, fingerprint]));
}
