import { signal } from '@preact/signals';

import { messageOf } from '../api.ts';
import { open } from '../state.ts';

/** Why the most recently chosen file could not be opened. */
export const fileError = signal<string | null>(null);

/** Lets the user choose a file, and shows the recording in it. */
export function chooseRecording(): void {
  const input = Object.assign(document.createElement('input'), { type: 'file', accept: '.jsonl' });
  input.addEventListener('change', () => {
    const file = input.files?.[0];
    fileError.value = null;
    if (file === undefined) return;
    open(file).catch((error: unknown) => {
      const why = error instanceof SyntaxError ? 'it is not in JSON Lines' : messageOf(error);
      fileError.value = `${file.name} cannot be shown: ${why}.`;
    });
  });
  input.click();
}
