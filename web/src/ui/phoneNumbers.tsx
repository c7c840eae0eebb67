import type { ReactNode } from 'react'
import { type Direction, splitPhoneNumbers } from '../text/direction'

/** Keeps the groups of a phone number in order among words from the right. Arabic's own digits need `bdo`: `bdi` still reverses their groups. */
export function withPhoneNumbers(text: string, around: Direction): ReactNode {
  if (around === 'ltr') return text
  // oxlint-disable-next-line no-array-index-key
  return splitPhoneNumbers(text).map((part, at) => (at % 2 === 0 ? part : <bdo key={at} dir="ltr">{part}</bdo>))
}
