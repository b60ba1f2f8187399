import { kindOf } from './difference.ts';

type Path = readonly (string | number)[];
type Fields = Record<string | number, unknown>;

/**
 * The paths of the fields of the JSON value `stored` that are missing both in the schema's `output` for it and in the
 * JSON value `next` that replaces it. The program never saw these fields, so it cannot have meant to remove them. The
 * paths are grouped by the field's name.
 */
export function unseenFields(stored: unknown, output: unknown, next: unknown): Path[][] {
  const groups = new Map<string, Path[]>();
  const visit = (old: unknown, seen: unknown, written: unknown, path: Path): void => {
    if (Array.isArray(old)) {
      if (!Array.isArray(seen) || !Array.isArray(written)) return;
      // In an array that has become shorter, the last elements may have moved forward.
      for (const [at, each] of old.entries())
        visit(each, seen[at] ?? seen[0], written[at] ?? written[0], [...path, at]);
    } else if (isObject(old) && isObject(seen) && isObject(written))
      for (const name of Object.keys(old)) {
        if (Object.hasOwn(written, name)) visit(old[name], seen[name], written[name], [...path, name]);
        else if (!Object.hasOwn(seen, name)) {
          const group = groups.get(name) ?? [];
          group.push([...path, name]);
          groups.set(name, group);
        }
      }
  };
  visit(stored, output, next, []);
  return [...groups.values()];
}

/** Deletes the fields at `paths` from a JSON value, and returns it. */
export function deleteFields(value: unknown, paths: readonly Path[]): unknown {
  for (const path of paths) {
    const parent = path.slice(0, -1).reduce((fields, step) => fields[step] as Fields, value as Fields);
    Reflect.deleteProperty(parent, path.at(-1) ?? '');
  }
  return value;
}

/** An instance of a class does not count, because it may keep a field in private. */
function isObject(value: unknown): value is Fields {
  return kindOf(value) === 'object';
}
