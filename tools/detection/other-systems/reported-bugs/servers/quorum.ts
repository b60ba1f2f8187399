import { setTimeout as sleep } from 'node:timers/promises';

import { Journal } from './journal.ts';
import { fail, info, ok, type Answer, type Config, type Handlers, type Operation } from './protocol.ts';
import { Peer } from './rpc.ts';

const RESEND_MS = 300;

interface Version {
  order: number;
  value: number | null;
}
interface Register {
  key: string;
  promised: number;
  version: Version;
}

/** A prepare request, or with `version` an accept request. */
interface Request {
  key: string;
  ballot: number;
  version?: Version;
}
interface Reply extends Register {
  granted: boolean;
}

/** Linearizable registers without a leader: each operation is a round of Paxos on its key. */
export function startQuorum({ index, addresses, dataDir, bug }: Config): Handlers {
  const journal = new Journal<Register>(dataDir, 'registers', {
    skipAppendSync: bug === 'acceptor-not-synced',
  });
  const registers = new Map(journal.recovered.map((register) => [register.key, register]));
  const peers = addresses.filter((_, other) => other !== index).map((address) => new Peer(address));
  const size = addresses.length;
  const usesClock = bug === 'versions-by-wall-clock';
  const prunes = bug === 'promise-pruned';
  const get = (key: string): Register =>
    registers.get(key) ?? { key, promised: 0, version: { order: 0, value: null } };
  // Once a promise is pruned, only the version shows which ballots have been used.
  const highestBallot = ({ promised, version }: Register): number =>
    prunes ? Math.max(promised, version.order) : promised;
  const newer = (a: Version, b: Version): Version => (b.order >= a.order ? b : a);
  const allGranted = (replies: Reply[]): boolean => replies.every(({ granted }) => granted);
  const anyGranted = (replies: Reply[]): boolean => replies.some(({ granted }) => granted);
  const succeeded = (replies: Reply[]): boolean => replies.length > size / 2 && allGranted(replies);

  function isAccepted(replies: Reply[], writes: boolean): boolean {
    if (bug === 'success-without-quorum' && writes) return allGranted(replies);
    if (bug === 'write-back-to-one-replica' && !writes) return anyGranted(replies);
    return succeeded(replies);
  }

  function vote({ key, ballot, version }: Request): Reply {
    const old = get(key);
    if (ballot < (version ? old.promised : highestBallot(old))) return { ...old, granted: false };
    const register = { key, promised: ballot, version: newer(old.version, version ?? old.version) };
    journal.append([register]);
    registers.set(key, register);
    return { ...register, granted: true };
  }

  /** Removes the promise of a round that is complete. */
  function prune({ key, ballot }: Request): void {
    const old = get(key);
    if (old.promised !== ballot || old.version.order !== ballot) return;
    const register = { ...old, promised: 0 };
    journal.append([register]);
    registers.set(key, register);
  }

  function complete(request: Request, answer: Answer): Answer {
    if (prunes) {
      prune(request);
      for (const peer of peers) void peer.call('prune', request);
    }
    return answer;
  }

  /** `late` collects the grants that arrive after the result, and supplies one from an earlier call. */
  async function ask(request: Request, late: Reply[] = []): Promise<Reply[]> {
    // The own promise is durable first, so that no ballot is used again after a restart.
    const replies = [vote(request)];
    if (!allGranted(replies)) return replies;
    replies.push(...late.splice(0).slice(-1));
    let open = peers.length;
    return await new Promise((resolve) => {
      if (replies.length > size / 2) resolve([...replies]);
      const collect = (reply: Reply | undefined): void => {
        if (reply?.granted && replies.length > size / 2) late.push(reply);
        if (reply) replies.push(reply);
        if (--open === 0 || replies.length > size / 2) resolve([...replies]);
      };
      const send = (): void => {
        for (const peer of peers) void peer.call<Reply>('vote', request).then(collect);
      };
      const resend = (): void => {
        if (open === 0 || replies.length > size / 2) return;
        open += size;
        collect(vote(request));
        send();
      };
      send();
      if (bug === 'reply-counted-twice') setTimeout(resend, RESEND_MS);
    });
  }

  async function invoke({ f, key, value }: Operation): Promise<Answer> {
    const deadline = performance.now() + 900;
    const late = bug === 'late-promise-counted' ? [] : undefined;
    let seen = 0;
    let mayBeApplied = false;
    for (let attempt = 0; attempt < 6 && performance.now() < deadline; attempt++) {
      if (attempt > 0) await sleep(Math.random() * 10 * 2 ** attempt);
      const ballot = (Math.floor(Math.max(seen, highestBallot(get(key))) / size) + 1) * size + index;
      const promises = await ask({ key, ballot }, late);
      seen = Math.max(...promises.map(highestBallot));
      if (!succeeded(promises)) continue;
      const versions = promises.map(({ version }) => version);
      const current = bug === 'replies-not-compared' ? versions[0]! : versions.reduce(newer);
      const [expected, next] = (f === 'cas' ? value : [current.value, value]) as [number | null, number];
      const writes = f !== 'read' && expected === current.value;
      const answer = f === 'write' ? ok() : ok(f === 'cas' ? writes : current.value);
      if (!writes && bug === 'read-skips-accept') return answer;
      const version: Version = { order: ballot, value: writes ? next : current.value };
      if (usesClock) version.order = writes ? Date.now() : current.order;
      const accepts = await ask({ key, ballot, version });
      if (isAccepted(accepts, writes)) return complete({ key, ballot }, answer);
      // Another round may adopt the value, so a retry could apply it twice.
      mayBeApplied ||= writes && anyGranted(accepts);
      if (mayBeApplied && bug !== 'uncertain-write-retried') break;
    }
    return mayBeApplied && bug !== 'uncertain-write-reported-failed'
      ? info('accepted by a minority')
      : fail('no quorum');
  }

  return { vote, prune, invoke };
}
