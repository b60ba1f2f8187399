import type { ClusterLogs } from './cluster-logs.ts';
import { layOut, layOutText, type View } from './frame.ts';
import { ACTIONS, readKeys, type Action, type Pressed } from './keys.ts';
import type { Row } from './table.ts';
import type { Terminal } from './terminal.ts';

export interface ScreenOptions {
  readonly terminal: Terminal;
  readonly logs: ClusterLogs;
  /** Whether keyboard input is available. */
  readonly hasKeys: boolean;
  /** Performs an action on a node, and resolves with a message for the user. */
  readonly perform: (action: Action, node: string) => Promise<string>;
  /** Details of a node that do not fit into the table. */
  readonly describe: (node: string) => string;
}

const CHOOSE = '1-9';
const HELP = [
  ...ACTIONS.map(({ key, help }) => `${key.padEnd(CHOOSE.length)}  ${help}`),
  `${CHOOSE}  select a node (or use the arrow keys)`,
];

/** Shows a cluster on a terminal, and lets the user change the cluster with single keys. */
export class Screen {
  readonly #options: ScreenOptions;
  #rows: readonly Row[] = [];
  #chosen = 'n1';
  #below: 'events' | 'log' | 'help' = 'events';
  #note = '';
  #hints: readonly string[];

  constructor(options: ScreenOptions) {
    this.#options = options;
    this.#hints = options.hasKeys
      ? [...ACTIONS.map(({ key, name }) => `${key} ${name}`), `${CHOOSE} choose`]
      : ['Ctrl-C stops all nodes'];
  }

  open(): void {
    this.#options.terminal.open(
      (text) => readKeys(text).forEach((pressed) => this.#press(pressed)),
      () => this.#draw(),
    );
  }

  show(rows: readonly Row[]): void {
    const position = this.#rows.findIndex(({ id }) => id === this.#chosen);
    this.#rows = rows;
    // If the selected node was removed, select the next one.
    if (!rows.some(({ id }) => id === this.#chosen))
      this.#chosen = (rows[position] ?? rows.at(-1))?.id ?? this.#chosen;
    this.#draw();
  }

  say(note: string): void {
    this.#note = note;
    this.#draw();
  }

  /** Leaves the last frame on the terminal, without the key hints. */
  close(): void {
    this.#hints = [];
    this.#draw();
    this.#options.terminal.close();
  }

  #press(pressed: Pressed): void {
    const isHelped = this.#below === 'help';
    if (isHelped) this.#below = 'events';
    if (isHelped && pressed.type === 'action' && pressed.action === 'help') return this.#draw();
    switch (pressed.type) {
      case 'choose':
        this.#choose(this.#rows.find(({ id }) => id === `n${pressed.number}`));
        return;
      case 'move':
        this.#choose(this.#rows[this.#rows.findIndex(({ id }) => id === this.#chosen) + pressed.by]);
        return;
      case 'action':
        this.#act(pressed.action);
    }
  }

  #choose(row: Row | undefined): void {
    if (row === undefined) return;
    this.#chosen = row.id;
    this.say('');
  }

  #act(action: Action): void {
    if (action === 'log' || action === 'help') {
      this.#below = this.#below === action ? 'events' : action;
      this.say('');
      return;
    }
    const node = this.#chosen;
    this.say(
      ACTIONS.some(({ name, isForNode }) => name === action && isForNode) ? `${action} ${node} …` : '',
    );
    this.#options.perform(action, node).then(
      (note) => this.say(note),
      (error: unknown) => this.say(error instanceof Error ? error.message : String(error)),
    );
  }

  #draw(): void {
    const { terminal, describe, logs } = this.#options;
    const { size } = terminal;
    if (this.#below === 'help') return terminal.draw(layOutText(HELP, size));
    const isLog = this.#below === 'log';
    const view: View = {
      rows: this.#rows,
      chosen: this.#chosen,
      title: isLog ? `log of ${this.#chosen}` : 'events',
      lines: isLog ? logs.logOf(this.#chosen) : logs.events,
      note: this.#note || describe(this.#chosen),
      hints: this.#hints,
    };
    terminal.draw(layOut(view, size));
  }
}
