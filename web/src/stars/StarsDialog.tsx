import { useEffect, useRef, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Found, Hit } from '../api/types'
import { LeftOut } from '../search/LeftOut'
import { Result } from '../search/Result'
import { useSession, useStore } from '../state/context'
import { IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

interface StarsProps {
  /** Only the messages of this chat. */
  chat?: string
  onClose: () => void
}

/** Returns the starred messages, and fetches them again when a star comes or goes; null until they are here. */
function useStars(chat: string | undefined) {
  const session = useSession()
  const counts = useStore((state) => Object.values(state.rooms).map((room) => room.chat.desk.stars ?? 0).join())
  const [stars, setStars] = useState<Found<Hit> | null>(null)
  const { problem, run } = useRequest()
  useEffect(() => {
    let current = counts
    void run(async () => {
      const found = await session.api.stars(chat)
      if (current === counts) setStars(found)
    })
    return () => void (current = 'outdated')
  }, [session, run, chat, counts])
  return { hits: stars?.hits ?? null, skipped: stars?.skipped ?? [], problem }
}

function Stars({ chat, onClose }: StarsProps) {
  const session = useSession()
  const { hits, skipped, problem } = useStars(chat)
  const status = useRef<HTMLParagraphElement>(null)
  const show = (hit: Hit) => {
    onClose()
    session.showMessage(hit.chat, hit.message, hit.position)
  }
  const unstar = (hit: Hit, row: Element | null) => {
    const neighbour = row?.nextElementSibling ?? row?.previousElementSibling
    const next = neighbour?.querySelector('button') ?? status.current
    next?.focus() // the row is about to go
    void session.attempt(session.api.star(hit.chat, hit.message, false))
  }
  const summary = hits?.length === 0 && skipped.length === 0 ? t('No starred messages. Star one in its menu to find it here.') : t('Only you see your stars, on all your devices.')
  return (
    <div className="stars">
      <ul className="stars-list">
        {hits?.map((hit) => (
          <li key={hit.chat + hit.message}>
            <button type="button" className="search-hit" onClick={() => show(hit)}><Result hit={hit} withChat={chat === undefined} /></button>
            <IconButton label={t('Remove star')} icon="star" onClick={(event) => unstar(hit, event.currentTarget.closest('li'))} />
          </li>
        ))}
      </ul>
      <ProblemText problem={problem} />
      <LeftOut skipped={skipped} />
      <p ref={status} tabIndex={-1} role="status" className="hint">{hits !== null && summary}</p>
    </div>
  )
}

/** Lists the starred messages of one chat or of all, and jumps to them. */
export function StarsDialog({ open, ...props }: StarsProps & { open: boolean }) {
  return (
    <Dialog open={open} onClose={props.onClose} title={t('Starred messages')}>
      <Stars {...props} />
    </Dialog>
  )
}
