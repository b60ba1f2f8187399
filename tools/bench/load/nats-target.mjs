const NOTHING = new Uint8Array(0);

/**
 * A bucket of NATS JetStream as a `LoadTarget` of `@seaworthy/client/bench`, for puts and gets. It directly publishes
 * the messages that the library's `put` and `get` would send, because for a get the library would use more CPU time
 * than the servers.
 */
export function natsTarget({ server, bucket }) {
  return {
    open: async () => {
      const { connect, createInbox } = await import('nats');
      return new NatsConnection(await connect({ servers: server, reconnect: false }), createInbox(), bucket);
    },
  };
}

class NatsConnection {
  #connection;
  #inbox;
  #bucket;
  /** The pending callbacks, keyed by the subject of the reply. */
  #callbacks = new Map();
  #requests = 0;

  constructor(connection, inbox, bucket) {
    this.#connection = connection;
    this.#inbox = inbox;
    this.#bucket = bucket;
    connection.subscribe(`${inbox}.*`, {
      callback: (error, message) => {
        if (error !== null) throw error;
        const onReply = this.#callbacks.get(message.subject);
        this.#callbacks.delete(message.subject);
        onReply?.(message.data);
      },
    });
  }

  start({ kind, key, value }, done) {
    const subject = `$KV.${this.#bucket}.${Buffer.from(key).toString()}`;
    switch (kind) {
      case 'put':
        return this.#request(subject, value, (reply) => done(putError(Buffer.from(reply).toString())));
      case 'get':
      case 'get-serializable':
        // A failed get is answered with a status in the headers, and no data.
        return this.#request(`$JS.API.DIRECT.GET.KV_${this.#bucket}.${subject}`, NOTHING, (reply) =>
          done(reply.length > 0 ? null : new Error('the get failed')),
        );
      default:
        throw new RangeError(`NATS has no ${kind}`);
    }
  }

  close() {
    return this.#connection.close();
  }

  #request(subject, data, onReply) {
    const reply = `${this.#inbox}.${this.#requests++}`;
    this.#callbacks.set(reply, onReply);
    this.#connection.publish(subject, data, { reply });
  }
}

function putError(reply) {
  return reply === '' || reply.includes('"error"') ? new Error(`the put failed: ${reply}`) : null;
}
