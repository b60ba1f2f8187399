export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: SidebarItem[];
}

/**
 * Builds the sidebar from the manual's index. Each second-level or third-level heading becomes a group. Each list item
 * that begins with a link to a page of the manual becomes an entry.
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
