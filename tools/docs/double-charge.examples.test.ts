import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'the tutorial finds a double charge and corrects it (SEAWORTHY_TEST_DOCKER=1)',
  { timeout: 1_800_000 },
  () => {
    const cwd = mkdtempSync(join(tmpdir(), 'seaworthy-tutorial-')) + '/orders';
    onTestFinished(() => rmSync(join(cwd, '..'), { recursive: true }));
    cpSync(join(root, 'packages/chaos/examples/orders'), cwd, { recursive: true });
    symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
    const blocks = read(root, 'docs/guides/find-a-double-charge.md').matchAll(/^```(\w+)\n(.*?)^```/gms);
    const outputs: string[] = [];
    let isCorrected = false;
    for (const [, language, text = ''] of blocks) {
      if (language === 'js') expect([read(cwd, 'chaos.mjs'), read(cwd, 'lost-answer.mjs')]).toContain(text);
      if (language === 'text') expect(outputs.at(-1)).toContain(text);
      if (language === 'diff') {
        const [wrong = '', right = ''] = text.split('\n').map((line) => line.slice(1));
        writeFileSync(join(cwd, 'app/worker.mjs'), read(cwd, 'app/worker.mjs').replace(wrong, right));
        isCorrected = true;
      }
      if (language !== 'sh') continue;
      const { status, stdout, stderr } = spawnSync('sh', ['-ec', text], {
        cwd,
        encoding: 'utf8',
        timeout: 900_000,
      });
      outputs.push(stdout + stderr);
      expect(status, outputs.at(-1)).toBe(isCorrected ? 0 : 1);
    }
    expect(outputs[0]).toMatch(/order \d+ was charged [2-9] times/);
    expect(outputs[1]).toContain('ERR_ASSERTION');
  },
);
