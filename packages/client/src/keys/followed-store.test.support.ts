import { SeaworthyError } from '../errors.ts';
import { decodeWatch, encodeChange, encodeCommand, type Answer } from '../wire/index.ts';
import { bodyOf, type TransactionPlan } from './backend.ts';
import { KeysModel } from './keys-model.test.support.ts';
import { PLAIN, scripted } from './scripted-backend.test.support.ts';

interface OpenWatch {
  since: number;
  readonly body: Uint8Array;
  readonly onPage: (answer: Answer) => void;
  readonly fail: (error: Error) => void;
}

/** A backend over a model store, whose watches get a page only when the test says so. */
export class FollowedStore {
  model = new KeysModel();
  /** Runs before each read. If it throws, the read fails with that error. */
  onQuery: () => void = () => undefined;
  readonly watches = new Set<OpenWatch>();
  readonly end = new AbortController();
  #cluster = new AbortController();
  readonly backend: ReturnType<typeof scripted> = {
    ...scripted(() => {
      throw new Error('expected no write through the backend');
    }),
    query: async (body) => {
      this.onQuery();
      return await Promise.resolve(this.#apply(body));
    },
    watch: (body, since, onPage, { signal }) => {
      let stop = (): void => undefined;
      const promise = new Promise<void>((resolve, reject) => {
        const fail = (error: Error): void => void (this.watches.delete(watch) && reject(error));
        const watch = { since, body, onPage, fail };
        stop = () => void (this.watches.delete(watch) && resolve());
        this.watches.add(watch);
        signal?.addEventListener('abort', () => fail(new SeaworthyError('aborted', 'the call was aborted')));
      });
      return { promise, stop };
    },
    end: this.end.signal,
    cluster: () => this.#cluster.signal,
  };
  readonly clock = this.backend.clock;

  /** Applies the actions at one revision, and returns that revision. */
  write(...then: NonNullable<TransactionPlan['then']>): number {
    return this.#apply(bodyOf({ then }, PLAIN)).revision;
  }

  /** Sends each watch all the changes that it has not received yet, in one page. */
  async deliver(): Promise<void> {
    await this.clock.settle();
    const { revision, changes } = this.model;
    for (const watch of this.watches) {
      const { key, end } = decodeWatch(watch.body).range;
      const isWatched = (changed: Uint8Array): boolean =>
        Buffer.compare(changed, key) >= 0 && (!end?.length || Buffer.compare(changed, end) < 0);
      const due = changes.filter(({ item }) => item.modRevision >= watch.since && isWatched(item.key));
      const result = Buffer.concat(due.map(({ item }) => encodeChange({ item, previous: null })));
      watch.since = revision + 1;
      watch.onPage({ succeeded: true, revision, current: null, session: 0, result });
    }
    await this.clock.settle();
  }

  failWatches(code: SeaworthyError['code']): void {
    for (const watch of this.watches) watch.fail(new SeaworthyError(code, `the watch got ${code}`));
  }

  /** Switches to a new, empty cluster. */
  replace(): void {
    const left = this.#cluster;
    this.model = new KeysModel();
    this.#cluster = new AbortController();
    left.abort(new SeaworthyError('cluster_changed', 'the cluster was replaced'));
  }

  #apply(body: Uint8Array): Answer {
    const reply = this.model.apply(encodeCommand({ op: 'txn', body }));
    if (!reply.ok) throw new SeaworthyError(reply.refusal.code, reply.refusal.message);
    return reply.answer;
  }
}
