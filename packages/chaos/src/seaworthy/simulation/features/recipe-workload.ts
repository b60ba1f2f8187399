import { isSeaworthyError, type Client, type Leadership, type Registration } from '@seaworthy/client';

import type { Checks } from './checks.ts';
import { attempt, type Host } from './host.ts';
import type { Expectation } from './liveness-check.ts';
import type { RunContext } from './run-context.ts';
import { HELD_PREFIX } from './store-client.ts';
import type { Workload } from './workload.ts';

/** The name of the election. The other clients use the same name for a lock, through both APIs. */
const ELECTION = `${HELD_PREFIX}b`;
const SEMAPHORE = `${HELD_PREFIX}semaphore`;
const PERMITS = 2;
const POLL_MS = 500;

/**
 * Clients that use the library's semaphore, election and registration. The operator's deletion of lock keys covers all
 * of their keys too.
 */
export class RecipeWorkload {
  readonly #run: RunContext;
  readonly #host: Host;
  readonly #checks: Checks;
  readonly #workload: Workload;

  constructor(run: RunContext, host: Host, checks: Checks, workload: Workload) {
    this.#run = run;
    this.#host = host;
    this.#checks = checks;
    this.#workload = workload;
  }

  start(connect: () => Client): void {
    const workload = this.#workload;
    const [first, second] = [connect(), connect()];
    for (const [number, client] of [first, second, first, second].entries()) {
      const name = `permit-holder-${number}`;
      workload.addLoop(name, 2_000, () => this.#takePermit(name, client));
    }
    for (const [number, client] of [first, second].entries()) {
      const name = `candidate-${number}`;
      workload.addLoop(name, 4_000, () => this.#lead(name, client));
    }
    this.#host.spawn('observer', () => this.#observe(first));
    let lives = 0;
    workload.addLoop('registrant', 1_000, () => this.#register(second, `${HELD_PREFIX}service/${lives++}`));
  }

  async #takePermit(name: string, client: Client): Promise<void> {
    const { random } = this.#host;
    const permits = random.chance(0.1) ? PERMITS + 1 : PERMITS;
    const semaphore = client.semaphore(SEMAPHORE, { permits, ttlMs: this.#workload.ttlMs });
    const permit = await attempt(random.chance(0.3) ? semaphore.tryAcquire() : semaphore.acquire());
    this.#run.note(`${name} of ${permits}: ${isSeaworthyError(permit) ? permit.code : permit?.key}`);
    if (permit !== null && !isSeaworthyError(permit)) {
      const lock = { name: SEMAPHORE, key: permit.key, isNotifiedOfDeletion: true, permits };
      await this.#workload.hold({ name }, { signal: permit.signal, dispose: () => permit.release() }, lock);
    }
  }

  async #lead(name: string, client: Client): Promise<void> {
    const { holders, elections, revisions, deadlines } = this.#checks;
    const { ttlMs } = this.#workload;
    const floor = revisions.highest;
    const leadership = await attempt(client.election(ELECTION).campaign(name, { ttlMs }));
    if (isSeaworthyError(leadership)) return this.#run.note(`${name} campaigns: ${leadership.code}`);
    const { key, token, signal } = leadership;
    this.#run.note(`${name} leads with ${key}, token ${token}`);
    revisions.given(token, `the leader ${key}`, floor);
    const lock = { name: ELECTION, key, isNotifiedOfDeletion: true };
    const holding = { client: name, signal, ttlMs, lock };
    holders.acquired(holding);
    if (!holders.mayBeDeleted(key)) elections.elected(leadership);
    await this.#untilObserved(leadership, name);
    if (this.#host.random.chance(0.5) && !isSeaworthyError(await attempt(leadership.proclaim('changed'))))
      await this.#untilObserved(leadership, 'changed');
    while (holders.isOwedSignal(holding)) await this.#host.wait(POLL_MS);
    holders.released(holding);
    await leadership.resign();
    const { cluster } = this.#checks;
    deadlines.expect({
      property: 'leader-observed',
      failure: `the observer still shows ${key}, which has resigned`,
      isMet: () => elections.observed?.token !== token || cluster !== this.#checks.cluster,
      extraSeconds: Math.ceil(ttlMs / 1_000),
    });
  }

  async #untilObserved({ key, token, signal }: Leadership, text: string): Promise<void> {
    const { elections } = this.#checks;
    await this.#expect(
      { property: 'leader-observed', failure: `the observer does not show the leader ${key} as ${text}` },
      () => signal.aborted || (elections.observed?.token === token && elections.observed.text === text),
    );
  }

  async #observe(client: Client): Promise<void> {
    const { elections } = this.#checks;
    client.on('clusterChange', () => elections.onObserverMoved());
    for await (const leader of client.election(ELECTION).observe()) {
      this.#run.note(`observer sees ${leader?.key ?? 'no leader'}`);
      elections.observe(leader);
    }
  }

  async #register(client: Client, key: string): Promise<void> {
    const registration = await attempt(client.register(key, '0', { ttlMs: this.#workload.ttlMs }));
    this.#run.note(`register ${key}: ${isSeaworthyError(registration) ? registration.code : 'done'}`);
    if (isSeaworthyError(registration)) return;
    registration.on('lost', ({ reason }) => this.#run.note(`${key} is lost: ${reason.code}`));
    for (let value = 0; value < 3 && !registration.signal.aborted; value++) {
      if (value > 0) await attempt(registration.update(String(value)));
      await this.#host.wait(8_000 * this.#host.random.fraction());
      await this.#workload.awaitQuietEnd(0);
      await this.#untilStored(client, registration, String(value));
    }
    await registration.close();
    await this.#untilStored(client, registration, undefined);
  }

  async #untilStored(client: Client, registration: Registration, text: string | undefined): Promise<void> {
    const { key } = registration;
    const failure = text === undefined ? `${key} outlives its end` : `${key} is not registered as ${text}`;
    await this.#expect({ property: 'registration-kept', failure }, async () => {
      const item = await attempt(client.get(key));
      if (isSeaworthyError(item)) return client.closed;
      return item?.text === text && registration.registered === (text !== undefined);
    });
  }

  /** Polls until `holds` returns true. That must happen within the usual liveness bound plus the TTL of a lease. */
  async #expect(
    what: Pick<Expectation, 'property' | 'failure'>,
    holds: () => boolean | Promise<boolean>,
  ): Promise<void> {
    let isMet = false;
    const extraSeconds = Math.ceil(this.#workload.ttlMs / 1_000);
    this.#checks.deadlines.expect({ ...what, isMet: () => isMet, extraSeconds });
    while (!(await holds())) await this.#host.wait(POLL_MS);
    isMet = true;
  }
}
