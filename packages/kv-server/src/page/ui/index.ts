export { badge, notice, termClass, type Tone } from './tone.ts';
export { button, type ButtonOptions } from './button.ts';
export { card, type CardOptions } from './card.ts';
export { askToConfirm, type Confirmation } from './confirmation.ts';
export { dialog, type DialogOptions } from './dialog.ts';
export { emptyState } from './empty-state.ts';
export { field } from './field.ts';
export { table, type Column, type TableOptions } from './table.ts';
