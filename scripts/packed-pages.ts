/** The pages in the npm package's top folder. The files that they link to are in its folder `lib`. */
export const TOP_PAGES = ['README.md', 'CHANGELOG.md', 'SECURITY.md']

/** A code block, a code span, or a link or picture with a relative path. */
const CODE_OR_LINK = /```[\s\S]*?```|`[^`\n]*`|(!?\[[^\]]*\])\((?![a-z]+:)([^)#\s]+)([^)\s]*)\)/g

/**
 * Points the links of a page from the repository's top folder to the packed files. A link to a file that does not ship becomes
 * text, as it does in Help.
 * @param locate returns a file's path in the package, given its path in the repository, or undefined if it does not ship
 */
export function relinkPage(markdown: string, locate: (path: string) => string | undefined): string {
  return markdown.replace(CODE_OR_LINK, (whole, label: string | undefined, path: string, anchor: string) => {
    if (label === undefined) return whole
    const packed = locate(path)
    if (packed !== undefined) return `${label}(${packed}${anchor})`
    return `${label.replace(/^!?\[|\]$/g, '')} (\`${path}\` in Askee's source code)`
  })
}
