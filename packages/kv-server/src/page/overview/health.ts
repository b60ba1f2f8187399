import { summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';
import { problemsOf } from './problems.ts';

export interface Health {
  readonly tone: 'good' | 'warn' | 'bad';
  readonly label: string;
}

/** The state of a cluster in a word or two. Problems that are merely advice do not affect it. */
export function healthOf(frame: Frame): Health {
  const { leader, spare } = summaryOf(frame);
  if (leader === null) return { tone: 'bad', label: spare < 0 ? 'No majority' : 'No leader' };
  const worst = problemsOf(frame)[0]?.tone;
  if (worst === 'bad') return { tone: 'bad', label: 'Critical' };
  return worst === 'warn' ? { tone: 'warn', label: 'Degraded' } : { tone: 'good', label: 'Healthy' };
}
