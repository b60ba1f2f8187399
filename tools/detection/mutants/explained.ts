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
  {
    id: 'core/raft/replication:order:177076a6',
    why: "The state of a follower's progress is set, and an effect is added to a list that is read after the step.",
  },
  {
    id: 'storage-fs/wal/sync-gauge:order:572450eb',
    why: 'An average is updated, and a listener is told the duration; it does not read the average.',
  },
  {
    id: 'replica/sessions/session:bound:595033ff',
    why: 'Raising the floor to where it is forgets no answer.',
  },
  {
    id: 'replica/sessions/answers:order:19cc5a65',
    why: 'Counters are lowered, and an entry of a map is deleted; neither reads the other.',
  },
  {
    id: 'client/connection/channel:order:c9e5bc02',
    why: 'A probe is stopped, and an error is stored that the probe does not read.',
  },
  {
    id: 'client/connection/channel:order:7145d30e',
    why: 'The queue is marked for sorting once more, and is sorted in a later tick, when the call has its order.',
  },
  {
    id: 'client/connection/session-manager:order:c7f6d0d9',
    why: 'A submitted call is sent in a later tick, when it has joined its session.',
  },
  {
    id: 'client/wire/session:bound:2af10dbc',
    why: 'It weakens a check for a sequence number that was never given out, which no caller passes.',
  },
  {
    id: 'storage-fs/wal/scan:forgotten:1d4e9f44',
    why: 'The scan then asks for the header, gets too few bytes, and ends at the same place.',
  },
  {
    id: 'client/connection/session-manager:order:61341a6a',
    why: 'A flag is set, and a timer is cancelled; neither reads the other.',
  },
  {
    id: 'storage-fs/wal/saved-entries:bound:8677ffa3',
    why: 'The segment in which the log was cut off stays part of it, and is never among the files that were set aside.',
  },
  {
    id: 'core/raft/election:order:77473630',
    why: 'A timeout is drawn, and a term is stored; neither reads the other.',
  },
  {
    id: 'storage-fs/wal/record-buffer:order:3e7979a8',
    why: 'Both write to the same record, but to different bytes of it.',
  },
  {
    id: 'client/connection/channel:order:5de4b8c0',
    why: 'A time is noted, and a link is forgotten; neither reads the other.',
  },
  {
    id: 'client/connection/call:order:778de804',
    why: 'Two fields are set from the argument; neither reads the other.',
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
    id: 'storage-fs/wal/watermark:order:51cf7140',
    why: 'It can lose only an unsynced note of the position, which may lag behind the log at any time.',
  },
  {
    id: 'storage-fs/wal/wal:bound:6f31ce53',
    why: 'The next segment is prepared without pauses one write earlier.',
  },
  {
    id: 'core/raft/leader:order:652a5ed0',
    why: 'The new role is announced after the first appends of the same step, which do not read it.',
  },
  {
    id: 'core/raft/compaction:bound:3d36e0c5',
    why: 'The log is also compacted to where it begins already, which removes nothing.',
  },
  {
    id: 'storage-fs/wal/segment-reader:bound:39356dcb',
    why: 'The rest of one segment is read at once instead of in windows, with the same bytes.',
  },
  {
    id: 'storage-fs/snapshot/file-snapshot-store:bound:5d8636be',
    why: 'A directory is also synced when no snapshot was removed from it.',
  },
  {
    id: 'core/node/forwarded-proposals:forgotten:9bd23d0d',
    why: 'Results that are still true are dropped with the next answer to a forwarded write, instead of at once.',
  },
  {
    id: 'client/connection/channel:forgotten:da7c2982',
    why: 'A queue that is in order is sorted again, which leaves it as it is.',
  },
  {
    id: 'core/raft/leader:bound:1985a7e7',
    why: 'After one late rejection, the leader probes once more from where the follower is known to agree.',
  },
  {
    id: 'client/connection/channel:bound:5f665fd5',
    why: 'The search for a leader also starts without a call, and stops at its first step, as nothing waits.',
  },
];
