import { readFileSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createContext, runInContext } from 'node:vm';
import { build } from 'esbuild';
import { describe, expect, it } from 'vitest';

const ENTRY = fileURLToPath(new URL('./index.ts', import.meta.url));
const IMPORT =
  /(?:^|\n)\s*(?:import|export)\s(?:[^'"`;]*?\sfrom\s)?\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]/g;

/** Maps every module that is reachable from the entry point to its imports from outside the package. */
function walk(entry: string): Map<string, string[]> {
  const outside = new Map<string, string[]>();
  const visit = (file: string): void => {
    if (outside.has(file)) return;
    const found: string[] = [];
    outside.set(file, found);
    for (const [, plain, dynamic] of readFileSync(file, 'utf8').matchAll(IMPORT)) {
      const name = plain ?? dynamic!;
      if (name.startsWith('.')) visit(resolve(dirname(file), name));
      else found.push(name);
    }
  };
  visit(entry);
  return outside;
}

describe('the core', () => {
  it('imports no Node.js module, and another package only to decode bytes', () => {
    const modules = walk(ENTRY);
    expect(modules.size).toBeGreaterThan(50);
    const importers = [...modules].filter(([, outside]) => outside.length > 0);
    expect(importers.map(([file, outside]) => [basename(file), outside])).toEqual([
      ['encoding.ts', ['@exodus/bytes/encoding-browser.js']],
    ]);
    const names = [...modules.keys()].map((file) => relative(dirname(ENTRY), file));
    expect(names).toEqual(expect.arrayContaining(['check.ts', 'picture/render.ts', 'history/history.ts']));
    expect(names.filter((name) => /^(?:cli|parallel)/.test(name))).toEqual([]);
  });

  it('is checked by an import scan that does detect the Node.js imports of the parallel checker', () => {
    const threads = walk(fileURLToPath(new URL('./parallel/index.ts', import.meta.url)));
    expect([...threads.values()].flat().sort()).toEqual([
      '@exodus/bytes/encoding-browser.js',
      'node:os',
      'node:worker_threads',
    ]);
  });

  it('runs in an environment without Node.js APIs', async () => {
    const bundle = await build({
      entryPoints: [ENTRY],
      bundle: true,
      write: false,
      format: 'iife',
      globalName: 'porcupine',
      platform: 'browser',
      target: ['es2022', 'chrome110', 'firefox115', 'safari16.4'],
      tsconfigRaw: {},
    });
    // The browser globals, beyond the language itself, that the core is allowed to use.
    const globals = { performance, TextDecoder, AbortController, setTimeout };
    const context = createContext({ ...globals });
    runInContext(bundle.outputFiles[0]!.text, context);
    expect(runInContext('typeof process + typeof require + typeof Buffer', context)).toBe(
      'undefinedundefinedundefined',
    );
    const script = `(async () => {
      const { check, checkAsync, checkHistory, kv, parseHistory, queue, readHistoryStream, renderPicture } = porcupine;
      const text = '{:process 0, :type :invoke, :f :put, :key "k", :value "a"}\\n' +
        '{:process 0, :type :ok, :f :put, :key "k", :value "a"}\\n' +
        '{:process 1, :type :invoke, :f :get, :key "k", :value nil}\\n' +
        '{:process 1, :type :ok, :f :get, :key "k", :value nil}\\n';
      const history = parseHistory(text, kv);
      const result = checkHistory(history, kv);
      const bytes = Uint8Array.from(text, (char) => char.charCodeAt(0));
      const streamed = await readHistoryStream([bytes.subarray(0, 20), bytes.subarray(20)], kv);
      const again = await checkAsync(streamed.operations, kv, { fastPaths: false });
      return {
        verdicts: [result.verdict, again.verdict, check([], queue).verdict],
        kind: result.partitions[0].explanation.kind,
        page: renderPicture(history, result, { model: kv }).slice(0, 15),
      };
    })()`;
    const found: unknown = await (runInContext(script, context) as Promise<unknown>);
    expect(found).toEqual({
      verdicts: ['invalid', 'invalid', 'unknown'],
      kind: 'lost-write',
      page: '<!doctype html>',
    });
  });
});
