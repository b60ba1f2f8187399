import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { lastLines, LogTail, readLastLines, withError } from './log-tail.ts';

const DETAILS = Array.from({ length: 12 }, (_, at) => `  field${at}: 1,`);

function work(count: number): string {
  return Array.from({ length: count }, (_, at) => `12:00:00 INFO applied ${at}\n`).join('');
}

/**
 * Excerpts of real output. `>` marks the three lines that a summary should quote. `~` marks a line that is repeated
 * many times.
 */
const CRASHES: Readonly<Record<string, string>> = {
  'a signal in Redis': `
=== REDIS BUG REPORT START: Cut & paste starting from here ===
>3862:M 01 Jan 2027 19:44:58.995 # Redis 7.0.15 crashed by signal: 11, si_code: 2
>3862:M 01 Jan 2027 19:44:58.995 # Accessing address: 0x7f1dddeab000

Backtrace:
/lib/x86_64-linux-gnu/libc.so.6(+0x3c050)[0x7f1ddd25a050]
>redis-server *:6379(debugCommand+0x26f)[0x55c21b4ab75f]
~total_error_replies:0
  Suspect RAM error? Use redis-server --test-memory to verify it.`,
  'an object that Node.js has thrown': `
>/app/node.js:7
throw refusal;
^

{
>  code: 11,
>  text: 'not the leader',
${DETAILS.join('\n')}
}

Node.js v20.20.2`,
  'an assertion in Redis': `
4362:M 01 Jan 2027 19:45:01.338 # === ASSERTION FAILED OBJECT CONTEXT ===
>4362:M 01 Jan 2027 19:45:01.338 # === ASSERTION FAILED ===
>4362:M 01 Jan 2027 19:45:01.338 # ==> debug.c:530 '1 == 2' is not true

>redis-server *:6379(debugCommand+0x2218)[0x560e1f5b6708]
~total_error_replies:0`,
  'a sanitizer': `
>==1399==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000011
>READ of size 1 at 0x602000000011 thread T0
>    #0 0x556be0ef03dc in main /src/c.c:10

~  0x0c047fff8010: fa fa fa fa
==1399==ABORTING`,
  'a panic of Go in its standard library': `
>panic: strings: negative Repeat count

goroutine 1 [running]:
strings.Repeat({0x509e90?, 0x6197e0?}, 0x3d72bbc2a6c8?)
\t/usr/local/go/src/strings/strings.go:628 +0x56f
>main.(*node).apply(...)
>\t/go/src/app/g.go:12 +0x9f
~goroutine 19 [sleep]:`,
  'a panic of Rust': `
>thread 'main' (1446) panicked at r.rs:5:42:
>index out of bounds: the len is 1 but the index is 4
stack backtrace:
   0: __rustc::rust_begin_unwind
             at /rustc/598/library/std/src/panicking.rs:689:5
   4: r::main
>             at ./r.rs:5:42
note: Some details are omitted, run with \`RUST_BACKTRACE=full\` for a verbose backtrace.`,
  'an exception of Python in a library': `
Traceback (most recent call last):
>  File "/src/p.py", line 13, in <module>
>    json.loads('{x')
    ^^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/__init__.py", line 346, in loads
    return _default_decoder.decode(s)
>json.decoder.JSONDecodeError: Expecting property name`,
  'a chain of Python': `
Traceback (most recent call last):
  File "/src/p.py", line 4, in get
    return d['term']
>KeyError: 'term'

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
>  File "/src/p.py", line 10, in <module>
    raise Stale('no term in vote') from e
>Stale: no term in vote`,
  'the causes in Java': `
>Exception in thread "main" java.lang.RuntimeException: start failed
\tat J.main(J.java:5)
Caused by: java.lang.IllegalStateException: cannot replay
\t... 1 more
>Caused by: java.lang.IndexOutOfBoundsException: Index 3 out of bounds for length 0
\tat java.base/java.util.ArrayList.get(ArrayList.java:427)
>\tat J.load(J.java:3)
\t... 1 more`,
  'a cause in the library of Java': `
>Exception in thread "main" java.lang.RuntimeException: handler failed
>\tat J.main(J.java:1)
>Caused by: java.lang.NumberFormatException: For input string: "zz"
\tat java.base/java.lang.Integer.parseInt(Integer.java:668)
\t... 1 more`,
  'a panic of Rust without debug information': `
>thread 'main' (22880) panicked at r.rs:1:42:
>assertion failed: term mismatch
>  left: 1
 right: 7
stack backtrace:
   0: __rustc::rust_begin_unwind
             at /rustc/598/library/std/src/panicking.rs:689:5
   4: r::main`,
  'a crash of the JVM': `
># A fatal error has been detected by the Java Runtime Environment:
#
>#  SIGSEGV (0xb) at pc=0x00007f88a22d27f4, pid=2257, tid=2264
#
# Problematic frame:
># V  [libjvm.so+0xed27f4]  Unsafe_PutInt+0x124
#
# If you would like to submit a bug report, please visit:`,
  'an error of Node.js with a name of its own': `
>Fenced: epoch is stale
    at Object.openSync (node:fs:573:18)
>    at Timeout._onTimeout (/src/n.js:8:88) {
>  epoch: 3,
~  field: 1,
}

Node.js v20.20.2`,
};

describe('the excerpt that is quoted from a log', () => {
  it.each(Object.entries(CRASHES))('contains the error and its location for %s', (_, excerpt) => {
    const output = excerpt
      .replace(/^>/gm, '')
      .replace(/^~(.*\n?)/gm, (_, line: string) => `${line.trimEnd()}\n`.repeat(300));
    const quote = lastLines(`Error: peer refused, will retry\n${work(30)}${output}\n`);
    expect(withError(quote, 3)).toEqual(excerpt.match(/(?<=^>).*/gm));
  });

  it('keeps an uncaught error even if many lines of details follow it', () => {
    const error = ['Error: no such file', '    at open (fs.js:1:1) {'];
    const quote = lastLines(['listening', ...error, ...DETAILS, '}'].join('\n'));
    expect(quote).toEqual([...error, ...DETAILS.slice(0, 6)]);
  });

  it('prefers an exception to the earlier crash of a child process', () => {
    const output = `panic: of a worker\n${'served\n'.repeat(30)}Error: no such file\n`;
    expect(withError(lastLines(output), 1)).toEqual(['Error: no such file']);
  });

  it('consists of the last lines if there is no error', () => {
    expect(lastLines(DETAILS.join('\r\n'))).toEqual(DETAILS.slice(-8));
  });

  it('includes the reason why a program printed its usage', () => {
    const output = `flag provided but not defined: -x\nUsage:\n\n${DETAILS.join('\n')}`;
    expect(lastLines(output)).toEqual(['flag provided but not defined: -x', 'Usage:']);
  });

  it('shows the error record of a JSON logger as text, followed by the last line of the log', () => {
    const err = { message: 'wal is corrupt', stack: 'Error: wal is corrupt\n    at open (/src/n.js:10:1)' };
    const record = JSON.stringify({ level: 60, time: 1, pid: 2, segment: 4, err, msg: 'cannot go on' });
    expect(withError(lastLines(`${record}\n${work(9)}`), 4)).toEqual([
      'FATAL cannot go on: wal is corrupt segment=4',
      'Error: wal is corrupt',
      '    at open (/src/n.js:10:1)',
      '12:00:00 INFO applied 8',
    ]);
  });

  it.each(['Error: peer refused', 'panic: of a worker'])(
    'leaves out "%s" if the program kept running',
    (error) => {
      expect(lastLines(`${error}\n${work(70)}`)).toEqual(work(70).trimEnd().split('\n').slice(-8));
    },
  );

  it.each(['a', '\n', ' ', '\0\u001B[', '{"level":60,'])('is bounded for a log full of %j', (text) => {
    expect(lastLines(text.repeat(100_000)).join('').length).toBeLessThanOrEqual(500);
  });
});

describe('a log file', () => {
  function logFile(text: string): string {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-tail-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'n1.log'), text);
    return join(folder, 'n1.log');
  }

  it('is read back past the stacks of thousands of goroutines', () => {
    const stack = '\ngoroutine 19 [sleep]:\nmain.serve()\n\t/src/g.go:7 +0x1d\n';
    const path = logFile(`fatal error: concurrent map writes\n${stack.repeat(3000)}`);
    expect(readLastLines(path)[0]).toBe('fatal error: concurrent map writes');
  });

  it('attributes each error to only one exit', () => {
    const path = logFile('panic: first\n');
    const tail = new LogTail(path);
    expect(tail.take()).toEqual(['panic: first']);
    appendFileSync(path, 'listening\n');
    expect(tail.take()).toEqual(['listening']);
    writeFileSync(path, 'short\n');
    expect(tail.take()).toEqual(['short']);
  });
});
