// Transactions as histories store them. The format is declared here, not imported from Seaworthy's client, because stored histories
// must stay readable whatever the client becomes, and other systems record it too.

/** The keys that an action or a condition is about. */
export type KeysRange =
  /** One key. */
  | string
  /** All keys that begin with this. */
  | { readonly prefix: string }
  /** All keys from `from` on, and before `to`. Without one of them, there is no end on that side. */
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

/** All of `then` if every condition holds, else all of `else`: at one revision, or nothing. */
export interface KeysPlan {
  readonly if?: readonly KeysCondition[] | undefined;
  readonly then?: readonly KeysAction[] | undefined;
  readonly else?: readonly KeysAction[] | undefined;
}
