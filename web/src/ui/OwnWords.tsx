import { Fragment } from 'react'
import { directionOf, splitForeign } from '../text/direction'
import { withPhoneNumbers } from './phoneNumbers'

/** Plain text keeps these marks, because it would mean something else without them. */
const STRUCK = /~~([^~\n]+)~~/u

// oxlint-disable no-array-index-key
/** Somebody's words without formatting, in their own direction. With `isPreview`, they are a message's, and may be struck through. */
export function OwnWords({ children, className, isPreview = false }: { children: string; className?: string; isPreview?: boolean }) {
  const direction = directionOf(children)
  // Only among words from the right do the signs around a link or a mention end up on its wrong side.
  const isolate = (text: string) => (direction === 'rtl' ? splitForeign(text) : [text]).map((part, at) => (at % 2 === 0 ? withPhoneNumbers(part, direction) : <bdi key={at}>{part}</bdi>))
  const runs = isPreview ? children.split(STRUCK) : [children]
  return <bdi className={className} dir={direction}>{runs.map((run, at) => (at % 2 === 0 ? <Fragment key={at}>{isolate(run)}</Fragment> : <s key={at}>{isolate(run)}</s>))}</bdi>
}
