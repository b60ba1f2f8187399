import { emptyState } from '../ui/index.ts';
import type { View } from '../view.ts';

export const leasesView: View = {
  name: 'Leases and locks',
  path: 'leases',
  render: () => emptyState('Leases and locks'),
};
