import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const directory = new URL('../../../docker/monitoring/', import.meta.url);

it('the alerts and the dashboard query only metrics that exist', () => {
  const known = new Set(
    [...read('docs/operating/monitoring.md').matchAll(/^\| `(\w+)/gm)].map(([, name]) => name),
  );
  const dashboard = JSON.parse(read('docker/monitoring/grafana-dashboard.json')) as {
    panels: { type: string; title: string; targets?: { expr: string }[] }[];
  };
  const panels = dashboard.panels.filter(({ type }) => type !== 'row');
  const expressions = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  expect(expressions.length).toBeGreaterThan(20);
  const asked =
    [read('docker/monitoring/alerts.yml'), ...expressions].join('\n').match(/seaworthy_\w+/g) ?? [];
  expect([...new Set(asked)].filter((name) => !known.has(name))).toEqual([]);
});

it('the alerts fire when they should', (context) => {
  try {
    execFileSync('promtool', ['--version'], { stdio: 'ignore' });
  } catch {
    context.skip('no promtool here');
  }
  const output = execFileSync('promtool', ['test', 'rules', 'alerts.test.yml'], {
    cwd: directory,
    encoding: 'utf8',
  });
  expect(output).toMatch(/SUCCESS/);
});
