import { type FormEvent, useState } from 'react'
import type { Chat } from '../api/types'
import { useSession } from '../shell/context'
import { harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { t } from '../words/words'

function Editable({ chat }: { chat: Chat }) {
  const session = useSession()
  const [title, setTitle] = useState(chat.title)
  const [busy, setBusy] = useState(false)
  const save = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    if (await session.attempt(session.api.changeChat(chat.id, { title: title.trim() }))) session.toast(t('The chat is being renamed'))
    setBusy(false)
  }
  const same = title.trim() === chat.title || title.trim() === ''
  return (
    <form className="details-title" onSubmit={(event) => void save(event)}>
      <Field label={t('Chat name')} value={title} onChange={setTitle} autoComplete="off" />
      <Button type="submit" disabled={same || busy}>{t('Save')}</Button>
    </form>
  )
}

/** The chat's name. If somebody else changes it, the field shows the new one. */
export function TitleForm({ chat, canEdit }: { chat: Chat; canEdit: boolean }) {
  return (
    <section className="details-part" aria-label={t('Chat name')}>
      {canEdit ? <Editable key={chat.title} chat={chat} /> : <p className="details-name"><bdi>{harmlessName(chat.title)}</bdi></p>}
    </section>
  )
}
