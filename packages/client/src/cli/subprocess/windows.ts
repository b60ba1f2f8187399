import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { win32 } from 'node:path';

type Variables = Readonly<Record<string, string | undefined>>;

/** The arguments of `spawn`. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Variables;
  readonly windowsVerbatimArguments?: boolean;
}

const EXTENSIONS = ['.com', '.exe', '.bat', '.cmd'];
const LINE_VARIABLE = 'LOCKED_COMMAND_LINE';

/**
 * Many commands of Windows, such as `npm`, are batch files, which only cmd.exe can run. Throws a
 * RangeError for an argument that cmd.exe cannot pass on.
 */
export function windowsLaunch(launch: Launch, exists: (path: string) => boolean = isFile): Launch {
  const file = candidates(launch).find(exists);
  if (file === undefined || !/\.(?:bat|cmd)$/i.test(file)) return launch;
  if (launch.args.some((arg) => /[\r\n]/.test(arg)))
    throw new RangeError('it is a batch file, whose arguments cannot contain a line break');
  // Quotes do not stop cmd.exe from expanding `%`. But it expands variables only once, so the whole command line is
  // passed in an environment variable.
  return {
    command: systemProgram('cmd.exe'),
    args: ['/d', '/v:off', '/s', '/c', `"%${LINE_VARIABLE}%"`],
    env: { ...launch.env, [LINE_VARIABLE]: [`"${file}"`, ...launch.args.map(quote)].join(' ') },
    windowsVerbatimArguments: true,
  };
}

/** Terminates a running process with its descendants. Windows has no signals and no process groups. */
export function killWindowsTree(pid: number): void {
  const options = { stdio: 'ignore', windowsHide: true, timeout: 10_000 } as const;
  spawnSync(systemProgram('taskkill.exe'), ['/f', '/t', '/pid', String(pid)], options);
}

function candidates({ command, env }: Launch): readonly string[] {
  const path = Object.entries(env).find(([name]) => name.toUpperCase() === 'PATH')?.[1] ?? '';
  const folders = /[\\/:]/.test(command) ? [] : path.replaceAll('"', '').split(';').filter(Boolean);
  const extensions = EXTENSIONS.includes(win32.extname(command).toLowerCase()) ? [''] : EXTENSIONS;
  // The current folder is last, so that no batch file in it replaces an installed command.
  return [...folders, '.'].flatMap((folder) =>
    extensions.map((each) => win32.resolve(folder, command + each)),
  );
}

/**
 * Quotes an argument. A quotation mark is doubled, so that cmd.exe does not leave the quoted text. Backslashes before a
 * quotation mark are doubled too, because the receiving program halves them.
 */
function quote(arg: string): string {
  if (/^[\w./:@+-]+$/.test(arg)) return arg;
  return `"${arg.replaceAll(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`;
}

function systemProgram(name: string): string {
  return win32.join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', name);
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
