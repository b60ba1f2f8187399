'use strict';
// Runs inside a container, as root, next to the node under test, for as long as its standard input is open. This saves
// a `docker exec` per fault. It answers each line of JSON with a line of JSON, in order. As `line-session.ts` expects,
// each answer ends with a marker, which is passed to this program as its argument.
const { readdirSync, readFileSync, renameSync, writeFileSync, existsSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout } = require('node:timers');

const PAUSE_MS = 3000;
const SIGSTOP_BIT = 1 << 18;

/** Empty if the process has ended. */
function readProc(path, read = (file) => readFileSync(file, 'latin1')) {
  try {
    return read(`/proc/${path}`);
  } catch {
    return '';
  }
}

/**
 * The fields of a `stat` file that follow the program's name: state, parent, and so on. The name itself may contain any
 * character.
 */
function statFields(path) {
  const stat = readProc(`${path}/stat`);
  return stat === '' ? ['X'] : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

const threadStates = (pid) =>
  [...readProc(`${pid}/task`, readdirSync)].map((thread) => statFields(`${pid}/task/${thread}`)[0]);

/**
 * The processes of the node, parents first. These are all descendants of the container's init process, which also
 * adopts orphans. This program is not among them, because it does not descend from init.
 */
function members() {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const parents = all.map((pid) => statFields(pid)[1]);
  const tree = ['1'];
  for (const parent of tree) tree.push(...all.filter((_, at) => parents[at] === parent));
  return tree.slice(1).filter((pid) => threadStates(pid).some((state) => !'ZX'.includes(state)));
}

/** The same check as `isStopped` in `process-table.ts`. */
function isStopped(pid) {
  const states = threadStates(pid);
  if (!states.every((state) => 'TtDZX'.includes(state))) return false;
  const pending = /^ShdPnd:\s*\w*(\w{8})$/m.exec(readProc(`${pid}/status`))?.[1] ?? '0';
  return states.some((state) => 'Tt'.includes(state)) || (Number.parseInt(pending, 16) & SIGSTOP_BIT) !== 0;
}

function signal(pids, name) {
  for (const pid of pids) {
    try {
      process.kill(Number(pid), name);
    } catch {
      // The process has already exited.
    }
  }
}

/** A process may fork until it has stopped, so this repeats until all are stopped and no new one has appeared. */
async function pause() {
  for (let waitedMs = 0; waitedMs < PAUSE_MS; waitedMs += 10) {
    const pids = members();
    signal(pids, 'SIGSTOP');
    if (pids.every(isStopped) && members().join() === pids.join()) return;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

/** Children first: `su` and `runuser` stop themselves again if they find their child stopped. */
const resume = () => signal(members().reverse(), 'SIGCONT');

function processes() {
  const pids = members();
  const stopped = pids.filter(isStopped).length;
  return { running: pids.length - stopped, stopped };
}

function write({ path, text }) {
  writeFileSync(`${path}.new`, text, { mode: 0o644 });
  renameSync(`${path}.new`, path);
}

const pids = () => members().map(Number);
const exists = ({ paths }) => paths.some((path) => existsSync(path));
const operations = { ping: () => null, pause, resume, processes, pids, write, exists };

async function answer(line) {
  const end = process.argv[1];
  try {
    const { op, ...args } = JSON.parse(line);
    process.stdout.write(`${JSON.stringify((await operations[op](args)) ?? null)}\n${end} 0\n`);
  } catch (error) {
    process.stdout.write(`${error.message}\n${end} 1\n`);
  }
}

let answered = Promise.resolve();
const input = createInterface({ input: process.stdin });
input.on('line', (line) => (answered = answered.then(() => answer(line))));
input.on('close', () => process.exit(0));
