// A correct register server for one node, which syncs each change to a journal before it answers.
import { appendFileSync, fsyncSync, ftruncateSync, openSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [host, port] = process.argv.slice(2);
const values = new Map();

function apply({ f, key, value }) {
  const old = values.get(key) ?? null;
  if (f === 'write') values.set(key, value);
  if (f === 'cas') return old === value[0] && Boolean(values.set(key, value[1]));
  return old;
}

const journal = openSync('journal', 'a+');
// A power loss may leave a part of the last line, or zeros in its place.
const whole = /^(?:[^\0\n]*\n)*/.exec(readFileSync(journal, 'utf8'))[0];
ftruncateSync(journal, whole.length);
fsyncSync(journal);
for (const line of whole.split('\n').slice(0, -1)) apply(JSON.parse(line));
fsyncSync(openSync('.'));

createServer(async (request, response) => {
  const operation = await json(request).catch(() => ({ f: 'read' }));
  if (operation.f !== 'read') {
    appendFileSync(journal, `${JSON.stringify(operation)}\n`);
    fsyncSync(journal);
  }
  response.end(JSON.stringify(apply(operation)));
}).listen(Number(port), host);
