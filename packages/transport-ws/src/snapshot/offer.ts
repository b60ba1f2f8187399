// The peer protocol transfers a snapshot with these frames (see `../codec/frame.ts`):
//
// 1. dialler → `offer`: `{"term": 7, "index": 100, "indexTerm": 6, "id": "100-6-a-1", "configuration": {"voters": ["a",
//    "b"], "learners": [], "outgoing": [], "target": null, "addresses": {}}}`.
// 2. acceptor → `accepted` with the number of bytes that it already has, and the chunks start at that offset. The
//    acceptor may answer `refused` instead. Until the answer arrives, the dialler may send only `abort`.
// 3. acceptor → `credit`, when the code that stores the snapshot starts to read, and repeatedly afterwards. The total
//    of all chunk bytes sent must not exceed the largest credit. Bytes that the acceptor had before do not count.
// 4. dialler → `chunk`, any number of times, at most 1 MiB each; then `end` or `abort`, and nothing more.
// 5. acceptor → `stored` or `refused`, at any time after the offer. Later frames of the dialler are ignored.
// 6. dialler closes.
//
// If the connection breaks, the acceptor may keep what it received. The next `accepted` for the same snapshot id
// reports how many bytes were kept.
import type { Configuration, LogIndex, SnapshotOffer, Term } from '@seaworthy/core';
import { isSnapshotId, whyNoConfiguration } from '@seaworthy/core/internal';

import { badFrame } from '../codec/bytes.ts';
import { numberField, readJsonBody, stringField, type Fields } from '../codec/json.ts';

const WHAT = 'snapshot offer';

/** The fields of an offer on the wire. */
export function offerFields({ term, meta }: SnapshotOffer): Fields {
  const { voters, learners, outgoing, target, addresses, ...unknown } = meta.configuration;
  // This line fails to compile if a configuration gains a field that this format does not carry.
  const nothing: Record<string, never> = unknown;
  const configuration = { voters, learners, outgoing, target, addresses, ...nothing };
  return { term, index: meta.index, indexTerm: meta.term, id: meta.id, configuration };
}

/** Reads the body of an offer frame. Fails with `bad_frame`. */
export function readOffer(body: Uint8Array, maxBytes: number): SnapshotOffer {
  const fields = readJsonBody(WHAT, body, maxBytes);
  const { configuration } = fields;
  const wrong = whyNoConfiguration(configuration);
  if (wrong !== null) throw badFrame(`${WHAT}: "configuration": ${wrong}`);
  const id = stringField(WHAT, fields, 'id');
  if (!isSnapshotId(id)) throw badFrame(`${WHAT}: expected the id of a snapshot as "id"`);
  return {
    term: numberField(WHAT, fields, 'term') as Term,
    meta: {
      index: numberField(WHAT, fields, 'index') as LogIndex,
      term: numberField(WHAT, fields, 'indexTerm') as Term,
      id,
      configuration: configuration as Configuration,
    },
  };
}
