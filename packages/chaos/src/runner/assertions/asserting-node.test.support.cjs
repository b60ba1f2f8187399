// A server that empties the SDK's file when it starts. Its second start logs a panic and fails an assertion.
const { appendFileSync, openSync, readFileSync, writeSync } = require('node:fs');

appendFileSync('starts', '.');
const start = readFileSync('starts').length;
const output = openSync(process.env.ANTITHESIS_SDK_LOCAL_OUTPUT, 'w');

function record(type, condition, message) {
  const assertion = { assert_type: type, must_hit: true, hit: true, condition, message };
  writeSync(output, `${JSON.stringify({ antithesis_assert: assertion })}\n`);
}

record('always', start !== 2, 'recovers');
record('sometimes', start === 1, 'starts empty');
record('sometimes', false, 'compacts');
if (start === 2) writeSync(2, 'panic: <b>lost</b> \u001B[31mstate\n');
writeSync(1, `start ${start}\ntorn`);
require('node:http')
  .createServer((_, response) => response.end())
  .listen(Number(process.argv[3]), process.argv[2]);
