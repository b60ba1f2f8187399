import type { Command } from 'commander';

import { ENVIRONMENT_CHOICES } from '../runner/environment/choose-environment.ts';
import { RULES } from '../runner/history/run-notes.ts';
import { NEMESIS_NAMES } from '../runner/nemesis/faults/index.ts';
import { WORKLOAD_NAMES } from '../runner/workloads/workload-names.ts';
import { API_NAMES, SYSTEM_NAMES } from './options.ts';
import { DEFAULTS } from '../util/defaults.ts';

/** Adds the command `run` with its flags, whose values `readSettings` and `readSimSettings` validate. */
export function addRun(program: Command): Command {
  const command = program
    .command('run')
    .description('Runs a test: starts a cluster, sends operations, injects faults and checks the history.')
    .argument(
      '[file]',
      'test file, or JSON file with options as fields (timeLimit for --time-limit); flags override it',
    )

    .optionsGroup('System:')
    .option('--system <name>', `${SYSTEM_NAMES.join(', ')} (default: seaworthy)`)
    .option('--variant <name>', 'a test that the test file or example system exports by name')
    .option(
      '--nodes <nodes>',
      `number of nodes, or their names, also by role: db=3,app=web (default: ${DEFAULTS.nodes}; for Seaworthy: ${DEFAULTS.seaworthy.nodes})`,
    )
    .option('--client-roles <roles>', 'roles whose nodes clients connect to')
    .option('--fault-roles <roles>', 'roles whose nodes are the targets of faults (default: all)')
    .option(
      '--env <where>',
      `${ENVIRONMENT_CHOICES.join(', ')}; auto uses docker if available, sim simulates many clusters (default: auto)`,
    )
    .option('--compose <files>', 'compose file, or several separated by commas; --nodes names its services')
    .option('--port <number>', "with --compose: the clients' port inside the containers")
    .option(
      '--set-up-services <services>',
      'with --compose: services that must finish before the workload starts (default: guessed)',
    )
    .option('--allow-outside <services>', 'with --compose: services that may use resources outside the run')
    .option('--ssh <hosts>', 'machines on which the nodes run, such as db1,db2,admin@db3')
    .option('--ssh-user <name>', 'root, or a user with sudo')
    .option('--ssh-port <number>', 'port of sshd')
    .option('--ssh-identity <file>', 'private key')
    .option('--ssh-config <file>', 'file to use instead of ~/.ssh/config')

    .optionsGroup('Workload:')
    .option(
      '--workload <name>',
      `${WORKLOAD_NAMES.join(', ')} (default for Seaworthy: kv, plus txn, watch, lease, lock and list-append in runs of up to ${DEFAULTS.seaworthy.orderedKeysSeconds / 60}m)`,
    )
    .option(
      '--consistency <name>',
      'consistency that the system promises for set, queue and counter: eventual, linearizable (default: eventual)',
    )
    .option(
      '--isolation <level>',
      'isolation level that the system promises for list-append, rw-register and bank, such as read-committed, snapshot-isolation or serializable (default: strict-serializable; for bank, none)',
    )
    .option('--client <program>', 'client program in any language, which reads and writes lines of JSON')
    .option('--client-service <service>', 'with --compose: service in which the client program runs')
    .option(
      '--concurrency <number>',
      `number of client processes (default: ${DEFAULTS.clientsPerNode} per node; up to ${DEFAULTS.storeClients.most} for a test file with kv or register, at least ${DEFAULTS.transactionClients} with transactions)`,
    )
    .option(
      '--rate <number>',
      `operations per second, in total (default: ${DEFAULTS.rate}; for Seaworthy: ${DEFAULTS.seaworthy.rate})`,
    )
    .option('--keys <number>', 'number of keys in use at a time')
    .option(
      '--min-operations <number>',
      'number of operations that must succeed; with fewer, the verdict is unknown',
    )

    .optionsGroup('Faults:')
    .option(
      '--nemesis <list>',
      `faults to inject: ${NEMESIS_NAMES.join(', ')}, kill:ROLE, pause:ROLE, power-loss:ROLE; or none (default: the faults that the goals of the run need, and some others)`,
    )
    .option('--thorough', 'search for rare bugs with additional faults; takes about fifteen minutes')
    .option(
      '--time-limit <duration>',
      'how long faults are injected, such as 60, 2m or 6h (default: until the goals of the run are met; with --nemesis, 6 s for each kind and at least 30 s)',
    )
    .option(
      '--interval <duration>',
      `approximate duration of each fault and of the gap after it (default: ${DEFAULTS.intervalMs / 1000} s, or three election timeouts if that is longer)`,
    )
    .option(
      '--overlap <number>',
      `maximum number of simultaneous faults (default: 1; for Seaworthy's default faults: ${DEFAULTS.seaworthy.overlap})`,
    )
    .option(
      '--disk-size <MiB>',
      `size of a node's disk under disk faults (default: ${DEFAULTS.diskMegabytes})`,
    );
  return addSeriesFlags(command)
    .optionsGroup('Only for Seaworthy:')
    .option('--api <name>', `API that the clients use: ${API_NAMES.join(', ')} (default: own)`)
    .option('--door <name>', 'another name for --api')
    .option('--sync <when>', "the servers' --sync: group, each, none")
    .option('--server <file>', 'server program to test (with --env local)')
    .option('--image <name>', 'image to test (with --env docker)')
    .option(
      '--operators',
      'during the run, replace all nodes, turn on TLS and access control, renew certificates and change users',
    )
    .option('--from <file>', 'with --operators: server program of an older release to begin with')

    .optionsGroup('Only for --env sim:')
    .option('--seeds <range>', `seeds, such as 7 or 1..1000 (default: 1..${DEFAULTS.sim.seeds})`)
    .option('--steer <number>', 'run only the most promising seed of each group of this size (default: 1)')
    .option('--duration <duration>', `virtual time of each run (default: ${DEFAULTS.sim.durationMs / 1000}s)`)
    .option('--workers <number>', 'number of parallel runs (default: one per core)')
    .option('--json', 'print the results as JSON')
    .option('--trace <file>', 'write the trace of a single run to a file, or - for standard output');
}

/**
 * Adds the flags that `run` and `test` share. In the help text, the first two are listed with the flags about faults.
 */
export function addSeriesFlags(command: Command): Command {
  return command
    .option('--seed <number>', 'seed for operations and faults (default: random)')
    .option('--plan <file>', 'run a stored plan, such as that of a failed run')

    .optionsGroup('Runs and results:')
    .option(
      '--test-count <number>',
      'number of runs, with consecutive seeds; stops after the first invalid run (default: 1)',
    )
    .option('--jobs <number>', 'number of runs to perform in parallel (default: 1)')
    .option('--tolerates <number>', 'how many nodes may fail while the system still takes writes; may be 0')
    .option('--waive <rules>', `rules that the system does not promise to keep: ${RULES.join(', ')}`)
    .option('--strict', 'make a run with an open question unknown, even if the test says strict: false')
    .option('--stop-at-first-violation', 'end the run as soon as a checker has found a violation')
    .option(
      '--shrink',
      'after an invalid run, search for a short plan that reproduces it, as the command shrink does',
    )
    .option(
      '--shrink-runs <number>',
      `maximum number of runs for shrinking (default: ${DEFAULTS.shrinkRuns}; in sim: ${DEFAULTS.sim.shrinkRuns})`,
    )
    .option('--junit <file>', 'write the results as JUnit XML')
    .option('--markdown <file>', 'write a summary in Markdown')
    .option(
      '--store <folder>',
      'directory for results (default: store, in the root of the nx workspace or else in the current directory)',
    )
    .option('--name <name>', 'name of the experiment (default: system-workload)')
    .option('--keep', 'keep the data of the nodes in the directory of the run');
}
