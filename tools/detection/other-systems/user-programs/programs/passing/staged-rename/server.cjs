// Sets of numbers. Each new version is written outside the data directory, so that this never holds half of one.
const {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} = require('node:fs');
const { createServer } = require('node:http');

const [host, port, staged] = process.argv.slice(2);
const sets = existsSync('sets.json') ? JSON.parse(readFileSync('sets.json', 'utf8')) : {};

function sync(path) {
  const file = openSync(path, 'r');
  fsyncSync(file);
  closeSync(file);
}

createServer((request, response) => {
  const [, f, key, value] = request.url.split('/');
  if (f === 'add') {
    sets[key] = [...(sets[key] ?? []), Number(value)];
    writeFileSync(staged, JSON.stringify(sets));
    sync(staged);
    renameSync(staged, 'sets.json');
    sync('.');
  }
  response.end(JSON.stringify(sets[key] ?? []));
}).listen(Number(port), host);
