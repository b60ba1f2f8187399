import { constants, copyFileSync, createReadStream, mkdirSync, renameSync, rmSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import sqlite from 'node-sqlite3-wasm';

const SCHEMA = `CREATE TABLE tickets (seat TEXT PRIMARY KEY, buyer TEXT NOT NULL, sold_at INTEGER NOT NULL)`;

/**
 * The statements that a command can name. Clients cannot send their own SQL, since it could call `random()` or
 * `datetime('now')`, whose results differ between members. `:now` is the time of the log entry.
 * @type {Record<string, { sql: string, values: string[] }>}
 */
const STATEMENTS = {
  sell: { sql: 'INSERT INTO tickets VALUES (:seat, :buyer, :now) RETURNING *', values: ['seat', 'buyer'] },
  refund: { sql: 'DELETE FROM tickets WHERE seat = :seat RETURNING *', values: ['seat'] },
};

/** A binary state machine whose state is an SQLite file. A command is `{ statement, values }` as JSON. */
export class Tickets {
  #folder;
  #file;
  #db;
  #copies = 0;

  /** Results are copies of rows, which later commands cannot change, so `apply` can accept many entries at a time. */
  takesBatches = true;

  /**
   * Empties `folder`. The replica's log and snapshots are the durable copy of the data, and the rows are restored from
   * them.
   * @param {string} folder
   */
  constructor(folder) {
    this.#folder = folder;
    this.#file = join(folder, 'tickets.db');
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    this.#db = this.#open();
    this.#db.exec(SCHEMA);
  }

  /** @param {Uint8Array} command */
  validate(command) {
    const { statement, values } = parse(command);
    if (!Object.hasOwn(STATEMENTS, statement)) throw new Error(`there is no statement ${statement}`);
    for (const name of STATEMENTS[statement].values)
      if (typeof values?.[name] !== 'string' || values[name].includes('\0'))
        throw new Error(`${name} must be text`);
  }

  /**
   * Applies the whole batch in one transaction. If a statement fails, only that statement is rolled back.
   * @param {readonly { data: Uint8Array, time: number }[]} entries
   */
  apply(entries) {
    this.#db.exec('BEGIN');
    const results = entries.map(({ data, time }) => this.#run(parse(data), time));
    this.#db.exec('COMMIT');
    return results;
  }

  /**
   * The file is copied before the first `yield`, so the copy reflects exactly the commands applied before this call.
   */
  async *snapshot() {
    const copy = join(this.#folder, `snapshot-${++this.#copies}.db`);
    try {
      copyFileSync(this.#file, copy, constants.COPYFILE_FICLONE);
      yield* createReadStream(copy);
    } finally {
      await rm(copy, { force: true });
    }
  }

  /** @param {AsyncIterable<Uint8Array>} chunks */
  async restore(chunks) {
    const received = join(this.#folder, 'received.db');
    await writeFile(received, chunks);
    this.#db.close();
    renameSync(received, this.#file);
    this.#db = this.#open();
  }

  list() {
    return this.#db.all('SELECT * FROM tickets ORDER BY seat');
  }

  #open() {
    const db = new sqlite.Database(this.#file);
    // The file has to be complete only between transactions. It does not have to survive a crash, because the replica
    // rebuilds it.
    db.exec('PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF');
    return db;
  }

  /**
   * @param {{ statement: string, values: Record<string, string | number> }} command
   * @param {number} time
   */
  #run({ statement, values }, time) {
    const { sql, values: names } = STATEMENTS[statement];
    const bound = Object.fromEntries(names.map((name) => [`:${name}`, values[name]]));
    if (sql.includes(':now')) bound[':now'] = time;
    try {
      return { rows: this.#db.all(sql, bound) };
    } catch (error) {
      // A constraint fails in the same way on all members, so it becomes the result. Any other error, such as a full
      // disk, affects only this member and must stop it.
      if (!(error instanceof Error) || !error.message.includes('constraint failed')) throw error;
      return { error: error.message };
    }
  }
}

/** @param {Uint8Array} bytes */
function parse(bytes) {
  return JSON.parse(Buffer.from(bytes).toString());
}
