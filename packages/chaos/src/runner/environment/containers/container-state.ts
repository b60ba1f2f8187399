import { docker } from './docker/docker-cli.ts';

/** A container as the engine reports it. */
export interface ContainerState {
  /** Whether it has processes; they may be paused. */
  readonly runs: boolean;
  readonly isPaused: boolean;
  /** Whether it has exited, and its restart policy will start it again. */
  readonly isRestarting: boolean;
  readonly restarts: number;
  readonly hasRestartPolicy: boolean;
  readonly exitCode: number;
  /** Differs for each start. */
  readonly startedAt: string;
  /** When it last exited. */
  readonly finishedAt: string;
  readonly health: 'starting' | 'healthy' | 'unhealthy' | undefined;
  readonly namespaceFile: string;
}

interface Inspected {
  readonly State: {
    readonly Running: boolean;
    readonly Paused: boolean;
    readonly Restarting: boolean;
    readonly ExitCode: number;
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly Health?: { readonly Status: ContainerState['health'] };
  };
  readonly RestartCount: number;
  readonly HostConfig: { readonly RestartPolicy: { readonly Name: string } };
  readonly NetworkSettings: { readonly SandboxKey: string };
}

export async function containerState(id: string): Promise<ContainerState> {
  const [found] = JSON.parse(await docker(['container', 'inspect', id])) as [Inspected];
  const { State: state } = found;
  return {
    runs: state.Running && !state.Restarting,
    isPaused: state.Paused,
    isRestarting: state.Restarting,
    restarts: found.RestartCount,
    hasRestartPolicy: !['', 'no'].includes(found.HostConfig.RestartPolicy.Name),
    exitCode: state.ExitCode,
    startedAt: state.StartedAt,
    finishedAt: state.FinishedAt,
    health: state.Health?.Status,
    namespaceFile: found.NetworkSettings.SandboxKey,
  };
}

/** Whether the container has exited, and nothing will start it again. */
export function isStopped({ runs, isRestarting }: Pick<ContainerState, 'runs' | 'isRestarting'>): boolean {
  return !runs && !isRestarting;
}
