// The speed of `seaworthy-chaos test`: its first operation, its rate of messages beside a bare relay, and the rates that it
// reaches in the most demanding challenges of Gossip Glomers.
// npx nx run tools:bench maelstrom [--rounds 3]
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { positive } from '../flags.mjs';
import { median } from '../numbers.mjs';
import { inDirectory } from '../workplace.mjs';

const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const CHAOS = pathOf('../../../packages/chaos/bin/seaworthy-chaos.js');
const BROADCAST = pathOf('../../../packages/chaos/examples/maelstrom/broadcast.mjs');
const NODE = pathOf('../maelstrom/node.mjs');
const RING = ['n0', 'n1', 'n2'];
const SECONDS = 20;
const CHALLENGES = [
  [NODE, '-w unique-ids --node-count 3 --rate 1000 --availability total --nemesis partition'],
  [BROADCAST, '-w broadcast --node-count 25 --rate 100 --latency 100'],
  [
    NODE,
    '-w txn-rw-register --node-count 1 --rate 1000 --concurrency 2n --consistency-models read-uncommitted',
  ],
];

const { values: flags } = parseArgs({ options: { rounds: { type: 'string', default: '3' } } });
const figureIn = (log, name) => Number(new RegExp(`${name} (\\d+)`).exec(log)[1]);

/** Only parses each line for its receiver, and writes once for each piece of output. */
async function bareRelay() {
  const nodes = new Map(RING.map((id) => [id, spawn(process.execPath, [NODE, 'ring'])]));
  for (const [id, { stdin, stdout }] of nodes) {
    let rest = '';
    stdin.on('error', () => undefined);
    stdin.write(`${JSON.stringify({ src: 'c0', body: { type: 'init', node_id: id, node_ids: RING } })}\n`);
    stdout.setEncoding('utf8').on('data', (text) => {
      const [lines, batches] = [(rest + text).split('\n'), new Map()];
      rest = lines.pop();
      for (const line of lines) {
        const { dest } = JSON.parse(line);
        batches.set(dest, `${batches.get(dest) ?? ''}${line}\n`);
      }
      for (const [dest, batch] of batches) nodes.get(dest)?.stdin.write(batch);
    });
  }
  const [log] = await once(nodes.get('n0').stderr, 'data');
  for (const node of nodes.values()) node.kill();
  return figureIn(String(log), 'rate');
}

await inDirectory(undefined, async (store) => {
  const run = (bin, words, file) => {
    execFileSync(process.execPath, [CHAOS, 'test', '--store', store, '--bin', bin, ...words.split(' ')]);
    return readFileSync(join(store, 'latest', file), 'utf8');
  };
  const [firsts, rates, ratios] = [[], [], []];
  for (let round = 0; round < positive('--rounds', flags.rounds); round++) {
    const begin = Date.now();
    firsts.push(figureIn(run(NODE, '-w echo --node-count 1 --time-limit 1', 'logs/n0.log'), 'first') - begin);
    rates.push(
      figureIn(run(NODE, `-w echo --node-count ${RING.length} --time-limit 4 ring`, 'logs/n0.log'), 'rate'),
    );
    ratios.push(rates.at(-1) / (await bareRelay()));
  }
  console.log(`first operation: ${median(firsts)} ms after the command`);
  console.log(`messages: ${median(rates)}/s, ${median(ratios).toFixed(2)} of a bare relay`);
  for (const [bin, words] of CHALLENGES) {
    const events = run(bin, `${words} --time-limit ${SECONDS}`, 'history.jsonl')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const done = events.filter(({ type, final, comparison }) => type === 'ok' && !final && !comparison);
    console.log(`${words}: ${Math.round(done.length / ((done.at(-1).time - done[0].time) / 1e9))}/s`);
  }
});
