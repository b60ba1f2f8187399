// Transactions as histories store them. The format is declared here and not imported from Seaworthy's client. Stored
// histories must stay readable however that client changes, and tests of other systems record this format too.

/** The keys that an action or a condition is about. */
export type KeysRange =
  /** One key. */
  | string
  /** All keys that begin with this. */
  | { readonly prefix: string }
  /**
   * All keys from `from` (inclusive) to `to` (exclusive). If either bound is missing, the range is open on that side.
   */
  | { readonly from?: string | undefined; readonly to?: string | undefined };

/** A condition on one key, or on every key of a range. */
export interface KeysCondition {
  readonly of: KeysRange;
  readonly value?: string | undefined;
  readonly exists?: boolean | undefined;
  readonly version?: number | undefined;
  readonly createRevision?: number | undefined;
  readonly modRevision?: number | undefined;
  readonly lease?: number | undefined;
  /** How the stored value must compare with the given one. Default `equal`. */
  readonly is?: 'equal' | 'notEqual' | 'less' | 'greater' | undefined;
}

export type KeysAction =
  | {
      readonly get: KeysRange;
      readonly limit?: number | undefined;
      readonly revision?: number | undefined;
      readonly reverse?: boolean | undefined;
      readonly want?: 'values' | 'keys' | 'count' | undefined;
    }
  | {
      readonly put: string;
      readonly value: string;
      readonly lease?: number | undefined;
      readonly previous?: boolean | undefined;
    }
  | { readonly append: string; readonly value: string; readonly previous?: boolean | undefined }
  | { readonly increment: string; readonly by?: number | undefined }
  | { readonly delete: KeysRange; readonly previous?: boolean | undefined }
  | { readonly grant: number; readonly lease?: number | undefined }
  | { readonly renew: number }
  | { readonly revoke: number }
  | { readonly lease: number; readonly keys?: boolean | undefined }
  | { readonly compact: number }
  | KeysPlan;

/**
 * Performs the actions in `then` if every condition holds, and otherwise those in `else`. The actions take effect
 * atomically at one revision, or not at all.
 */
export interface KeysPlan {
  readonly if?: readonly KeysCondition[] | undefined;
  readonly then?: readonly KeysAction[] | undefined;
  readonly else?: readonly KeysAction[] | undefined;
}
