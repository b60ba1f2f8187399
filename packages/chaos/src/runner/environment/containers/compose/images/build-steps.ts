import { stripVTControlCharacters } from 'node:util';

/** `Step 2/5 : RUN make` of the classic builder, `STEP 2/5: RUN make` of Podman, `#7 [api 2/5] RUN make` of BuildKit. */
const STEP = /^(?:(?:\[\d+\/\d+\] )?step (\d+\/\d+) ?:|#\d+ \[(?:[^\]]* )?(\d+\/\d+)\]) (.+)/i;
const SHOWN_LENGTH = 60;

/** The step that this line of build output announces, such as `step 2/5: RUN make`. */
export function readBuildStep(line: string): string | undefined {
  const [, classic, position = classic, instruction] = STEP.exec(stripVTControlCharacters(line).trim()) ?? [];
  if (instruction === undefined) return undefined;
  const text = instruction.replaceAll(/[\s\p{Cc}]+/gu, ' ');
  return `step ${position}: ${text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text}`;
}

/** Runs a build and reports its current step to `onStep` at intervals, so that quick, cached steps are not reported. */
export async function followBuild(
  build: (onLine: (line: string) => void) => Promise<unknown>,
  onStep: (step: string) => void,
  intervalMs: number,
): Promise<void> {
  let current: string | undefined;
  let told: string | undefined;
  const timer = setInterval(() => {
    if (current !== undefined && current !== told) onStep((told = current));
  }, intervalMs);
  try {
    await build((line) => (current = readBuildStep(line) ?? current));
  } finally {
    clearInterval(timer);
  }
}
