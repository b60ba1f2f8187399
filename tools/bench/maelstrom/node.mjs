// A node that does next to nothing, and logs what the benchmark measures. With the argument `ring`, the nodes pass messages
// round as fast as they are carried.
import { createInterface } from 'node:readline';

const IN_FLIGHT = 32;
const MEASURED_MS = { from: 1000, to: 3000 };

const registers = new Map();
let [self, next, output, passed, requests] = ['', '', '', 0, 0];

function send(dest, body) {
  if (output === '')
    process.nextTick(() => {
      process.stdout.write(output);
      output = '';
    });
  output += `${JSON.stringify({ src: self, dest, body })}\n`;
}

const ANSWERS = {
  init({ node_id: id, node_ids: all }) {
    [self, next] = [id, all[(all.indexOf(id) + 1) % all.length]];
    if (process.argv[2] !== 'ring') return;
    for (let token = 0; token < IN_FLIGHT; token++) send(next, { type: 'pass', token });
    const seconds = (MEASURED_MS.to - MEASURED_MS.from) / 1000;
    setTimeout(() => (passed = 0), MEASURED_MS.from);
    setTimeout(() => console.error(`rate ${Math.round((passed * all.length) / seconds)}`), MEASURED_MS.to);
  },
  echo({ echo }) {
    if (requests++ === 0) console.error(`first ${Date.now()}`);
    return { echo };
  },
  generate: () => ({ id: `${self} ${requests++}` }),
  txn: ({ txn }) => ({
    txn: txn.map(([f, key, value]) => [
      f,
      key,
      (f === 'w' ? registers.set(key, value) : registers).get(key) ?? null,
    ]),
  }),
};

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  if (body.type !== 'pass')
    return send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...ANSWERS[body.type](body) });
  passed++;
  send(next, body);
});
