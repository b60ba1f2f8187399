import type { JsonAnswer, JsonRequest } from '../system/ports.ts';

/** A member in the JSON of the HTTP API. */
export interface MemberJson {
  readonly id: string;
  readonly name: string;
  readonly role: string;
  readonly leader: boolean;
  readonly peerAddress: string | null;
  readonly clientUrl: string | null;
  readonly active: boolean;
  readonly match: number | null;
  readonly last: number;
}

/** A model of the members API: every server carries out every valid request. */
export class MemberModel {
  members: MemberJson[];
  /** The requests received, such as `GET /v1/members`. */
  readonly asked: string[] = [];
  readonly bodies: unknown[] = [];
  #added = 0;

  constructor(...names: string[]) {
    this.members = names.map((name, place) => member(name, { leader: place === 0 }));
  }

  get leader(): string | null {
    return this.members.find(({ leader }) => leader)?.id ?? null;
  }

  set leader(id: string | null) {
    this.members = this.members.map((each) => ({ ...each, leader: each.id === id }));
  }

  /** Changes the fields of one member. */
  set(id: string, change: Partial<MemberJson>): void {
    this.members = this.members.map((each) => (each.id === id ? { ...each, ...change } : each));
  }

  answer({ method, url, body }: JsonRequest): JsonAnswer {
    const path = new URL(url).pathname;
    this.asked.push(`${method} ${path}`);
    if (method !== 'GET') this.bodies.push(body);
    const [, id = '', action] = /^\/v1\/members\/([^/]+)(\/promote)?$/.exec(path) ?? [];
    if (id !== '') return this.#change(decodeURIComponent(id), action !== undefined);
    if (path === '/v1/leader') {
      const { to = this.members.find(({ leader }) => !leader)?.id } = body as { to?: string };
      if (this.#find(to) === undefined) return notFound(to);
      this.leader = to ?? null;
      return { status: 200, body: { leader: to } };
    }
    return method === 'GET' ? this.#list() : this.#add(body as { address: string });
  }

  #change(id: string, promote: boolean): JsonAnswer {
    const found = this.#find(id);
    if (found === undefined) return notFound(id);
    if (promote) this.set(found.id, { role: 'voter' });
    else this.members = this.members.filter((each) => each !== found);
    return this.#list();
  }

  #add({ address, unstarted }: { address: string; unstarted?: boolean }): JsonAnswer {
    const name = unstarted === true ? '' : `n${this.members.length + 1}`;
    const added = member(`${name || 'unstarted-voter'}..${String(++this.#added).padStart(8, '0')}`, {
      name,
      role: 'learner',
      peerAddress: address,
      clientUrl: null,
      match: null,
    });
    this.members.push(added);
    return { status: 202, body: { member: added } };
  }

  #find(id: string | undefined): MemberJson | undefined {
    return this.members.find((each) => each.id === id || each.name === id);
  }

  #list(): JsonAnswer {
    const { leader, members } = this;
    return { status: 200, body: { cluster: 'test', identity: 'ab'.repeat(16), leader, members } };
  }
}

export function member(id: string, more: Partial<MemberJson> = {}): MemberJson {
  return {
    id,
    name: id,
    role: 'voter',
    leader: false,
    active: true,
    match: 100,
    last: 100,
    peerAddress: `${id}:2`,
    clientUrl: `http://${id}:1`,
    ...more,
  };
}

/** An error response of the HTTP API. */
export function httpRefusal(status: number, code: string, retryable = false): JsonAnswer {
  return { status, body: { error: `refused for the test: ${code}`, code, retryable } };
}

function notFound(id: string | undefined): JsonAnswer {
  return {
    status: 404,
    body: { error: `no member is called ${id}`, code: 'member_not_found', retryable: false },
  };
}
