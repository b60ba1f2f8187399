import { UnreadableEntryError } from '../entries/level.ts';

/** The user who sent a command, and how the receiving server authenticated that user. */
export interface Sender {
  readonly user: string;
  readonly by: 'password' | 'token' | 'certificate';
  /**
   * The credential that must still be valid when the command is applied. It is the stored hash of the password or the
   * id of the token, and is empty for a certificate.
   */
  readonly credential: string;
}

/**
 * The first byte of a sender record, which is a record in a batch that changes nothing and gets no reply. Its JSON body
 * names the sender of all commands up to the next sender record. An empty body marks those commands as the server's
 * own. Only servers write sender records.
 */
const SENDER_OPERATION = 0xf6;
const KINDS: ReadonlySet<unknown> = new Set<Sender['by']>(['password', 'token', 'certificate']);

export function encodeSender(sender: Sender | null): Uint8Array {
  const text = sender === null ? '' : JSON.stringify([sender.user, sender.by, sender.credential]);
  const record = Buffer.from(` ${text}`);
  record[0] = SENDER_OPERATION;
  return record;
}

/** Whether the record that begins at `start` names a sender. */
export function isSender(entry: Uint8Array, start: number): boolean {
  return entry[start] === SENDER_OPERATION;
}

/** Reads the record from `start` to `end` of the entry at `index`. Throws {@link UnreadableEntryError} if it is malformed. */
export function decodeSender(index: number, entry: Uint8Array, start: number, end: number): Sender | null {
  if (end === start + 1) return null;
  const text = Buffer.from(entry.buffer, entry.byteOffset, entry.length).toString('utf8', start + 1, end);
  const fields = parsed(text);
  if (Array.isArray(fields) && fields.length === 3) {
    const [user, by, credential] = fields as unknown[];
    if (typeof user === 'string' && KINDS.has(by) && typeof credential === 'string')
      return { user, by: by as Sender['by'], credential };
  }
  throw new UnreadableEntryError(index, 'the sender of a command is malformed');
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
