import { emptyState } from '../ui/index.ts';
import type { View } from '../view.ts';

export const accessView: View = { name: 'Access', path: 'access', render: () => emptyState('Access') };
