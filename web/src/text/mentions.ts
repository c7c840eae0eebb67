/** Writes mentions. Whom one means, the node says. */
import { harmlessLine } from './harmless'

/** Joins the words of a mention, so that it stays on one line. */
const JOIN = '\u00A0'

/** What could make formatting or a link of a name, or imitate the tag of a namesake. */
const MARKUP = /[!-&(-,/:-@[-^`{-~·]/u

/** Returns the mention for a name and the tag that tells it from its namesakes, without the "@"; empty if nothing of the name can be used. */
export function mentionName(name: string, tag = ''): string {
  const line = harmlessLine(name)
  const safe = MARKUP.test(line) ? line.replace(/[^\p{L}\p{M}\p{Nd}\s_.'-]|\p{VS}/gu, '').trim() : line
  return /[\p{L}\p{N}\p{S}]/u.test(safe) ? (safe + tag).replace(/\s+/gu, JOIN) : ''
}
