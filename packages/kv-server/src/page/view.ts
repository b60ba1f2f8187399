import type { VNode } from 'preact';

/** A view of the page. */
export interface View {
  /** The label in the navigation. */
  readonly name: string;
  /** The view's part of the URL: `keys` for `#/keys`. */
  readonly path: string;
  /** Runs again whenever a signal that it read has changed. */
  readonly render: () => VNode;
  /**
   * Starts the view's polling or watch, which lasts until `end` is aborted. It is called when the view is entered and
   * after a login, but not when only the parameters of the route change.
   */
  readonly watch?: (end: AbortSignal) => void;
  /** Whether the view shows the recording, and so can go back in time. */
  readonly hasTimeline?: boolean;
  /** Whether the view requires a login while access control is on. */
  readonly needsUser?: boolean;
  /** Whether leaving the page would lose something, such as a draft. The browser then asks first. */
  readonly hasUnsaved?: () => boolean;
  /** The item that is open in the view, such as a key. It is used in the title of the document. */
  readonly subject?: () => string | null;
}
