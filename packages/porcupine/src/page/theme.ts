import { faultClasses } from './colours.ts';
import type { FaultClass } from './colours.ts';
import type { EdgeType } from './example.ts';

/**
 * The colours of the pictures. They come from the style sheet, so that the light, dark and print themes are defined in
 * one place.
 */
export interface BaseTheme {
  readonly ink: string;
  readonly ink2: string;
  readonly ink3: string;
  readonly surface: string;
  readonly line: string;
  readonly lineSoft: string;
  readonly dim: string;
  readonly alarm: string;
  readonly accent: string;
  /** By outcome (ok, fail, info), then by shade. */
  readonly outcomes: readonly (readonly string[])[];
  readonly faults: Readonly<Record<FaultClass, string>>;
  readonly edges: Readonly<Record<EdgeType, string>>;
  /** The colours for leaders or terms, which are used in rotation. */
  readonly terms: readonly string[];
  readonly font: string;
}

/** Reads CSS custom properties by name, without the leading dashes. */
export interface StyleReader {
  readonly get: (name: string) => string;
  /** Reads the properties `name-1`, `name-2`, and so on. */
  readonly list: (name: string, length: number) => string[];
}

export function styleReader(): StyleReader {
  const style = getComputedStyle(document.documentElement);
  const get = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  return { get, list: (name, length) => Array.from({ length }, (_, i) => get(`${name}-${i + 1}`)) };
}

/** @param shades the number of shades for each outcome. */
export function readBaseTheme({ get, list }: StyleReader, shades: number): BaseTheme {
  const faults = faultClasses.map((name) => [name, get(`fault-${name}`)] as const);
  return {
    ink: get('ink'),
    ink2: get('ink-2'),
    ink3: get('ink-3'),
    surface: get('surface'),
    line: get('line'),
    lineSoft: get('line-soft'),
    dim: get('dim'),
    alarm: get('alarm'),
    accent: get('accent'),
    outcomes: [list('ok', shades), list('fail', shades), list('info', shades)],
    faults: Object.fromEntries(faults) as Record<FaultClass, string>,
    edges: {
      ww: get('edge-ww'),
      wr: get('edge-wr'),
      rw: get('edge-rw'),
      process: get('edge-order'),
      realtime: get('edge-order'),
    },
    terms: list('term', 6),
    font: get('font'),
  };
}

/** Calls the listener when the colours change, because of a new colour scheme or for printing. */
export function onThemeChange(listener: () => void): void {
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', listener);
  const print = (on: boolean) => (): void => {
    document.documentElement.toggleAttribute('data-print', on);
    listener();
  };
  window.addEventListener('beforeprint', print(true));
  window.addEventListener('afterprint', print(false));
}

export function reducedMotion(): boolean {
  return matchMedia('(prefers-reduced-motion: reduce)').matches;
}
