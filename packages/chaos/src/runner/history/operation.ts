/** What JSON can hold. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };

/** What a client is asked to do. */
export interface Operation {
  /** The function, such as `read` or `transfer`. */
  readonly f: string;
  /** The object that it acts on, if the workload has several. */
  readonly key?: string;
  readonly value?: Json;
}

/** How an operation ended. `fail`: it certainly did not and will not take effect. `info`: it may have. */
export interface Outcome {
  readonly type: 'ok' | 'fail' | 'info';
  /** The result. Default: the value of the operation. */
  readonly value?: Json | undefined;
  readonly error?: string;
  /** The node that answered. Default: the node of the connection. */
  readonly node?: string;
  /**
   * For a transaction that is `ok`: its position in the commit order as a whole number, if the database reports one.
   */
  readonly commit?: number | bigint | string | undefined;
}
