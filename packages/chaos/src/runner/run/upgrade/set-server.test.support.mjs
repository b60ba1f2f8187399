// A set of numbers. The first node keeps it in a file, and the other nodes forward their requests to that node.
// node set-server.test.support.mjs RELEASE HOST PORT PRIMARY
//
// The release `old` writes decimal numbers. The later releases write hexadecimal ones, with the prefix `0x`:
// - `new` reads both formats.
// - `misreading` takes every line for hexadecimal, which is correct for all that it has written itself.
// - `forgetful` skips the lines of `old`, and leaves them in the file.
// - `aborting` aborts when it is asked to stop.
// - `refusing` exits if it finds the files of `old`.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const [release, host, port, primary] = process.argv.slice(2);
const FILE = `${process.env.DATA ?? '.'}/elements`;
/** Added to each stored number, since a single digit would mean the same in both formats. */
const OFFSET = 10;
const encode = (element) => (release === 'old' ? String(element) : `0x${element.toString(16)}`);
const decode = (text) => (release === 'misreading' ? Number.parseInt(text, 16) : Number(text));

if (release === 'refusing' && existsSync(FILE)) throw new Error('unknown format of the data');
// The newline ends a line that a power loss has cut short.
appendFileSync(FILE, '\n', { flush: true });
const LINE = release === 'forgetful' ? /^(\S+) (0x\w+);$/gm : /^(\S+) (\w+);$/gm;
const elements = [...readFileSync(FILE, 'utf8').matchAll(LINE)].map(([, key, text]) => ({
  key,
  element: decode(text) - OFFSET,
}));
console.log(`release ${release} found ${elements.length} elements`);

async function answer(path) {
  if (path === '/release') return release;
  if (primary !== 'self') {
    const response = await fetch(`http://${primary}${path}`, { signal: AbortSignal.timeout(500) });
    if (!response.ok) throw new Error('the primary has failed');
    return await response.json();
  }
  const [, f, key, element] = path.split('/');
  if (f === 'read') return elements.filter((one) => one.key === key).map((one) => one.element);
  appendFileSync(FILE, `${key} ${encode(Number(element) + OFFSET)};\n`, { flush: true });
  elements.push({ key, element: Number(element) });
  return null;
}

createServer((request, response) =>
  answer(request.url).then(
    (value) => response.end(JSON.stringify(value)),
    () => response.writeHead(503).end(),
  ),
).listen(Number(port), host);
process.on('SIGTERM', () => (release === 'aborting' ? process.abort() : process.exit(0)));
