import type { FileSystem } from '@seaworthy/storage-fs';

import type { MemberOptions } from '../node/member-options.ts';

/** The options of the member whose directory is restored or recovered. */
export interface DirectoryOptions extends MemberOptions {
  readonly fileSystem: FileSystem;
}
