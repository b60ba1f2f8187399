// Recognizes the stack traces in a program's output, and finds the program's own frame in them.

/** A frame with its location. */
const FRAME = anyOf([
  /^\s+at /, // JavaScript, the JVM, .NET, Rust
  /^\s+File ".*", line \d/, // Python
  /^\s+\S+\.(?:go|s):\d+(?: |$)/, // Go
  /^\s+from \S+:\d/, // Ruby
  /^\s*#\d+ +0x|^\s*\d+: 0x[\da-f]+ [^-]|\[0x[\da-f]+\]$/, // sanitizers, Node.js itself, backtrace(3)
  /^# [VvCJj] {1,2}\S/, // the JVM's problematic frame
]);

/**
 * A frame of a Python traceback. The frames that are printed for a fatal signal do not match: they lack the second
 * comma, and come after their error.
 */
const PYTHON_FRAME = /^\s+File ".*", line \d+(?:,|$)/;

/** The lines of a trace that hold no location. */
const FILLER = anyOf([
  /^(?:goroutine \d+ |created by |runtime stack:|stack backtrace:|Traceback \(most|Node\.js v\d)/,
  /^[\w./-]+(?:\.\(\*?[\w[\].]+\)[\w.]+|\[\.\.\.\])?\([^()]*\)$/, // a function of Go
  /^\s+\d+: +\S|^\s*\.\.\. ?\d+ |^-+ \w+ stack trace -+$|^note: .*RUST_BACKTRACE/,
]);

/** The frames of runtimes, standard libraries and dependencies. */
const LIBRARY = anyOf([
  /\bnode:|node_modules|\((?:<anonymous>|index \d+)\)/,
  /\bat (?:javax?|jdk|sun|kotlin|scala|clojure|System)\./,
  /\/rustc\/|\/\.cargo\/|\/lib\/(?:python|ruby)|"<frozen |-packages\//,
  /\/pkg\/mod\/|\w\/go[\d.-]*\/src\/[a-z]+\//,
  /^\s+(?:runtime|internal|sync|syscall|log|go\.uber\.org\/zap)[/@]/, // Go, built with -trimpath
  /\blib(?:c|pthread|stdc\+\+|sanitizer)\b|\/sysdeps\/|linux-vdso|\[node\]$/,
]);

/** How far from its error a trace may begin, since a message may have many lines. */
const MAX_MESSAGE_LINES = 40;
const MAX_TRACE_LINES = 400;

export function anyOf(patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'));
}

export function isInLibrary(frame: string): boolean {
  return LIBRARY.test(frame);
}

export function isTrace(lines: readonly string[], at: number): boolean {
  const line = lines[at] ?? '';
  return FRAME.test(line) || FILLER.test(line) || isStatement(lines, at);
}

/** Python prints the statement below its frame. */
function isStatement(lines: readonly string[], at: number): boolean {
  return (lines[at] ?? '').startsWith('    ') && PYTHON_FRAME.test(lines[at - 1] ?? '');
}

/**
 * The frames of the Python traceback that ends at this line, or none if no traceback ends here. Python prints the
 * traceback before the error, with the innermost frame last.
 */
export function pythonTraceBefore(lines: readonly string[], at: number): number[] {
  if (!/^[A-Za-z_][\w.<>]*(?::|$)/.test(lines[at] ?? '')) return [];
  const frames: number[] = [];
  for (let line = at - 1; line > at - MAX_TRACE_LINES && /^\s/.test(lines[line] ?? ''); line--)
    if (PYTHON_FRAME.test(lines[line] ?? '')) frames.push(line);
  return frames;
}

/**
 * The index of the error's innermost frame in the program's own code, or else in a library. A second index follows if
 * the frame has a second line, which names the function in Go and shows the statement in Python. `isForeign` recognizes
 * a line that no longer belongs to the error's report.
 */
export function findLocation(
  lines: readonly string[],
  error: number,
  isForeign: (line: string) => boolean,
): number[] {
  const before = pythonTraceBefore(lines, error);
  const frames = before.length > 0 ? before : traceAfter(lines, error, isForeign);
  const frame = frames.find((at) => !isInLibrary(lines[at] ?? '')) ?? frames[0];
  if (frame === undefined) return [];
  if (/\.go:\d/.test(lines[frame] ?? '') && FILLER.test(lines[frame - 1] ?? '')) return [frame, frame - 1];
  return isStatement(lines, frame + 1) ? [frame, frame + 1] : [frame];
}

function traceAfter(lines: readonly string[], error: number, isForeign: (line: string) => boolean): number[] {
  const frames: number[] = [];
  for (let at = error + 1; at < Math.min(lines.length, error + MAX_TRACE_LINES); at++) {
    const line = lines[at] ?? '';
    if (FRAME.test(line)) frames.push(at);
    else if (isForeign(line) || at > (frames.at(-1) ?? error) + MAX_MESSAGE_LINES) break;
  }
  return frames;
}
