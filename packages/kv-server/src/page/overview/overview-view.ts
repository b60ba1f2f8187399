import { nowView } from '../cluster/now-view.ts';
import type { View } from '../view.ts';

export const overviewView: View = { name: 'Overview', path: 'overview', render: nowView, hasTimeline: true };
