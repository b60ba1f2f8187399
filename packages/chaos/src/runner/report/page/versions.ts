import { section } from '@seaworthy/porcupine/page';

import * as format from './format.ts';
import type { Model } from './model.ts';
import { table } from './table.ts';

/** Which version each node ran. Undefined if the system names no versions. */
export function makeVersions({ data }: Model): HTMLElement | undefined {
  const { versions = [] } = data.results;
  if (versions.length === 0) return undefined;
  const nodes = versions.map(({ node }) => node);
  return section(
    'versions',
    'Versions',
    'The timeline shows each change of version as a fault on its node.',
    table(
      'Versions',
      [
        { name: 'Node', cell: (row) => format.visible(row.node) },
        { name: 'Version', cell: (row) => format.visible(row.version) },
        { name: 'From', number: true, cell: (row) => format.moment(row.from) },
        { name: 'Until', number: true, cell: (row) => format.moment(row.to) },
      ],
      versions.toSorted((a, b) => nodes.indexOf(a.node) - nodes.indexOf(b.node)),
    ),
  );
}
