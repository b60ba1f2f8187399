// A node for each of Maelstrom's workloads. The arguments are the workload and, optionally, the name of a bug.
import { appendFileSync, existsSync, readFileSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setInterval } from 'node:timers';

const [workload, bug] = process.argv.slice(2);
const awaited = new Map();
let [self, peers, lastId, unflushed] = ['', [], 0, ''];

function send(dest, body) {
  const line = `${JSON.stringify({ src: self, dest, body }).replace(/"(\d+)n"/, '$1')}\n`;
  if (bug === 'never-flushes') unflushed += line;
  else process.stdout.write(line);
}

function call(service, body) {
  send(service, { ...body, msg_id: ++lastId });
  return new Promise((resolve) => awaited.set(lastId, resolve));
}

const load = async (key, initial) => (await call('lin-kv', { type: 'read', key })).value ?? initial;

/**
 * Applies `change` to a copy of the key's value, and retries until the new value is stored. Resolves to the result of
 * `change`.
 */
async function update(key, initial, change) {
  for (;;) {
    const from = await load(key, initial);
    const to = globalThis.structuredClone(from);
    const result = change(to);
    const { type } = await call('lin-kv', { type: 'cas', key, from, to, create_if_not_exists: true });
    if (type === 'cas_ok') return result;
  }
}

/** A set that is stored in the working directory. A read asks all nodes, so no test waits for gossip. */
function replicated() {
  const stored = existsSync('set') && bug !== 'forgets' ? readFileSync('set', 'utf8').trim().split('\n') : [];
  const elements = new Set(stored.map((line) => JSON.parse(line)));
  const own = () => ({ elements: [...elements] });
  return {
    own,
    add(element) {
      elements.add(element);
      appendFileSync('set', `${JSON.stringify(element)}\n`);
    },
    async all() {
      const replies =
        bug === 'local' ? [] : await Promise.all(peers.map((peer) => call(peer, { type: 'own' })));
      return [...replies, own()].flatMap((reply) => reply.elements);
    },
  };
}

function sets() {
  const { own, add, all } = replicated();
  const read = async () => [...(await all()), ...(bug === 'repeats' ? own().elements : [])];
  return {
    own,
    topology() {},
    broadcast: ({ message }) => add(message),
    add: ({ element }) => add(element),
    read: async () => ({ [workload === 'broadcast' ? 'messages' : 'value']: await read() }),
  };
}

function counters() {
  const { own, add, all } = replicated();
  return {
    own,
    add: ({ delta }) => add([bug === 'unsigned' ? Math.abs(delta) : delta]),
    read: async () => ({ value: (await all()).reduce((sum, [delta]) => sum + delta, 0) }),
  };
}

function registers() {
  const forward = (request) =>
    bug === 'refuses' && request.type === 'read'
      ? { type: 'error', code: 20 }
      : call('lin-kv', { ...request, ...(bug === 'garbles' && { value: -1 }) });
  return { read: forward, write: forward, cas: forward };
}

function transactions() {
  const perform = (txn, data) =>
    txn.map(([f, key, value]) => {
      if (f === 'r') return [f, key, data[key] ?? (bug === 'zero' ? 0 : null)];
      data[key] = f === 'w' ? value : [...(data[key] ?? []), value];
      return [f, key, value];
    });
  return {
    txn: async ({ txn }) => ({
      txn: await update(bug === 'local' ? self : 'all', {}, (data) => perform(txn, data)),
    }),
  };
}

function kafka() {
  const nameOf = (key) => [key, bug === 'local' ? self : ''];
  const committed = {};
  return {
    send: async ({ key, msg }) => ({ offset: await update(nameOf(key), [], (log) => log.push(msg) - 1) }),
    async poll({ offsets }) {
      const msgs = {};
      for (const [key, from] of Object.entries(offsets))
        msgs[key] = [...(await load(nameOf(key), [])).entries()].slice(from, from + 5);
      return { msgs };
    },
    commit_offsets: ({ offsets }) => void Object.assign(committed, offsets),
    list_committed_offsets: ({ keys }) => ({
      offsets: Object.fromEntries(keys.map((key) => [key, committed[key]])),
    }),
  };
}

const ECHOES = {
  shouts: (echo) => ({ echo: echo.toUpperCase() }),
  debugs: () => console.log('got a request'),
  'no-reply-id': (echo) => ({ echo, in_reply_to: undefined }),
  surplus: (echo) => ({ echo, extra: 1 }),
  exits: () => process.exit(3),
  // Write only once. Endless writes would pile up in the node and crash it if the runner is slow to read them.
  floods: () => new Promise(() => process.stdout.write('x'.repeat(17 << 20))),
};

// As doubles, these ids would be equal.
const nextId = async () =>
  `${2n ** 63n + BigInt(bug === 'local' ? ++lastId : (await call('lin-tso', { type: 'ts' })).ts)}n`;

const handlers = {
  init({ node_id: id, node_ids: all }) {
    [self, peers] = [id, all.filter((node) => node !== id)];
    if (bug === 'heartbeats' && self === 'n1')
      setInterval(() => peers.forEach((peer) => void call(peer, { type: 'heartbeat' })), 90).unref();
  },
  heartbeat() {},
  echo: ({ echo }) => (bug in ECHOES ? ECHOES[bug](echo) : { echo }),
  generate: async ({ msg_id: id }) =>
    bug === 'busy' && id === 2
      ? { type: 'error', code: 11 }
      : { id: bug === 'null-id' ? null : await nextId() },
  ...{
    broadcast: sets,
    'g-set': sets,
    'g-counter': counters,
    'pn-counter': counters,
    'lin-kv': registers,
    kafka,
  }[workload]?.(),
  ...transactions(),
};

async function answer({ src, body }) {
  const result = await handlers[body.type](body);
  send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...result });
}

if (bug === 'greets') console.log('starting');
for await (const line of createInterface({ input: process.stdin })) {
  const message = JSON.parse(line);
  const { in_reply_to: id, ...reply } = message.body;
  if (id === undefined) void answer(message);
  else awaited.get(id)?.(reply);
}
writeSync(1, unflushed);
