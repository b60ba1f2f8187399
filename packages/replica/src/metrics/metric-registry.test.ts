import { expect, it } from 'vitest';

import { add, addCounter, addGauge, MetricRegistry } from './metric-registry.ts';

it('the registry writes the Prometheus and OpenMetrics text formats, and escapes labels and help texts', () => {
  const registry = new MetricRegistry();
  addCounter(registry, 'puts', 'Puts\nso far', () => 3);
  addGauge(registry, 'unknown', 'Nothing yet', () => undefined);
  add(registry, 'gauge', 'lag', 'Lag', (observe) => observe(Infinity, { peer: 'a"\\\n', kind: 'b' }));
  const others = [
    '# HELP unknown Nothing yet\n# TYPE unknown gauge',
    '# HELP lag Lag\n# TYPE lag gauge\nlag{peer="a\\"\\\\\\n",kind="b"} +Inf',
  ];
  expect(registry.toText(false)).toBe(
    `# HELP puts_total Puts\\nso far\n# TYPE puts_total counter\nputs_total 3\n\n${others.join('\n\n')}\n`,
  );
  expect(registry.toText(true)).toBe(
    `# HELP puts Puts\\nso far\n# TYPE puts counter\nputs_total 3\n${others.join('\n')}\n# EOF\n`,
  );
});
