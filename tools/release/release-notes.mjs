// The notes of a release are the section "Unreleased" of CHANGELOG.md, which people write as they change the product.
const UNRELEASED = /^## Unreleased[ \t]*$([^]*?)(?=^## |(?![^]))/m;

/** The text of the section "Unreleased". Throws if it has nothing but headings and comments. */
export function unreleasedNotes(changelog) {
  const notes = UNRELEASED.exec(changelog)?.[1].trim() ?? '';
  if (notes.replace(/^#.*|<!--[^]*?-->/gm, '').trim() === '')
    throw new Error(
      'CHANGELOG.md has no notes under "## Unreleased": say there what changes for users and how to upgrade',
    );
  return notes;
}

/**
 * Returns the changelog with the unreleased notes moved to a section for `version`, below a new, empty section
 * "Unreleased".
 */
export function withRelease(changelog, version) {
  return changelog.replace(UNRELEASED, (_, notes) => `## Unreleased\n\n## ${version}${notes}`);
}
