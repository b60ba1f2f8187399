import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { SERVER_REMEDIES as remedies } from '../util/remedies.ts';
import { Bootstrap, type BootstrapMode } from './bootstrap.ts';
import { MembershipError } from './errors.ts';
import type { MemberIdentity } from './member-record.ts';
import {
  encodeRefusal,
  parsePeerRequest,
  type Admission,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';
import { peerTimeoutsFor } from './peer-timeouts.ts';

const idOf = (name: string): string => Buffer.from(name.padEnd(16, '.')).toString('hex');

/** A network of nodes. The address of each node is its name followed by a port. */
class FakeNetwork {
  readonly clock = new VirtualClock();
  readonly random = new SeededRandom(1);
  readonly bootstraps = new Map<string, Bootstrap>();
  readonly identities = new Map<string, MemberIdentity | null>();
  readonly errors = new Map<string, unknown>();
  readonly said: string[] = [];
  /** Answers of nodes that are not bootstrapping. */
  readonly others = new Map<string, (request: PeerRequest) => unknown>();
  readonly down = new Set<string>();

  begin(name: string, party: BootstrapMode): void {
    const bootstrap = new Bootstrap({
      listAddsMembers: false,
      remedies,
      timeouts: peerTimeoutsFor(),
      name,
      directoryId: idOf(name),
      address: () => `${name}:1`,
      mode: party,
      send: (address, request) => this.#send(address, request),
      clock: this.clock,
      random: this.random,
      onWaiting: (what) => this.said.push(`${name} ${what}`),
    });
    this.bootstraps.set(`${name}:1`, bootstrap);
    bootstrap.run().then(
      (place) => this.identities.set(name, place),
      (error: unknown) => this.errors.set(name, error),
    );
  }

  async #send(address: string, request: PeerRequest): Promise<unknown> {
    await Promise.resolve();
    const name = address.split(':')[0] ?? '';
    const bootstrap = this.bootstraps.get(address);
    if (this.down.has(name)) throw new Error('refused');
    const answer = this.others.get(name);
    if (answer !== undefined) return answer(parsePeerRequest(request));
    if (bootstrap === undefined) throw new Error('refused');
    return this.who(name, bootstrap);
  }

  who(name: string, bootstrap: Bootstrap): PeerInfo {
    const place = this.identities.get(name) ?? null;
    return {
      name: name as PeerInfo['name'],
      life: idOf(name),
      release: '0',
      address: `${name}:1`,
      place: place && { ...place, id: place.id },
      party: bootstrap.party,
      sees: { ...bootstrap.sees },
      members: null,
      leader: null,
      state: 'waiting',
    };
  }

  /** Runs a few bootstrap rounds on every node. */
  async pass(rounds = 6): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      for (let turn = 0; turn < 50; turn++) await Promise.resolve();
      this.clock.advance(300);
    }
  }
}

const list = (...names: string[]): BootstrapMode => ({
  kind: 'listed',
  members: new Map(names.map((name) => [name, `${name}:1`])),
});

const withData = (name: string, removed: boolean): object => ({
  name,
  life: idOf(name),
  release: '0',
  address: `${name}:1`,
  place: { id: name, identity: idOf('cluster'), founders: {}, removed },
  party: null,
  sees: {},
  members: null,
  leader: null,
});

describe('nodes without data', () => {
  it('form no cluster if a member that their list does not name has claimed one of them', async () => {
    const here = new FakeNetwork();
    const asked: string[] = [];
    here.others.set('d', (request) => {
      asked.push(request.ask);
      const members = { index: 9, addresses: { a: 'a:1', d: 'd:1', e: 'e:1' } };
      return request.ask === 'who'
        ? { ...withData('d', false), members }
        : encodeRefusal('no_leader', 'none');
    });
    here.begin('a', list('a', 'b'));
    await here.pass();
    here.bootstraps.get('a:1')?.onClaim('d:1');
    here.begin('b', list('a', 'b'));
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(asked).toContain('change');
  });

  it('with --expect 1 neither form a cluster with others nor join one', async () => {
    const here = new FakeNetwork();
    const expectOne = (...found: string[]): BootstrapMode => ({
      kind: 'expected',
      count: 1,
      find: () => Promise.resolve(found),
    });
    here.others.set('d', () => withData('d', false));
    here.begin('a', expectOne('a:1', 'b:1'));
    here.begin('b', expectOne('a:1', 'b:1'));
    here.begin('c', expectOne('c:1', 'd:1'));
    await here.pass();
    const refusal = { code: 'contradiction', message: expect.stringContaining('Raise --expect') as string };
    expect(Object.fromEntries(here.errors)).toMatchObject({ a: refusal, b: refusal, c: refusal });
  });

  it('form one cluster once all listed nodes are running', async () => {
    const here = new FakeNetwork();
    here.begin('b', list('a', 'b', 'c'));
    await here.pass();
    here.begin('c', list('a', 'b', 'c'));
    await here.pass();
    expect(here.identities.size, 'a majority is not enough: the third could have data').toBe(0);
    expect(here.said.at(-1)).toMatch(
      /waits for all initial members \(a, b, c\).*a:1 does not respond: refused/,
    );
    here.begin('a', list('a', 'b', 'c'));
    await here.pass();
    const identities = ['a', 'b', 'c'].map((name) => here.identities.get(name));
    expect(identities).toMatchObject([{ id: 'a' }, { id: 'b' }, { id: 'c' }]);
    expect(new Set(identities.map((place) => place?.identity)).size).toBe(1);
    expect(identities[0]?.founders).toEqual({ a: idOf('a'), b: idOf('b'), c: idOf('c') });
  });

  it('learn of the new cluster from another founder if the node that formed it is down', async () => {
    const here = new FakeNetwork();
    for (const name of ['a', 'b']) here.begin(name, list('a', 'b', 'c'));
    here.begin('c', list('a', 'b', 'c'));
    await here.pass(1);
    here.down.add('c');
    await here.pass();
    here.down.clear();
    here.down.add('a');
    await here.pass();
    expect(here.identities.get('c')?.identity).toBe(here.identities.get('b')?.identity);
  });

  it('form no cluster if their lists of members differ, and report both lists', async () => {
    const here = new FakeNetwork();
    here.begin('a', list('a', 'b'));
    here.begin('b', list('a', 'b', 'c'));
    here.begin('c', list('a', 'b', 'c'));
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.some((line) => /a, b, c there, a, b here/.test(line))).toBe(true);
  });

  it('form a cluster by discovery once the expected number of nodes see each other', async () => {
    const here = new FakeNetwork();
    let found = ['a:1', 'b:1'];
    const party: BootstrapMode = { kind: 'expected', count: 3, find: () => Promise.resolve(found) };
    for (const name of ['a', 'b', 'c']) here.begin(name, party);
    await here.pass();
    expect(here.identities.size).toBe(0);
    found = ['a:1', 'b:1', 'c:1'];
    await here.pass(10);
    expect([...here.identities.keys()].sort()).toEqual(['a', 'b', 'c']);
    expect(here.identities.get('a')?.addresses).toEqual({ a: 'a:1', b: 'b:1', c: 'c:1' });
  });

  it('form no cluster if a listed node holds the data of a removed member', async () => {
    const here = new FakeNetwork();
    here.others.set('b', () => ({ ...withData('b', true), party: ['a', 'b'] }));
    here.begin('a', list('a', 'b'));
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.at(-1)).toMatch(/b at b:1 has data of a cluster that removed it/);
  });
});

describe('nodes without data that find each other through one DNS name', () => {
  const FIVE = ['a', 'b', 'c', 'd', 'e'];
  const expecting = (count: number, names: () => readonly string[]): BootstrapMode => ({
    kind: 'expected',
    count,
    find: () => Promise.resolve().then(() => names().map((name) => `${name}:1`)),
  });

  it('form exactly one cluster if more nodes answer than were expected', async () => {
    const here = new FakeNetwork();
    for (const name of FIVE)
      here.begin(
        name,
        expecting(3, () => FIVE),
      );
    await here.pass();
    const identities = FIVE.map((name) => here.identities.get(name));
    expect(identities).toMatchObject(FIVE.map((id) => ({ id, names: FIVE })));
    expect(new Set(identities.map((place) => place?.identity)).size).toBe(1);
  });

  it('form no cluster until an unresponsive address has been removed from DNS', async () => {
    const here = new FakeNetwork();
    let names = ['a', 'b', 'c', 'd'];
    for (const name of ['a', 'b', 'c'])
      here.begin(
        name,
        expecting(3, () => names),
      );
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.at(-1)).toMatch(/d:1 does not respond: refused.*remove its address from the name/);
    names = ['a', 'b', 'c'];
    await here.pass();
    expect(here.identities.size).toBe(3);
  });

  it('form no cluster while other nodes are still reading their data', async () => {
    const here = new FakeNetwork();
    for (const name of ['d', 'e'])
      here.others.set(name, () => encodeRefusal('no_leader', `${name} is still reading its data`));
    for (const name of ['a', 'b', 'c'])
      here.begin(
        name,
        expecting(3, () => FIVE),
      );
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.at(-1)).toMatch(/d:1 is not ready: d is still reading its data/);
  });

  it('form no cluster even if only one of them knows of an unresponsive address', async () => {
    const here = new FakeNetwork();
    for (const name of ['a', 'b'])
      here.begin(
        name,
        expecting(3, () => ['a', 'b', 'c']),
      );
    here.begin(
      'c',
      expecting(3, () => FIVE),
    );
    await here.pass();
    expect(here.identities.size).toBe(0);
  });

  it('form no cluster once they have met a member of an existing one, even if that member drops out of DNS', async () => {
    const here = new FakeNetwork();
    let names = ['a', 'b', 'c', 'd'];
    here.others.set('d', ({ ask: kind }) =>
      kind === 'who' ? withData('d', false) : encodeRefusal('no_leader', 'no leader'),
    );
    for (const name of ['a', 'b', 'c'])
      here.begin(
        name,
        expecting(3, () => names),
      );
    await here.pass();
    names = ['a', 'b', 'c'];
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.at(-1)).toMatch(/cluster of d at d:1.*restart this node/);
  });

  it('form no cluster while the DNS lookup fails, and report that once', async () => {
    const here = new FakeNetwork();
    here.begin('a', { kind: 'expected', count: 1, find: () => Promise.reject(new Error('EAI_AGAIN')) });
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said).toEqual(['a waits because the DNS lookup of the other nodes failed: EAI_AGAIN']);
  });

  it('form no cluster if they expect different numbers of nodes, and report both numbers', async () => {
    const here = new FakeNetwork();
    here.begin(
      'a',
      expecting(1, () => ['a', 'b']),
    );
    here.begin(
      'b',
      expecting(2, () => ['a', 'b']),
    );
    await here.pass();
    expect(here.identities.size).toBe(0);
    expect(here.said.join()).toContain('1 node there, 2 nodes here');
  });
});

describe('a node without data that finds a cluster', () => {
  const admission: Admission = {
    id: 'c..12345678' as Admission['id'],
    identity: idOf('cluster'),
    index: 7,
    addresses: { a: 'a:1' },
    names: ['a', 'b', 'c'],
    replaces: null,
  };
  const member = (life: string, members: string[]) => (request: PeerRequest) =>
    request.ask === 'who'
      ? {
          name: 'a',
          life: idOf('a'),
          release: '0',
          address: 'a:1',
          place: {
            id: 'a',
            identity: idOf('cluster'),
            founders: { a: idOf('a'), c: life },
            removed: false,
          },
          party: null,
          sees: {},
          members: { index: 5, addresses: Object.fromEntries(members.map((id) => [id, `${id}:1`])) },
          leader: 'a',
        }
      : admission;

  it('becomes a founder if the cluster was formed with its data directory', async () => {
    const here = new FakeNetwork();
    here.others.set('a', member(idOf('c'), ['a', 'b', 'c']));
    here.begin('c', list('a', 'b', 'c'));
    await here.pass();
    expect(here.identities.get('c')).toMatchObject({ id: 'c', since: 0, founders: { c: idOf('c') } });
  });

  it('rejoins under a new id if its disk was emptied', async () => {
    const here = new FakeNetwork();
    here.others.set('a', member(idOf('what c was'), ['a', 'b', 'c']));
    here.begin('c', list('a', 'b', 'c'));
    await here.pass();
    expect(here.identities.get('c')).toMatchObject({ id: 'c..12345678', since: 7, founders: {} });
  });

  it('keeps waiting if the only node that answers does not know the members yet', async () => {
    const here = new FakeNetwork();
    const place = { id: 'a..12345678', identity: idOf('cluster'), founders: {}, removed: false };
    here.others.set('a', () => ({ ...(member('', [])({ ask: 'who' }) as object), place, members: null }));
    here.begin('c', list('a', 'c'));
    await here.pass();
    expect(here.errors.get('c')).toBeUndefined();
    expect(here.said.at(-1)).toContain('waits for a member that knows the others: a');
    here.others.set('a', member(idOf('what c was'), ['a', 'c']));
    await here.pass();
    expect(here.identities.get('c')).toMatchObject({ id: 'c..12345678' });
  });

  it('refuses to start if the cluster does not list it as a member, and says how to join', async () => {
    const here = new FakeNetwork();
    here.others.set('a', member(idOf('x'), ['a']));
    here.begin('d', list('a', 'd'));
    await here.pass();
    expect(here.errors.get('d')).toBeInstanceOf(MembershipError);
    expect(here.errors.get('d')).toMatchObject({
      code: 'contradiction',
      message: expect.stringContaining('--join a:1') as string,
    });
  });
});
