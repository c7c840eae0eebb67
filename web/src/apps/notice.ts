/** What the window of a mini app says above it. All of it comes from the app, which may be hostile. */

const TROUBLES = ['file', 'outside', 'error'] as const

export type Notice =
  /** The user has clicked a link that leads outside. */
  | { why: 'link'; what: string }
  /** The app cannot start, or may not work. It is silent if its frame shows none of its pages. */
  | { why: (typeof TROUBLES)[number] | 'silent'; what: string }

const LONGEST_REASON = 200
/** A longer address could not be shown whole. */
const LONGEST_LINK = 2_000

export function troubleOf(why: unknown, what: unknown): Notice | null {
  const known = TROUBLES.find((each) => each === why)
  return known === undefined ? null : { why: known, what: typeof what === 'string' ? what.slice(0, LONGEST_REASON) : '' }
}

/** A link to a website or to a mail address, as the browser will read it. A name before an @ could pass for the website. */
export function linkOf(href: unknown): Notice | null {
  if (typeof href !== 'string' || !URL.canParse(href)) return null
  const url = new URL(href)
  const isPlain = ['http:', 'https:', 'mailto:'].includes(url.protocol) && url.username + url.password === '' && url.href.length <= LONGEST_LINK
  return isPlain ? { why: 'link', what: url.href } : null
}
