import { useState } from 'react'
import type { Chat } from '../api/types'
import { useSession, useStore } from '../state/context'
import { turnOn, usesMailbox } from '../state/mailbox'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { Question } from './Question'
import { useMailbox } from './useMailbox'

interface MailboxOfferProps {
  chat: Chat
  /** Asks the user elsewhere, instead of in the button's place. */
  onAsk?: () => void
  onDone?: () => void
}

/** A button that makes this device use a mailbox in a chat, after asking the user if need be, or else who can turn one on. */
export function MailboxOffer({ chat, onAsk, onDone }: MailboxOfferProps) {
  const session = useSession()
  const settings = useStore((state) => state.network)
  const [step, setStep] = useState<'offering' | 'asking' | 'busy'>('offering')
  const hasOne = chat.mailbox === true
  const hasAgreed = settings?.mailboxes === true
  const [mailbox] = useMailbox(chat, !hasOne)
  const ask = onAsk ?? (() => setStep('asking'))
  const finish = async (yes: boolean) => {
    setStep('busy')
    if (yes && (await turnOn(session, chat.id))) onDone?.()
    setStep('offering')
  }
  if (settings === null || settings.mailboxes_fixed === true || usesMailbox({ network: settings }, chat)) return null
  if (!hasOne && mailbox?.may_change !== true) return mailbox && <p className="hint">{t('Mailboxes need an admin.')}</p>
  if (step === 'asking') return <Question takesFocus onAnswer={(yes) => void finish(yes)} />
  return (
    <Button disabled={step === 'busy'} onClick={() => (hasAgreed ? void finish(true) : ask())}>
      {step === 'busy' ? t('Checking servers…') : t('Turn on the mailbox')}
    </Button>
  )
}
