import { signal } from '@preact/signals';

import { messageOf } from '../api.ts';
import { open } from '../state.ts';

/** What was wrong with the most recently chosen file. */
export const fileProblem = signal<{ readonly tone: 'bad' | 'warn'; readonly text: string } | null>(null);

/** Lets the user choose a file, and shows the recording in it. */
export function chooseRecording(): void {
  const input = Object.assign(document.createElement('input'), { type: 'file', accept: '.jsonl' });
  input.addEventListener('change', () => {
    const file = input.files?.[0];
    fileProblem.value = null;
    if (file !== undefined) void show(file);
  });
  input.click();
}

async function show(file: File): Promise<void> {
  try {
    if (!(await open(file)))
      fileProblem.value = {
        tone: 'warn',
        text: `The last line of ${file.name} is cut off, and was left out.`,
      };
  } catch (error) {
    const why = error instanceof SyntaxError ? 'it is not in JSON Lines' : messageOf(error);
    fileProblem.value = { tone: 'bad', text: `${file.name} cannot be shown: ${why}.` };
  }
}
