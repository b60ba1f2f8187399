// A correct server for one node, which syncs each change to a journal before it answers.
import { appendFileSync, fsyncSync, ftruncateSync, openSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [host, port, ...peers] = process.argv.slice(2);
const values = new Map();
const items = [];
let tickets = 0;

function apply({ f, key, value, at }) {
  const old = values.get(key) ?? null;
  if (f === 'write') values.set(key, value);
  if (f === 'cas') return old === value[0] && Boolean(values.set(key, value[1]));
  if (f === 'acquire')
    return (old?.until ?? 0) < at && Boolean(values.set(key, { owner: value, until: at + 2000 }));
  if (f === 'release') return old?.owner === value && values.delete(key);
  if (f === 'push') return items.push(value);
  if (f === 'drain') return items.splice(0);
  if (f === 'ticket') return `${port}-${host}-${++tickets}`;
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
  const asked = await json(request).catch(() => ({ f: 'read' }));
  const operation = { ...asked, at: Date.now() };
  if (operation.f !== 'read') {
    appendFileSync(journal, `${JSON.stringify(operation)}\n`);
    fsyncSync(journal);
  }
  response.end(JSON.stringify(apply(operation)));
}).listen(Number(port), host);

// A partition counts only if it has dropped something.
setInterval(() => {
  for (const peer of peers)
    fetch(peer, { signal: AbortSignal.timeout(500) })
      .then((answer) => answer.text())
      .catch(() => undefined);
}, 100);
