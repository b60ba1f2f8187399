export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: SidebarItem[];
}

/**
 * The sidebar, from the manual's index: a group for each heading of the second or third level, and an entry for each list
 * item that begins with a link to a page of the manual.
 */
export function sidebarOf(index: string): SidebarItem[] {
  const paths: SidebarItem[] = [];
  let entries: SidebarItem[] = [];
  for (const line of index.split('\n')) {
    const [, level, heading = ''] = /^(###?) (.+)/.exec(line) ?? [];
    const [, text = '', page] = /^- \[(.+?)\]\((\w[\w/-]*)\.md\)/.exec(line) ?? [];
    if (page !== undefined) entries.push({ text: text.replaceAll('`', ''), link: `/${page}` });
    if (level === undefined) continue;
    entries = [];
    (level === '##' ? paths : paths.at(-1)?.items)?.push({ text: heading, collapsed: true, items: entries });
  }
  return paths;
}
