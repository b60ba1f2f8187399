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
];
