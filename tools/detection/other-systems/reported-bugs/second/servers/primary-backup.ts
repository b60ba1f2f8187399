import { join } from 'node:path';

import { Journal } from './disk.ts';
import { forward, linksOf, type Link } from './network.ts';
import { registers } from './paxos.ts';
import { fail, ok, unknown } from './types.ts';
import type { Json, Methods, Operation, Outcome, Settings, Status } from './types.ts';

const HEARTBEAT_MS = 100;
const BACKUP_TIMEOUT_MS = 600;
const TAKEOVER_MS = 1000;

type Entry = { epoch: number; key: string; value: Json };
/** Each epoch has one primary. The nodes of `inSync` have every acknowledged entry. */
type View = { epoch: number; inSync: number[] };
type Shipment = { epoch: number; primary: number; offset: number; previousEpoch: number; entries: Entry[] };
/** `next` is the offset at which the primary should continue. */
type Receipt = { epoch: number; stored: boolean; next: number };
type Backup = { node: number; link: Link; next: number; state: 'behind' | 'catching-up' | 'current' };
type Primary = View & { backups: Backup[] };
type Request = { operation: Operation; resolve: (outcome: Outcome) => void };

/**
 * Append-only lists with failover. The primary answers once all nodes of the in-sync set, and at least two,
 * have stored its log. Only a member of that set may take over. The view is kept in a Paxos register.
 */
export function primaryBackup(settings: Settings): Methods {
  const { self, addresses, dataDir, bug } = settings;
  const links = linksOf(settings);
  const views = registers(settings);
  const epochFile = new Journal<number>(join(dataDir, 'epoch'));
  const logFile = new Journal<Entry>(join(dataDir, 'log'));
  const requests: Request[] = [];

  let epoch = epochFile.recover().at(-1) ?? 0;
  let log = logFile.recover();
  let primaryNode = -1;
  // This is set while this node is the primary.
  let primary: Primary | undefined;
  let takeoverAt = 0;
  let busy = false;

  function postponeTakeover(): void {
    takeoverAt = performance.now() + TAKEOVER_MS * (1 + Math.random());
  }

  function stepDown(): void {
    primary = undefined;
    primaryNode = -1;
    postponeTakeover();
  }

  function observeEpoch(seen: number): void {
    if (seen <= epoch) return;
    epoch = seen;
    epochFile.append([epoch]);
    stepDown();
  }

  function store(entries: Entry[]): void {
    logFile.append(entries);
    for (const entry of entries) log.push(entry);
  }

  function truncate(length: number): void {
    if (length >= log.length) return;
    log = log.slice(0, length);
    logFile.replace(log);
  }

  function replicate({ offset, previousEpoch, entries, ...sender }: Shipment): Receipt {
    observeEpoch(sender.epoch);
    if (sender.epoch < epoch && bug !== 'pb-old-primary-not-fenced') return { epoch, stored: false, next: 0 };
    primaryNode = sender.primary;
    postponeTakeover();
    const receipt = { epoch, stored: true, next: offset + entries.length };
    if (bug === 'backup-ignores-offset') {
      store(entries);
      return receipt;
    }
    if (offset > log.length) return { epoch, stored: false, next: log.length };
    const ownEpoch = log[offset - 1]?.epoch ?? 0;
    const byOffset = bug === 'pb-divergent-tail-kept';
    if (ownEpoch !== previousEpoch && !byOffset) {
      return { epoch, stored: false, next: log.findIndex((entry) => entry.epoch === ownEpoch) };
    }
    const firstNew = entries.findIndex((entry, i) =>
      byOffset ? offset + i >= log.length : log[offset + i]?.epoch !== entry.epoch,
    );
    if (firstNew >= 0) {
      truncate(offset + firstNew);
      store(entries.slice(firstNew));
    }
    return receipt;
  }

  /** Sends a backup the rest of the log, and resolves with whether it has stored that. */
  async function ship(sender: Primary, backup: Backup): Promise<boolean> {
    while (primary === sender) {
      const offset = Math.min(backup.next, log.length);
      const previousEpoch = log[offset - 1]?.epoch ?? 0;
      const shipment: Shipment = { epoch, primary: self, offset, previousEpoch, entries: log.slice(offset) };
      const receipt = await backup.link.call<Receipt>('replicate', shipment, BACKUP_TIMEOUT_MS);
      if (!receipt) break;
      observeEpoch(receipt.epoch);
      backup.next = receipt.next;
      if (receipt.stored) {
        backup.state = 'current';
        return true;
      }
    }
    backup.state = 'behind';
    return false;
  }

  /** Records a new in-sync set. A primary that is not sure that it did so steps down. */
  async function setInSync(sender: Primary, inSync: number[]): Promise<boolean> {
    if (inSync.join() === sender.inSync.join()) return true;
    const result = await views.change<View>('view', (view) =>
      view?.epoch === sender.epoch ? { epoch: sender.epoch, inSync } : undefined,
    );
    if (result?.changed) sender.inSync = inSync;
    else if (primary === sender) stepDown();
    return result?.changed === true;
  }

  /** Executes and replicates a batch. This also confirms the primary for reads, and serves as a heartbeat. */
  async function round(sender: Primary, batch: Request[]): Promise<void> {
    const answerAll = (outcome: Outcome): void => batch.forEach(({ resolve }) => resolve(outcome));
    const current = sender.backups.filter(({ state }) => state === 'current');
    if (current.length === 0) return answerAll(fail('no backup is available'));
    const start = log.length;
    const appends = batch.map(({ operation }) => operation).filter(({ f }) => f === 'append');
    store(appends.map(({ key, value = null }) => ({ epoch, key, value })));
    const outcomes = batch.map(({ operation: { f, key } }) =>
      f === 'read' ? ok(log.filter((entry) => entry.key === key).map(({ value }) => value)) : ok(),
    );
    const acknowledge = (): void => batch.forEach(({ resolve }, i) => resolve(outcomes[i] as Outcome));

    const stored = await Promise.all(current.map((backup) => ship(sender, backup)));
    const holders = [self, ...current.filter((_, i) => stored[i]).map(({ node }) => node)].sort();
    if (primary !== sender) return answerAll(unknown('the primary was replaced'));
    if (holders.length < 2) {
      if (bug !== 'abort-after-timeout') return answerAll(unknown('no backup answered'));
      truncate(start);
      return answerAll(fail('no backup answered'));
    }
    if (bug === 'answer-before-set-shrinks') acknowledge();
    if (await setInSync(sender, holders)) acknowledge();
    else answerAll(unknown('the view could not be changed'));
  }

  async function takeOver(): Promise<void> {
    stepDown();
    const wanted = epoch + 1;
    const result = await views.change<View>('view', (stored) => {
      const view = stored ?? { epoch: 0, inSync: [...addresses.keys()] };
      const isEligible = view.inSync.includes(self) || bug === 'stale-backup-promoted';
      return view.epoch + 1 === wanted && isEligible ? { epoch: wanted, inSync: view.inSync } : undefined;
    });
    if (!result?.value) return;
    observeEpoch(result.value.epoch);
    if (!result.changed || epoch !== wanted) return;
    const backups = [...links].map(([node, link]): Backup => ({
      node,
      link,
      next: log.length,
      state: 'behind',
    }));
    primary = { ...result.value, backups };
  }

  async function work(): Promise<void> {
    if (busy) return;
    busy = true;
    if (!primary && performance.now() >= takeoverAt) await takeOver();
    do {
      const batch = requests.splice(0);
      if (primary) await round(primary, batch);
      else for (const { resolve } of batch) resolve(fail('not the primary'));
    } while (requests.length > 0);
    busy = false;
  }

  function tick(): void {
    for (const backup of primary?.backups ?? []) {
      if (!primary || backup.state !== 'behind') continue;
      backup.state = 'catching-up';
      void ship(primary, backup);
    }
    void work();
  }

  function execute(operation: Operation): Outcome | Promise<Outcome> {
    if (!primary) return fail('not the primary');
    return new Promise((resolve) => {
      requests.push({ operation, resolve });
      void work();
    });
  }

  postponeTakeover();
  setInterval(tick, HEARTBEAT_MS);
  return {
    ...views.methods,
    replicate,
    execute,
    invoke: (operation: Operation) =>
      primary ? execute(operation) : forward(links.get(primaryNode), operation),
    status: (): Status => ({ isLeader: primary !== undefined, term: epoch }),
  };
}
