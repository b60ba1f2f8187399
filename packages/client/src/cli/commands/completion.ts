import type { Command } from 'commander';
import { UsageError } from '../io.ts';

const SHELLS = ['bash', 'zsh', 'fish'] as const;

/** A command, with the subcommands and options that may follow it. */
interface CommandNode {
  /** The words that invoke this command. Empty for the program itself. */
  readonly path: readonly string[];
  readonly words: readonly string[];
}

/** Adds `completion`, which prints a shell's completion script. */
export function addCompletion(program: Command, print: (text: string) => void): void {
  program
    .command('completion')
    .description('print the completion script of a shell: source <(seaworthy completion bash)')
    .argument('<shell>', SHELLS.join(', '))
    .action((shell: string) => print(completionFor(program, shell)));
}

function completionFor(program: Command, shell: string): string {
  const nodes = nodesOf(program, []);
  switch (shell) {
    case 'bash':
      return bash(nodes);
    case 'zsh':
      return `autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n${bash(nodes)}`;
    case 'fish':
      return fish(nodes);
    default:
      throw new UsageError(`expected ${SHELLS.join(', ')}, got ${JSON.stringify(shell)}`);
  }
}

/** `common` are the options that every command takes. */
function nodesOf(command: Command, path: readonly string[], common: readonly string[] = []): CommandNode[] {
  const help = command.createHelp();
  const visible = help.visibleCommands(command);
  const options = help
    .visibleOptions(command)
    .flatMap(({ long }) => (long === null || long === undefined ? [] : [long]));
  const own = { path, words: [...new Set([...visible.map((each) => each.name()), ...options, ...common])] };
  const inherited = path.length > 0 ? common : options.filter((each) => each !== '--version');
  const inner = visible
    .filter((each) => each.name() !== 'help')
    .flatMap((each) =>
      [each.name(), ...each.aliases()].flatMap((name) => nodesOf(each, [...path, name], inherited)),
    );
  return [own, ...inner];
}

/** The REPL's completer: returns the candidates for the last word of a line, and that word. */
export function completeLine(program: Command, line: string): [string[], string] {
  const words = line.trimStart().split(/\s+/);
  const last = words.pop() ?? '';
  const nodes = new Map(nodesOf(program, []).map((node) => [node.path.join(' '), node.words]));
  let at = '';
  for (const word of words) {
    const next = at === '' ? word : `${at} ${word}`;
    if (nodes.has(next)) at = next;
  }
  // Most arguments are keys and values, so options are offered only once a dash is typed.
  const offered = nodes.get(at)?.filter((word) => word.startsWith('-') === last.startsWith('-')) ?? [];
  return [offered.filter((word) => word.startsWith(last)).map((word) => `${word} `), last];
}

/** The bash script, which finds the current command from the preceding words. */
function bash(nodes: readonly CommandNode[]): string {
  const paths = nodes.map(({ path }) => `"${path.join(' ')}"`).slice(1);
  const cases = nodes.map(({ path, words }) => `    "${path.join(' ')}") words="${words.join(' ')}" ;;`);
  return `_seaworthy() {
  local at= word words=
  for word in "\${COMP_WORDS[@]:1:$((COMP_CWORD - 1))}"; do
    case "\${at:+$at }$word" in
      ${paths.join('|')}) at="\${at:+$at }$word" ;;
    esac
  done
  case "$at" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -F _seaworthy seaworthy
`;
}

/** The fish script. Its function `__seaworthy_at` tests whether the preceding words invoke a given command. */
function fish(nodes: readonly CommandNode[]): string {
  const paths = nodes.map(({ path }) => `'${path.join(' ')}'`).slice(1);
  const lines = nodes.flatMap(({ path, words }) =>
    words.map((word) => {
      const what = word.startsWith('--') ? `-l ${word.slice(2)}` : `-a ${word}`;
      return `complete -c seaworthy -n "__seaworthy_at '${path.join(' ')}'" ${what}`;
    }),
  );
  return `function __seaworthy_at
  set -l words (commandline -opc)
  set -e words[1]
  set -l at
  for word in $words
    set -l next (string trim -- "$at $word")
    if contains -- "$next" ${paths.join(' ')}
      set at "$next"
    end
  end
  test "$at" = "$argv[1]"
end
complete -c seaworthy -f
${lines.join('\n')}
`;
}
