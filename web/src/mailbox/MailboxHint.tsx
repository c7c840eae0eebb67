import { type ReactNode, useEffect, useState } from 'react'
import type { Message } from '../api/types'
import { useCan, useSession, useStore } from '../state/context'
import { isUnasked, needsConsent, turnOn, undelivered } from '../state/mailbox'
import type { Room } from '../state/state'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { Question } from './Question'
import { useMailbox } from './useMailbox'

/** A chat without a mailbox offers one when a message has waited so long. */
export const OFFER_AFTER_MS = 3_600_000

function useWaitedLong(oldest: Message | undefined): boolean {
  const due = oldest === undefined ? null : Date.parse(oldest.sent_at) + OFFER_AFTER_MS
  const [passed, setPassed] = useState<number | null>(null)
  useEffect(() => {
    if (due === null) return undefined
    const timer = setTimeout(() => setPassed(due), Math.min(due - Date.now(), OFFER_AFTER_MS))
    return () => clearTimeout(timer)
  }, [due])
  return due !== null && passed === due
}

/** The pressed button is gone. */
export function focusField(): void {
  if (!isTouchScreen()) document.querySelector<HTMLElement>('.composer-field')?.focus()
}

/** Asks a member whose chat has a mailbox, and offers one to a chat in which a message has waited long. Otherwise it shows its children. */
export function MailboxHint({ room, children }: { room: Room; children?: ReactNode }) {
  const { chat } = room
  const session = useSession()
  const settings = useStore((state) => state.network)
  const [dismissed, setDismissed] = useState(() => storedAnswers.get(`mailbox ${chat.id}`))
  const [busy, setBusy] = useState(false)
  const unasked = isUnasked(settings)
  const waited = useWaitedLong(undelivered(room)[0])
  const cannotReachInvited = !useCan('connections') && unasked && (chat.invited ?? []).length > 0
  const lacks = (waited || cannotReachInvited) && chat.mailbox !== true && !dismissed && (unasked || settings?.mailboxes === true)
  const [mailbox] = useMailbox(chat, lacks)
  const offers = lacks && mailbox?.may_change === true
  const asks = unasked && chat.phase === 'live' && chat.request === undefined && (offers || needsConsent(chat))
  const answered = async (yes: boolean) => {
    focusField()
    if (!yes || !offers) return
    setBusy(true)
    await turnOn(session, chat.id)
    setBusy(false)
  }
  const dismiss = () => {
    storedAnswers.set(`mailbox ${chat.id}`)
    setDismissed(true)
    focusField()
  }
  if (asks) return <section className="banner banner-mailbox" aria-label={t('Mailbox')}><Icon name="mailbox" /><Question onAnswer={(yes) => void answered(yes)} /></section>
  if (!offers) return children
  return (
    <section className="banner banner-keeper" aria-label={t('Mailbox')}>
      <Icon name="mailbox" />
      <div className="waiting-words">
        <p>{t('A message has waited for an hour. With a mailbox, messages arrive while you are offline too.')}</p>
        <Button look="quiet" disabled={busy} onClick={() => void answered(true)}>{busy ? t('Checking servers…') : t('Turn on the mailbox')}</Button>
        <Button look="quiet" onClick={dismiss}>{t('Don’t show again')}</Button>
      </div>
    </section>
  )
}
