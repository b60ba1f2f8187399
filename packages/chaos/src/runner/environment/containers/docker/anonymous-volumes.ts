import { docker, lines } from './docker-cli.ts';

/** The volumes that the engine has created for a container, and named at random. They have none of the run's labels. */
export async function anonymousVolumesOf(container: string): Promise<string[]> {
  const names = await docker(['inspect', '--format', '{{range .Mounts}}{{println .Name}}{{end}}', container]);
  return lines(names).filter((name) => /^[\da-f]{64}$/.test(name));
}

/** A volume that is gone already is no error. */
export async function removeVolumes(names: readonly string[]): Promise<void> {
  if (names.length > 0) await docker(['volume', 'rm', '--force', ...new Set(names)]);
}
