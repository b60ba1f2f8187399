import type { VNode } from 'preact';

import { h, type Child } from '../element.ts';

export interface Column<Row> {
  readonly name: string;
  readonly cell: (row: Row) => Child;
  /**
   * Columns of numbers and of actions are aligned to the right. The heading of a column of actions is only for screen
   * readers.
   */
  readonly kind?: 'number' | 'actions';
  /** Whether the column is hidden on a phone. */
  readonly isOptional?: boolean;
}

export interface TableOptions<Row> {
  /** The table's name for screen readers. */
  readonly label: string;
  /** The columns. The cells of the first column are the row headers. */
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  readonly isCurrent?: (row: Row) => boolean;
}

export function table<Row>({ label, columns, rows, keyOf, isCurrent }: TableOptions<Row>): VNode {
  const classOf = ({ kind, isOptional }: Column<Row>): string =>
    `${kind === undefined ? '' : `cell-${kind}`} ${isOptional === true ? 'wide-only' : ''}`;
  const heading = (column: Column<Row>): VNode =>
    h(
      'th',
      { scope: 'col', class: classOf(column) },
      column.kind === 'actions' ? h('span', { class: 'visually-hidden' }, column.name) : column.name,
    );
  const line = (row: Row): VNode =>
    h(
      'tr',
      { key: keyOf(row), 'aria-current': isCurrent?.(row) === true ? 'true' : undefined },
      ...columns.map((column, position) =>
        position === 0
          ? h('th', { scope: 'row', class: classOf(column) }, column.cell(row))
          : h('td', { class: classOf(column) }, column.cell(row)),
      ),
    );
  return h(
    'table',
    { class: 'data-table', 'aria-label': label },
    h('thead', null, h('tr', null, ...columns.map(heading))),
    h('tbody', null, ...rows.map(line)),
  );
}
