/** How the engine stores a container's output, in the form of a compose file. */
export interface Logging {
  readonly driver: string;
  readonly options: Readonly<Record<string, string>>;
}

/** The logging settings with which all output can be read back, whatever the daemon's defaults are. */
export function loggingFor(engineVersion: string): Logging {
  return {
    // Docker splits a long line into pieces of 16 KiB, and the driver `json-file` corrupts a character that is split
    // between two pieces. The driver `local` keeps the bytes, but before Docker 23 it loses the newline of every such
    // line. Podman has no `local` driver, and its version numbers are below 23.
    driver: parseInt(engineVersion) >= 23 ? 'local' : 'json-file',
    // A daemon's log rotation cannot be turned off, so it is given a size that no log reaches. The daemon's `mode` is
    // not overridden, because the daemon would add its default `max-buffer-size` to the blocking mode, and then refuse
    // to create the container.
    options: { 'max-size': '1000g' },
  };
}

/** For `docker create`. */
export function loggingFlags({ driver, options }: Logging): string[] {
  return [
    `--log-driver=${driver}`,
    ...Object.entries(options).map(([name, value]) => `--log-opt=${name}=${value}`),
  ];
}
