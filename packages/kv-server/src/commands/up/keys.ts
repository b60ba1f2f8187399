/** The keyboard actions. Those with `isForNode` apply to the selected node. */
export const ACTIONS = [
  { key: '?', name: 'help', isForNode: false, help: 'this' },
  { key: 'q', name: 'quit', isForNode: false, help: 'stop all nodes and exit' },
  { key: 'a', name: 'add', isForNode: false, help: 'add a node' },
  { key: 's', name: 'stop/start', isForNode: true, help: 'stop or start the node' },
  { key: 'k', name: 'kill', isForNode: true, help: 'kill its process' },
  { key: 'l', name: 'lead', isForNode: true, help: 'make it the leader' },
  { key: 'x', name: 'remove', isForNode: true, help: 'remove it from the cluster' },
  { key: 'e', name: 'empty', isForNode: true, help: 'wipe its disk; it rejoins and recovers its data' },
  { key: 'o', name: 'log', isForNode: true, help: 'switch between its log and all events' },
] as const;

export type Action = (typeof ACTIONS)[number]['name'];

export type Pressed =
  | { readonly type: 'action'; readonly action: Action }
  | { readonly type: 'choose'; readonly number: number }
  | { readonly type: 'move'; readonly by: 1 | -1 };

/** If one read contains more keys than this, they are treated as an accidental paste and ignored. */
const MAX_AT_ONCE = 6;
const CTRL_C = '\u0003';
const ESCAPE = '\u001b';
/** A sequence that a special key sends, or one character. */
const KEY = new RegExp(`${ESCAPE}(?:\\[[\\d;]*[^\\d;]|O.|)|[^${ESCAPE}]`, 'gsu');
/** An arrow key sends one of two sequences, depending on the terminal's cursor mode. */
const UP: readonly string[] = [`${ESCAPE}[A`, `${ESCAPE}OA`];
const DOWN: readonly string[] = [`${ESCAPE}[B`, `${ESCAPE}OB`];

/** Parses raw-mode input. Unbound keys are dropped. */
export function readKeys(text: string): readonly Pressed[] {
  const keys: readonly string[] = text.match(KEY) ?? [];
  if (keys.includes(CTRL_C)) return [{ type: 'action', action: 'quit' }];
  return keys.length > MAX_AT_ONCE ? [] : keys.flatMap((key) => meaningOf(key) ?? []);
}

function meaningOf(key: string): Pressed | null {
  if (/^[1-9]$/.test(key)) return { type: 'choose', number: Number(key) };
  if (UP.includes(key)) return { type: 'move', by: -1 };
  if (DOWN.includes(key)) return { type: 'move', by: 1 };
  const action = ACTIONS.find((it) => it.key === key.toLowerCase());
  return action === undefined ? null : { type: 'action', action: action.name };
}
