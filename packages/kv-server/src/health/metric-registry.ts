import { type Metric, Registry, type RegistryContentType } from 'prom-client';

import type { Histogram } from './histogram.ts';

/** Of either text format. */
export type AnyRegistry = Registry<RegistryContentType>;
type Labels = Readonly<Record<string, string>>;
/** `suffix` is appended to the metric's name for this sample. */
type Observe = (value: number, labels?: Labels, suffix?: string) => void;
/** Reports a metric's current values, which may be none. */
type Read = (observe: Observe) => void;
type Kind = 'counter' | 'gauge' | 'summary' | 'histogram';

/** A metric with one value, left out while there is none. */
export function addGauge(
  registry: AnyRegistry,
  name: string,
  help: string,
  read: () => number | undefined,
): void {
  add(registry, 'gauge', name, help, once(read));
}

export function addCounter(
  registry: AnyRegistry,
  name: string,
  help: string,
  read: () => number | undefined,
): void {
  add(registry, 'counter', `${name}_total`, help, once(read));
}

/** A metric with one histogram for each set of labels. */
export function addHistograms(
  registry: AnyRegistry,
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

/**
 * Registers a metric that is read at scrape time, unlike the library's own. The registry needs only `name`
 * and `get`.
 */
export function add(registry: AnyRegistry, type: Kind, name: string, help: string, read: Read): void {
  const get = (): Promise<object> => {
    const values: { value: number; labels: Labels; metricName?: string }[] = [];
    read((value, labels = {}, suffix) =>
      values.push(suffix === undefined ? { value, labels } : { value, labels, metricName: name + suffix }),
    );
    // In OpenMetrics a counter's name has no `_total`; the library appends it to each sample.
    const isOpenMetrics = registry.contentType === Registry.OPENMETRICS_CONTENT_TYPE;
    const called = isOpenMetrics && type === 'counter' ? name.replace(/_total$/, '') : name;
    return Promise.resolve({ name: called, help, type, aggregator: 'sum', values });
  };
  registry.registerMetric({ name, get } as unknown as Metric);
}
