import { withDeadline } from '@seaworthy/test-support';

/** One watch of etcd's JSON gateway. */
export class Watch {
  #lines;

  /** Resolves once the watch has begun. */
  static async open(endpoint, body) {
    const response = await fetch(`http://${endpoint}/v3/watch`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    const watch = new Watch(linesOf(response.body));
    await withDeadline(`a watch at ${endpoint} to begin`, watch.#lines.next());
    return watch;
  }

  constructor(lines) {
    this.#lines = lines;
  }

  /**
   * Returns all events up to the event for `key`, no matter how they were grouped into responses. If the watch ends
   * earlier, it returns how the watch ended.
   */
  untilEnd(key) {
    return withDeadline(`the event of the key ${key}`, this.#readTo(key));
  }

  async #readTo(key) {
    const events = [];
    for await (const { result } of this.#lines) {
      if (result.canceled) return { events, canceled: true, compacted: result.compact_revision };
      events.push(...(result.events ?? []));
      const last = events.findIndex(({ kv }) => kv.key === key);
      if (last < 0) continue;
      return { events: events.slice(0, last + 1) };
    }
    return { events, hasEnded: true };
  }
}

async function* linesOf(body) {
  let text = '';
  const decoder = new TextDecoder();
  for await (const piece of body) {
    text += decoder.decode(piece, { stream: true });
    const lines = text.split('\n');
    text = lines.pop();
    for (const line of lines) if (line !== '') yield JSON.parse(line);
  }
}
