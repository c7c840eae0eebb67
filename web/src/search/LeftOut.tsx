import type { Problem, Skipped } from '../api/types'
import { useStore } from '../state/context'
import { harmlessName } from '../text/harmless'
import { headingOf, problemText } from '../words/fromNode'
import { t } from '../words/words'

const Line = ({ what, why }: { what: string; why: Problem }) => <p className="inline-problem" role="alert"><strong>{what}</strong> {headingOf(why)}</p>

const progressOf = ({ import: from, problem }: Skipped) => (from === undefined ? problemText(problem) : t('Still searching older imported messages…'))

/** Says what a list of hits lacks, and why. */
export function LeftOut({ skipped }: { skipped: Skipped[] }) {
  const rooms = useStore((state) => state.rooms)
  return (
    <>
      {skipped.map((one) => {
        const key = `${one.chat} ${one.import}`
        if (one.problem.code === 'indexing') return <p key={key} className="hint">{progressOf(one)}</p>
        const title = harmlessName(rooms[one.chat]?.chat.title ?? '')
        return <Line key={key} what={one.import === undefined ? t('“{title}” is left out.', { title }) : t('An import of “{title}” is left out.', { title })} why={one.problem} />
      })}
    </>
  )
}
