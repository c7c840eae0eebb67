import { directionOf, splitForeign } from '../text/direction'

/** Somebody's words without formatting, in their own direction. */
export function OwnWords({ children, className }: { children: string; className?: string }) {
  const direction = directionOf(children)
  // Only among words from the right do the signs around a link or a mention end up on its wrong side.
  const parts = direction === 'rtl' ? splitForeign(children) : [children]
  // oxlint-disable-next-line no-array-index-key
  return <bdi className={className} dir={direction}>{parts.map((part, at) => (at % 2 === 0 ? part : <bdi key={at}>{part}</bdi>))}</bdi>
}
