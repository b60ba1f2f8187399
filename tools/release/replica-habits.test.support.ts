// The table of habits, and the service that runs them. A habit is the source text of a state machine that an earlier
// release allowed. Each state machine stores rows under ids that count from 1.

/** What happens before the restart. */
export const EVENTS = [
  'a stop',
  'a kill',
  'a kill with a large state',
  'an upgrade from 0.4.0',
  'an upgrade from 0.5.0',
  'a deployment that adds a field',
] as const;
export type RestartEvent = (typeof EVENTS)[number];

export interface Habit {
  /**
   * The body of a class that extends `Rows`. It may use `late`, a constant that is declared only after the replica has
   * started.
   */
  readonly methods: string;
  readonly usesSqlite?: boolean;
  /** Whether `apply` gets entries, and the snapshot is bytes. */
  readonly isBinary?: boolean;
  /** Whether two snapshots of the same state differ, so that no digest can confirm the state. */
  readonly snapshotVaries?: boolean;
  readonly options?: string;
  /** False if the service works only until its first snapshot. */
  readonly canRestore?: boolean;
  /**
   * Set if the first replay is always repeated. It is `wrong` if the first replay produces a wrong state, and `whole`
   * if it produces the right state.
   */
  readonly firstReplay?: 'wrong' | 'whole';
  /** Whether the member stops after the deployment, since it cannot confirm the second replay. */
  readonly stopsAtDeployment?: boolean;
  /** Whether `apply` hides its error, so that only a digest can show the wrong replay. */
  readonly needsDigest?: boolean;
  /** The runtimes on which the restart ends the process with the program's error. */
  readonly crashesOn?: readonly string[];
}

const ASYNCHRONOUS = 'apply(text) { queueMicrotask(() => late.suffix); return this.add(text); }';

/**
 * These habits use a constant that the program declares after the replica has started, so their behaviour can depend on
 * the runtime.
 */
export const HABITS_OF_APPLY: Readonly<Record<string, Habit>> = {
  'follows the manual': { methods: '' },
  'catches a harmless error': {
    methods: 'apply(text) { try { late.told++; } catch {} return this.add(text); }',
  },
  'throws on a later constant': {
    methods: 'apply(text) { return this.add(text + late.suffix); }',
    firstReplay: 'wrong',
    stopsAtDeployment: true,
  },
  'catches that error': {
    methods: 'apply(text) { try { return this.add(text + late.suffix); } catch {} }',
    firstReplay: 'wrong',
    stopsAtDeployment: true,
    needsDigest: true,
  },
  'uses it asynchronously': { methods: ASYNCHRONOUS, firstReplay: 'whole', crashesOn: ['bundled', 'bun'] },
  'does so, and says when to replay': { methods: ASYNCHRONOUS, options: "replay: 'after'" },
};

/**
 * These habits restore correctly into a new state machine, but most cannot return a used state machine to an earlier
 * state.
 */
export const HABITS_OF_RESTORE: Readonly<Record<string, Habit>> = {
  'restores with Object.assign': {
    methods: 'restore({ rows, nextId }) { Object.assign(this.rows, rows); this.nextId = nextId; }',
    stopsAtDeployment: true,
  },
  'restores nothing': { methods: 'restore() {}', canRestore: false, stopsAtDeployment: true },
  'keeps the highest id': {
    methods: `snapshot() { return this.rows; }
      restore(rows) { this.rows = rows; this.nextId = Math.max(this.nextId, ...rows.map(({ id }) => id + 1)); }`,
    stopsAtDeployment: true,
  },
  'keeps a set of seen requests': {
    methods: `seen = new Set();
      apply(text) { if (this.seen.has(text)) return; this.seen.add(text); return this.add(text); }`,
    stopsAtDeployment: true,
  },
  'skips commands up to lastApplied': {
    methods: `lastApplied = 0;
      apply(text, { index }) { if (index <= this.lastApplied) return; this.lastApplied = index; return this.add(text); }`,
    stopsAtDeployment: true,
  },
  'gzips a snapshot with the time in it': {
    isBinary: true,
    methods: `snapshot() { return gzipSync(JSON.stringify({ ...super.snapshot(), savedAt: performance.now() })); }
      async restore(chunks) { super.restore(JSON.parse(gunzipSync(await buffer(chunks)))); }`,
  },
  'has a JSON snapshot with the time in it': {
    methods: 'snapshot() { return { ...super.snapshot(), savedAt: Date.now() }; }',
    snapshotVaries: true,
  },
  'lets SQLite count the ids': { usesSqlite: true, methods: '', stopsAtDeployment: true },
  'has its SQLite file as its snapshot': {
    usesSqlite: true,
    isBinary: true,
    methods: `snapshot() { return readFileSync('db/rows.db'); }
      async restore(chunks) {
        await writeFile('db/received.db', chunks);
        this.db.exec(\`ATTACH 'db/received.db' AS received; BEGIN; DELETE FROM main.rows;
          INSERT INTO main.rows SELECT * FROM received.rows; DELETE FROM main.sqlite_sequence;
          INSERT INTO main.sqlite_sequence SELECT * FROM received.sqlite_sequence; COMMIT; DETACH received\`);
      }`,
  },
};

const BASES = {
  plain: `class Rows {
    rows = [];
    nextId = 1;
    add(text) { this.rows.push({ id: this.nextId, text, ...field }); return resultOf(this.nextId++); }
    apply(text) { return this.add(text); }
    snapshot() { return { rows: this.rows, nextId: this.nextId }; }
    restore({ rows, nextId }) { Object.assign(this, { rows, nextId }); }
  }`,
  sqlite: `import sqlite from 'node-sqlite3-wasm';
  class Rows {
    constructor() {
      rmSync('db', { recursive: true, force: true });
      mkdirSync('db');
      this.db = new sqlite.Database('db/rows.db');
      this.db.exec('PRAGMA synchronous = OFF; CREATE TABLE rows (id INTEGER PRIMARY KEY AUTOINCREMENT, text, tag)');
    }
    get rows() { return this.db.all('SELECT * FROM rows ORDER BY id'); }
    add(text) { return resultOf(this.db.run('INSERT INTO rows (text, tag) VALUES (?, ?)', [text, field.tag ?? null]).lastInsertRowid); }
    apply(text) { return this.add(text); }
    snapshot() { return this.rows; }
    restore(rows) {
      this.db.exec('DELETE FROM rows');
      for (const { id, text, tag } of rows) this.db.run('INSERT INTO rows VALUES (?, ?, ?)', [id, text, tag]);
    }
  }`,
};

export interface Service {
  readonly port: number;
  /** The module of `@seaworthy/replica`. */
  readonly library: string;
  /**
   * With `stop` or `kill`, this is a first start, which adds the rows a, b and c, and then ends in that way. With
   * `restart`, the service adds the row d.
   */
  readonly end: 'stop' | 'kill' | 'restart';
  readonly hasResults: boolean;
  /** Whether a first start takes a snapshot after its first row. */
  readonly hasSnapshot: boolean;
  readonly isLarge: boolean;
  readonly hasField: boolean;
}

/** What a restart prints. `atStart` and `rows` list the rows as `1a 2b`. */
export interface Report {
  readonly atStart: string;
  readonly rows?: string;
  /** How many commands were applied. */
  readonly calls: number;
  readonly warnings: readonly string[];
  readonly error?: string;
}

export const serviceOf = (habit: Habit, service: Service): string => `
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { gunzipSync, gzipSync } from 'node:zlib';
import { startReplica } from ${JSON.stringify(service.library)};
import { inspectStorage } from '@seaworthy/storage-fs';
const { end, hasResults, hasSnapshot, isLarge, hasField } = ${JSON.stringify(service)};
const field = hasField ? { tag: 'new' } : {};
const resultOf = (id) => (hasResults ? { id, ...field } : undefined);
${BASES[habit.usesSqlite === true ? 'sqlite' : 'plain']}
class Habit extends Rows { ${habit.methods} }
let calls = 0;
class Machine extends Habit {
  ${
    habit.isBinary === true
      ? 'apply(entries) { return entries.map(({ data }) => (calls++, super.apply(String(data)))); }'
      : 'apply(text, context) { calls++; return super.apply(text, context); }'
  }
}
const warnings = [];
const replica = await startReplica({
  id: 'a',
  cluster: { a: '127.0.0.1:${service.port}' },
  dataDirectory: 'data',
  stateMachine: new Machine(),
  onEvent: ({ code }) => code?.startsWith('replay') && warnings.push(code),
  heartbeatMs: 20,
  electionTimeoutMs: 200,
  ${habit.options ?? ''}
});
const late = { suffix: '', told: 0 };
const list = ({ rows }) => rows.map(({ id, text }) => id + text[0]).join(' ');
const atStart = list(replica.stateMachine);
const add = (letter) => replica.propose(${habit.isBinary === true ? 'Buffer.from' : 'String'}(letter.repeat(isLarge ? 1_200_000 : 1)), { timeoutMs: 60000 });
if (end === 'restart') {
  const outcome = await add('d').then(() => ({ rows: list(replica.stateMachine) }), (error) => ({ error: error.message }));
  console.log(JSON.stringify({ atStart, calls, warnings, ...outcome }));
} else
  for (const letter of 'abc') {
    await add(letter);
    if (letter === 'a' && hasSnapshot) await replica.takeSnapshot();
  }
if (end === 'kill') {
  // Only what the member has marked as committed is replayed before the start resolves.
  while (!(await inspectStorage('data')).note.text.includes('"index":' + replica.status().commit + '}')) await setTimeout(50);
  process.kill(process.pid, 'SIGKILL');
}
await replica.stop();`;
