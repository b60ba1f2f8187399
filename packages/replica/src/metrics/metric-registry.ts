import type { Histogram } from './histogram.ts';

type Labels = Readonly<Record<string, string>>;
/** `suffix` is appended to the metric's name for this sample. */
type Observe = (value: number, labels?: Labels, suffix?: string) => void;
/** Reports a metric's current values, which may be none. */
type Read = (observe: Observe) => void;
type Kind = 'counter' | 'gauge' | 'summary' | 'histogram';

interface Metric {
  readonly kind: Kind;
  readonly name: string;
  readonly help: string;
  readonly read: Read;
}

/** Metrics that are read at scrape time. */
export class MetricRegistry {
  readonly #metrics = new Map<string, Metric>();

  register(metric: Metric): void {
    if (this.#metrics.has(metric.name)) throw new Error(`the metric ${metric.name} is registered twice`);
    this.#metrics.set(metric.name, metric);
  }

  /** All metrics in the text format of Prometheus, or in that of OpenMetrics. */
  toText(isOpenMetrics: boolean): string {
    const families = [...this.#metrics.values()].map((metric) => formatFamily(metric, isOpenMetrics));
    return isOpenMetrics ? `${families.join('\n')}\n# EOF\n` : `${families.join('\n\n')}\n`;
  }
}

function formatFamily({ kind, name, help, read }: Metric, isOpenMetrics: boolean): string {
  // In OpenMetrics, the names of a counter's samples end in `_total`, but the name of its family does not.
  const isRenamed = isOpenMetrics && kind === 'counter';
  const family = isRenamed ? name.replace(/_total$/, '') : name;
  const sample = isRenamed ? `${family}_total` : name;
  const lines = [`# HELP ${family} ${escape(help)}`, `# TYPE ${family} ${kind}`];
  read((value, labels = {}, suffix = '') =>
    lines.push(`${sample}${suffix}${formatLabels(labels)} ${formatValue(value)}`),
  );
  return lines.join('\n');
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escape(value).replaceAll('"', '\\"')}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function formatValue(value: number): string {
  if (value === Infinity) return '+Inf';
  return value === -Infinity ? '-Inf' : String(value);
}

function escape(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

/** Adds a gauge with a single value. It has no sample while `read` returns undefined. */
export function addGauge(
  registry: MetricRegistry,
  name: string,
  help: string,
  read: () => number | undefined,
): void {
  add(registry, 'gauge', name, help, once(read));
}

export function addCounter(
  registry: MetricRegistry,
  name: string,
  help: string,
  read: () => number | undefined,
): void {
  add(registry, 'counter', `${name}_total`, help, once(read));
}

/** A metric with one histogram for each set of labels. */
export function addHistograms(
  registry: MetricRegistry,
  name: string,
  help: string,
  read: () => readonly (readonly [Histogram, Labels])[],
): void {
  add(registry, 'histogram', name, help, (observe) => {
    for (const [{ bounds, counts, sumSeconds }, labels] of read()) {
      let total = 0;
      for (const [bucket, count] of counts.entries()) {
        total += count;
        observe(total, { ...labels, le: String(bounds[bucket] ?? '+Inf') }, '_bucket');
      }
      observe(sumSeconds, labels, '_sum');
      observe(total, labels, '_count');
    }
  });
}

function once(read: () => number | undefined): Read {
  return (observe) => {
    const now = read();
    if (now !== undefined) observe(now);
  };
}

export function add(registry: MetricRegistry, kind: Kind, name: string, help: string, read: Read): void {
  registry.register({ kind, name, help, read });
}
