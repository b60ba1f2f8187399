import {
  decodeOutcomes,
  encodeCommand,
  encodeTransaction,
  stampTime,
  type Action,
  type Outcome,
  type Reply,
} from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';

import { encodeLevel } from '../machine/entries/level.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { RECORD, RecordReader, RecordWriter } from '../machine/snapshot/snapshot-records.ts';

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));

export function put(key: string, value = '', lease = 0): Action {
  return { do: 'put', key: bytes(key), value: bytes(value), lease, previous: false };
}

export function bodyOf(...then: readonly Action[]): Uint8Array {
  return encodeTransaction({ if: [], then, else: [] });
}

/** A state machine and the log that it applies. */
export class Replica {
  readonly machine: KvStateMachine = new KvStateMachine();
  now = 1_000;

  constructor(level: number) {
    this.apply(encodeLevel(level));
  }

  apply(data: Uint8Array): readonly Reply[] {
    const index = logIndex(this.machine.lastIndex + 1);
    return this.machine.apply([{ index, term: term(1), kind: 'command', data }])[0] ?? [];
  }

  transact(body: Uint8Array): Reply {
    const command = encodeCommand({ op: 'txn', body });
    stampTime(command, this.now);
    return this.apply(command)[0] as Reply;
  }

  /** The outcomes of the actions, or the code of the refusal. */
  do(...then: readonly Action[]): readonly Outcome[] | string {
    const reply = this.transact(bodyOf(...then));
    return reply.ok ? decodeOutcomes(reply.answer.result as Uint8Array) : reply.refusal.code;
  }
}

export interface EditableRecord {
  type: number;
  body: Buffer;
}

/** The snapshot of a state machine after `edit` has changed its records, with a recomputed checksum. */
export async function* editedSnapshot(
  machine: KvStateMachine,
  edit: (records: EditableRecord[]) => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  const [reader, writer] = [new RecordReader(), new RecordWriter(1_024)];
  const records: EditableRecord[] = [];
  for await (const chunk of machine.snapshot()) records.push(...reader.push(chunk));
  records.pop();
  edit(records);
  for (const { type, body } of records) writer.add(type, [], body);
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(writer.checksum);
  writer.add(RECORD.end, [], checksum);
  yield writer.take();
}
