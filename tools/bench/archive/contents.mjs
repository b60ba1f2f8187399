// Looks into an archive's directory or bucket, so that no figure depends on what the archiver reports about itself.
import { readFile } from 'node:fs/promises';

import { Archive, outlinesOf } from '@seaworthy/client/backup';
import { until } from '@seaworthy/test-support';

const CATCH_UP_MS = 60_000;
/** An outline reads and decrypts a segment, which takes CPU time from the archiver that is waited for. */
const OUTLINE_INTERVAL_MS = 250;

export class Contents {
  #archive;

  static async open({ location, keyFile }) {
    return new Contents(await Archive.open(location, await readFile(keyFile)));
  }

  constructor(archive) {
    this.#archive = archive;
  }

  get store() {
    return this.#archive.store;
  }

  /** The outline of the archive's only line. */
  async outline() {
    const [outline] = await outlinesOf(this.#archive);
    if ('damage' in outline) throw new Error(outline.damage);
    return outline;
  }

  /** Waits until the log has reached `revision`, and returns the outline. */
  untilHas(revision) {
    return until(`revision ${revision} to be in ${this.#archive.location}`, () => this.outline(), {
      accept: ({ head }) => head.reached.revision >= revision,
      intervalMs: OUTLINE_INTERVAL_MS,
      timeoutMs: CATCH_UP_MS,
    });
  }

  /** The names of all objects. */
  async names(folder = '') {
    const names = [];
    for await (const name of this.store.list(folder))
      names.push(...(name.endsWith('/') ? await this.names(folder + name) : [folder + name]));
    return names;
  }

  [Symbol.dispose]() {
    this.#archive.close();
  }
}

export function gapsIn({ runs }) {
  return runs.filter(({ run }) => run.cause === 'gap').length;
}
