import { requestJson, summaryOf, type Frame } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import { injectFault, faultStatus } from './fault-feed.ts';

/** One step of the lesson: an action, and what it teaches. */
export interface Step {
  readonly title: string;
  readonly text: string;
  readonly action?: string;
  readonly act?: (frame: Frame) => Promise<unknown>;
  /** Whether the action targets the leader, and therefore needs the cluster to have a leader. */
  readonly concernsLeader?: boolean;
  /** Whether the step's goal is reached. */
  readonly isDone: (frame: Frame) => boolean;
  readonly lesson: string;
  /**
   * Whether the step depends on the faults of the previous step. If so, healing the faults takes the learner back to
   * the step that injected them.
   */
  readonly follows?: boolean;
  /** Whether the step makes the history non-linearizable, so that the verdict must be reset. */
  readonly isSpoilt?: boolean;
}

/** A request that the lesson has sent, and its outcome. */
export interface Exchange {
  readonly request: string;
  /** Null while the request is open. */
  readonly response: string | null;
  readonly isGood: boolean;
}

/** The learner's answer to the current step's question. */
export const answer = signal('');
/** The requests of the current step, in order. */
export const exchanges = signal<readonly Exchange[]>([]);
/** The leader when the step began. */
let leaderBefore = '';
/** Aborted when the learner leaves the step, so that its requests do not spill into another one. */
let current = new AbortController();
/** The timeout for a write that is sent to the minority side, which cannot commit the write. */
const GIVE_UP_MS = 2_500;
const RETRY_MS = 250;
const ACCEPTED = 'accepted';
const NOT_ACCEPTED = 'not accepted';

export const leaderOf = (frame: Frame): string => summaryOf(frame).leader ?? '';

/** Forgets the answers and requests of the step before. */
export function beginStep(): void {
  current.abort();
  current = new AbortController();
  answer.value = '';
  exchanges.value = [];
}

/**
 * Adds a request to the displayed list, and repeats `attempt` until it returns a response. Throws if the learner leaves
 * the step.
 */
async function exchange(
  request: string,
  attempt: (signal: AbortSignal) => Promise<string>,
  isGood: (response: string) => boolean = () => true,
): Promise<void> {
  const { signal: left } = current;
  const before = exchanges.value;
  exchanges.value = [...before, { request, response: null, isGood: true }];
  for (;;) {
    const response = await attempt(left).catch(() => null);
    left.throwIfAborted();
    if (response !== null) {
      exchanges.value = [...before, { request, response, isGood: isGood(response) }];
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Rejects if the node answers with an error. */
async function send(path: string, options: RequestInit): Promise<string> {
  const headers = { 'x-expect-errors': 'true' };
  const body = await requestJson<{ readonly value?: string; readonly error?: string }>(path, {
    ...options,
    headers,
  });
  if (body.error !== undefined) throw new Error(body.error);
  return body.value ?? '';
}

async function put(prefix: string, value: string, signal: AbortSignal): Promise<string> {
  await send(`${prefix}v1/kv/colour`, { method: 'PUT', body: JSON.stringify({ value }), signal });
  return ACCEPTED;
}

function get(path: string, signal: AbortSignal): Promise<string> {
  return send(path, { method: 'GET', signal });
}

/**
 * Writes to the majority side, and retries until the write is accepted. Retrying is safe, because a put of the same
 * value is idempotent.
 */
function write(value: string, where = ''): Promise<void> {
  return exchange(`Write colour = ${value}${where}`, (signal) => put('', value, signal));
}

const majorityOf = (nodes: number): number => Math.floor(nodes / 2) + 1;

/** Cuts off the largest minority that still leaves a majority, with the leader in it. Returns the leader's name. */
async function cutOffWithLeader(frame: Frame): Promise<string> {
  const leader = leaderOf(frame);
  const { size } = frame.nodes;
  const leaderFirst = [...new Set([leader, ...frame.nodes.keys()])];
  await injectFault({ do: 'cut-off', nodes: leaderFirst.slice(0, size - majorityOf(size)) });
  return leader;
}

const lastResponse = (): string | null => exchanges.value.at(-1)?.response ?? null;
const upToDate = (frame: Frame): boolean => {
  const ends = [...frame.nodes.values()].map(({ look, silentSince }) =>
    silentSince === null ? (look?.status.commit ?? 0) : 0,
  );
  return Math.max(...ends) - Math.min(...ends) < 50 && Math.min(...ends) > 0;
};

/** The smallest cluster that still has a majority without its leader. */
export const MIN_NODES = 3;
const NUMBERS = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
const word = (count: number): string => NUMBERS[count] ?? String(count);
const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** The steps for a cluster of this size. */
export function stepsFor(nodes: number): readonly Step[] {
  const minority = nodes - majorityOf(nodes);
  const tooMany = minority + 1;
  const [all, most, stopped] = [word(nodes), word(majorityOf(nodes)), word(tooMany)];
  const followers = minority === 1 ? '' : ` and ${word(minority - 1)} follower${minority === 2 ? '' : 's'}`;
  const are = (count: number): string => (count === 1 ? 'is' : 'are');
  return [
    {
      title: 'Find the leader',
      text: `${capital(all)} nodes keep the same data. One of them leads: all writes go through it. Which one is it?`,
      isDone: (frame: Frame): boolean => answer.value !== '' && answer.value === leaderOf(frame),
      lesson:
        'The leader sends a heartbeat ten times a second. As long as the followers receive it, none of them starts an election.',
    },
    {
      title: 'Write something',
      text: 'Set the colour to blue. The leader adds it to its log and sends it to the others.',
      action: 'Write colour = blue',
      act: () => write('blue'),
      isDone: () => lastResponse() === ACCEPTED,
      lesson: `The write was committed as soon as ${most} of the ${all} nodes had it on disk, and no earlier. Any majority includes at least one of those ${most} nodes, so the write can never be forgotten.`,
    },
    {
      title: 'Stop the leader',
      text: 'What will happen to the cluster? Make a guess, then stop the process of the leader.',
      action: 'Stop the leader',
      concernsLeader: true,
      act: (frame: Frame): Promise<void> => {
        leaderBefore = leaderOf(frame);
        return injectFault({ do: 'stop', node: leaderBefore });
      },
      isDone: (frame: Frame): boolean =>
        faultStatus.value?.stopped.includes(leaderBefore) === true &&
        !['', leaderBefore].includes(leaderOf(frame)),
      lesson:
        'The others heard nothing for half a second. One asked for votes in a new term, and a majority agreed. Under “What happened”, you can replay the election slowly.',
    },
    {
      title: 'Start it again',
      follows: true,
      text: 'The old leader comes back. Will it lead again?',
      action: 'Start it',
      act: () => injectFault({ do: 'heal' }),
      isDone: (frame: Frame): boolean => (faultStatus.value?.stopped.length ?? 1) === 0 && upToDate(frame),
      lesson: 'It saw a newer term than its own, so it follows. It has received everything that it missed.',
    },
    {
      title: `Cut off the leader${followers}`,
      text: `Now no node stops, but the network breaks: the leader${followers} on one side, ${most} nodes on the other. Then a write goes to the old leader at once.`,
      action: `Cut ${minority === 1 ? 'it' : 'them'} off, and write green there`,
      concernsLeader: true,
      act: async (frame: Frame): Promise<void> => {
        const leader = await cutOffWithLeader(frame);
        await exchange(
          `Write colour = green to ${leader}`,
          () => put(`node/${leader}/`, 'green', AbortSignal.timeout(GIVE_UP_MS)).catch(() => NOT_ACCEPTED),
          (response) => response === ACCEPTED,
        );
      },
      isDone: () => lastResponse() === NOT_ACCEPTED,
      lesson: `${capital(word(minority))} of ${all} nodes ${are(minority)} not a majority. The old leader could append the write to its log, but not commit it: that is the hatched end of its log.`,
    },
    {
      title: `Write to the other ${most}`,
      follows: true,
      text: `${capital(most)} nodes can still talk to each other.`,
      action: 'Write colour = red there',
      act: () => write('red', ' to the majority'),
      isDone: () => lastResponse() === ACCEPTED,
      lesson: `${capital(most)} of ${all} are a majority. They have a leader of their own by now, in a newer term.`,
    },
    {
      title: 'Heal the network',
      follows: true,
      text: 'Two sides, two colours. Which one will it be?',
      action: 'Heal, and read the colour',
      act: async (): Promise<void> => {
        await injectFault({ do: 'heal' });
        await exchange('Read the colour', (signal) => get('v1/kv/colour', signal));
      },
      isDone: (frame: Frame): boolean => lastResponse() !== null && upToDate(frame),
      lesson:
        'Red. The old leader saw the newer term and stepped down. The write that only the minority had was dropped; it had never been acknowledged.',
    },
    {
      title: `Stop ${stopped} of the ${all}`,
      text: 'That is one failure more than the cluster can tolerate. Is anything lost?',
      action: `Stop ${stopped}`,
      act: async (frame: Frame): Promise<void> => {
        for (const node of [...frame.nodes.keys()].sort().slice(0, tooMany))
          await injectFault({ do: 'stop', node });
      },
      isDone: (frame: Frame): boolean =>
        faultStatus.value?.stopped.length === tooMany && leaderOf(frame) === '',
      lesson: `Only ${word(nodes - tooMany)} ${are(nodes - tooMany)} left, and a leader needs ${most} votes. So there is no leader, and every write waits. All acknowledged writes are on the disks.`,
    },
    {
      title: 'Start one of them',
      follows: true,
      text: `${capital(most)} of ${all} are a majority again.`,
      action: 'Start one',
      act: () => injectFault({ do: 'start', node: faultStatus.value?.stopped[0] ?? '' }),
      isDone: (frame: Frame): boolean =>
        (faultStatus.value?.stopped.length ?? tooMany) < tooMany && leaderOf(frame) !== '',
      lesson:
        'They elected a leader at once and continued where they had stopped. A node that is still down catches up whenever it comes back: “Heal all” in Faults starts it.',
    },
    {
      title: 'Read from any copy',
      text: `So far, each read made sure that it saw the newest value. Now the leader${followers} ${are(minority)} cut off again, and clients read from whichever node they reach. The majority makes the colour yellow. What will the old leader answer?`,
      action: `Cut ${minority === 1 ? 'it' : 'them'} off, and read from any copy`,
      concernsLeader: true,
      act: async (frame: Frame): Promise<void> => {
        await injectFault({ do: 'heal' });
        const leader = await cutOffWithLeader(frame);
        await injectFault({ do: 'read-copies', on: true });
        await write('yellow', ' to the majority');
        await exchange(
          `Then read the colour from ${leader}`,
          (signal) => get(`node/${leader}/v1/kv/colour?consistency=serializable`, signal),
          (colour) => colour === 'yellow',
        );
      },
      isDone: () =>
        exchanges.value.length === 2 &&
        lastResponse() !== null &&
        (faultStatus.value?.verdict.invalid.length ?? 0) > 0,
      lesson:
        'The two answers cannot both be right: the minority did not know what the majority had accepted. The checker has found the same contradiction among the other clients’ answers, so the history is no longer linearizable. A node that cannot reach a majority must not answer reads either.',
      isSpoilt: true,
    },
    {
      title: 'Why did the minority refuse?',
      text: 'Say it in your own words.',
      isSpoilt: true,
      isDone: () => answer.value.length > 10,
      lesson:
        'If the minority had accepted the write, the two sides could have promised different things, and one promise would have been broken. Only a majority may promise, because there can never be two separate majorities.',
    },
  ];
}
