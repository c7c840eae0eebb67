import { useEffect, useRef, useState } from 'react'
import type { Problem } from '../api/types'
import { attach } from '../files/uploads'
import { ChatSearch } from '../chat/ChatSearch'
import { useSession } from '../state/context'
import { storedDraft } from '../state/storage'
import { directionOf } from '../text/direction'
import { harmlessFileName, harmlessText } from '../text/harmless'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { endShare, type Share, useShare } from './offer'

/** So much is shown here. The chat's field shows all of it. */
const SHOWN_CHARACTERS = 200
const SHOWN_NAMES = 3

function Shared({ share: { text, names } }: { share: Share }) {
  const start = harmlessText(text.slice(0, SHOWN_CHARACTERS))
  return (
    <div className="shared">
      {text !== '' && <p dir={directionOf(start)}>{start}{text.length > SHOWN_CHARACTERS && '…'}</p>}
      {names.length > SHOWN_NAMES ? <p>{t('{n} shared files', { n: names.length })}</p> : [...new Set(names)].map((name) => <p key={name}><bdi>{harmlessFileName(name)}</bdi></p>)}
    </div>
  )
}

function ChooseChat({ share }: { share: Share }) {
  const session = useSession()
  const reading = useRef<AbortController>(null)
  const [state, setState] = useState<{ of: Share; problem: Problem | null } | null>(null)
  useEffect(() => () => reading.current?.abort(), [share])
  const put = async (chat: string) => {
    reading.current = new AbortController()
    const { signal } = reading.current
    setState({ of: share, problem: null })
    try {
      const files = await share.files(signal)
      if (signal.aborted) return
      attach(chat, files)
    } catch (error) {
      if (signal.aborted) return
      reading.current.abort() // the other files
      const detail = error instanceof Error ? error.message : String(error)
      return setState({ of: share, problem: { code: 'share', title: t('The shared files can’t be read'), detail } })
    }
    const typed = storedDraft.get(chat) ?? session.store.get().rooms[chat]?.chat.desk.draft ?? ''
    if (share.text !== '') session.draft(chat, typed === '' ? share.text : `${typed}\n${share.text}`)
    session.select(chat)
    endShare(share)
  }
  const own = state?.of === share ? state : null
  return (
    <>
      <Shared share={share} />
      <ProblemText problem={own?.problem ?? null} />
      {own?.problem === null ? <p role="status">{t('Reading the files…')}</p> : <ChatSearch writable onChoose={(room) => void put(room.chat.id)} />}
    </>
  )
}

/** Puts what another app has shared into the field of a chat. It sends nothing. */
export function ShareDialog() {
  const share = useShare()
  return (
    <Dialog open={share !== null} onClose={() => share !== null && endShare(share)} title={t('Share with…')} description={t('Choose a chat. Nothing is sent until you send it there.')}>
      {share !== null && <ChooseChat share={share} />}
    </Dialog>
  )
}
