import { readSources, type MutatedPackage, type Source } from '../mutants/sources.ts';

/** The code that default plans are meant to test: Raft, its storage, sessions, and the retries of the client. */
export const AREAS: readonly MutatedPackage[] = [
  { name: 'core', parts: ['src/raft', 'src/node'], usedBy: [] },
  { name: 'storage-fs', parts: ['src/wal', 'src/snapshot'], usedBy: [] },
  { name: 'replica', parts: ['src/sessions'], usedBy: [] },
  {
    name: 'client',
    parts: [
      ...['call', 'channel', 'pending', 'session-manager'].map((name) => `src/connection/${name}.ts`),
      'src/wire/session.ts',
    ],
    usedBy: [],
  },
];

/** `packages` is the directory of all packages. */
export function readAreas(packages: string): readonly Source[] {
  return AREAS.flatMap((area) => readSources(packages, area));
}
