/** An equivalent mutant, which changes no observable behaviour, and the reason. */
export interface Explained {
  readonly id: string;
  readonly why: string;
}

export const EXPLAINED: readonly Explained[] = [
  {
    id: 'core/raft/state:order:dca295b9',
    why: 'An effect is added to a list that is read after the step; what is durable is noted elsewhere, and neither reads the other.',
  },
  {
    id: 'core/raft/state:order:b2649303',
    why: 'The commit index is stored, and durability is reset; neither reads the other.',
  },
  {
    id: 'storage-fs/shortage:order:ec55fdbe',
    why: 'The flag is read only after the pause, which never fails.',
  },
  {
    id: 'storage-fs/wal/read-entries:order:2f372596',
    why: 'An entry is added to a list, and a sum is stored; making the entry reads neither.',
  },
  {
    id: 'kv-server/machine/kv-state-machine:order:71a2e973',
    why: 'The listeners of a change read it in a later tick.',
  },
  {
    id: 'client/wire/byte-writer:bound:22cf2550',
    why: 'It only decides whether memory of exactly that size is used again.',
  },
  {
    id: 'transport-ws/connection/connection:order:112e18d6',
    why: 'A reason is stored, and a timer is stopped; neither reads the other.',
  },
  {
    id: 'storage-fs/wal/segment-allocator:bound:cf82e5ed',
    why: 'The additional round writes no bytes, and neither syncs nor pauses.',
  },
  {
    id: 'kv-server/api/shared/encode-in-steps:order:72446485',
    why: 'Both write to the same header, but to different bytes of it.',
  },
  {
    id: 'transport-ws/connection/connection:order:352b6718',
    why: 'A flag is set, and a timer is started that does not read it.',
  },
  {
    id: 'client/connection/channel:order:7eaab4c9',
    why: 'Leaving a link does not read the draining links, and listeners are notified in a later tick.',
  },
  {
    id: 'transport-ws/codec/checksum:bound:03cc9e1b',
    why: 'It only decides whether a frame that fills a slab exactly goes into that one or into a new one.',
  },
  {
    id: 'core/node/raft-node:order:5296694e',
    why: 'The schedule of snapshots is reset, and an event is emitted; no listener reads the schedule.',
  },
  {
    id: 'storage-fs/snapshot/snapshot-writer:order:70203c66',
    why: 'The offset only spaces the syncs of one writer, which writes nothing during a sync and is given up if it fails.',
  },
  {
    id: 'storage-fs/wal/segment-reader:bound:351e1929',
    why: 'It only decides whether bytes come from what was read ahead or are read again.',
  },
  {
    id: 'storage-fs/wal/saved-entries:bound:fc27a0b6',
    why: 'The additional scan begins at the end of the file, and finds no record.',
  },
  {
    id: 'replica/sessions/answers:order:556e05e1',
    why: 'Two counters are lowered; neither reads the other.',
  },
  {
    id: 'replica/sessions/answers:bound:9206af43',
    why: 'It only decides whether the unused half of a list is dropped now or later.',
  },
  {
    id: 'replica/sessions/answers:order:a50fadd8',
    why: 'Two counters are raised; neither reads the other.',
  },
  {
    id: 'replica/sessions/answers:bound:ddc3bbad',
    why: 'The additional round finds no sequence number, which is not at or above the floor, and yields nothing.',
  },
  {
    id: 'replica/sessions/session:order:2fb8bf25',
    why: 'The answers are copied, and a flag is cleared that the copying does not read.',
  },
  {
    id: 'replica/sessions/sessions:order:39fb29a4',
    why: 'Two fields are set from the arguments; neither reads the other.',
  },
  {
    id: 'client/connection/channel:order:973e3871',
    why: 'Closing a link does not call back into the channel, and does not read the draining links.',
  },
  {
    id: 'client/connection/channel:bound:8ae935df',
    why: 'Two calls in the queue never have the same order.',
  },
  {
    id: 'client/connection/channel:order:0b54ce24',
    why: 'Leaving a link does not read the draining links, and listeners are notified in a later tick.',
  },
];

/**
 * Mutants that cause no wrong result, loss, leak or hang: they change a bounded delay, or the words of a message. Default plans
 * need not catch them (`--marks`); unit tests still should.
 */
export const HARMLESS: readonly Explained[] = [
  {
    id: 'core/raft/transfer:forgotten:5a0d4b58',
    why: 'The successor of a leader that steps down is elected after an election timeout, instead of at once.',
  },
  {
    id: 'core/raft/state:condition:a44b4240',
    why: 'It only decides whether a follower waits two heartbeats or an election timeout for a silent leader; leases always wait the timeout.',
  },
  {
    id: 'storage-fs/wal/watermark:order:51cf7140',
    why: 'It can lose only an unsynced note of the position, which may lag behind the log at any time.',
  },
];
