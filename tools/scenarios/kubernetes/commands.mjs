import { execFile } from 'node:child_process';

/** Runs a program and resolves to its output. `input` is its standard input; the other options are `execFile`'s. */
export function run(program, args, { input = '', ...options } = {}) {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { maxBuffer: 2 ** 26, ...options }, (error, output) => {
      if (error === null) resolve(output.trim());
      else reject(Object.assign(error, { message: `${error.message}${output}`.trim() }));
    });
    // A program may end without reading its input; its exit code tells whether it failed.
    child.stdin.on('error', () => undefined).end(input);
  });
}
