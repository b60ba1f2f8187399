import type { Body, Channel } from '../message-relay.ts';
import type { MessageRouter } from './message-router.ts';
import { bodyOf, makeMessage, type Message } from './message.ts';
import type { StdioNode } from './stdio-node.ts';

/** A reply that matches no request is a mistake, unless a correct reply follows within this time. */
const CORRECTION_MS = 500;
/** A node counts as flooding if it sends this many messages while a request to it times out. */
const FLOOD_MESSAGES = 100_000;

/** A client with a name of its own, such as `c7`. */
export class ClientChannel implements Channel {
  readonly #name: string;
  readonly #node: StdioNode;
  readonly #router: MessageRouter;
  readonly #onTimeout: (request: Message) => void;
  #lastId = 0;
  #reply: Message | undefined;

  constructor(name: string, node: StdioNode, router: MessageRouter, onTimeout: (request: Message) => void) {
    this.#name = name;
    this.#node = node;
    this.#router = router;
    this.#onTimeout = onTimeout;
  }

  get isOpen(): boolean {
    return this.#node.isReady;
  }

  request(body: Body, signal: AbortSignal): Promise<Body> {
    const [router, node, id] = [this.#router, this.#node, ++this.#lastId];
    const request = makeMessage(this.#name, node.id, { ...body, msg_id: id });
    const sentBefore = node.sent;
    let correction: NodeJS.Timeout | undefined;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const end = (): void => {
        router.waiting.delete(this.#name);
        signal.removeEventListener('abort', onAbort);
        clearTimeout(correction);
      };
      const onAbort = (): void => {
        end();
        reject(signal.reason as Error);
        const sent = node.sent - sentBefore;
        if (sent > FLOOD_MESSAGES)
          router.reportFlood(
            node,
            `it sent ${sent} messages while a client waited for a reply that never came`,
          );
        else this.#onTimeout(request);
      };
      signal.addEventListener('abort', onAbort);
      router.waiting.set(this.#name, (message) => {
        const reply = bodyOf(message);
        if (reply['in_reply_to'] === id) {
          this.#reply = message;
          end();
          resolve(reply);
        } else if (isStray(reply, id))
          correction ??= setTimeout(() => {
            // This reports a violation of the rule `protocol`. If the test waives that rule, the client keeps waiting
            // for a reply until its timeout, as Maelstrom's client does.
            router.refuse(
              message,
              `a reply needs "in_reply_to": ${id} in its body, which is the msg_id of the request`,
            );
          }, CORRECTION_MS);
      });
      router.send(request);
    });
  }

  refuseReply(why: string): void {
    if (this.#reply !== undefined) this.#router.refuse(this.#reply, why);
  }
}

/**
 * Whether a message is a reply that matches no request. A second reply to an earlier request is harmless, and so is a
 * message that is not a reply, such as gossip.
 */
function isStray({ type, in_reply_to: answered }: Body, id: number): boolean {
  const isOfEarlier = typeof answered === 'number' && answered >= 1 && answered < id;
  return !isOfEarlier && typeof type === 'string' && (type.endsWith('_ok') || type === 'error');
}
