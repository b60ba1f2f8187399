import { once } from 'node:events';

import {
  encodeCommand,
  encodeItems,
  encodeWatch,
  forEachItem,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
} from '@seaworthy/client/wire';
import { WebSocket } from 'ws';

/** The offset of the revision in an answer (see `Answer` in the wire protocol). */
const REVISION_AT = 8;
const REFUSED = 1;

/**
 * Opens watches of the native protocol on one connection, and only tracks the revision that each watch has reached.
 * That is enough to count events, because in this benchmark each revision is one change that all watches receive.
 */
export class NativeWatchers {
  #socket;
  #revisions = [];

  static async open(endpoint, { prefix, count, revision, onEvents }) {
    const watchers = new NativeWatchers();
    const socket = new WebSocket(`ws://${endpoint}${NATIVE_PATH}`, NATIVE_PROTOCOL, {
      perMessageDeflate: false,
    });
    watchers.#socket = socket;
    watchers.#revisions = new Array(count).fill(revision);
    const end = Buffer.from(prefix);
    end[end.length - 1]++;
    const watch = { range: { key: prefix, end }, since: revision + 1, waitMs: 30_000, previous: false };
    const body = encodeWatch({ ...watch, only: 'all', stays: true });
    await once(socket, 'open');
    socket.on('message', (frame) => onEvents(watchers.#count(frame)));
    const requests = Array.from({ length: count }, (_, id) => ({
      id,
      bytes: encodeCommand({ op: 'watch', body }),
    }));
    socket.send(encodeItems(FRAME_REQUESTS, requests));
    return watchers;
  }

  close() {
    this.#socket.terminate();
  }

  #count(frame) {
    let events = 0;
    if (frame[0] !== FRAME_REPLIES) return 0;
    forEachItem(frame, (id, start) => {
      if (frame[start] === REFUSED) throw new Error('the server ended a watch');
      const revision = frame.readDoubleLE(start + REVISION_AT);
      events += revision - this.#revisions[id];
      this.#revisions[id] = revision;
    });
    return events;
  }
}
