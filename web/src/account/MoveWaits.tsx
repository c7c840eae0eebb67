/** The chats that a move still waits for, as both phones show them. */
import type { Devices } from '../api/types'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { t } from '../words/words'

export type Move = NonNullable<Devices['move']>
type Wait = NonNullable<Move['waits']>[number]

function reasonOf(wait: Wait): string {
  switch (wait.for) {
    case 'space': return t('the new phone needs more free space')
    case 'mailbox': return t('a browser needs a server in this chat: add one on the old device')
    case 'history': return t('not complete on the new phone yet')
    case 'files': return t('files left to copy: {n}', { n: wait.files ?? 0 })
    case 'unsent': return t('something isn’t sent yet')
    case 'vote': return t('being handed over')
    case 'members': return t('waits until one of these opens DeMes: {names}', { names: formatList((wait.people ?? []).map(harmlessName)) })
  }
}

export function MoveWaits({ move }: { move: Move }) {
  const waits = move.waits ?? []
  if (waits.length === 0) return null
  return (
    <ul className="stack-small">
      {waits.map((wait) => <li key={wait.chat}><bdi>{harmlessName(wait.title)}</bdi>: <span className="hint">{reasonOf(wait)}</span></li>)}
    </ul>
  )
}
