import type { Typist } from '../state/state'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { tRich } from '../words/words'

/** Says who is typing. The line is always there, so that nothing moves. */
export function Typing({ typing, names }: { typing: readonly Typist[]; names: Map<string, string> }) {
  const who = typing.map((typist) => displayName(names, typist))
  return (
    <p className="typing" aria-hidden={who.length === 0}>
      {who.length > 0 && tRich('{who} are typing…', { n: who.length, who: formatList(who) })}
    </p>
  )
}
