// A follower of the floor (the baseline without Raft). It appends the leader's data to a file, syncs, and acknowledges
// them. Its argument is a directory, and it reports its port to its parent.
import { join } from 'node:path';

import { Journal } from './journal.mjs';
import { serve, sequenceFrame } from './wire.mjs';

const [, , directory] = process.argv;

process.on('disconnect', () => process.exit());
let leader;
const journal = new Journal(join(directory, 'journal'), (sequence) => leader.send(sequenceFrame(sequence)));
const port = await serve((socket) => {
  leader = socket;
  socket.on('message', (frame) => journal.append(frame.subarray(4), frame.readUInt32LE(0)));
});
process.send({ port });
